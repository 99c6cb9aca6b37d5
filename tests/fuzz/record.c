/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A put below "/:", where members act on values: a path, a newline, the value. What members can
 * read must be the same after it is written and read again.
 */
#include "targets.h"

#include "core/base/mem.h"
#include "store/record/cluster/lease_record.h"
#include "store/machine/view_record.h"
#include "store/record/cluster/acl.h"
#include "store/record/rule/check.h"
#include "store/record/deployment/deployment.h"
#include "store/record/table/fields.h"
#include "store/record/vm/pool.h"
#include "store/record/cluster/recover.h"
#include "store/record/cluster/settings.h"
#include "store/record/table/structs.h"

#include <stdio.h>
#include <string.h>

static void clear(const struct blx__record *of, void *record)
{
	blx__free(*(char **)((char *)record + of->extra_at));
	blx__free(record);
}

/* Returns the record; NULL: it is not valid. */
static void *decode(const struct blx__record *of, const void *text, size_t len, blx_error *error)
{
	void *record = blx__malloc(of->size);

	if (record != NULL && blx__record_decode(of, text, len, record, error) != 0) {
		blx__free(record);
		return NULL;
	}
	return record;
}

/* The text of a value leads back to it. */
static void check_value(const struct blx__range *range, const struct blx__value *value)
{
	char text[BLX_NAME_SIZE];
	struct blx__value again;

	blx__value_format(range, value, text);
	FUZZ_HOLDS(blx__value_parse(value->kind, text, &again));
	FUZZ_HOLDS(blx__value_compare(value, &again) == 0);
}

/* A pool hands out only valid values. */
static void check_pool(const struct blx__pool *pool)
{
	struct blx__range range;
	struct blx__value second;

	if (blx__pool_parse(pool, &range, NULL) != 0) {
		return;
	}
	check_value(&range, &range.first);
	check_value(&range, &range.last);
	if (blx__value_compare(&range.first, &range.last) < 0) {
		second = range.first;
		blx__value_next(&second);
		check_value(&range, &second);
	}
}

static void check_record(const struct blx__record *of, const uint8_t *value, size_t len)
{
	blx_error error = BLX_ERROR_INIT;
	void *record = decode(of, value, len, &error);
	char *text = record != NULL ? blx__record_encode(of, record, &error) : NULL;
	void *again = text != NULL ? decode(of, text, strlen(text), &error) : NULL;
	char *text_again = again != NULL ? blx__record_encode(of, again, &error) : NULL;

	if (record == NULL) {
		FUZZ_HOLDS(error.message[0] != '\0');
		return;
	}
	FUZZ_HOLDS(text_again != NULL && strcmp(text, text_again) == 0);
	if (of == blx__record_of(BLX_RECORD_POOL)) {
		check_pool(record);
	}
	json_decref(blx__record_write_whole(of, record, &error));
	blx__free(text);
	blx__free(text_again);
	clear(of, record);
	if (again != NULL) {
		clear(of, again);
	}
}

/* A recovered record is a valid one. */
static void check_recover(const struct blx__txn_line *put)
{
	struct blx__item *item =
		blx__item_create(put->key, put->key_len, put->value, put->value_len);
	struct blx__txn_line recovered = *put;
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;

	if (item != NULL && blx__record_recover(item, &text) == 0 && text != NULL) {
		recovered.value = (const uint8_t *)text;
		recovered.value_len = strlen(text);
		FUZZ_HOLDS(blx__record_put_check(&recovered, &error) == 0);
	}
	blx__free(text);
	if (item != NULL) {
		blx__item_unref(item);
	}
}

/* Each rule that can be written is one that members can apply. */
static void check_rule(const struct blx__txn_line *put)
{
	static const struct blx__subject subject = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
	static struct blx__acl_rule rule;
	blx_error error = BLX_ERROR_INIT;
	int rv = blx__acl_parse(put->value, put->value_len, &rule, &error);

	if (rv == 0) {
		FUZZ_HOLDS(rule.rights != 0);
		(void)blx__acl_is_about(rule.subject, &subject);
	}
	if (blx__acl_put_check(put, &error) == 0 && put->key_len > BLX__ACL_DIR_LEN &&
		memcmp(put->key, BLX__ACL_DIR, BLX__ACL_DIR_LEN + 1) == 0) {
		FUZZ_HOLDS(rv == 0);
	}
}

