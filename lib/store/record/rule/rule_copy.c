/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of rule/rule.h for what the leader makes: copies, and the service of a VM. */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/definition.h"
#include "store/record/deployment/deployment.h"
#include "store/record/table/defined.h"
#include "store/record/table/same.h"
#include "store/record/cluster/settings.h"
#include "store/record/vm/vm.h"

static bool is_deployment(const struct change *change)
{
	return blx__tree_child(change->tree, BLX__DEPLOYMENTS_DIR, change->name) != NULL;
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
				       before->copy_base == after->copy_base &&
				       blx__defined_same(of, before, after)
			       ? 0
			       : blx__rule_redirect(change, "it is a copy of a deployment",
					 "deploy set", before->copy_of);
	}
	if (blx__service_is_copy(after)) {
		return blx__rule_refuse(
			change, BLX_EPERM, "only the leader makes the copies of a deployment");
	}
	return before == NULL && is_deployment(change)
		       ? blx__rule_refuse(change, BLX_ECONFLICT,
				 "a deployment has this name: give the service another, or stop "
				 "and remove that")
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

/* ---- VMs ------------------------------------------------------------------------ */

/* The group of a sharded service does not know the version. */
static bool is_in_force(const struct change *change)
{
	return change->scope != WITHIN &&
	       blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_CHECKS;
}

int blx__rule_check_guest(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	static const char *const fields[] = {"ports", "check", "after", "guest_address", NULL};

	return before != NULL && after != NULL && before->vm && is_in_force(change) &&
			       !blx__record_same_in(
				       blx__record_of(BLX_RECORD_SERVICE), before, after, fields)
		       ? blx__rule_refuse(change, BLX_EPERM,
				 "the leader derives this service from a VM: use \"blixard vm\" "
				 "instead")
		       : 0;
}

int blx__rule_check_vm_copy(
	const struct change *change, const struct blx__vm *before, const struct blx__vm *after)
{
	static const char *const fields[] = {"copy_of", "copy_digest", "forced", "prefer", NULL};
	const struct blx__record *of = blx__record_of(BLX_RECORD_VM);

	if (after == NULL || !is_in_force(change)) {
		return 0;
	}
	if (before != NULL && blx__vm_is_copy(before)) {
		return blx__record_same_in(of, before, after, fields) &&
				       blx__defined_same(of, before, after)
			       ? 0
			       : blx__rule_refuse(change, BLX_EPERM,
					 "it is a copy of a deployment: change that instead");
	}
	if (blx__vm_is_copy(after)) {
		return blx__rule_refuse(
			change, BLX_EPERM, "only the leader makes the copies of a deployment");
	}
	return blx__vm_is_managed(after) && (before == NULL || !blx__vm_is_managed(before)) &&
			       is_deployment(change)
		       ? blx__rule_refuse(change, BLX_ECONFLICT,
				 "a deployment has this name: change that with --copies, or give "
				 "the VM another name")
		       : 0;
}
