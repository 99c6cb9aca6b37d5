/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of record/rule.h that cluster version 4 has added for VMs. */
#include "store/record/rule_impl.h"

#include "core/base/format.h"
#include "store/record/same.h"
#include "store/record/settings.h"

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
