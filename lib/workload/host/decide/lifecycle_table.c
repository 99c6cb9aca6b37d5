/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/lifecycle_table.h"

#include "core/base/assert.h"

#include <stdbool.h>

#define G(name)  (UINT32_C(1) << BLX__GOAL_##name)
#define M(name)  (UINT32_C(1) << BLX__PERMISSION_##name)
#define P(name)  (UINT32_C(1) << BLX__UNIT_IS_##name)
#define F(name)  (UINT32_C(1) << BLX__UNREPORTED_##name)
#define R(name)  (UINT32_C(1) << BLX__RECORDED_##name)
#define IF(name) (UINT32_C(1) << BLX__IF_##name)
#define DO(name) BLX__DO_##name
#define ANY      UINT32_MAX

/* clang-format off */
#define STEADY    (G(RUN) | G(FETCH) | G(MAINTAIN))
#define SERVICE   (STEADY | G(RESTART))
#define JOB       (G(CLAIM) | G(LAUNCH) | G(WATCH))
#define OWNER     (SERVICE | JOB | G(DEFER) | G(SEND) | G(REPLACE))
#define NON_OWNER (G(STOP) | G(IGNORE) | G(RECEIVE))

#define ALLOWED   (M(FULL) | M(KEEP))

#define INACTIVE  (P(DOWN) | P(ENDED) | P(UNSYNCED))
#define UP        (P(RUNNING) | P(FOUND) | P(NO_ADDRESS) | P(FAILING) | P(UNHEALTHY) | \
	P(OUTDATED) | P(UNLOADABLE))
#define UNSTEADY  (P(STALE) | P(RESTART_WAIT) | P(RESTART_LOST) | P(HUNG) | P(CHANGING))
#define IN_FLIGHT (P(PREPARING) | P(STARTING) | P(STOPPING))
#define KNOWN     (INACTIVE | UP | UNSTEADY | IN_FLIGHT | P(AT_GATE))

/* goal, permission, phase, failure, recorded,
 *	action, conditions */
