/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of rule/rule.h for floating addresses. */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "store/record/service/address.h"
#include "store/record/cluster/settings.h"

#include <stdio.h>
#include <string.h>

static int check_unique(const struct change *change, const char *address)
{
	char holder[BLX_NAME_SIZE];
	char why[BLX__DETAIL_MAX];
	int rv = blx__address_holder(change->tree, address, change->item, holder);

	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	(void)snprintf(why, sizeof why, "its address %s belongs to service %s", address, holder);
	return blx__rule_refuse(change, BLX_ECONFLICT, why);
}

/* Members of older versions apply any address, so all must until the version is 4. The group of a
 * sharded service does not know the version, so only the check across groups has these rules. */
int blx__rule_check_address(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	const char *was = before != NULL ? before->address : "";
	const char *fault;

	if (after == NULL || (was[0] == '\0' && after->address[0] == '\0') ||
		change->scope == WITHIN ||
		blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_ADDRESSES) {
		return 0;
	}
	fault = blx__service_address_fault(after);
	if (fault != NULL && (before == NULL || blx__service_address_fault(before) == NULL)) {
		return blx__rule_refuse(change, BLX_EINVAL, fault);
	}
	if (strcmp(was, after->address) == 0) {
		return 0;
	}
	if (before != NULL && !blx__service_is_at_rest(before)) {
		return blx__rule_refuse(change, BLX_EPERM,
			"the address can only be changed while the service is stopped: stop it "
			"first");
	}
	return after->address[0] != '\0' ? check_unique(change, after->address) : 0;
}
