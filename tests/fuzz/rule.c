/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client's change of a record: lines with a path, a space and a value. The last line is the
 * change, and removes the record if it has no value. The lines before it make the state. Only the
 * change must be a valid put, because older members accepted any value. No change that the rules
 * allow may give a service another owner or epoch.
 */
#include "targets.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/rule/check.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule.h"

#include <string.h>

struct line {
	struct blx__key key;
	const uint8_t *value; /* borrowed; NULL: none */
	size_t value_len;
};

static bool line_parse(const uint8_t *at, const uint8_t *end, struct line *line)
{
	const uint8_t *space = memchr(at, ' ', (size_t)(end - at));

	line->value = space != NULL ? space + 1 : NULL;
	line->value_len = space != NULL ? (size_t)(end - line->value) : 0;
	return blx__path_parse((const char *)at, (size_t)((space != NULL ? space : end) - at),
		       line->key.bytes, &line->key.len, NULL, NULL) == 0 &&
	       line->key.len > 0;
}

static bool line_apply(const struct line *line, struct blx__tree **tree)
{
	struct blx__item *item;
	bool found;

	if (line->value == NULL) {
		return blx__tree_delete(tree, line->key.bytes, line->key.len, &found) == 0;
	}
	item = blx__item_create(line->key.bytes, line->key.len, line->value, line->value_len);
	if (item != NULL && blx__tree_put(tree, item) != 0) {
		blx__item_unref(item);
		return false;
	}
	return item != NULL;
}

/* Returns false if the item is no valid record of a service. */
static bool service_of(const struct blx__item *item, struct blx__service *ret_service)
{
	const uint8_t *name;
	size_t len;

	if (item == NULL ||
		blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len) !=
			BLX_RECORD_SERVICE ||
		blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
			item->value_len, ret_service, NULL) != 0) {
		return false;
	}
	blx__free(ret_service->extra);
	return true;
}

static void check_allowed(const struct blx__item *old_item, const struct blx__item *new_item)
{
	static struct blx__service before;
	static struct blx__service after;

	if (!service_of(old_item, &before)) {
		return;
	}
	if (new_item == NULL) {
		FUZZ_HOLDS(before.owner[0] == '\0');
	} else if (service_of(new_item, &after)) {
		FUZZ_HOLDS(after.epoch == before.epoch);
		FUZZ_HOLDS(after.owner[0] == '\0' || strcmp(after.owner, before.owner) == 0);
	}
}

static void check_change(
	const struct blx__tree *before, const struct blx__tree *after, const struct blx__key *key)
{
	const struct blx__item *old_item = blx__tree_get(before, key->bytes, key->len);
	const struct blx__item *new_item = blx__tree_get(after, key->bytes, key->len);
	const struct blx__item *vm;
	blx_error error = BLX_ERROR_INIT;
	bool decides;

	if (old_item == NULL && new_item == NULL) {
		return;
	}
	if (blx__rule_check(after, NULL, old_item, new_item, &error) == 0) {
		check_allowed(old_item, new_item);
	} else {
		FUZZ_HOLDS(error.message[0] != '\0');
	}
	FUZZ_HOLDS(blx__rule_decides_run(old_item, new_item, BLX__FORMAT, &decides) == 0);
	if (new_item != NULL) {
		FUZZ_HOLDS(blx__rule_moved_vm(after, new_item, &vm) == 0);
		FUZZ_HOLDS(
			blx__rule_check_created(before, new_item, NULL) == 0 || old_item != NULL);
	}
}

static void run_change(struct blx__tree *before, const struct line *line)
{
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = line->key.bytes,
		.key_len = line->key.len,
		.value = line->value,
		.value_len = line->value_len};
	struct blx__tree *after;

	if (line->value != NULL && blx__record_put_check(&put, NULL) != 0) {
		return;
	}
	after = blx__tree_ref(before);
	if (line_apply(line, &after)) {
		check_change(before, after, &line->key);
	}
	blx__tree_unref(after);
}

static void run(const uint8_t *data, size_t len)
{
	const uint8_t *end = data + len;
	const uint8_t *newline;
	struct blx__tree *tree;
	struct line line;

	if (len == 0 || blx__tree_create(&tree) != 0) {
		return;
	}
	while ((newline = memchr(data, '\n', (size_t)(end - data))) != NULL) {
		if (line_parse(data, newline, &line)) {
			(void)line_apply(&line, &tree);
		}
		data = newline + 1;
	}
	if (line_parse(data, end, &line)) {
		run_change(tree, &line);
	}
	blx__tree_unref(tree);
}

/* ---- seeds ---- */

#define NODE    "/:nodes/n1 {'lease':10000,'member':1}\n"
#define WEB     "/:services/web "
#define ON_N1   "'node':'n1','wanted':'Running','owner':'n1','seen_node':'n1'"
#define HELD    NODE WEB "{" ON_N1 "}\n"
#define DERIVED "/:services/db {'vm':true}\n"
#define VM      "/:vms/db {'wanted':'Stopped'}"

/* The text has ' in place of ". */
static void seed_text(const char *name, const char *text)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	for (; *text != '\0'; text++) {
		blx__put_u8(&buf, *text == '\'' ? '"' : (uint8_t)*text);
	}
	fuzz_seed_buf(name, &buf);
	blx__buf_finish(&buf);
}

static void seed(void)
{
	seed_text("migration", VM "\n/:migrations/db {'service':'db','from':'n1','to':'n2'}");
	seed_text("node-cleared", HELD "/:nodes/n1 {'member':1}");
	seed_text("node-made", "/:nodes/n2 {'lease':86400000}");
	seed_text("node-taken", NODE "/:nodes/n1 {'member':2}");
	seed_text("service-adopted", NODE WEB "{" ON_N1 "}");
	seed_text("service-derived", DERIVED "/:services/db {'vm':true,'cpu':1}");
	seed_text("service-of-vm", VM "\n/:services/db {}");
	seed_text("service-removed", HELD "/:services/web");
	seed_text("service-shared", HELD WEB "{" ON_N1 ",'shared':true}");
	seed_text("service-taken", HELD WEB "{'node':'n1','seen_node':'n1'}");
	seed_text("service-unit", WEB "{}\n/:services/db {}\n/:services/db {'unit':'web.service'}");
	seed_text("vm-changed", NODE VM "\n/:vms/db {'wanted':'Running','prefer':'n1'}");
	seed_text("vm-made",
		NODE DERIVED "/:vms/db {'wanted':'Running','home':'n1','disks':[{'path':'/d'}]}");
	seed_text("vm-name-used", "/:services/db {}\n" VM);
	seed_text("vm-removed", "/:vms/db {'wanted':'Running'}\n/:vms/db");
}

const struct fuzz_target fuzz_rule = {.name = "rule", .run = run, .seed = seed, .len_max = 1024};
