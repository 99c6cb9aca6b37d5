/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/stay_host.h"

#include "store/record/service/waiver.h"

static bool is_down(const blx_unit_status *status)
{
	return !status->job &&
	       (status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED);
}

/* Until its first lease, a member may have any earlier record, or one from before the service. */
bool blx__stay_keeps_unit(const struct blx__agent_view *view)
{
	return view->is_unbound && !view->stands_down &&
	       (!view->confirmed || blx__agent_wish_is_to_run(view->wish));
}

/* A VM needs its helper for a start, and its unit has Restart=. */
bool blx__stay_revives_unit(const struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return blx__agent_wish_is_to_run(wish) && wish->stays && !wish->is_suspended && !wish->vm &&
	       !view->licensed && view->is_unbound && view->is_held &&
	       view->set_up == wish->epoch && view->calling == 0 && is_down(view->status) &&
	       view->settled && view->may_try;
}

void blx__stay_suspend(const struct blx__agent_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;
	bool is_restart_due = wish->restart > wish->restarted && wish->restart > view->restarted;
	/* The start of a unit that runs only binds or unbinds it. */
	bool is_asked = is_restart_due ||
			(step->verb == BLX_UNIT_START &&
				(wish->seen == BLX_SERVICE_UNKNOWN || !is_down(view->status)));

	if (!wish->is_suspended) {
		return;
	}
	if (!is_asked) {
		step->verb = 0;
	}
	if (step->seen == BLX_SERVICE_STOPPED) {
		step->is_failure = false;
	}
}

/* set_up shows that the last start had what the wish asks for, and has succeeded. */
int blx__stay_waiver_of(const struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	if (!blx__waiver_is_granted(wish->waiver) || !blx__agent_wish_is_to_run(wish) ||
		!view->licensed || view->calling != 0 || view->set_up != wish->epoch ||
		view->status == NULL || view->status->active == BLX_UNIT_LOST) {
		return wish->waiver;
	}
	if (wish->stays) {
		return view->is_unbound ? BLX_WAIVER_IN_EFFECT : BLX_WAIVER_GRANTED;
	}
	return view->is_unbound ? wish->waiver : BLX_WAIVER_NONE;
}
