/* SPDX-License-Identifier: Apache-2.0 */
/* What a client may do to the waiver of a service (service/waiver.h). */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/waiver.h"

#include <stdio.h>

static int check_facts(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	if (before->waiver == BLX_WAIVER_UNTRACED && (after == NULL || after->shared)) {
		char why[256];

		(void)snprintf(why, sizeof why,
			"a host of the former cluster may still run it: make sure that none does, "
			"and run \"blixard svc confirm-stopped %.64s\"",
			change->name);
		return blx__rule_refuse(change, BLX_EPERM, why);
	}
	if (after != NULL && (after->node_maintenance != before->node_maintenance ||
				     (after->waiver != before->waiver &&
					     (after->waiver != BLX_WAIVER_HOST_OFF ||
						     !blx__waiver_awaits_host(before))))) {
		return blx__rule_refuse(
			change, BLX_EPERM, "only members write the waiver and node_maintenance");
	}
	return 0;
}

static bool is_shared_and_stays(const struct blx__service *service)
{
	return service != NULL && service->shared &&
	       service->without_quorum == BLX_WITHOUT_QUORUM_STAY;
}

/* Sharded services can get both settings, because their groups do not check this rule. */
static bool makes_shared_stay(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	return is_shared_and_stays(after) &&
	       (!is_shared_and_stays(before) ||
		       blx__setting_of(change->tree, BLX__SETTING_VERSION) <
			       BLX__FORMAT_SHARED_STAY);
}

int blx__rule_check_waiver(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	static const struct blx__service none;

	/* A group of sharded services does not have the version, but a waiver implies it. A waiver
	 * that a client adds there only makes the cluster wait. */
	if (change->scope == WITHIN) {
		return before != NULL && before->waiver != BLX_WAIVER_NONE
			       ? check_facts(change, before, after)
			       : 0;
	}
	if (blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_STAY) {
		return 0;
	}
	if (makes_shared_stay(change, before, after)) {
		return blx__rule_refuse(change, BLX_EINVAL,
			"a shared service cannot stay: it runs without a quorum anyway");
	}
	return change->scope == ALL ? check_facts(change, before != NULL ? before : &none, after)
				    : 0;
}
