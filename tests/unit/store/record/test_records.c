/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/mem.h"
#include "core/base/rng.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"
#include "store/record/rule/check.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"
#include "support/seed.h"
#include "support/test.h"
#include "support/txns.h"
#include "store/record/table/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static blx_error error;

static int decode(int kind, const char *text, void *to)
{
	blx_error_init(&error);
	return blx__record_decode(blx__record_of(kind), text, strlen(text), to, &error);
}

/* Freed with free(). */
static char *encode(int kind, const void *from)
{
	json_t *root;
	char *text;

	blx_error_init(&error);
	root = blx__record_write(blx__record_of(kind), from, &error);
	text = root != NULL ? json_dumps(root, JSON_COMPACT) : NULL;
	json_decref(root);
	return text;
}

static void clear(int kind, void *record)
{
	blx__free(*(char **)((char *)record + blx__record_of(kind)->extra_at));
	memset(record, 0, blx__record_of(kind)->size);
}

Test(records, a_service_there_and_back)
{
	static const char text[] =
		"{\"state\":\"Running\",\"node\":\"n1\",\"timestamp\":\"2026-11-25T15:04:05.678Z\","
		"\"wanted\":\"Stopped\",\"unit\":\"web.service\",\"shared\":true,\"cpu\":500,"
		"\"memory\":64,\"priority\":-3,\"group\":\"g\",\"epoch\":7,\"constraints\":["
		"{\"kind\":\"label-in\",\"key\":\"disk\",\"values\":[\"ssd\",\"nvme\"]},"
		"{\"kind\":\"max-per-node\",\"key\":\"g\",\"limit\":2}]}";
	struct blx__service service;
	char *again;

	cr_assert_eq(decode(BLX_RECORD_SERVICE, text, &service), 0, "%s", error.message);
	cr_assert_eq(service.state, BLX_SERVICE_RUNNING);
	cr_assert_str_eq(service.node, "n1");
	cr_assert_eq(service.timestamp, INT64_C(1795619045678000000));
	cr_assert_eq(service.wanted, BLX_SERVICE_STOPPED);
	cr_assert_eq(service.priority, -3);
	cr_assert_eq(service.constraints_count, 2);
	cr_assert_eq(service.constraints[0].kind, BLX__CONSTRAINT_LABEL_IN);
	cr_assert_str_eq(service.constraints[0].values[1], "nvme");
	cr_assert_eq(service.constraints[1].limit, 2);
	cr_assert_null(service.extra);
	again = encode(BLX_RECORD_SERVICE, &service);
	cr_assert_str_eq(again, text);
	free(again);
}

Test(records, a_node_there_and_back)
{
	static const char text[] =
		"{\"status\":\"Draining\",\"capabilities\":[\"kvm\",\"nix\"],"
		"\"last_heartbeat\":1795619045,"
		"\"health\":\"Degraded\",\"draining\":true,\"cpu\":8000,\"memory\":16384,"
		"\"zone\":\"z1\","
		"\"labels\":{\"disk\":\"ssd\",\"rack\":\"7\"},\"taints\":[\"gpu-only\"]}";
	struct blx__host node;
	char *again;

	cr_assert_eq(decode(BLX_RECORD_HOST, text, &node), 0, "%s", error.message);
	cr_assert_eq(node.labels_count, 2);
	cr_assert_eq(node.status, BLX_HOST_DRAINING);
	again = encode(BLX_RECORD_HOST, &node);
	cr_assert_str_eq(again, text);
	free(again);
}

/* Of a version N that knows less than N + 1 it loses nothing. */
Test(records, what_is_not_known_is_kept)
{
	static const char text[] = "{\"state\":\"Stopped\",\"node\":\"\",\"new\":{\"a\":[1,null]},"
				   "\"later\":1.5}";
	struct blx__service service;
	char *again;

	cr_assert_eq(decode(BLX_RECORD_SERVICE, text, &service), 0);
	cr_assert_str_eq(service.extra, "{\"later\":1.5,\"new\":{\"a\":[1,null]}}");
	service.state = BLX_SERVICE_RUNNING;
	(void)strcpy(service.node, "n2");
	again = encode(BLX_RECORD_SERVICE, &service);
	cr_assert_str_eq(again,
		"{\"state\":\"Running\",\"node\":\"n2\",\"later\":1.5,\"new\":{\"a\":[1,null]}}");
	free(again);
	clear(BLX_RECORD_SERVICE, &service);
}

