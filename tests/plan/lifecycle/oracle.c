/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the state machine with the functions that it replaces, in random states. Each difference
 * must be of a kind that explain() names. Argument: the number of states. */
#include "workload/host/decide/lifecycle_poll.h"

#include "core/base/assert.h"
#include "store/record/service/unit_lack.h"
#include "store/record/service/waiver.h"
#include "store/record/table/names.h"
#include "workload/host/decide/data_steps.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "former.h"

#define S   ((uint64_t)BLX__NS_PER_S)
#define NOW (10000 * S)

static struct blx__agent_wish w;
static struct blx__lifecycle s;
static struct blx__agent_view v;
static blx_unit_status u;
static blx_error refusal;
static uint64_t seed = 1;

static int below(unsigned n)
{
	seed = seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (int)((seed >> 33) % n);
}

static bool one_in(unsigned n)
{
	return below(n) == 0;
}

#define PICK(...) ((const int[]){__VA_ARGS__}[below(sizeof(int[]){__VA_ARGS__} / sizeof(int))])

static void draw_wish(void)
{
	w = (struct blx__agent_wish){.stop_ms = 500, .restarted = 1};
	w.owned = v.lease != BLX__HOST_LEASE_STANDBY && !one_in(3);
	w.here = w.owned || (v.lease != BLX__HOST_LEASE_STANDBY && one_in(2));
	w.left = one_in(4);
	w.shared = one_in(3);
	w.is_ready = one_in(2);
	w.wants_gates = one_in(8);
	w.transient = one_in(3);
	w.wanted =
		one_in(5) ? PICK(BLX_SERVICE_STOPPED, BLX_SERVICE_STOPPED, 0) : BLX_SERVICE_RUNNING;
	w.seen = PICK(0, BLX_SERVICE_RUNNING, BLX_SERVICE_STOPPED, BLX_SERVICE_FAILED);
	w.epoch = one_in(16) ? 0 : 3;
	w.restart = PICK(1, 1, 2);
	w.has_new_stop_timeout = one_in(8);
	w.failures = PICK(0, 0, 1, 3);
	w.vm = one_in(5);
	w.job_state = !w.vm && one_in(5) ? 1 + below(4) : 0;
	w.is_suspended = w.owned && w.job_state == 0 && one_in(6);
	w.stays = w.here && !w.shared && w.job_state == 0 && one_in(5);
	w.waiver = w.stays ? BLX_WAIVER_GRANTED : PICK(0, 0, BLX_WAIVER_IN_EFFECT);
	w.sending = w.vm && w.owned && one_in(3);
	w.receiving = w.vm && !w.owned && v.lease != BLX__HOST_LEASE_STANDBY && one_in(3);
	w.migrating = w.sending || w.receiving || one_in(8);
	w.copy_digest = w.shared && w.job_state == 0 ? (uint64_t)below(2) : 0;
	w.said_silent = one_in(10);
	w.said_lost = one_in(10);
	w.said_unready = one_in(6);
	w.said_paused = one_in(16);
	w.readiness = below(3);
}

