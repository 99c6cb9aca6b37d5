/* SPDX-License-Identifier: Apache-2.0 */
/* The definitions of the enums of lifecycle_table.h. They name facts, and decide nothing. */
#include "workload/host/decide/lifecycle_poll.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "workload/host/decide/start_order.h"
#include "workload/host/decide/stay_host.h"

#include <string.h>

/* A unit that restarts by itself looks stopped for a moment. */
#define SETTLE_NS (300 * BLX__NS_PER_MS)

#define GATE_NS   (5 * BLX__NS_PER_S)

/* An operator waits for a retry, so a run of this length is proof enough. */
#define RETRY_PROOF_NS (2 * BLX__NS_PER_S)

/* systemd cancels and refuses starts before the watch of its shutdown tells why. The report of such
 * a failure waits this long, which is no longer than the pause before the next start. */
#define DOUBT_NS BLX__NS_PER_S

/* Nothing waits for the end of a restart's stop, so a unit may rely on its own TimeoutStopSec=. It
 * gets at least twice systemd's default, which covers the stop and ExecStopPost=. */
#define HUNG_MIN_MS 180000

/* An upgrade of a unit's package may take its file away for a moment. */
#define UNLOADABLE_FAILURES 3

/* A package's question may wait for an operator who has left. */
#define UPGRADE_NS (1800 * BLX__NS_PER_S)

/* ---- conditions ------------------------------------------------------------------ */

static bool is_proven(const struct blx__poll *poll)
{
	const struct blx__lifecycle *state = poll->state;

	if (blx__poll_is_retry(poll) && poll->now_ns - state->up_ns >= RETRY_PROOF_NS &&
		!state->crashed) {
		return true;
	}
	return poll->view->health != BLX__CHECK_PENDING &&
	       ((state->was_refused && !state->crashed) ||
		       poll->now_ns - state->up_ns >= blx__agent_proof_ns(poll->wish));
}

static bool is_certain(const struct blx__poll *poll)
{
	int code = poll->state->failed.code;

	return (code != BLX_ECANCELED && code != BLX_ECONFLICT && code != BLX_EBUSY) ||
	       poll->now_ns - poll->state->failed_ns >= DOUBT_NS;
}

/* A record that awaits the program says that the service is ready, despite its open restart. That
 * would hide any restart, also one after the requested one. A retry replaces no process. */
static bool is_noted(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	int64_t digest = poll->view->restart_digest;

	if (!blx__poll_is_restart_open(poll) || digest == 0 ||
		(blx__poll_is_retry(poll) && wish->seen == BLX_SERVICE_FAILED)) {
		return true;
	}
	return !wish->said_awaits_program && !wish->said_awaits_job &&
	       (digest == wish->restart_digest || !blx__poll_is_restart_due(poll));
}

static bool is_upgraded(const struct blx__poll *poll)
{
	return poll->state->end != BLX__END_UPGRADE || !poll->view->is_upgrading ||
	       poll->now_ns - poll->state->upgrade_ns >= UPGRADE_NS ||
	       blx__poll_is_restart_due(poll);
}

static bool is_ordered(const struct blx__poll *poll)
{
	return !poll->view->awaits_dependency ||
	       !blx__agent_start_may_wait(poll->wish, poll->status);
}

/* A start that may wait for its "after" does that instead, and says so. */
static bool is_delivered(const struct blx__poll *poll)
{
	const struct blx__agent_view *view = poll->view;

	return !view->lacks_program && (!view->is_barred || view->has_former ||
					       blx__agent_start_may_wait(poll->wish, poll->status));
}

static uint32_t bit_if(enum blx__condition condition, bool holds)
{
	return (uint32_t)holds << condition;
}

