/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/start_order.h"

#include "core/base/assert.h"

bool blx__agent_start_may_wait(const struct blx__agent_wish *wish, const blx_unit_status *status)
{
	return wish->has_after && !wish->migrating && status->active != BLX_UNIT_ACTIVE &&
	       status->active != BLX_UNIT_RELOADING;
}

void blx__plan_start_order(const struct blx__agent_wish *wish, const char *awaited,
	enum blx__dependency state, struct blx__agent_step *step)
{
	PRE(step->verb == BLX_UNIT_START);

	if (state == BLX__DEPENDENCY_READY) {
		step->is_note = step->is_note || wish->said_awaits_dependency; /* with no reason */
		return;
	}
	*step = (struct blx__agent_step){
		.waiver = step->waiver, .reason = BLX_REASON_DEPENDENCY_PENDING};
	blx__dependency_explain(awaited, state, step->detail, sizeof step->detail);
	/* A drain takes a service that is down at once, and would wait for one that is Starting. */
	if (wish->seen == BLX_SERVICE_UNKNOWN) {
		step->seen = BLX_SERVICE_STOPPED;
	} else {
		step->is_note = !wish->said_awaits_dependency ||
				!blx__agent_is_same_detail(step->detail, wish->detail);
	}
}
