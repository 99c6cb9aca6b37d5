/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/rule_impl.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/rule/rule_v5.h"
#include "store/record/service/definition.h"
#include "store/record/deployment/deployment.h"
#include "store/record/table/fields.h"
#include "store/record/table/label.h"
#include "store/record/table/same.h"
#include "store/record/cluster/checkpoint_record.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/use.h"
#include "store/record/vm/vm.h"

#include <stdio.h>
#include <string.h>

/* ---- which records ------------------------------------------------------------------ */

static const struct {
	const char *key;
	size_t len;
} places[] = {{":services", 9}, {":migrations", 11}, {":nodes", 6}, {":vms", 4}, {BLX__USES_DIR, 5},
	{BLX__UNITS_DIR, 6}, {BLX__DEPLOYMENTS_DIR, 12}, {BLX__CHECKPOINTS_DIR, 6},
	{BLX__SETTING_VERSION_KEY, BLX__SETTING_VERSION_KEY_LEN}};

bool blx__rule_concerns(const struct blx__txn_line *op)
{
	size_t i;

	for (i = 0; i < sizeof places / sizeof places[0]; i++) {
		const char *key = places[i].key;
		size_t len = places[i].len;

		if (op->kind != BLX__TXN_GET &&
			(blx__key_is_within(op->key, op->key_len, key, len) ||
				(op->kind == BLX__TXN_DELETE_TREE && op->key_len <= len &&
					memcmp(key, op->key, op->key_len) == 0))) {
			return true;
		}
	}
	return false;
}

/* ---- refusing ------------------------------------------------------------------------ */

int blx__rule_refuse(const struct change *change, int code, const char *why)
{
	char path[BLX__PATH_TEXT_SIZE];

	PRE(code != 0);

	(void)blx__key_label(blx__item_key(change->item), change->item->key_len, path);
	return blx__error_set(change->error, code, "%.80s: %.300s", path, why);
}

int blx__rule_redirect(
	const struct change *change, const char *why, const char *verb, const char *name)
{
	char text[300];

	(void)snprintf(text, sizeof text, "%s: use \"blixard %s %.64s\" instead", why, verb, name);
	return blx__rule_refuse(change, BLX_EPERM, text);
}

/* Members of older versions apply a client's write of uses and lease epochs, so all must. */
bool blx__rule_knows_shards(const struct change *change)
{
	return change->scope != ALL ||
	       blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_GROUPS;
}

bool blx__rule_is_kept(const struct blx__item *item)
{
	return item != NULL && item->keep_len > 0;
}

int blx__rule_refuse_conditions(const struct change *change)
{
	return blx__rule_refuse(change, BLX_EINVAL,
		"it cannot have conditions: members would not notice its removal");
}

int blx__rule_decode(int kind, const struct blx__item *item, void **ret)
{
	const struct blx__record *of = blx__record_of(kind);

	*ret = item != NULL ? blx__malloc(of->size)
			    : blx__calloc(1, of->size); /* decoding clears */
	if (*ret == NULL) {
		return BLX_ENOMEM;
	}
	if (item != NULL && blx__record_decode(of, blx__item_value(item), item->value_len, *ret,
				    NULL) == BLX_ENOMEM) {
		blx__free(*ret);
		*ret = NULL;
		return BLX_ENOMEM;
	}
	return 0;
}

void blx__rule_free(int kind, void *record)
{
	if (record != NULL) {
		blx__free(*(char **)((char *)record + blx__record_of(kind)->extra_at));
		blx__free(record);
	}
}

const struct blx__item *blx__rule_item_of(const struct change *change, int kind, const char *name)
{
	return blx__tree_child(change->tree, blx__record_of(kind)->dir, name);
}

bool blx__rule_is_node(const struct change *change, const char *name)
{
	return change->scope == WITHIN || blx__rule_item_of(change, BLX_RECORD_HOST, name) != NULL;
}

int blx__rule_check_node(const struct change *change, const char *before, const char *after)
{
	char why[BLX_NAME_SIZE + 64] = "there is no node ";

	if (after[0] == '\0' || strcmp(before, after) == 0 || blx__rule_is_node(change, after)) {
		return 0;
	}
	(void)strncat(why, after, BLX_NAME_SIZE);
	return blx__rule_refuse(change, BLX_EINVAL, why);
}

/* Only changed constraints are checked, so that a stored record with incomplete ones can still be
 * stopped. Members of older versions apply any constraints, so all must until the version is 4. */
static int check_constraints(
	const struct change *change, int kind, const void *before, const void *after)
{
	static const char *const fields[] = {"constraints", NULL};
	const struct blx__service *service = after;
	const struct blx__vm *vm = after;

	if (after == NULL || (kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_VM) ||
		change->scope == WITHIN ||
		blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_HOST_REPORTS ||
		(before != NULL &&
			blx__record_same_in(blx__record_of(kind), before, after, fields))) {
		return 0;
	}
	return kind == BLX_RECORD_VM
		       ? blx__constraints_check("VM", change->name, vm->constraints,
				 vm->constraints_count, change->error)
		       : blx__constraints_check("service", change->name, service->constraints,
				 service->constraints_count, change->error);
}

/* ---- all -------------------------------------------------------------------------- */