Test(records, what_is_left_out_has_its_default)
{
	struct blx__migration migration;
	struct blx__service service;
	char *again;

	cr_assert_eq(decode(BLX_RECORD_SERVICE, "{}", &service), 0);
	again = encode(BLX_RECORD_SERVICE, &service);
	cr_assert_str_eq(again, "{\"state\":\"Unknown\",\"node\":\"\"}");
	free(again);
	cr_assert_eq(decode(BLX_RECORD_MIGRATION, "{\"state\":\"RollingBack\"}", &migration), 0);
	cr_assert_eq(migration.state, BLX_MIGRATION_ROLLING_BACK);
}

Test(records, what_is_known_must_be_right)
{
	static const struct {
		int kind;
		const char *text;
		const char *told;
	} wrong[] = {
		{BLX_RECORD_SERVICE, "[]", "must be a JSON object"},
		{BLX_RECORD_SERVICE, "", "must be a JSON object"},
		{BLX_RECORD_SERVICE, "{\"state\":\"running\"}",
			"\"state\" must be one of Unknown Running"},
		{BLX_RECORD_SERVICE, "{\"state\":1}", "\"state\" must be"},
		{BLX_RECORD_SERVICE,
			"{\"state\":\"Running\","
			"\"state\":\"Stopped\"}",
			"JSON object"},
		{BLX_RECORD_SERVICE, "{\"node\":null}", "\"node\" must be a string"},
		{BLX_RECORD_SERVICE,
			"{\"node\":\"01234567890123456789012345678901"
			"23456789012345678901234567890123\"}",
			"\"node\" must be a string"},
		{BLX_RECORD_SERVICE, "{\"timestamp\":5}", "\"timestamp\" must be a time"},
		{BLX_RECORD_SERVICE, "{\"timestamp\":\"2026-11-25\"}",
			"\"timestamp\" must be a time"},
		{BLX_RECORD_SERVICE, "{\"timestamp\":\"2026-11-25T15:04:05+01:00\"}", "time"},
		{BLX_RECORD_SERVICE, "{\"shared\":1}", "\"shared\" must be true or false"},
		{BLX_RECORD_SERVICE, "{\"cpu\":-1}", "\"cpu\" must be an integer from 0"},
		{BLX_RECORD_SERVICE, "{\"cpu\":1.5}", "\"cpu\" must be an integer"},
		{BLX_RECORD_SERVICE, "{\"memory\":2000000000000}", "\"memory\""},
		{BLX_RECORD_SERVICE, "{\"constraints\":[{\"kind\":\"later\"}]}",
			"a constraint: \"kind\""},
		{BLX_RECORD_SERVICE, "{\"constraints\":[{\"kind\":\"node\",\"nodes\":[]}]}",
			"unknown field \"nodes\""},
		{BLX_RECORD_SERVICE, "{\"constraints\":{}}", "a list of objects"},
		{BLX_RECORD_HOST, "{\"capabilities\":\"kvm\"}", "a list of strings"},
		{BLX_RECORD_HOST, "{\"labels\":[]}", "an object of strings"},
		{BLX_RECORD_HOST, "{\"labels\":{\"a\":5}}", "item 1 must be a string"},
		{BLX_RECORD_VM, "{\"networks\":[{\"vlan\":4095}]}", "from 0 to 4094"},
		{BLX_RECORD_VM, "{\"networks\":[{\"vlan\":-1}]}", "from 0 to 4094"},
		{BLX_RECORD_SERVICE, "{\"epoch\":9223372036854775807}",
			"\"epoch\" must be an integer from 0 to 9007199254740992"},
		{BLX_RECORD_SERVICE, "{\"epoch\":-1}", "\"epoch\" must be an integer"},
		{BLX_RECORD_SERVICE, "{\"restart\":9007199254740993}", "\"restart\""},
		{BLX_RECORD_SERVICE, "{\"restarted\":9007199254740993}", "\"restarted\""},
		{BLX_RECORD_SERVICE, "{\"failures\":9223372036854775807}", "\"failures\""},
		{BLX_RECORD_HOST, "{\"last_heartbeat\":9223372036854775807}", "heartbeat"},
		{BLX_RECORD_PLACEMENT, "{\"epoch\":9223372036854775807}", "\"epoch\""},
	};
	size_t i;

	for (i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		void *record = malloc(blx__record_of(wrong[i].kind)->size);

		cr_assert_eq(decode(wrong[i].kind, wrong[i].text, record), BLX_EINVAL, "%s",
			wrong[i].text);
		cr_assert_not_null(strstr(error.message, wrong[i].told), "%s: %s", wrong[i].text,
			error.message);
		free(record);
	}
}