uint32_t blx__poll_conditions(const struct blx__poll *poll)
{
	const struct blx__lifecycle *state = poll->state;
	const struct blx__agent_view *view = poll->view;
	uint64_t now_ns = poll->now_ns;
	uint64_t unchanged_ns = now_ns - state->changed_ns;
	bool is_allowed = view->refusal == NULL;

	return bit_if(BLX__IF_MAY_START,
		       is_allowed && !view->bars_start && now_ns >= state->retry_ns) |
	       bit_if(BLX__IF_MAY_STOP, is_allowed && now_ns >= state->stop_again_ns) |
	       bit_if(BLX__IF_DELIVERED, is_delivered(poll)) |
	       bit_if(BLX__IF_UPGRADED, is_upgraded(poll)) |
	       bit_if(BLX__IF_IN_TURN, !view->awaits_dependents) |
	       bit_if(BLX__IF_EXTENDED, !view->awaits_timeout) |
	       bit_if(BLX__IF_NOTED, is_noted(poll)) | bit_if(BLX__IF_ORDERED, is_ordered(poll)) |
	       bit_if(BLX__IF_NUMBERED, !view->lacks_numbers) |
	       bit_if(BLX__IF_SETTLED, unchanged_ns >= SETTLE_NS) |
	       bit_if(BLX__IF_CERTAIN, is_certain(poll)) | bit_if(BLX__IF_PROVEN, is_proven(poll)) |
	       bit_if(BLX__IF_STABLE,
		       poll->wish->failures > 0 && now_ns - state->up_ns >= BLX__AGENT_CALM_NS) |
	       bit_if(BLX__IF_GATE_OVER,
		       unchanged_ns >= (view->gate == BLX__GATE_IS_CLOSED ? GATE_NS : SETTLE_NS)) |
	       bit_if(BLX__IF_RESIDUE, view->residue == BLX__RESIDUE_UNITS) |
	       bit_if(BLX__IF_WRITTEN, !view->is_reporting);
}

/* ---- the goal -------------------------------------------------------------------- */

static bool is_stop_wanted(const struct blx__poll *poll)
{
	return poll->wish->wanted == BLX_SERVICE_STOPPED || poll->view->rests;
}

/* A shared service needs no lease. If the leader has taken it for the lack of one, this instance
 * may be the only one that answers. */
static bool awaits_replacement(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	return poll->view->lacks_lease && poll->view->lease != BLX__HOST_LEASE_STANDBY &&
	       wish->shared && wish->wanted == BLX_SERVICE_RUNNING && !wish->is_ready && wish->left;
}

/* Returns whether the unit of a service that is not to run here is the cluster's to stop. What this
 * process has started is so, also if the record no longer names this host. */
static bool is_managed(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	if (wish->owned) {
		return is_stop_wanted(poll);
	}
	if (poll->view->inherited) {
		return true;
	}
	return (wish->epoch > 0 || wish->wants_gates) && !awaits_replacement(poll) &&
	       (!wish->shared || wish->here || wish->left || poll->state->set_up != 0);
}

static enum blx__goal goal_of_job(const struct blx__poll *poll)
{
	switch (poll->wish->job_state) {
	case BLX__JOB_PENDING:
		return BLX__GOAL_CLAIM;
	case BLX__JOB_CLAIMED:
		return poll->state->job.claims > 0 ? BLX__GOAL_LAUNCH : BLX__GOAL_WATCH;
	default:
		return BLX__GOAL_DEFER;
	}
}

/* A start that waits for another service is reported as Stopped (lifecycle_notes.c). */
static bool is_start_pending(const struct blx__agent_wish *wish)
{
	return wish->seen == BLX_SERVICE_UNKNOWN ||
	       (wish->seen == BLX_SERVICE_STOPPED && wish->said_awaits_dependency &&
		       wish->failures == 0);
}

/* A restart with another stop timeout waits for the leader, which acts only after a migration. The
 * migration must not wait for that restart. */