const struct blx__transition blx__transitions[] = {
	/* == Too little is known */
	/* The leader acts in a moment. */
	{G(PAUSE), ANY, ANY, ANY, ANY,
		DO(WAIT), 0},
	/* After 3 s the record says that systemd is silent. The guard still fences the unit. */
	{OWNER | NON_OWNER, ANY, P(UNKNOWN), ANY, ANY,
		DO(WAIT), 0},
	/* A restart of the member must not stop anything. */
	{OWNER | NON_OWNER, M(NONE), KNOWN, ANY, ANY,
		DO(WAIT), 0},

	/* == The lease is lost, or the unit must stop and the host has no lease */
	/* The guard does the same, if this process cannot. */
	{OWNER | G(STOP) | G(RECEIVE), M(STOP), UP | UNSTEADY | P(STARTING), ANY, ANY,
		DO(STOP), IF(MAY_STOP)},
	/* A stop would make the start fail, where the gate only skips it. */
	{OWNER | G(STOP) | G(RECEIVE), M(STOP), P(AT_GATE), ANY, ANY,
		DO(STOP), IF(MAY_STOP) | IF(GATE_OVER)},
	/* The call ends first. */
	{OWNER | G(STOP) | G(RECEIVE), M(STOP), P(PREPARING) | P(STOPPING), ANY, ANY,
		DO(WAIT), 0},
	/* Stopped is not reported without a lease, because the gate may still be open. */
	{OWNER | G(STOP) | G(RECEIVE), M(STOP), INACTIVE, ANY, ~R(LEFT),
		DO(STOP), IF(MAY_STOP) | IF(RESIDUE)},
	/* A shared unit has no gate. */
	{OWNER | NON_OWNER, M(STOP), INACTIVE, ANY, R(LEFT),
		DO(REPORT_LEFT), 0},
	/* The unit is not the cluster's. */
	{G(IGNORE), M(STOP), INACTIVE, ANY, ~R(LEFT),
		DO(WAIT), 0},

	/* == The service runs under a waiver */
	/* No other host can have the service. */
	{G(RUN) | G(RESTART) | G(DEFER), M(WAIVED), INACTIVE, ANY, ANY,
		DO(START), IF(MAY_START) | IF(DELIVERED) | IF(UPGRADED) | IF(SETTLED) |
			IF(ORDERED) | IF(NUMBERED)},
	/* Everything else needs the lease. */
	{G(RUN) | G(RESTART) | G(DEFER), M(WAIVED), KNOWN & ~INACTIVE, ANY, ANY,
		DO(WAIT), 0},
	/* Likewise. */
	{JOB | G(FETCH) | G(MAINTAIN) | G(SEND) | G(REPLACE), M(WAIVED), KNOWN, ANY, ANY,
		DO(WAIT), 0},

	/* == The unit is not to run here */
	/* A stop overtakes a start. */
	{G(STOP) | G(REPLACE), M(FULL), UP | UNSTEADY | P(STARTING), ANY, ANY,
		DO(STOP), IF(MAY_STOP) | IF(IN_TURN) | IF(EXTENDED)},
	/* A stop would make the start fail, where the gate only skips it. */
	{G(STOP) | G(REPLACE), M(FULL), P(AT_GATE), ANY, ANY,
		DO(STOP), IF(MAY_STOP) | IF(GATE_OVER)},
	/* The call ends first. */
	{G(STOP) | G(REPLACE), M(FULL), P(PREPARING) | P(STOPPING), ANY, ANY,
		DO(WAIT), 0},
	/* The stop writes the stamp, which must precede the report. */
	{G(STOP) | G(IGNORE), M(FULL), P(UNSYNCED), ANY, ANY,
		DO(STOP), IF(MAY_STOP)},
	/* Another host may start the service after this report. */
	{G(STOP) | G(IGNORE), M(FULL),
	 P(DOWN) | P(ENDED), ANY, R(STARTING) | R(RUNNING) | R(RESTARTING),
		DO(REPORT_STOPPED), 0},
	/* The record no longer needs to name this host. */
	{G(STOP) | G(IGNORE), M(FULL), P(DOWN) | P(ENDED), ANY, R(LEFT),
		DO(REPORT_LEFT), 0},
	/* Only a stop ends the units around a unit that has failed. */
	{G(STOP), M(FULL), P(DOWN) | P(ENDED), ANY, R(STOPPED) | R(FAILED) | R(NOTHING),
		DO(STOP), IF(MAY_STOP) | IF(RESIDUE)},
	/* The unit is not the cluster's. */
	{G(IGNORE), M(FULL), P(DOWN) | P(ENDED), ANY, R(STOPPED) | R(FAILED) | R(NOTHING),
		DO(WAIT), 0},
	/* Likewise. */
	{G(IGNORE), M(FULL) | M(STOP), KNOWN & ~INACTIVE, ANY, ANY,
		DO(WAIT), 0},
	/* The host now watches the new unit. The former unit's state is not the service's. */
	{G(REPLACE), M(FULL), INACTIVE, ANY, ANY,
		DO(WAIT), 0},
	/* The record may be the older of the two. */
	{G(REPLACE), M(KEEP), KNOWN, ANY, ANY,
		DO(WAIT), 0},
	/* These permissions are defined only for an owner. */
	{NON_OWNER, M(KEEP) | M(WAIVED), KNOWN, ANY, ANY,
		DO(IMPOSSIBLE), 0},

	/* == The service is to run, and a call is in flight or has failed */
	/* One call at a time. */
	{SERVICE, ALLOWED, IN_FLIGHT, ANY, ANY,
		DO(WAIT), 0},
	/* The report precedes the next try. */
	{SERVICE, ALLOWED, KNOWN & ~IN_FLIGHT, F(START), ANY,
		DO(REPORT_ERROR), IF(CERTAIN)},

	/* == The service is to run, and its unit is down */
	/* The report precedes the next start, so that the leader can move the service instead. */
	{SERVICE, ALLOWED, P(ENDED), ~F(START), ANY,
		DO(REPORT_END), IF(SETTLED)},
	/* The start also fulfils a restart. */
	{G(RUN) | G(RESTART), M(FULL), P(DOWN), ~F(START), ANY,
		DO(START), IF(MAY_START) | IF(DELIVERED) | IF(UPGRADED) | IF(NOTED) |
			IF(ORDERED) | IF(NUMBERED)},
	/* systemd would leave the unit so for ever. */
	{G(RUN) | G(RESTART), M(FULL), P(RESTART_LOST), F(NONE), ANY,
		DO(RESTART), IF(MAY_START) | IF(DELIVERED) | IF(NOTED) | IF(ORDERED) |
			IF(NUMBERED)},
	/* The record may be about a former member of this name. */
	{G(RUN) | G(RESTART), M(KEEP), P(DOWN) | P(STALE) | P(UNLOADABLE), ~F(START), ANY,
		DO(WAIT), 0},
	/* Likewise. */
	{G(RUN) | G(RESTART), M(KEEP), P(RESTART_LOST), F(NONE), ANY,
		DO(WAIT), 0},
	/* In maintenance the unit is the operator's. */
	{G(MAINTAIN), ALLOWED, P(DOWN) | P(STALE) | P(UNLOADABLE), ~F(START), ANY,
		DO(WAIT), 0},
	/* Likewise. */
	{G(MAINTAIN), ALLOWED, P(RESTART_LOST), F(NONE), ANY,
		DO(WAIT), 0},
	/* This phase is defined only for a unit that is not to run. */
	{SERVICE, ALLOWED, P(UNSYNCED), ~F(START), ANY,
		DO(IMPOSSIBLE), 0},

	/* == The service is to run, and something is in its way */
	/* That process must not pass for this run. */
	{G(RUN) | G(RESTART) | G(FETCH), M(FULL), P(STALE), ~F(START), ANY,
		DO(STOP), IF(MAY_STOP)},
	/* systemd refuses to bind the unit, which must not run for ever as Failed. */
	{G(RUN) | G(RESTART) | G(FETCH), M(FULL), P(UNLOADABLE), ~F(START), ANY,
		DO(STOP), IF(MAY_STOP) | IF(MAY_START)},
	/* The unit's own timeout may be infinite. */
	{SERVICE, ALLOWED, P(HUNG), ~F(START), ANY,
		DO(KILL), IF(MAY_STOP)},

	/* == The service is to run, and its unit runs or systemd works on it */
	/* The unit is not interrupted. A restart that is due follows. */
	{SERVICE, ALLOWED, P(FOUND), ~F(START), ANY,
		DO(BIND), IF(MAY_START) | IF(NUMBERED)},
	/* Only a start adds the address. */
	{STEADY, ALLOWED, P(NO_ADDRESS), ~F(START), ANY,
		DO(BIND), IF(MAY_START) | IF(NUMBERED)},
	/* An operator's restart does not wait for RestartSec=. */
	{G(RESTART), ALLOWED,
	 P(RUNNING) | P(NO_ADDRESS) | P(FAILING) | P(UNHEALTHY) | P(OUTDATED) | P(RESTART_WAIT),
	 ~F(START), ANY,
		DO(RESTART), IF(MAY_START) | IF(DELIVERED) | IF(EXTENDED) | IF(NOTED) |
			IF(ORDERED) | IF(NUMBERED)},
	/* systemd would repeat that for ever, without any notice. */
	{STEADY, ALLOWED,
	 P(RUNNING) | P(FAILING) | P(UNHEALTHY) | P(OUTDATED) | P(RESTART_WAIT), F(CRASH), ANY,
		DO(REPORT_CRASH), 0},
	/* Likewise. */
	{SERVICE, ALLOWED, P(RESTART_LOST) | P(AT_GATE) | P(CHANGING), F(CRASH), ANY,
		DO(REPORT_CRASH), 0},
	/* The report comes first, so a host without a quorum leaves the unit running. */
	{G(RUN) | G(FETCH), ALLOWED, P(FAILING), F(NONE), ANY,
		DO(REPORT_CHECK), 0},
	/* The leader has not moved the service. */
	{G(RUN), ALLOWED, P(UNHEALTHY), F(NONE), ANY,
		DO(RESTART), IF(MAY_START) | IF(DELIVERED) | IF(NOTED) | IF(NUMBERED)},
	/* The package's own start has found the unit running, and has done nothing. */
	{G(RUN), ALLOWED, P(OUTDATED), F(NONE), ANY,
		DO(RESTART), IF(MAY_START) | IF(DELIVERED) | IF(EXTENDED) | IF(NOTED) |
			IF(NUMBERED)},
	/* These phases are not defined in maintenance. */
	{G(MAINTAIN), ALLOWED, P(FAILING) | P(UNHEALTHY) | P(OUTDATED), F(NONE), ANY,
		DO(IMPOSSIBLE), 0},
	/* A service that always crashes is not reported as Running in between. */
	{STEADY, ALLOWED, P(RUNNING), F(NONE), R(STARTING) | R(STOPPED) | R(FAILED),
		DO(REPORT_RUNNING), IF(PROVEN)},
	/* The restart is done, and an operator may wait for it. */
	{STEADY, ALLOWED, P(RUNNING), F(NONE), R(RESTARTING),
		DO(REPORT_RUNNING), 0},
	/* The steady state. */
	{STEADY, ALLOWED, P(RUNNING), F(NONE), R(RUNNING),
		DO(FORGIVE), IF(STABLE)},
	/* The record of an owner is about the owner. */
	{STEADY, ALLOWED, P(RUNNING), F(NONE), R(LEFT) | R(NOTHING),
		DO(IMPOSSIBLE), 0},
	/* systemd starts it again. Meanwhile the service is not ready. */
	{STEADY, ALLOWED, P(RESTART_WAIT), F(NONE), ANY,
		DO(WAIT), 0},
	/* systemd's job ends first, by the unit's own timeouts. The service is not ready. */
	{SERVICE, ALLOWED, P(AT_GATE) | P(CHANGING), F(NONE), ANY,
		DO(WAIT), 0},
	/* The leader acts next. */
	{G(DEFER), ALLOWED, KNOWN, ANY, ANY,
		DO(WAIT), 0},

	/* == A restart lacks its program. The other rows of "fetch" are those of "run" */
	/* Only a new process would help, and it needs the program. */
	{G(FETCH), ALLOWED, P(UNHEALTHY) | P(OUTDATED) | P(RESTART_LOST), F(NONE), ANY,
		DO(WAIT), 0},
	/* The record may be about a former member of this name. */
	{G(FETCH), M(KEEP), P(STALE) | P(UNLOADABLE), ~F(START), ANY,
		DO(WAIT), 0},
	/* The goal of a unit that is down is "restart". */
	{G(FETCH), ALLOWED, P(DOWN), ~F(START), ANY,
		DO(IMPOSSIBLE), 0},
	/* An operator waits for the answer. The old process runs on. */
	{G(REFUSE), M(FULL), ANY, ANY, ANY,
		DO(REFUSE), 0},
	/* This goal is defined only with a valid lease. */
	{G(REFUSE), ~M(FULL), ANY, ANY, ANY,
		DO(IMPOSSIBLE), 0},

	/* == A VM migrates */
	/* The guest is lost. A migration that succeeds changes the owner first, and so the goal. */
	{G(SEND), ALLOWED, P(ENDED), ANY, ANY,
		DO(REPORT_END), IF(SETTLED)},
	/* No start: the guest may be paused for good, and its disks must stay as they are. */
	{G(SEND), ALLOWED, KNOWN & ~P(ENDED), ANY, ANY,
		DO(WAIT), 0},
	/* The driver starts the unit, whose guest stays paused. */
	{G(RECEIVE), M(FULL), KNOWN, ANY, ANY,
		DO(WAIT), 0},

	/* == A job runs at most once */
	/* A job needs a valid lease, also a shared one. */
	{JOB, M(KEEP), KNOWN, ANY, ANY,
		DO(WAIT), 0},
	/* The unit is refused, missing, masked or invalid. */
	{G(CLAIM), M(FULL), KNOWN, F(START), ~R(FAILED),
		DO(DECLINE), 0},
	/* The leader moves the run. */
	{G(CLAIM), M(FULL), KNOWN, F(START), R(FAILED),
		DO(WAIT), 0},
	/* That process would pass for this run. */
	{G(CLAIM), M(FULL), UP | UNSTEADY | P(AT_GATE), ~F(START), ANY,
		DO(STOP), IF(MAY_STOP)},
	/* The call ends first. */
	{G(CLAIM), M(FULL), IN_FLIGHT, ~F(START), ANY,
		DO(WAIT), 0},
	/* Only the process that writes the claim starts the run. Until then the run can move. */
	{G(CLAIM), M(FULL), INACTIVE, ~F(START), ANY,
		DO(CLAIM), IF(MAY_START) | IF(DELIVERED) | IF(GUARDED) | IF(ORDERED)},
	/* The claim is stored. */
	{G(LAUNCH), M(FULL), KNOWN & ~IN_FLIGHT, ANY, ANY,
		DO(START), IF(MAY_START) | IF(DELIVERED) | IF(WRITTEN) | IF(NUMBERED)},
	/* The call ends first. */
	{G(LAUNCH), M(FULL), IN_FLIGHT, ANY, ANY,
		DO(WAIT), 0},
	/* Never a start: a run whose unit is down has an outcome, if only Lost. */
	{G(WATCH), M(FULL), KNOWN, ANY, ANY,
		DO(REPORT_RUNNING), IF(PROCESS)},
	/* A later stop would erase the outcome from the unit's status. */
	{G(CONCLUDE), M(FULL), ANY, ANY, ANY,
		DO(REPORT_OUTCOME), IF(FINAL)},
	/* This goal is defined only with a valid lease. */
	{G(CONCLUDE), ~M(FULL), ANY, ANY, ANY,
		DO(IMPOSSIBLE), 0},
};
/* clang-format on */

const size_t blx__transitions_count = sizeof blx__transitions / sizeof blx__transitions[0];

static bool has(uint32_t set, unsigned value)
{
	return (set >> value & 1) != 0;
}

const struct blx__transition *blx__transition_of(const struct blx__situation *situation)
{
	const struct blx__transition *found = NULL;

	for (size_t i = 0; i < blx__transitions_count; i++) {
		const struct blx__transition *row = &blx__transitions[i];

		if (has(row->goals, situation->goal) &&
			has(row->permissions, situation->permission) &&
			has(row->phases, situation->phase) &&
			has(row->failures, situation->failure) &&
			has(row->recorded, situation->recorded)) {
			INVARIANT(found == NULL);
			found = row;
		}
	}
	POST(found != NULL);
	return found;
}