Test(records, what_no_record_can_have_is_not_written)
{
	struct blx__service service;

	cr_assert_eq(decode(BLX_RECORD_SERVICE, "{}", &service), 0);
	service.state = 99;
	cr_assert_null(encode(BLX_RECORD_SERVICE, &service));
	service.state = 0;
	service.constraints_count = 1000;
	cr_assert_null(encode(BLX_RECORD_SERVICE, &service));
	service.constraints_count = 0;
	(void)strcpy(service.node, "\xff");
	cr_assert_null(encode(BLX_RECORD_SERVICE, &service));
	memset(service.node, 'x', sizeof service.node);
	cr_assert_null(encode(BLX_RECORD_SERVICE, &service));
}

/* A file, a line of a file, or a match of the journal is made of each of them. */
Test(records, names_of_units_and_managers_are_nothing_else)
{
	static const char *const good[] = {"\"unit\":\"\"", "\"unit\":\"a.service\"",
		"\"unit\":\"a@b-c_d:e\\\\x2df.service\"", "\"unit\":\"dev-sda.device\"",
		"\"manager\":\"\"", "\"manager\":\"system\"", "\"manager\":\"user\"",
		"\"manager\":\"user:0\"", "\"manager\":\"user:4294967294\""};
	static const char *const bad[] = {"\"unit\":\"../../victim\"",
		"\"unit\":\"../../victim.service\"", "\"unit\":\"/a.service\"",
		"\"unit\":\"a\\n99 - sshd.service\"", "\"unit\":\"a.service\\n\"",
		"\"unit\":\"a\\u0001.service\"", "\"unit\":\"a\\u0000.service\"",
		"\"unit\":\"%n.service\"", "\"unit\":\"a b.service\"", "\"unit\":\".service\"",
		"\"unit\":\"*.service\"", "\"unit\":\"web\"", "\"unit\":\"..\"",
		"\"unit\":\"a.service.d\"", "\"unit\":\"\u00e9.service\"",
		"\"manager\":\"user:1\\n\"", "\"manager\":\"user:+1\"", "\"manager\":\"user: 1\"",
		"\"manager\":\"user:01\"", "\"manager\":\"user:-1\"", "\"manager\":\"user:\"",
		"\"manager\":\"user:1/../2\"", "\"manager\":\"user:4294967295\"",
		"\"manager\":\"user:18446744073709551616\"", "\"manager\":\"System\"",
		"\"manager\":\"system \"", "\"manager\":\"-\""};
	struct blx__service service;
	char text[128];
	size_t i;

	for (i = 0; i < sizeof good / sizeof good[0]; i++) {
		(void)snprintf(text, sizeof text, "{%s}", good[i]);
		cr_assert_eq(decode(BLX_RECORD_SERVICE, text, &service), 0, "%s: %s", text,
			error.message);
	}
	for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		(void)snprintf(text, sizeof text, "{%s}", bad[i]);
		cr_assert_eq(decode(BLX_RECORD_SERVICE, text, &service), BLX_EINVAL, "%s", text);
		cr_assert_not_null(strstr(error.message, "must be a"), "%s", error.message);
	}
	memset(&service, 0, sizeof service);
	(void)strcpy(service.unit, "../../victim");
	cr_assert_null(encode(BLX_RECORD_SERVICE, &service));
}