static enum blx__goal goal_of_service(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	bool awaits_program = poll->restart_wait == BLX__RESTART_WAITS_FOR_PROGRAM;
	bool may_refuse = poll->view->lease == BLX__HOST_LEASE_VALID && !blx__poll_is_calling(poll);

	if (wish->sending) {
		return BLX__GOAL_SEND;
	}
	if (poll->restart_wait == BLX__RESTART_WAITS_FOR_LEADER && !wish->migrating) {
		return BLX__GOAL_DEFER;
	}
	/* A job that will not succeed by itself also answers the restart of a unit that is down. */
	if (blx__poll_is_restart_due(poll)) {
		return poll->view->is_barred && poll->view->is_hopeless && may_refuse
			       ? BLX__GOAL_REFUSE
			       : BLX__GOAL_RESTART;
	}
	if (awaits_program && (poll->view->program_error != NULL || poll->view->is_hopeless) &&
		may_refuse) {
		return BLX__GOAL_REFUSE;
	}
	if (wish->is_suspended && !is_start_pending(wish) && !blx__poll_is_restart_open(poll)) {
		return BLX__GOAL_MAINTAIN;
	}
	return awaits_program && !poll->view->has_former ? BLX__GOAL_FETCH : BLX__GOAL_RUN;
}

static enum blx__goal goal_of(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	bool is_to_run = blx__poll_is_to_run(poll);

	if (poll->view->has_former_unit && blx__agent_wish_is_to_run(poll->wish)) {
		return BLX__GOAL_REPLACE;
	}
	if (wish->job_state == BLX__JOB_CLAIMED && poll->state->job.outcome != 0 && wish->here &&
		poll->view->lease == BLX__HOST_LEASE_VALID) {
		return BLX__GOAL_CONCLUDE;
	}
	if (is_to_run ? poll->view->shuts_down : wish->owned && wish->epoch == 0) {
		return BLX__GOAL_PAUSE;
	}
	if (is_to_run) {
		return wish->job_state != BLX__JOB_NONE ? goal_of_job(poll) : goal_of_service(poll);
	}
	if (wish->receiving) {
		return BLX__GOAL_RECEIVE;
	}
	return is_managed(poll) ? BLX__GOAL_STOP : BLX__GOAL_IGNORE;
}

/* ---- the permission ------------------------------------------------------------------ */

static enum blx__permission permission_of(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	enum blx__host_lease lease = poll->view->lease;

	if (lease == BLX__HOST_LEASE_VALID) {
		return BLX__PERMISSION_FULL;
	}
	if (wish->shared && blx__poll_is_to_run(poll)) {
		return lease == BLX__HOST_LEASE_EXPIRED && wish->job_state == BLX__JOB_NONE
			       ? BLX__PERMISSION_FULL
			       : BLX__PERMISSION_KEEP;
	}
	if (blx__stay_keeps_unit(poll)) {
		return blx__stay_allows_start(poll) ? BLX__PERMISSION_WAIVED : BLX__PERMISSION_NONE;
	}
	/* However old a record is that says so, that run of the service is over. */
	if (wish->owned && is_stop_wanted(poll)) {
		return BLX__PERMISSION_STOP;
	}
	return lease == BLX__HOST_LEASE_AWAITED ? BLX__PERMISSION_NONE : BLX__PERMISSION_STOP;
}

/* ---- the phase ------------------------------------------------------------------- */

static enum blx__unit_phase phase_of_down(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	if (!blx__poll_is_to_run(poll)) {
		return poll->view->residue == BLX__RESIDUE_DATA && poll->view->refusal == NULL
			       ? BLX__UNIT_IS_UNSYNCED
			       : BLX__UNIT_IS_DOWN;
	}
	return wish->seen == BLX_SERVICE_RUNNING || (blx__poll_has_run(poll) && !wish->sending)
		       ? BLX__UNIT_IS_ENDED
		       : BLX__UNIT_IS_DOWN;
}

/* A unit runs on when its file is removed, masked or broken. */
static bool is_unloadable(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	int load = poll->status->load;

	return (load == BLX_UNIT_NOT_FOUND || load == BLX_UNIT_MASKED || load == BLX_UNIT_BAD) &&
	       !wish->transient && !wish->vm && wish->seen == BLX_SERVICE_FAILED &&
	       wish->failures >= UNLOADABLE_FAILURES;
}