/* The leader must be able to read what it writes after any record that a put has stored. */
static void check_deployment(const struct blx__txn_line *put)
{
	static struct blx__deployment record;
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;

	if (blx__deployment_put_check(put, &error) != 0 ||
		!blx__deployment_key_is(put->key, put->key_len)) {
		return;
	}
	FUZZ_HOLDS(blx__deployment_decode(put->value, put->value_len, &record, &error) == 0);
	if (blx__deployment_add_version(record.root, &record.versions[0]) == 0) {
		text = blx__deployment_encode(record.root);
	}
	blx__deployment_finish(&record);
	FUZZ_HOLDS(
		text == NULL || blx__deployment_decode(text, strlen(text), &record, &error) == 0);
	blx__deployment_finish(&record);
	blx__free(text);
}

static void check_put(const struct blx__txn_line *put)
{
	static struct blx__view_spec view;
	const struct blx__record *of;
	blx_error error = BLX_ERROR_INIT;
	const uint8_t *name;
	size_t name_len;
	uint64_t number;
	int rv = blx__record_put_check(put, &error);

	of = blx__record_of(blx__record_kind_of_key(put->key, put->key_len, &name, &name_len));
	if (of != NULL) {
		check_record(of, put->value, put->value_len);
	}
	if (rv == 0) {
		check_recover(put);
	}
	if (blx__lease_key_is(put->key, put->key_len, &number)) {
		FUZZ_HOLDS((blx__lease_put_check(put, &error) == 0) ==
			   (blx__lease_ttl(put->value, put->value_len, &number) == 0));
	} else {
		(void)blx__lease_put_check(put, &error);
	}
	if (blx__view_key_is(put->key, put->key_len, &name, &name_len)) {
		FUZZ_HOLDS((blx__view_put_check(put, &error) == 0) ==
			   (blx__view_spec_parse(put->value, put->value_len, &view, &error) == 0));
	} else {
		(void)blx__view_put_check(put, &error);
	}
	(void)blx__setting_put_check(put, &error);
	check_rule(put);
	check_deployment(put);
}

static void run(const uint8_t *data, size_t len)
{
	const uint8_t *newline = len > 0 ? memchr(data, '\n', len) : NULL;
	struct blx__key key;
	struct blx__txn_line put = {.kind = BLX__TXN_PUT, .key = key.bytes};

	if (newline == NULL || blx__path_parse((const char *)data, (size_t)(newline - data),
				       key.bytes, &key.len, NULL, NULL) != 0) {
		return;
	}
	put.key_len = key.len;
	put.value = newline + 1;
	put.value_len = len - (size_t)(newline + 1 - data);
	check_put(&put);
}

/* ---- seeds ---- */

static void seed_pools(void)
{
	static const struct {
		const char *name;
		const char *kind;
		const char *first;
		const char *last;
	} pools[] = {{"pool-cid", "cid", "3", "4294967294"},
		{"pool-ip", "ip", "10.0.0.10/24", "10.0.0.200"},
		{"pool-ip-broadcast", "ip", "10.0.0.10/24", "10.0.0.255"},
		{"pool-ip6", "ip", "fd00::10/64", "fd00::ffff"},
		{"pool-ip6-mapped", "ip", "::ffff:10.0.0.1/120", "::ffff:10.0.0.9"},
		{"pool-mac", "mac", "02:00:00:00:00:01", "02:00:00:00:ff:ff"},
		{"pool-vlan", "vlan", "1", "4094"}};
	char text[256];
	size_t i;

	for (i = 0; i < sizeof pools / sizeof pools[0]; i++) {
		(void)snprintf(text, sizeof text,
			"/:pools/p\n{\"kind\":\"%s\",\"first\":\"%s\",\"last\":\"%s\"}",
			pools[i].kind, pools[i].first, pools[i].last);
		fuzz_seed_text(pools[i].name, text);
	}
}