Test(records, networks_are_of_addresses_that_are_some)
{
	static const char *const good[][2] = {{"address", "10.0.0.5/24"}, {"address", "10.0.0.5"},
		{"address", "fd00::5/64"}, {"address", "fe80::1/128"}, {"address", "1.2.3.4/0"},
		{"mac", "02:00:5e:10:00:01"}, {"tap", "tap0"}, {"tap", "vm-a.15_x"}};
	static const char *const bad[][2] = {{"address", "notanip"}, {"address", "10.0.0.5/33"},
		{"address", "10.0.0.5/"}, {"address", "10.0.0.5/+8"}, {"address", "10.0.0.5/08"},
		{"address", "10.0.0"}, {"address", "010.0.0.5"}, {"address", "10.0.0.256"},
		{"address", "0.0.0.0"}, {"address", "::"}, {"address", "224.0.0.1"},
		{"address", "ff02::1"}, {"address", "FD00::5"}, {"address", "fd00:0::5"},
		{"address", "fd00::5/129"}, {"address", "10.0.0.5/24/8"}, {"address", "/8"},
		{"address", "10.0.0.5 "}, {"mac", "zz"}, {"mac", "02:00:5e:10:00"},
		{"mac", "02:00:5e:10:00:0"}, {"mac", "02:00:5e:10:00:01:02"},
		{"mac", "02:00:5E:10:00:01"}, {"mac", "02-00-5e-10-00-01"},
		{"mac", "01:00:5e:10:00:01"}, {"mac", "00:00:00:00:00:00"}, {"tap", "a/b"},
		{"tap", ".."}, {"tap", "sixteen-bytes-xx"}, {"tap", "a b"}, {"tap", "tap%d"}};
	char text[128];
	struct blx__vm vm;
	size_t i;

	for (i = 0; i < sizeof good / sizeof good[0]; i++) {
		(void)snprintf(text, sizeof text, "{\"networks\":[{\"%s\":\"%s\"}]}", good[i][0],
			good[i][1]);
		cr_assert_eq(decode(BLX_RECORD_VM, text, &vm), 0, "%s: %s", text, error.message);
	}
	for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		(void)snprintf(text, sizeof text, "{\"networks\":[{\"%s\":\"%s\"}]}", bad[i][0],
			bad[i][1]);
		cr_assert_eq(decode(BLX_RECORD_VM, text, &vm), BLX_EINVAL, "%s", text);
	}
}

Test(records, times_are_utc_with_milliseconds)
{
	char text[BLX__TIME_SIZE];
	int64_t ns;

	blx__time_format(0, text);
	cr_assert_str_eq(text, "");
	cr_assert(blx__time_parse("", &ns));
	cr_assert_eq(ns, 0);
	blx__time_format(INT64_C(1000000000) * 951782400 + 5000000, text);
	cr_assert_str_eq(text, "2000-02-29T00:00:00.005Z");
	cr_assert(blx__time_parse("2000-02-29T00:00:00Z", &ns));
	cr_assert_eq(ns, INT64_C(1000000000) * 951782400);
	cr_assert(blx__time_parse("2000-02-29T00:00:00.000000001Z", &ns));
	cr_assert_eq(ns % 1000000000, 1);
	cr_assert_not(blx__time_parse("2000-02-29T00:00:00.Z", &ns));
	cr_assert_not(blx__time_parse("1969-02-27T00:00:00Z", &ns));
	cr_assert_not(blx__time_parse("2001-02-29T00:00:00Z", &ns));
	cr_assert_not(blx__time_parse("2001-13-01T00:00:00Z", &ns));
	cr_assert_not(blx__time_parse("2001-04-31T00:00:00Z", &ns));
	cr_assert_not(blx__time_parse("2001-04-30T24:00:00Z", &ns));
	for (ns = 0; ns < INT64_C(7000000000); ns += 86399 * 7 + 13) {
		time_t seconds = (time_t)ns;
		struct tm tm;
		char plain[BLX__TIME_SIZE];
		int64_t back;

		(void)strftime(
			plain, sizeof plain, "%Y-%m-%dT%H:%M:%S.000Z", gmtime_r(&seconds, &tm));
		blx__time_format(ns * 1000000000, text);
		cr_assert_str_eq(text, ns == 0 ? "" : plain);
		cr_assert(blx__time_parse(plain, &back));
		cr_assert_eq(back, ns * 1000000000);
	}
}

/* ---- any record at all ------------------------------------------------------------------ */

static void random_text(struct blx__rng *rng, char *to, size_t size)
{
	size_t len = blx__rng_below(rng, size < 12 ? size : 12);
	size_t i;

	for (i = 0; i < len; i++) {
		to[i] = (char)(' ' + blx__rng_below(rng, 95));
	}
	to[len] = '\0';
}

/* Within the rule of the field, if it has one. */
static void random_ruled(struct blx__rng *rng, const struct blx__field *field, char *to)
{
	static const char *const samples[] = {"web.service", "a@b\\x2d.socket", "system", "user",
		"user:0", "user:4294967294", "10.0.0.1/8", "fe80::1", "02:00:5e:10:00:01", "tap-7",
		"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"};
	const char *sample = samples[blx__rng_below(rng, sizeof samples / sizeof samples[0])];

	if (field->rule == NULL) {
		random_text(rng, to, field->size);
	} else if (field->rule->ok(sample)) {
		memcpy(to, sample, strlen(sample) + 1);
	}
}

