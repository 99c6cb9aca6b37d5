/* SPDX-License-Identifier: Apache-2.0 */
/* The questions of rule/rule.h that rights and shards ask about one item. */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "store/kv/slots.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule_v5.h"
#include "store/record/rule/run_fields.h"
#include "store/record/table/same.h"

/* The rules of earlier versions, by which their members and their logs are applied. */
static bool runs_same_before(uint32_t version, const void *before, const void *after)
{
	static const char *const fields[] = {"unit", "command", "manager", NULL};
	static const char *const inputs[] = {"env", "secrets", "files", "colocation", NULL};
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);

	return blx__record_same_in(of, before, after, fields) &&
	       (version < BLX__FORMAT_INPUTS || blx__record_same_in(of, before, after, inputs));
}

int blx__rule_decides_run(const struct blx__item *old_item, const struct blx__item *new_item,
	uint32_t version, bool *ret_decides)
{
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	bool is_strict = version >= BLX__FORMAT_RUN_RIGHTS;
	const uint8_t *own;
	size_t own_len;
	int kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &own, &own_len);
	void *before = NULL;
	void *after = NULL;
	int rv;

	*ret_decides = kind == BLX_RECORD_SERVICE && old_item == NULL;
	if (*ret_decides || new_item == NULL ||
		(kind != BLX_RECORD_SERVICE && (kind != BLX_RECORD_VM || !is_strict))) {
		return 0;
	}
	rv = blx__rule_decode(kind, old_item, &before);
	rv = rv != 0 ? rv : blx__rule_decode(kind, new_item, &after);
	blx__rule_hide_later_fields(kind, before, version);
	blx__rule_hide_later_fields(kind, after, version);
	*ret_decides = rv == 0 && !(is_strict ? blx__record_runs_same(kind, before, after)
					      : runs_same_before(version, before, after));
	blx__rule_free(kind, before);
	blx__rule_free(kind, after);
	return rv;
}

int blx__rule_may_have_secrets(const struct blx__item *item, bool *ret_may)
{
	void *service = NULL;
	int rv = blx__rule_decode(BLX_RECORD_SERVICE, item, &service);

	*ret_may = rv == 0 && !blx__service_is_at_rest(service);
	blx__rule_free(BLX_RECORD_SERVICE, service);
	return rv;
}

static bool is_kind(const struct blx__item *item, int kind)
{
	const uint8_t *name;
	size_t len;

	return blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len) == kind;
}

int blx__rule_check_created(
	const struct blx__tree *before, const struct blx__item *item, blx_error *error)
{
	struct change change = {.item = item, .error = error};

	return is_kind(item, BLX_RECORD_VM) &&
			       blx__tree_get(before, blx__item_key(item), item->key_len) != NULL
		       ? blx__rule_refuse(&change, BLX_EINVAL,
				 "one transaction cannot remove a VM and create it: use two")
		       : 0;
}

int blx__rule_check_id(const struct blx__item *item, blx_error *error)
{
	static const struct blx__prefix services = {.slots = 1, .len = 9, .key = ":services"};
	struct change change = {.item = item, .error = error};
	void *migration = NULL;
	int rv = is_kind(item, BLX_RECORD_MIGRATION)
			 ? blx__rule_decode(BLX_RECORD_MIGRATION, item, &migration)
			 : 0;

	if (migration != NULL &&
		blx__prefix_lock(&services, blx__item_key(item), item->key_len) !=
			blx__service_hash(((const struct blx__migration *)migration)->service)) {
		rv = blx__rule_refuse(&change, BLX_EINVAL,
			"services are sharded, so its id must end in the hash of its service: use "
			"\"blixard svc migrate\"");
	}
	blx__rule_free(BLX_RECORD_MIGRATION, migration);
	return rv;
}

int blx__rule_moved_vm(
	const struct blx__tree *tree, const struct blx__item *item, const struct blx__item **ret_vm)
{
	struct change change = {.tree = tree};
	void *migration = NULL;
	int rv = is_kind(item, BLX_RECORD_MIGRATION)
			 ? blx__rule_decode(BLX_RECORD_MIGRATION, item, &migration)
			 : 0;

	*ret_vm = migration != NULL ? blx__rule_item_of(&change, BLX_RECORD_VM,
					      ((const struct blx__migration *)migration)->service)
				    : NULL;
	blx__rule_free(BLX_RECORD_MIGRATION, migration);
	return rv;
}