static void draw_unit(void)
{
	static const char *const subs[] = {
		"start", "auto-restart", "auto-restart-queued", "condition"};

	u = (blx_unit_status){.active = PICK(0, 1, 1, 2, 2, 3, 3, 3, 5, 6), .job = one_in(6)};
	u.load = one_in(4) ? PICK(BLX_UNIT_NOT_FOUND, BLX_UNIT_MASKED) : BLX_UNIT_LOADED;
	u.ended = one_in(2);
	strcpy(u.sub, u.active == 2 ? subs[below(4)]
		      : one_in(8)   ? "parts"
		      : one_in(8)   ? "exited"
				    : "");
	strcpy(u.result, one_in(2) ? "signal" : "exit-code");
	s = (struct blx__lifecycle){.unit.active = u.active, .set_up = one_in(3) ? 0 : 3};
	s.start.verb = one_in(8) ? PICK(BLX_UNIT_START, BLX_UNIT_RESTART) : 0;
	s.stop.verb = one_in(12) ? BLX_UNIT_STOP : 0;
	s.restarted = below(3);
	s.ran = one_in(2);
	s.stop_failed = one_in(5);
	s.end = PICK(0, 0, 1, 2);
	s.address = PICK(0, 0, 1, 1, 2);
	s.failed.code = one_in(6) ? PICK(BLX_EFAILED, BLX_ECANCELED, BLX__DATA_REFUSED) : 0;
	s.crashed = one_in(4);
	s.said_restarts = one_in(4);
	s.was_refused = one_in(8);
	s.has_old_refusal = one_in(8);
	s.changed_ns = NOW - S * (uint64_t)PICK(0, 1, 10);
	s.up_ns = NOW - S * (uint64_t)PICK(0, 60, 600);
	s.stopping_ns = NOW - S * (uint64_t)PICK(0, 0, 600);
	s.failed_ns = NOW - S * (uint64_t)below(2);
	s.retry_ns = NOW + one_in(4);
	s.stop_again_ns = NOW + one_in(6);
	s.lapse_until_ns = NOW + one_in(8);
	s.causes = (uint32_t)below(2);
	s.job = (struct blx__run_memory){
		.epoch = w.epoch, .claims = s.start.verb == 0 && one_in(3)};
	s.job.outcome = s.job.claims == 0 && one_in(4) ? BLX__JOB_FAILED : 0;
	s.job.may_be_of_shutdown = s.job.outcome != 0 && one_in(2);
	s.job.has_seen_process = one_in(2);
}

static void draw(void)
{
	v = (struct blx__agent_view){.wish = &w, .lease = PICK(0, 1, 2, 2, 2, 2, 3, 3, 4)};
	draw_wish();
	draw_unit();
	v.status = one_in(16) ? NULL : &u;
	v.lacks_lease = v.lease != BLX__HOST_LEASE_VALID && one_in(3);
	v.is_evicted = one_in(8);
	v.shuts_down = one_in(16);
	v.may_shut_down = one_in(4);
	v.rests = blx__agent_wish_is_to_run(&w) && w.job_state == 0 && !w.stays && !w.vm &&
		  one_in(16);
	v.defers_restart = w.has_new_stop_timeout && w.restart > w.restarted;
	v.is_reporting = one_in(4);
	v.times.lease_until_ns = NOW + S;
	v.times.guard_until_ns = NOW + !one_in(4);
	refusal.code = PICK(BLX_EPERM, BLX_EINVAL);
	v.refusal = one_in(16) ? &refusal : NULL;
	v.gate = below(3);
	v.silent = one_in(2);
	v.inherited = !w.owned && !w.receiving && one_in(6);
	v.has_former_unit = one_in(16);
	v.is_unbound = !w.shared && one_in(4);
	v.copy_digest = (uint64_t)below(3);
	v.has_data = !w.vm && !w.shared && one_in(3);
	v.residue = w.vm ? below(2) : 0;
	v.residue = v.has_data && v.lease == BLX__HOST_LEASE_VALID && one_in(2) ? 2 : v.residue;
	v.bars_start = (v.has_data && one_in(4)) || (w.vm && w.shared && v.lease != 2);
	v.driver_starts = w.vm && one_in(8);
	v.health = v.refusal == NULL && one_in(3) ? below(4) : 0;
	v.readiness = below(3);
	v.unready = "unready";
	v.paused = w.vm && one_in(6) ? "paused" : NULL;
}

/* As the agent has filled it. s has had the poll's updates, except those of a job. */
static struct old_view old_view_of(void)
{
	int code = s.failed.code;