static int check_across(
	const struct change *change, int kind, const void *before, const void *after)
{
	if (kind == BLX_RECORD_SERVICE && after != NULL) {
		return blx__rule_check_service_across(change, before, after);
	}
	return kind == BLX_RECORD_VM && after != NULL && blx__vm_is_managed(after)
		       ? blx__rule_check_vm_nodes(change, before, after)
		       : 0;
}

static int check(const struct change *change, int kind, const void *before, const void *after)
{
	if (change->scope == ACROSS) {
		return check_across(change, kind, before, after);
	}
	switch (kind) {
	case BLX_RECORD_SERVICE:
		return blx__rule_check_service(change, before, after);
	case BLX_RECORD_MIGRATION:
		return blx__rule_check_migration(change, before, after);
	case BLX_RECORD_HOST:
		return blx__rule_check_host(change, before, after);
	case BLX_RECORD_VM:
		return blx__rule_check_vm(change, before, after);
	default:
		IMPOSSIBLE("a record without rules");
	}
}

/* Refuses the keys that only members write. A checkpoint may be deleted, because its waits then
 * only begin again. */
static int check_writer(const struct change *change, const struct blx__item *new_item)
{
	const struct blx__item *item = change->item;
	const char *why = NULL;

	if (blx__setting_of_key(blx__item_key(item), item->key_len) == BLX__SETTING_VERSION) {
		why = "only members write the cluster version";
	} else if (blx__item_begins(item, BLX__USES_DIR, sizeof BLX__USES_DIR) &&
		   blx__rule_knows_shards(change)) {
		why = "only members write the uses of services";
	} else if (blx__item_begins(item, BLX__UNITS_DIR, sizeof BLX__UNITS_DIR) &&
		   blx__unit_reports_are_allowed(change->tree)) {
		why = "only a node's own member reports on its units";
	} else if (blx__item_begins(new_item, BLX__CHECKPOINTS_DIR, sizeof BLX__CHECKPOINTS_DIR) &&
		   blx__setting_of(change->tree, BLX__SETTING_VERSION) >=
			   BLX__FORMAT_LEADER_CLOCK) {
		why = "only the leader writes the checkpoints of its waits";
	}
	return why != NULL ? blx__rule_refuse(change, BLX_EPERM, why) : 0;
}

static int check_items(
	struct change change, const struct blx__item *old_item, const struct blx__item *new_item)
{
	const uint8_t *own;
	size_t own_len;
	void *before = NULL;
	void *after = NULL;
	uint32_t version;
	int kind;
	int rv;

	PRE(old_item != NULL || new_item != NULL);

	change.item = new_item != NULL ? new_item : old_item;
	kind = blx__record_kind_of_key(
		blx__item_key(change.item), change.item->key_len, &own, &own_len);
	rv = check_writer(&change, new_item);
	if (rv != 0) {
		return rv;
	}
	if (kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_MIGRATION) {
		if (blx__rule_is_kept(new_item)) {
			return blx__rule_refuse_conditions(&change);
		}
	} else if (kind != BLX_RECORD_HOST && kind != BLX_RECORD_VM) {
		rv = old_item == NULL ? blx__rule_check_deployment(&change) : 0;
		return rv != 0 || new_item == NULL ? rv : blx__rule_check_vip(&change, old_item);
	}
	(void)blx__path_format_name(own, own_len, change.name);
	rv = old_item != NULL ? blx__rule_decode(kind, old_item, &before) : 0;
	if (rv == 0 && new_item != NULL) {
		rv = blx__rule_decode(kind, new_item, &after);
	}
	version = (uint32_t)blx__setting_of(change.tree, BLX__SETTING_VERSION);
	blx__rule_hide_later_fields(kind, before, version);
	blx__rule_hide_later_fields(kind, after, version);
	if (rv == 0 && kind == BLX_RECORD_SERVICE) {
		rv = blx__rule_check_copy(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_guest(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_job(&change, before, after);
	}
	if (rv == 0 && kind == BLX_RECORD_VM) {
		rv = blx__rule_check_vm_copy(&change, before, after);
	}
	if (rv == 0) {
		rv = check(&change, kind, before, after);
	}
	if (rv == 0 && kind == BLX_RECORD_SERVICE) {
		rv = blx__rule_check_address(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_colocation(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_data(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_waiver(&change, before, after);
		rv = rv != 0 ? rv : blx__rule_check_fence(&change, before, after);
	}
	if (rv == 0) {
		rv = check_constraints(&change, kind, before, after);
	}
	blx__rule_free(kind, before);
	blx__rule_free(kind, after);
	return rv;
}

int blx__rule_check(const struct blx__tree *tree, struct blx__unit_filter *units,
	const struct blx__item *old_item, const struct blx__item *new_item, blx_error *error)
{
	return check_items(
		(struct change){.tree = tree, .units = units, .error = error}, old_item, new_item);
}

int blx__rule_check_within(const struct blx__tree *tree, const struct blx__item *old_item,
	const struct blx__item *new_item, blx_error *error)
{
	int rv = old_item == NULL ? blx__rule_check_id(new_item, error) : 0;

	return rv != 0 ? rv
		       : check_items((struct change){.tree = tree, .scope = WITHIN, .error = error},
				 old_item, new_item);
}

int blx__rule_check_across(const struct blx__tree *tree, struct blx__unit_filter *units,
	const struct blx__item *old_item, const struct blx__item *new_item, blx_error *error)
{
	return check_items(
		(struct change){.tree = tree, .units = units, .scope = ACROSS, .error = error},
		old_item, new_item);
}