/* A guest does not lose its memory for a new hypervisor. */
static bool is_outdated(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	return poll->view->is_replaced && !poll->view->is_upgrading &&
	       poll->now_ns < poll->state->early_until_ns && !wish->is_suspended && !wish->vm &&
	       !wish->migrating && wish->job_state == BLX__JOB_NONE;
}

static enum blx__unit_phase phase_of_up(const struct blx__poll *poll)
{
	enum blx__check_verdict health = poll->view->health;

	if (!blx__poll_is_set_up(poll)) {
		return is_unloadable(poll) ? BLX__UNIT_IS_UNLOADABLE : BLX__UNIT_IS_FOUND;
	}
	if (poll->state->address == BLX__ADDRESS_IN_DOUBT) {
		return BLX__UNIT_IS_NO_ADDRESS;
	}
	if (poll->wish->is_suspended || !blx__check_has_given_up(health)) {
		return is_outdated(poll) ? BLX__UNIT_IS_OUTDATED : BLX__UNIT_IS_RUNNING;
	}
	return health == BLX__CHECK_GAVE_UP ? BLX__UNIT_IS_FAILING : BLX__UNIT_IS_UNHEALTHY;
}

/* A copy needs no lease, so its unit outlasts its record and the member of its host. A later copy
 * may get the same unit, and must not vouch for the process of another template. A unit without a
 * note counts as the right one: an earlier release or the boot has started it. */
static bool has_other_template(const struct blx__poll *poll)
{
	return poll->view->copy_digest != 0 && poll->wish->copy_digest != 0 &&
	       poll->view->copy_digest != poll->wish->copy_digest;
}

/* The service has come back to this host during the stop of its last run. For a shared one, systemd
 * may wait for ever. So the host sees that stop through, also if it remembers none. The gate of a
 * VM opens only in a start. Until then its right to write its disks may linger, which no job of
 * systemd ends. */
static bool is_in_last_stop(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	bool needs_stop = wish->shared ? wish->seen == BLX_SERVICE_UNKNOWN
				       : !poll->status->job && wish->vm &&
						 poll->view->gate != BLX__GATE_IS_OPEN;

	return poll->status->active == BLX_UNIT_DEACTIVATING && !blx__poll_is_set_up(poll) &&
	       (poll->state->stop_failed || needs_stop);
}

/* A member that has restarted knows of a restart from the record: an operator has asked for one, or
 * a failure is followed by one. A stop by another program has only the unit's own timeouts. */
static bool hangs_in_restart(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	int64_t limit_ms = blx__agent_stop_limit_ms(wish);
	uint64_t limit_ns =
		(uint64_t)(limit_ms > HUNG_MIN_MS ? limit_ms : HUNG_MIN_MS) * BLX__NS_PER_MS;

	return wish->shared && !wish->vm && !wish->is_workload && blx__poll_is_to_run(poll) &&
	       wish->job_state == BLX__JOB_NONE && poll->status->active == BLX_UNIT_DEACTIVATING &&
	       poll->now_ns - poll->state->stopping_ns >= limit_ns &&
	       (poll->state->start.verb == BLX_UNIT_RESTART || blx__poll_is_restart_due(poll) ||
		       (wish->seen == BLX_SERVICE_FAILED && !wish->is_suspended));
}

static enum blx__unit_phase phase_in_between(const struct blx__poll *poll)
{
	const blx_unit_status *status = poll->status;

	if (blx__unit_awaits_restart(status)) {
		return BLX__UNIT_IS_RESTART_WAIT;
	}
	/* From version 254 on, systemd leaves a unit "activating" if a dependency fails its
	 * automatic restart. A separate gate is such a dependency. */
	if (!status->job && strcmp(status->sub, "auto-restart-queued") == 0) {
		return BLX__UNIT_IS_RESTART_LOST;
	}
	return !poll->wish->shared && !poll->wish->here &&
			       (status->active == BLX_UNIT_INACTIVE ||
				       strcmp(status->sub, "condition") == 0)
		       ? BLX__UNIT_IS_AT_GATE
		       : BLX__UNIT_IS_CHANGING;
}

