/* SPDX-License-Identifier: Apache-2.0 */
/* Replicas must agree with earlier releases, so decoding must equal reading jansson's tree. */
#include "store/record/table/fields.h"

#include "core/base/mem.h"
#include "store/record/table/structs.h"
#include "support/test.h"
#include "store/record/table/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char service[] =
	"{\"state\":\"Running\",\"node\":\"n1\",\"timestamp\":\"2026-01-31T12:00:00.000Z\","
	"\"unit\":\"a.service\",\"shared\":true,\"priority\":-10,"
	"\"constraints\":[{\"kind\":\"node\",\"values\":[\"n1\"]},{\"kind\":\"spread\",\"limit\":1}"
	"],"
	"\"command\":[\"/a\",\"\\u00e9\"],\"env\":{\"e\":\"\",\"x\":\"1\"},"
	"\"ports\":{\"e\":80,\"f\":0,\"x\":65535},\"check\":{\"tcp\":\"e\",\"rise\":2}}";

static char *take_extra(const struct blx__record *table, char *record)
{
	char **field = (char **)(void *)(record + table->extra_at);
	char *extra = *field;

	*field = NULL;
	return extra != NULL ? extra : blx__strdup("");
}

static void assert_agrees(int kind, const char *text, size_t len)
{
	const struct blx__record *table = blx__record_of(kind);
	json_t *root = json_loadb(text, len, JSON_REJECT_DUPLICATES, NULL);
	blx_error errors[2] = {BLX_ERROR_INIT, BLX_ERROR_INIT};
	char *records[2] = {malloc(table->size), malloc(table->size)};
	int decoded = blx__record_decode(table, text, len, records[0], &errors[0]);
	int read = blx__record_read(table, root, records[1], &errors[1]);
	char *extras[2] = {take_extra(table, records[0]), take_extra(table, records[1])};

	cr_assert(decoded == read && strcmp(errors[0].message, errors[1].message) == 0 &&
			  strcmp(extras[0], extras[1]) == 0 &&
			  memcmp(records[0], records[1], table->size) == 0,
		"%s: %.*s", table->what, (int)len, text);
	for (size_t i = 0; i < 2; i++) {
		blx__free(extras[i]);
		free(records[i]);
	}
	json_decref(root);
}

static void assert_field_agrees(int kind, const char *name, const char *value)
{
	char text[16384];

	(void)snprintf(text, sizeof text, "{\"%s\": %s}", name, value);
	assert_agrees(kind, text, strlen(text));
	(void)snprintf(text, sizeof text, "{\"%s\":%s,\"%s\":%s}", name, value, name, value);
	assert_agrees(kind, text, strlen(text));
}

static void assert_limits_agree(int kind, const struct blx__field *field)
{
	char value[8192];

	for (int over = 0; over <= 1 && field->size + 8 < sizeof value; over++) {
		char *end = stpcpy(value, "[\"a\"");

		for (int i = 1; field->type == BLX__FIELD_TEXTS && i < field->max + over; i++) {
			end = stpcpy(end, ",\"a\"");
		}
		(void)stpcpy(end, "]");
		assert_field_agrees(kind, field->name, value);
		(void)snprintf(value, sizeof value, "\"%0*d\"", (int)field->size - 1 + over, 0);
		assert_field_agrees(kind, field->name, value);
		(void)snprintf(value, sizeof value, "[\"%0*d\"]", (int)field->size - 1 + over, 0);
		assert_field_agrees(kind, field->name, value);
		(void)snprintf(value, sizeof value, "%llu", (unsigned long long)field->max + over);
		assert_field_agrees(kind, field->name, value);
	}
}

static void assert_counts_agree(
	int kind, const struct blx__field *field, const char *brackets, const char *item)
{
	for (int count = (int)field->max; count <= field->max + 1; count++) {
		char value[4096] = {brackets[0]};
		char *end = value + 1;

		for (int i = 0; i < count; i++) {
			end += brackets[0] == '{' ? sprintf(end, "\"a%03d\":", i) : 0;
			end = stpcpy(stpcpy(end, item), i + 1 < count ? "," : brackets + 1);
		}
		assert_field_agrees(kind, field->name, value);
	}
}