static void random_ports(struct blx__rng *rng, struct blx__port *to, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		to[i].name[0] = (char)('a' + i);
		to[i].number = (uint16_t)(1 + blx__rng_below(rng, UINT16_MAX));
	}
}

static const char *dict_value(const struct blx__field *field)
{
	if (strcmp(field->name, "file_options") == 0) {
		return "mode=0440";
	}
	return strcmp(field->name, "files") == 0 ? "/:files/x" : "x";
}

static void random_record(struct blx__rng *rng, const struct blx__record *record, char *to)
{
	size_t i;
	size_t k;

	memset(to, 0, record->size);
	for (i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];
		size_t count = blx__rng_below(rng, 4);
		int names = 0;

		switch (field->type) {
		case BLX__FIELD_TEXT:
			random_ruled(rng, field, to + field->at);
			break;
		case BLX__FIELD_ENUM:
			while (field->names[names] != NULL) {
				names++;
			}
			*(int *)(to + field->at) = (int)blx__rng_below(rng, (uint64_t)names);
			break;
		case BLX__FIELD_DICT:
			(void)sprintf(to + field->at, "n%zu%c%s", count, '\0', dict_value(field));
			break;
		case BLX__FIELD_BOOL:
			*(int *)(to + field->at) = (int)blx__rng_below(rng, 2);
			break;
		case BLX__FIELD_INTEGER:
			*(int64_t *)(to + field->at) =
				field->max - (int64_t)blx__rng_below(rng, 100);
			break;
		case BLX__FIELD_TIME:
			*(int64_t *)(to + field->at) =
				(int64_t)blx__rng_below(rng, 4000000000) * 1000000000 +
				(int64_t)blx__rng_below(rng, 1000) * 1000000;
			break;
		case BLX__FIELD_OBJECT:
			random_record(rng, field->of, to + field->at);
			break;
		case BLX__FIELD_WORDS:
			*(size_t *)(to + field->count_at) = count;
			for (k = 0; k < count; k++) {
				random_text(rng, to + field->at + blx__words_len(to + field->at, k),
					field->size / count);
			}
			break;
		case BLX__FIELD_PORTS:
			*(size_t *)(to + field->count_at) = count;
			random_ports(rng, (struct blx__port *)(to + field->at), count);
			break;
		default:
			count = count < (size_t)field->max ? count : (size_t)field->max;
			*(size_t *)(to + field->count_at) = count;
			for (k = 0; k < count; k++) {
				char *one = to + field->at + k * field->size;

				if (field->type == BLX__FIELD_OBJECTS) {
					random_record(rng, field->of, one);
				} else if (field->type == BLX__FIELD_TEXTS) {
					random_text(rng, one, field->size);
				} else {
					(void)sprintf(one, "key%zu", k);
					random_text(rng, one + BLX_NAME_SIZE, BLX_NAME_SIZE);
				}
			}
			break;
		}
	}
}

Test(records, whatever_is_in_it_comes_back)
{
	struct blx__rng rng;
	unsigned i;

	blx__rng_init(&rng, seed_or(20261125));
	for (i = 0; i < 6000; i++) {
		int kind = (int)(i % BLX_RECORD_KINDS);
		const struct blx__record *record = blx__record_of(kind);
		char *one = calloc(1, record->size);
		char *other = calloc(1, record->size);
		char *text;

		random_record(&rng, record, one);
		text = encode(kind, one);
		cr_assert_not_null(text, "%s", error.message);
		cr_assert_eq(decode(kind, text, other), 0, "%s: %s", text, error.message);
		cr_assert_eq(memcmp(one, other, record->size), 0, "%s", text);
		free(text);
		free(one);
		free(other);
	}
}

/* ---- in a transaction ---------------------------------------------------------------------- */

static int check_put(const char *path, const char *value)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(BLX__TXN_PUT, &key, value);

	blx_error_init(&error);
	return line_check(&line, blx__record_put_check, &error);
}

