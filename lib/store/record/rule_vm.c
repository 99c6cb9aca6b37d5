/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of record/rule.h that cluster version 4 has added for VMs. */
#include "store/record/rule_impl.h"

#include "core/base/format.h"
#include "store/record/copy.h"
#include "store/record/definition.h"
#include "store/record/same.h"
#include "store/record/settings.h"
#include "store/record/vm.h"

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
				       blx__record_same_in(of, before, after,
					       blx__definition_fields(BLX_RECORD_VM))
			       ? 0
			       : blx__rule_refuse(change, BLX_EPERM,
					 "it is a copy of a deployment: change that instead");
	}
	if (blx__vm_is_copy(after)) {
		return blx__rule_refuse(
			change, BLX_EPERM, "only the leader makes the copies of a deployment");
	}
	return blx__vm_is_managed(after) && (before == NULL || !blx__vm_is_managed(before)) &&
			       blx__rule_names_deployment(change)
		       ? blx__rule_refuse(change, BLX_ECONFLICT,
				 "a deployment has this name: change that with --copies, or give "
				 "the VM another name")
		       : 0;
}
