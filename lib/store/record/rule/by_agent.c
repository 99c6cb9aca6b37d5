/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/by_agent.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/table/label.h"
#include "store/record/service/former.h"
#include "store/record/service/on_node.h"
#include "store/record/table/same.h"
#include "store/record/table/structs.h"
#include "store/record/service/unit_report.h"
#include "store/record/cluster/zone.h"
#include "store/record/rule/writers.h"

#include <string.h>

static const char *const source_fields[] = {"source_key", "booted", "sizes", "copied", "total",
	"precopied", "sent", "cold", "copy_error", "source_process", "continued", "rebooted", NULL};
static const char *const target_fields[] = {"answer", "answer_reason", "target_key", "address",
	"received", "cold", "copy_error", "target_process", "continued", "rebooted", "start_failed",
	NULL};

static int refuse(const struct blx__item *item, const char *node, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];

	(void)blx__key_label(blx__item_key(item), item->key_len, path);
	return blx__error_set(error, BLX_EPERM,
		"%.80s: node %.63s may write only its own record, and what it has seen of its "
		"services",
		path, node);
}

/* Returns whether the node removed at most itself from that list. */
static bool left_only(
	const struct blx__service *before, const struct blx__service *after, const char *node)
{
	size_t i;

	for (i = 0; i < before->left_count; i++) {
		if (strcmp(before->left[i], node) != 0 &&
			!blx__service_has_left(after, before->left[i])) {
			return false;
		}
	}
	return after->left_count + (blx__service_has_left(before, node) &&
					   !blx__service_has_left(after, node)) ==
	       before->left_count;
}

/* A host continues the stamp of its data. Only a first or an accepted directory gets a new id, and
 * is then the only current copy. */
static bool data_ok(
	const struct blx__service *before, const struct blx__service *after, const char *node)
{
	static const char *const all[] = {"data_stamp", "data_nodes", "data_accepted", NULL};
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	enum blx__data_kind kind = blx__data_kind(&before->data);
	const struct blx__data_stamp *stamp = &after->data_stamp;
	bool is_accepted = strcmp(before->data_accepted, node) == 0;

	if (blx__record_same_in(of, before, after, all)) {
		return true;
	}
	if (kind == BLX__DATA_NONE || stamp->id == 0 || strcmp(stamp->node, node) != 0) {
		return false;
	}
	if (stamp->id == before->data_stamp.id) {
		return stamp->serial >= before->data_stamp.serial &&
		       blx__record_same_in(of, before, after, all + 1);
	}
	return (before->data_stamp.id == 0 || is_accepted) &&
	       (after->data_accepted[0] == '\0' ||
		       strcmp(before->data_accepted, after->data_accepted) == 0) &&
	       (kind == BLX__DATA_SHARED
			       ? after->data_nodes_count == 0
			       : after->data_nodes_count == 1 && blx__data_is_current(after, node));
}

/* Another host may start the former definition, so a host can only copy the present one there. */
static int check_former(
	const struct blx__service *before, const struct blx__service *after, bool *ret_ok)
{
	char present[BLX__FORMER_SIZE];

	if (after->started_definition[0] == '\0' ||
		strcmp(before->started_definition, after->started_definition) == 0) {
		return 0;
	}
	if (blx__former_encode(before, present) != 0) {
		return BLX_ENOMEM;
	}
	*ret_ok = strcmp(present, after->started_definition) == 0;
	return 0;
}

static bool service_ok(
	const struct blx__service *before, const struct blx__service *after, const char *node)
{
	return (strcmp(before->owner, node) == 0 || strcmp(before->seen_node, node) == 0 ||
		       blx__service_has_left(before, node)) &&
	       left_only(before, after, node) && data_ok(before, after, node) &&
	       blx__host_foreign_field(before, after) == NULL;
}

static bool migration_ok(
	const struct blx__migration *before, const struct blx__migration *after, const char *node)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_MIGRATION);

	if (strcmp(before->to, node) == 0) {
		return blx__record_same(of, before, after, target_fields);
	}
	return strcmp(before->from, node) == 0 &&
	       blx__record_same(of, before, after, source_fields);
}

static bool vm_ok(const struct blx__vm *before, const struct blx__vm *after, const char *node)
{
	static const char *const fields[] = {"storage", NULL};
	static const char *const of_guest[] = {"kvm", "hypervisor", NULL};
	const struct blx__record *of = blx__record_of(BLX_RECORD_VM);

	if (strcmp(before->host_node, node) != 0) {
		return false;
	}
	return blx__record_same_in(of, before, after, of_guest)
		       ? strcmp(after->storage.node, node) == 0 &&
				 blx__record_same(of, before, after, fields)
		       : blx__record_same(of, before, after, of_guest);
}

/* Decodes both records and compares them. BLX_ENOMEM. */
static int compare(int kind, const struct blx__item *old_item, const struct blx__item *new_item,
	const char *node, bool *ret_ok)
{
	const struct blx__record *record = blx__record_of(kind);
	char *before = blx__malloc(2 * record->size);
	char *after = before + record->size;
	int rv = before != NULL ? 0 : BLX_ENOMEM;

	if (rv == 0) {
		/* A record is large, and decoding clears it. The second may not get that far. */
		*(char **)(after + record->extra_at) = NULL;
		rv = blx__record_decode(
			record, blx__item_value(old_item), old_item->value_len, before, NULL);
	}
	if (rv == 0) {
		rv = blx__record_decode(
			record, blx__item_value(new_item), new_item->value_len, after, NULL);
	}
	*ret_ok = rv == 0 &&
		  (kind == BLX_RECORD_SERVICE ? service_ok((void *)before, (void *)after, node)
			  : kind == BLX_RECORD_VM
				  ? vm_ok((void *)before, (void *)after, node)
				  : migration_ok((void *)before, (void *)after, node));
	if (*ret_ok && kind == BLX_RECORD_SERVICE) {
		rv = check_former((void *)before, (void *)after, ret_ok);
	}
	if (before != NULL) {
		blx__free(*(char **)(before + record->extra_at));
		blx__free(*(char **)(after + record->extra_at));
		blx__free(before);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

static bool is_own(const struct blx__item *item, const char *dir, const char *node)
{
	struct blx__key own;

	return blx__key_child("a node", dir, node, &own, NULL) == 0 && item->key_len == own.len &&
	       memcmp(blx__item_key(item), own.bytes, own.len) == 0;
}

int blx__by_agent_check(const char *node, const struct blx__item *old_item,
	const struct blx__item *new_item, blx_error *error)
{
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	const uint8_t *name;
	size_t name_len;
	int kind;
	bool ok = false;
	int rv = 0;

	PRE(item != NULL);

	kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &name_len);
	if (is_own(item, ":nodes", node) || is_own(item, BLX__ZONES_DIR, node) ||
		is_own(item, BLX__UNITS_DIR, node)) {
		ok = new_item != NULL;
	} else if ((kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_MIGRATION ||
			   kind == BLX_RECORD_VM) &&
		   old_item != NULL && new_item != NULL) {
		rv = compare(kind, old_item, new_item, node, &ok);
	}
	if (rv != 0) {
		return rv;
	}
	return ok ? 0 : refuse(item, node, error);
}