Test(records, what_is_put_at_its_path_must_be_one)
{
	cr_assert_eq(check_put("/:services/web", "{\"state\":\"Running\",\"mem\":5}"), 0);
	cr_assert_eq(check_put("/:services/web", "running"), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "service web: a service"));
	cr_assert_eq(check_put("/:services/web/notes", "running"), 0);
	cr_assert_eq(check_put("/services/web", "running"), 0);
	cr_assert_eq(check_put("/:placement/web", "n1"), 0, "a name is enough");
	cr_assert_eq(check_put("/:placement/web", "{\"node\":\"n1\",\"epoch\":3}"), 0);
	cr_assert_eq(check_put("/:placement/web", "{\"node\":5}"), BLX_EINVAL);
	cr_assert_eq(check_put("/:nodes/a", "{\"cpu\":\"8\"}"), BLX_EINVAL);
	cr_assert_eq(check_put("/:reservations/v", "{\"node\":\"a\",\"cpu\":5,"
						   "\"state\":\"Bound\"}"),
		0);
}

Test(records, written_whole_they_have_every_field_and_are_read_as_before)
{
	static const char *const texts[BLX_RECORD_KINDS] = {
		[BLX_RECORD_SERVICE] =
			"{\"state\":\"Running\",\"node\":\"n1\",\"later\":1,\"constraints\":"
			"[{\"kind\":\"node\",\"values\":[\"n1\"]}]}",
		[BLX_RECORD_HOST] = "{\"status\":\"Active\",\"health\":\"Healthy\"}",
		[BLX_RECORD_PLACEMENT] = "{\"node\":\"n1\"}",
		[BLX_RECORD_RESERVATION] = "{\"node\":\"n1\",\"state\":\"Bound\"}",
		[BLX_RECORD_VM] = "{\"state\":\"Running\",\"networks\":[{\"vlan\":7}]}",
		[BLX_RECORD_MIGRATION] =
			"{\"service\":\"s\",\"from\":\"a\",\"to\":\"b\",\"state\":\"Stopping\"}",
		[BLX_RECORD_MIGRATED] =
			"{\"service\":\"s\",\"from\":\"a\",\"to\":\"b\",\"state\":\"Stopping\"}",
		[BLX_RECORD_TOKEN] = "{\"role\":\"learner\",\"state\":\"Joining\"}",
		[BLX_RECORD_CLIENT] = "{\"pins\":[\"x\"]}",
		[BLX_RECORD_POOL] = "{\"kind\":\"vlan\",\"first\":\"1\",\"last\":\"9\"}",
	};
	int kind;

	for (kind = 0; kind < BLX_RECORD_KINDS; kind++) {
		const struct blx__record *table = blx__record_of(kind);
		void *record = calloc(1, table->size);
		json_t *root;
		char *before;
		char *after;
		size_t i;

		cr_assert_eq(decode(kind, texts[kind], record), 0, "%s", error.message);
		before = encode(kind, record);
		root = blx__record_write_whole(table, record, &error);
		for (i = 0; i < table->count; i++) {
			cr_assert_not_null(json_object_get(root, table->fields[i].name), "%s: %s",
				table->what, table->fields[i].name);
		}
		if (kind == BLX_RECORD_SERVICE) {
			const json_t *part =
				json_array_get(json_object_get(root, "constraints"), 0);

			cr_assert_eq(json_integer_value(json_object_get(root, "later")), 1);
			cr_assert_not_null(json_object_get(part, "limit"));
		}
		clear(kind, record);
		cr_assert_eq(blx__record_read(table, root, record, &error), 0, "%s", error.message);
		after = encode(kind, record);
		cr_assert_str_eq(after, before);
		free(before);
		free(after);
		json_decref(root);
		clear(kind, record);
		free(record);
	}
}

Test(records, an_added_field_with_another_type_stays_an_unknown_one)
{
	static struct blx__service service;
	static struct blx__host host;
	char *text;

	cr_assert_eq(
		decode(BLX_RECORD_SERVICE, "{\"gate_digest\":\"x\",\"started_with\":-1}", &service),
		0);
	cr_assert_eq(service.gate_digest, 0);
	service.gate_digest = 7;
	text = encode(BLX_RECORD_SERVICE, &service);
	cr_assert_not_null(strstr(text, "\"gate_digest\":7"));
	cr_assert_not_null(strstr(text, "\"started_with\":-1"));
	free(text);
	clear(BLX_RECORD_SERVICE, &service);
	cr_assert_eq(decode(BLX_RECORD_HOST, "{\"shutting_down\":\"soon\"}", &host), 0);
	cr_assert_eq(host.shutting_down, 0);
	cr_assert_str_eq(host.extra, "{\"shutting_down\":\"soon\"}");
	clear(BLX_RECORD_HOST, &host);
}
