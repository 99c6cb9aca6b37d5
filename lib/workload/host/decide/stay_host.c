/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/stay_host.h"

#include "store/record/service/waiver.h"

/* Until its first lease, a member may have any earlier record, or one from before the service. */
bool blx__stay_keeps_unit(const struct blx__poll *poll)
{
	enum blx__host_lease lease = poll->view->lease;

	return poll->view->is_unbound && lease != BLX__HOST_LEASE_STANDBY &&
	       (!blx__host_lease_has_come(lease) || blx__poll_is_to_run(poll));
}

/* A VM needs its helper for a start, and its unit has Restart=. */
bool blx__stay_allows_start(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	return blx__poll_is_to_run(poll) && wish->stays && !wish->is_suspended && !wish->vm &&
	       poll->view->gate == BLX__GATE_IS_OPEN && blx__poll_is_set_up(poll);
}

/* set_up shows that the last start had what the wish asks for, and has succeeded. */
int blx__stay_waiver_of(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	/* The write depends on the revision of a record that asks for it, as the leader's would. */
	if (wish->waiver == BLX_WAIVER_NONE && wish->asks_waiver && poll->view->takes_waiver &&
		blx__agent_wish_is_to_run(wish) && blx__host_lease_has_come(poll->view->lease)) {
		return BLX_WAIVER_GRANTED;
	}
	if (!blx__waiver_is_granted(wish->waiver) || !blx__agent_wish_is_to_run(wish) ||
		poll->view->lease != BLX__HOST_LEASE_VALID || blx__poll_is_calling(poll) ||
		!blx__poll_is_set_up(poll) || poll->status == NULL) {
		return wish->waiver;
	}
	if (wish->stays) {
		return poll->view->is_unbound ? BLX_WAIVER_IN_EFFECT : BLX_WAIVER_GRANTED;
	}
	return poll->view->is_unbound ? wish->waiver : BLX_WAIVER_NONE;
}
