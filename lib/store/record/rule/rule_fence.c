/* SPDX-License-Identifier: Apache-2.0 */
/* What a client may do to the promise of a time to fence (service/fence_time.h). */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "store/record/cluster/settings.h"

/* Without the promise the cluster only waits longer, so a client may drop it. The group of a
 * sharded service does not know the version, so only the check across groups has this rule. */
int blx__rule_check_fence(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	if (after == NULL || after->fence_agreed == 0 || change->scope == WITHIN ||
		blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_FENCE_TIME ||
		(before != NULL && before->fence_agreed == after->fence_agreed &&
			before->fence_epoch == after->fence_epoch)) {
		return 0;
	}
	return blx__rule_refuse(change, BLX_EPERM,
		"only members write fence_agreed and fence_epoch: set fence_timeout instead");
}