	return (struct old_view){.wish = &w,
		.status = v.status,
		.inherited = v.inherited,
		.licensed = v.lease == BLX__HOST_LEASE_VALID,
		.lacks_lease = v.lacks_lease,
		.is_evicted = v.is_evicted,
		.confirmed = blx__host_lease_has_come(v.lease),
		.alone = v.lease == BLX__HOST_LEASE_ABSENT,
		.stands_down = v.lease == BLX__HOST_LEASE_STANDBY,
		.is_unbound = v.is_unbound,
		.is_held = v.gate == BLX__GATE_IS_OPEN,
		.shuts_down = v.shuts_down,
		.may_shut_down = v.may_shut_down,
		.settled = s.changed_ns < NOW,
		.gate_is_due = v.gate == BLX__GATE_IS_CLOSED && NOW - s.changed_ns < 5 * S,
		.ran = s.ran,
		.lapsed = s.end == BLX__END_LEASE_LOST,
		.ended_early = s.end == BLX__END_BEFORE_LEASE,
		.proven = ((s.was_refused && !s.crashed) ||
				  NOW - s.up_ns >= blx__agent_proof_ns(&w)) &&
			  v.health != BLX__CHECK_PENDING,
		.calm = NOW - s.up_ns >= BLX__AGENT_CALM_NS,
		.may_try = NOW >= s.retry_ns && !v.bars_start,
		.may_stop = NOW >= s.stop_again_ns,
		.calling = s.stop.verb != 0    ? s.stop.verb
			   : s.start.verb != 0 ? s.start.verb
			   : v.driver_starts   ? BLX_UNIT_START
					       : 0,
		.set_up = s.set_up,
		.copy_digest = v.copy_digest,
		.may_lack_address = s.address == BLX__ADDRESS_IN_DOUBT,
		.restarted = s.restarted,
		.crash = s.crashed && !w.vm ? s.crash : NULL,
		.said_restarts = s.said_restarts,
		.failed = code != 0 ? &s.failed : NULL,
		.lacks_data = v.has_data && code == BLX__DATA_REFUSED && v.refusal == NULL,
		.doubts_failure = code == BLX_ECANCELED && s.failed_ns == NOW,
		.stop_failed = s.stop_failed,
		.untidy = v.residue == BLX__RESIDUE_UNITS,
		.owes_stop = v.residue == BLX__RESIDUE_DATA,
		.silent = v.silent,
		.readiness = v.readiness,
		.unready = v.unready,
		.paused = v.paused,
		.is_dead = blx__check_has_given_up(v.health),
		.is_death_reported = v.health == BLX__CHECK_REPORTED,
		.may_renew_cause = s.causes > 0 && NOW - s.cause_ns >= S << s.causes};
}

static void old_decide(struct blx__run_memory *job, struct blx__agent_step *step)
{
	static const blx_unit_status inactive = {.active = BLX_UNIT_INACTIVE};
	struct old_view view = old_view_of();

	if (v.refusal != NULL) {
		view.status = refusal.code == BLX_EINVAL ? &inactive : view.status;
		view.failed = blx__unit_is_inactive(view.status) &&
					      (w.seen != BLX_SERVICE_FAILED ||
						      w.restart > w.restarted || s.has_old_refusal)
				      ? &refusal
				      : NULL;
		view.ran = view.said_restarts = view.may_try = view.may_stop = false;
		view.crash = NULL;
	}
	*step = (struct blx__agent_step){.waiver = w.waiver};
	if (v.has_former_unit && blx__agent_wish_is_to_run(&w)) {
		if (view.confirmed && view.may_stop && s.stop.verb == 0 && is_known(v.status) &&
			!is_down(&u)) {
			step->verb = s.stop_failed ? BLX_UNIT_KILL : BLX_UNIT_STOP;
		}
		return;
	}
	if (w.job_state != 0) {
		old_run_note_lease(job, &w, NOW, v.times.lease_until_ns);
		old_run_note_guard(job, &w, NOW, v.times.guard_until_ns);
	}
	if (v.rests) {
		plan_rest(&view, step);
	} else if (w.job_state == 0 || !old_plan_run(&view, v.is_reporting, job, step)) {
		plan(&view, step);
	}
	step->waiver = old_stay_waiver_of(&view);
}

static bool is_same(const struct blx__agent_step *a, const struct blx__agent_step *b)
{
	bool writes = blx__agent_step_reports(a);

	return a->verb == b->verb && a->seen == b->seen && a->is_note == b->is_note &&
	       a->is_calm == b->is_calm && a->is_failure == b->is_failure &&
	       a->has_left == b->has_left && a->says_restarts == b->says_restarts &&
	       a->was_restarted == b->was_restarted && a->job_state == b->job_state &&
	       a->job_exit == b->job_exit && a->is_readiness == b->is_readiness &&
	       a->readiness == b->readiness && (a->waiver == b->waiver || v.has_former_unit) &&
	       (!writes || (a->reason == b->reason && strcmp(a->detail, b->detail) == 0));
}

