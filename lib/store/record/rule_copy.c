/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of record/rule.h for deployments and their copies. */
#include "store/record/rule_impl.h"

#include "store/record/copy.h"
#include "store/record/definition.h"
#include "store/record/deployment.h"
#include "store/record/same.h"

bool blx__rule_names_deployment(const struct change *change)
{
	struct blx__key key;

	return blx__key_child("a service", BLX__DEPLOYMENTS_DIR, change->name, &key, NULL) == 0 &&
	       blx__tree_get(change->tree, key.bytes, key.len) != NULL;
}

int blx__rule_check_copy(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	static const char *const fields[] = {"copy_of", "copy_digest", "withdrawn", NULL};
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);

	if (after == NULL || change->scope == WITHIN ||
		!blx__deployments_are_allowed(change->tree)) {
		return 0;
	}
	if (before != NULL && blx__service_is_copy(before)) {
		return blx__record_same_in(of, before, after, fields) &&
				       blx__record_same_in(of, before, after,
					       blx__definition_fields(BLX_RECORD_SERVICE))
			       ? 0
			       : blx__rule_refuse(change, BLX_EPERM,
					 "it is a copy of a deployment: use \"blixard deploy set\" "
					 "instead");
	}
	if (blx__service_is_copy(after)) {
		return blx__rule_refuse(
			change, BLX_EPERM, "only the leader makes the copies of a deployment");
	}
	return before == NULL && blx__rule_names_deployment(change)
		       ? blx__rule_refuse(change, BLX_ECONFLICT,
				 "a deployment has this name: give the service another, or remove "
				 "that")
		       : 0;
}

int blx__rule_check_deployment(const struct change *change)
{
	size_t at = sizeof BLX__DEPLOYMENTS_DIR;
	const struct blx__item *item = change->item;
	char name[BLX__PATH_TEXT_SIZE];

	if (!blx__item_begins(item, BLX__DEPLOYMENTS_DIR, at) || change->scope == WITHIN ||
		!blx__deployments_are_allowed(change->tree)) {
		return 0;
	}
	(void)blx__path_format_name(blx__item_key(item) + at, item->key_len - at, name);
	if (blx__rule_item_of(change, BLX_RECORD_VM, name) != NULL) {
		return blx__rule_refuse(change, BLX_ECONFLICT,
			"a VM has this name: give the deployment another, or stop and remove that");
	}
	return blx__rule_item_of(change, BLX_RECORD_SERVICE, name) != NULL
		       ? blx__rule_refuse(change, BLX_ECONFLICT,
				 "a service has this name: give the deployment another, or stop "
				 "and "
				 "remove that")
		       : 0;
}