/* The last name, and then the last value, cross the end of the field. */
static void assert_dict_sizes_agree(int kind, const struct blx__field *field)
{
	const char *prefix = strcmp(field->name, "files") == 0 ? "/:files/" : "";
	int len = (int)field->size / 10 - 4 - (int)strlen(prefix);

	for (int last = len - 16; last <= len + 16; last++) {
		char value[8192] = "{";
		char *end = value + 1;

		for (int i = 0; i < 10; i++) {
			end += sprintf(
				end, "\"a%d\":\"%s%0*d\",", i, prefix, i < 9 ? len : last, 0);
		}
		(void)sprintf(end, "\"bb\":\"%sb\"}", prefix);
		assert_field_agrees(kind, field->name, value);
	}
}

Test(decode, objects_and_their_lists_agree_at_their_limits)
{
	const struct blx__record *table = blx__record_of(BLX_RECORD_SERVICE);
	static const char *const dicts[] = {"env", "secrets", "files"};

	assert_counts_agree(BLX_RECORD_SERVICE, blx__field_find(table, "ports"), "{}", "1");
	assert_counts_agree(BLX_RECORD_SERVICE, blx__field_find(table, "constraints"), "[]", "{}");
	for (size_t i = 0; i < sizeof dicts / sizeof dicts[0]; i++) {
		const struct blx__field *field = blx__field_find(table, dicts[i]);

		assert_counts_agree(
			BLX_RECORD_SERVICE, field, "{}", i < 2 ? "\"a\"" : "\"/:files/a\"");
		assert_dict_sizes_agree(BLX_RECORD_SERVICE, field);
	}
}

Test(decode, each_field_agrees_for_values_of_every_type_and_at_its_limits)
{
	static const char *const values[] = {"null", "true", "false", "0", "-0", "01", "-1", "1.0",
		"1e2", "-", "9223372036854775807", "18446744073709551617", "\"\"", "\"a\"",
		"\"a b/\"", "\"Running\"", "\"Running\\u0000\"", "\"\\ud800\"", "\"\xff\"",
		"\"10.0.0.1/24\"", "\"2026-02-28T00:00:00Z\"", "\"2026-02-30T00:00:00Z\"", "[]",
		"[\"a\",]", "[1]", "[{}]", "[{\"kind\":\"node\"}]", "{}", "{\"a\":\"b\"}",
		"{\"http\":80}", "{\"a\":1,\"a\":1}", "{\"b\":1,\"a\":2}", "{\"a\":0}",
		"{\"a\":65536}", "{\"\":1}", "{\"a23456789012345\":1}", "{\"a234567890123456\":1}",
		"{\"a\\u0000\":1}", "{\"b\":\"c\",\"a\":\"c\"}", "{\"a\":\"c\",\"a\":\"c\"}",
		"{\"a\":\"\\u0000\"}", "{\"a\":\"/:files/a\"}", "{\"rise\":1001}",
		"{\"rise\":1,\"tcp\":\"a\"}", "[{\"kind\":\"node\",\"kind\":\"node\"}]",
		"[{\"kind\":\"node\",\"a\":1}]"};

	for (int kind = 0; kind < BLX_RECORD_KINDS; kind++) {
		const struct blx__record *table = blx__record_of(kind);

		for (size_t i = 0; i < table->count; i++) {
			for (size_t k = 0; k < sizeof values / sizeof values[0]; k++) {
				assert_field_agrees(kind, table->fields[i].name, values[k]);
			}
			assert_limits_agree(kind, &table->fields[i]);
		}
	}
}

Test(decode, a_cut_or_damaged_record_agrees)
{
	static const char bytes[] = "\"\\,:{}[] \n0-.ex\x7f\x80"; /* and NUL */
	char text[sizeof service];

	for (size_t at = 0; at < sizeof service; at++) {
		assert_agrees(BLX_RECORD_SERVICE, service, at);
		for (size_t i = 0; i < sizeof bytes; i++) {
			memcpy(text, service, sizeof text);
			text[sizeof text - 1] = ' ';
			text[at] = bytes[i];
			assert_agrees(BLX_RECORD_SERVICE, text, sizeof text);
		}
	}
}

static void *refuse(size_t size)
{
	return NULL;
}

Test(decode, a_record_in_the_form_of_the_encoder_needs_no_tree)
{
	static struct blx__service decoded;
	int rv;

	json_set_alloc_funcs(refuse, free);
	rv = blx__record_decode(
		blx__record_of(BLX_RECORD_SERVICE), service, strlen(service), &decoded, NULL);
	json_set_alloc_funcs(malloc, free);
	cr_assert_eq(rv, 0);
	cr_assert_eq(decoded.priority, -10);
	cr_assert_str_eq(blx__words_next(decoded.command), "\xc3\xa9");
}