static const char *explain(const struct blx__agent_step *old, const struct blx__agent_step *new)
{
	bool old_waits = old->verb == 0 && old->seen == 0 && !old->has_left;
	bool is_to_run = blx__agent_wish_is_to_run(&w);

	if (s.phase == BLX__UNIT_IS_HUNG && is_to_run) {
		return "a shared unit that hangs in a restart is killed";
	}
	if (v.has_former_unit && is_to_run && v.lease != BLX__HOST_LEASE_VALID) {
		return "a former unit follows the permission like any other";
	}
	if (v.has_former_unit && is_to_run && refusal.code == BLX_EINVAL) {
		return "a former unit follows the permission like any other";
	}
	if (w.vm && is_to_run && new->action == BLX__DO_RESTART &&new->verb == BLX_UNIT_START) {
		return "a restart boots a VM that waits for systemd";
	}
	if (w.is_suspended && is_to_run && (w.seen == 0 || w.sending)) {
		return "maintenance: a requested start takes the usual rows; a stop is no failure";
	}
	if (strstr(new->detail, "given up") != NULL || strstr(old->detail, "given up") != NULL) {
		return old_waits && new->verb == 0
			       ? "the note on the start limit comes at other times"
			       : NULL;
	}
	if (v.refusal != NULL && s.failed.code == BLX_ECANCELED && s.failed_ns == NOW &&
		old_waits) {
		return "a refused unit does not wait for the doubt about an earlier error";
	}
	if (s.phase == BLX__UNIT_IS_UNSYNCED && new->action == BLX__DO_WAIT) {
		return "no report overtakes the last stamp of the data";
	}
	if (s.phase == BLX__UNIT_IS_UNLOADABLE && new->action == BLX__DO_WAIT) {
		return "an unloadable unit waits for a lease and for the pause between stops";
	}
	if (old->has_left && !new->has_left && (w.receiving || w.here)) {
		return "the host reports Stopped before it leaves the record";
	}
	if (w.receiving && v.lease != BLX__HOST_LEASE_VALID && old_waits && new->verb != 0) {
		return "a received guest always stops with the lease";
	}
	if (new->action == BLX__DO_START && v.lease != BLX__HOST_LEASE_VALID &&
		old->verb == new->verb) {
		return "a start under a waiver also clears the note on silence";
	}
	return NULL;
}

int main(int argc, char **argv)
{
	static struct {
		const char *why;
		long count;
	} kinds[32];
	long count = argc > 1 ? atol(argv[1]) : 200000;
	int unexplained = 0;

	for (long i = 0; i < count && unexplained < 25; i++) {
		struct blx__lifecycle_event event = {
			.kind = BLX__ON_POLL, .now_ns = NOW, .wish = &w, .view = &v};
		struct blx__agent_step old;
		struct blx__agent_step new;
		struct blx__run_memory job;
		const char *why;
		size_t k = 0;

		draw();
		job = s.job;
		blx__lifecycle_step(&s, &event, &new);
		old_decide(&job, &old);
		why = is_same(&old, &new) ? "same" : explain(&old, &new);
		if (why == NULL) {
			unexplained++;
			printf("%ld: row %td phase %d lease %d job %d vm %d owned %d: verb %d/%d "
			       "seen %d/%d note %d/%d left %d/%d \"%s\"/\"%s\"\n",
				i, new.row - blx__transitions, s.phase, v.lease, w.job_state, w.vm,
				w.owned, old.verb, new.verb, old.seen, new.seen, old.is_note,
				new.is_note, old.has_left, new.has_left, old.detail, new.detail);
			continue;
		}
		while (kinds[k].why != NULL && strcmp(kinds[k].why, why) != 0) {
			k++;
		}
		kinds[k].why = why;
		kinds[k].count++;
	}
	for (size_t k = 0; kinds[k].why != NULL; k++) {
		printf("%9ld %s\n", kinds[k].count, kinds[k].why);
	}
	return unexplained != 0;
}