static enum blx__unit_phase phase_of(const struct blx__poll *poll)
{
	const blx_unit_status *status = poll->status;

	if (status == NULL) {
		return BLX__UNIT_IS_UNKNOWN;
	}
	if (poll->state->stop.verb != 0) {
		return BLX__UNIT_IS_STOPPING;
	}
	if (blx__unit_is_down(status)) {
		return blx__poll_is_calling(poll) ? BLX__UNIT_IS_PREPARING : phase_of_down(poll);
	}
	if (blx__poll_is_calling(poll)) {
		return hangs_in_restart(poll) ? BLX__UNIT_IS_HUNG : BLX__UNIT_IS_STARTING;
	}
	if (has_other_template(poll) || is_in_last_stop(poll)) {
		return BLX__UNIT_IS_STALE;
	}
	if (hangs_in_restart(poll)) {
		return BLX__UNIT_IS_HUNG;
	}
	return blx__unit_is_up(status) ? phase_of_up(poll) : phase_in_between(poll);
}

/* ---- the failure, and the record ------------------------------------------------- */

/* Limits the reports of crashes to the rate at which the host itself would restart the unit.
 * Leaves them out if the unit has run long enough since. The restarts of a VM are systemd's
 * business, until the unit reaches its start limit. */
static bool is_crash_due(const struct blx__poll *poll)
{
	bool has_recovered = blx__unit_is_up(poll->status) && poll->wish->failures > 0 &&
			     blx__poll_holds(poll, BLX__IF_PROVEN);

	return poll->state->crashed && !poll->wish->vm && !has_recovered &&
	       blx__poll_holds(poll, BLX__IF_MAY_START) && blx__poll_is_set_up(poll) &&
	       poll->state->address != BLX__ADDRESS_IN_DOUBT && !blx__poll_is_restart_due(poll);
}

static enum blx__unreported failure_of(const struct blx__poll *poll)
{
	if (poll->status == NULL) {
		return BLX__UNREPORTED_NONE;
	}
	if (poll->failed != NULL ||
		(poll->wish->job_state == BLX__JOB_PENDING && blx__run_obstacle(poll) != NULL)) {
		return BLX__UNREPORTED_START;
	}
	return is_crash_due(poll) ? BLX__UNREPORTED_CRASH : BLX__UNREPORTED_NONE;
}

static enum blx__recorded recorded_of(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	bool is_to_run = blx__poll_is_to_run(poll);
	bool has_ended = wish->seen == BLX_SERVICE_STOPPED || wish->seen == BLX_SERVICE_FAILED;

	/* A retry needs proof, like the host's own try. */
	if (is_to_run && wish->job_state == BLX__JOB_NONE && blx__poll_is_restart_open(poll) &&
		!(blx__poll_is_retry(poll) && wish->seen == BLX_SERVICE_FAILED)) {
		return BLX__RECORDED_RESTARTING;
	}
	/* A record that no lease has confirmed may be from long ago. */
	if (wish->left && !wish->owned && (has_ended || !wish->here) &&
		blx__host_lease_has_come(poll->view->lease)) {
		return BLX__RECORDED_LEFT;
	}
	if (!is_to_run && !wish->here) {
		return BLX__RECORDED_NOTHING;
	}
	if (has_ended) {
		return wish->seen == BLX_SERVICE_FAILED ? BLX__RECORDED_FAILED
							: BLX__RECORDED_STOPPED;
	}
	return wish->seen == BLX_SERVICE_RUNNING ? BLX__RECORDED_RUNNING : BLX__RECORDED_STARTING;
}

struct blx__situation blx__poll_situation(const struct blx__poll *poll)
{
	if (poll->view->lease == BLX__HOST_LEASE_STANDBY) { /* so it starts and reports nothing */
		PRE(!poll->wish->owned && !poll->wish->here && !poll->wish->receiving);
	}
	return (struct blx__situation){.goal = goal_of(poll),
		.permission = permission_of(poll),
		.phase = phase_of(poll),
		.failure = failure_of(poll),
		.recorded = recorded_of(poll)};
}