static void seed(void)
{
	seed_pools();
	fuzz_seed_text("deployment",
		"/:deployments/"
		"app\n{\"copies\":3,\"wanted\":\"Running\",\"update\":{\"parallel\":2},"
		"\"versions\":[{\"version\":1,\"state\":\"Complete\",\"template\":{\"unit\":\"a@."
		"service\"}},"
		"{\"version\":2,\"cause\":\"Restart\",\"template\":{\"command\":[\"/"
		"a\"],\"restart\":2}}]}");
	fuzz_seed_text("acl-user", "/:acl/u\n{\"subject\":\"uid:1000\",\"pattern\":\"/**\","
				   "\"rights\":[\"admin\"]}");
	fuzz_seed_text("token", "/:tokens/n4\n{\"role\":\"learner\",\"state\":\"Joining\",\"pin\":"
				"\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}");
	fuzz_seed_text("acl", "/:acl/app\n{\"subject\":\"client:alice\",\"pattern\":\"/app/**\","
			      "\"rights\":[\"read\",\"write\"],\"deny\":true}");
	fuzz_seed_text("host",
		"/:nodes/n1\n{\"status\":\"Draining\",\"capabilities\":[\"kvm\",\"nix\"],"
		"\"last_heartbeat\":1795619045,\"health\":\"Degraded\",\"draining\":true,"
		"\"cpu\":8000,\"memory\":16384,\"zone\":\"z1\",\"labels\":{\"disk\":\"ssd\"},"
		"\"taints\":[\"gpu-only\"],\"lease\":10000}");
	fuzz_seed_text("lease", "/:leases/0123456789abcdef\n{\"ttl_ms\":5000,\"holder\":\"n1\"}");
	fuzz_seed_text("migration",
		"/:migrations/web\n{\"state\":\"RollingBack\",\"source\":\"n1\",\"target\":\"n2\","
		"\"reason\":\"NodeDrained\"}");
	fuzz_seed_text("placement", "/:placement/web\n{\"node\":\"n1\"}");
	fuzz_seed_text("placement-name", "/:placement/web\nn1");
	fuzz_seed_text("reservation",
		"/:reservations/n1/web\n{\"state\":\"Bound\",\"cpu\":500,\"memory\":64}");
	fuzz_seed_text("service",
		"/:services/web\n{\"state\":\"Running\",\"node\":\"n1\","
		"\"timestamp\":\"2026-11-25T15:04:05.678Z\",\"wanted\":\"Stopped\","
		"\"unit\":\"web.service\",\"shared\":true,\"cpu\":500,\"memory\":64,"
		"\"priority\":-3,\"group\":\"g\",\"epoch\":7,\"manager\":\"user:1000\","
		"\"command\":[\"/bin/sleep\",\"9\"],\"left\":[\"n2\"],\"constraints\":["
		"{\"kind\":\"label-in\",\"key\":\"disk\",\"values\":[\"ssd\",\"nvme\"]},"
		"{\"kind\":\"max-per-node\",\"key\":\"g\",\"limit\":2}],\"later\":[1,null]}");
	fuzz_seed_text("setting", "/:config/health.failed_after\n30s\n");
	fuzz_seed_text("view",
		"/:views/by-zone\n{\"pattern\":\"/app/**\",\"by\":\"zone\",\"sum\":[\"cpu\","
		"\"limits.memory\"]}");
	fuzz_seed_text("vm",
		"/:vms/db\n{\"state\":\"Running\",\"node\":\"n1\",\"networks\":[{\"address\":"
		"\"10.0.0.5/24\",\"vlan\":7,\"mac\":\"02:00:5e:10:00:01\",\"tap\":\"vm1\"},"
		"{\"address\":\"fd00::5/64\"}]}");
}

const struct fuzz_target fuzz_record = {
	.name = "record", .run = run, .seed = seed, .len_max = 2048};
