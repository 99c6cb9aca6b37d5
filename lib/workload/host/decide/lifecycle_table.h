/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The transitions of a service on a host. A situation has one value of each of five enums, and
 * exactly one row covers it, so the order of the rows means nothing. The row's action is taken as
 * soon as all of the row's conditions hold. Until then the host waits. Pure.
 *
 * docs/design/lifecycle.md has the comments of these enums and the rows, and a diagram of them.
 * After a change, run "tests/docs/lifecycle.py . --write".
 */
#ifndef BLX_HOST_DECIDE_LIFECYCLE_TABLE_H
#define BLX_HOST_DECIDE_LIFECYCLE_TABLE_H

#include <stddef.h>
#include <stdint.h>

/* What the cluster wants of this host. */
enum blx__goal {
	BLX__GOAL_RUN,     /* the host owns the service, which is to run */
	BLX__GOAL_RESTART, /* likewise, and an operator's restart is still to be done. The host
			    * has its program, or the unit is down */
	BLX__GOAL_FETCH,  /* likewise, but it awaits a program or a job, and the unit is not down */
	BLX__GOAL_REFUSE, /* likewise, and the wait is in vain. The lease is valid,
			   * and no call is in flight. Also in maintenance */
	BLX__GOAL_MAINTAIN, /* the service is to run, but in maintenance, and no start is
			     * requested, nor a restart that has its program */
	BLX__GOAL_DEFER,    /* the service is to run, but the leader must first accept a new stop
			     * timeout, or close the run of a job */
	BLX__GOAL_PAUSE,    /* the leader is about to give an adopted service its token, or to take
			     * the service from a host that shuts down */
	BLX__GOAL_STOP,     /* the unit must not run here: the service is stopped, removed or on
			     * another host, this cluster is not the primary, or a workload
			     * must save its state before the cluster loses its majority */
	BLX__GOAL_IGNORE,   /* the unit may run here unmanaged: the cluster never ran the service,
			     * or it is shared and was not started here, or is not yet replaced */
	BLX__GOAL_REPLACE,  /* the service is to run, but the host still watches its former unit */
	BLX__GOAL_SEND,     /* the host sends the guest of a VM to another host */
	BLX__GOAL_RECEIVE,  /* the host receives one */
	BLX__GOAL_CLAIM,    /* a run of a job is due here */
	BLX__GOAL_LAUNCH,   /* this process has claimed the run, and has not started it */
	BLX__GOAL_WATCH,    /* the run was started, or an earlier process has claimed it */
	BLX__GOAL_CONCLUDE, /* the outcome of the run is known, and the lease is valid */
	BLX__GOAL_COUNT
};

/* What the host may do. */
enum blx__permission {
	BLX__PERMISSION_FULL,   /* the lease is valid. For a shared service that is to run and is no
				 * job, any lease since the member's start is enough */
	BLX__PERMISSION_KEEP,   /* a shared service is to run, without such a lease */
	BLX__PERMISSION_WAIVED, /* no lease, but this process has started the service under a waiver
				 * (on_quorum_loss), and it is no VM and not in maintenance */
	BLX__PERMISSION_STOP, /* the lease has expired, or none has come for a whole lease time, or
			       * an operator has stopped the service, or the cluster is no primary
			       */
	BLX__PERMISSION_NONE, /* the member has just started, so its record may be old; or the unit
			       * runs under a waiver that does not allow a start */
	BLX__PERMISSION_COUNT
};

/* What the unit does. */
enum blx__unit_phase {
	BLX__UNIT_IS_UNKNOWN,   /* systemd has not answered */
	BLX__UNIT_IS_DOWN,      /* inactive or failed, and no end is left to report */
	BLX__UNIT_IS_ENDED,     /* it ran, is still to run, and is down */
	BLX__UNIT_IS_UNSYNCED,  /* down, is not to run, and its data lacks the last stamp */
	BLX__UNIT_IS_PREPARING, /* the host's start is in flight, and the unit is still down */
	BLX__UNIT_IS_STARTING,  /* the host's start or restart is in flight; the unit is not down */
	BLX__UNIT_IS_STOPPING,  /* the host's stop or kill is in flight */
	BLX__UNIT_IS_RUNNING,   /* up, and this process has started or bound it for this token */
	BLX__UNIT_IS_FOUND,     /* up, but not so, as after a restart of the member */
	BLX__UNIT_IS_NO_ADDRESS,   /* running, but its floating address may be gone */
	BLX__UNIT_IS_FAILING,      /* running, and its check has given up; never in maintenance */
	BLX__UNIT_IS_UNHEALTHY,    /* likewise, and the record has that failure */
	BLX__UNIT_IS_OUTDATED,     /* running, but the host has started it in the middle of an
				    * upgrade, which has then replaced its program; never in
				    * maintenance */
	BLX__UNIT_IS_UNLOADABLE,   /* found, without a usable unit file, after three failures */
	BLX__UNIT_IS_STALE,        /* a copy of another template runs, or the stop of an earlier run
				    * is not over */
	BLX__UNIT_IS_RESTART_WAIT, /* crashed, and systemd waits for RestartSec= */
	BLX__UNIT_IS_RESTART_LOST, /* systemd has dropped that restart, as a dependency has failed
				    */
	BLX__UNIT_IS_HUNG,         /* shared, and the stop before its restart has lasted for twice
				    * the stop timeout and 5 s, and for at least 3 minutes */
	BLX__UNIT_IS_AT_GATE,      /* an exclusive unit of another host is started here */
	BLX__UNIT_IS_CHANGING,     /* it starts or stops, and not by a call of the host */
	BLX__UNIT_PHASE_COUNT
};

/* The failure that the host has yet to report. */
enum blx__unreported {
	BLX__UNREPORTED_NONE,  /* there is none */
	BLX__UNREPORTED_START, /* a start or restart has failed, or the host refuses the unit */
	BLX__UNREPORTED_CRASH, /* systemd restarts a running unit (Restart=), and the back-off is
				* over. Not for a VM, or if an operator's restart is due */
	BLX__UNREPORTED_COUNT
};

/* What the record says about the unit on this host. */
enum blx__recorded {
	BLX__RECORDED_STARTING,   /* the host has the service, and has not reported yet */
	BLX__RECORDED_RUNNING,    /* it runs */
	BLX__RECORDED_RESTARTING, /* an operator's restart has no answer */
	BLX__RECORDED_STOPPED,    /* it has stopped */
	BLX__RECORDED_FAILED,     /* it has failed */
	BLX__RECORDED_LEFT,       /* a shared service has moved away, and may still run here */
	BLX__RECORDED_NOTHING,    /* the record is about other hosts */
	BLX__RECORDED_COUNT
};

/* What a row may wait for. The host itself works towards the last three, each as soon as the
 * row's earlier conditions hold. */
enum blx__condition {
	BLX__IF_MAY_START, /* the back-off is over, and neither the allow list nor the data forbid
			    * a start. The copy of a VM also needs a valid lease */
	BLX__IF_DELIVERED, /* the host has a definition that it can start, with its program */
	BLX__IF_MAY_STOP,  /* the last stop has ended 0.5 s ago, and the allow list has the unit */
	BLX__IF_UPGRADED,  /* no upgrade has stopped the unit, or the package manager has finished,
			    * or 30 min have passed, or an operator asks for a restart */
	BLX__IF_IN_TURN,   /* the services that have it in "after", and that leave this host too,
			    * have stopped or exceeded their timeouts */
	BLX__IF_EXTENDED,  /* the stop timeout was not raised since the start, or the host has tried
			    * to give systemd the new one */
	BLX__IF_SETTLED,   /* the status has not changed for 0.3 s */
	BLX__IF_CERTAIN,   /* a shutdown of the host cannot be the cause of the failed start */
	BLX__IF_PROVEN,    /* the unit is up for as long as its last back-off, at most 30 s */
	BLX__IF_STABLE,    /* the service has failures, and is up for 5 min */
	BLX__IF_GATE_OVER, /* a closed gate has had 5 s to refuse the start */
	BLX__IF_RESIDUE,   /* units that it needs, such as the taps of a VM, may still run */
	BLX__IF_GUARDED,   /* the guard is known to have the lease */
	BLX__IF_WRITTEN,   /* no report is in flight */
	BLX__IF_PROCESS,   /* the job has a process, and the record does not say so */
	BLX__IF_FINAL,     /* a shutdown of the host cannot be the cause of the job's failure */
	BLX__IF_NOTED,     /* no restart is requested, or the record shows it: it awaits no
			    * program, and has the process that is to be replaced. The host writes
			    * that first, so that a restarted member does not repeat the restart */
	BLX__IF_ORDERED,   /* each service in its "after" is ready, or is a job that has cleared
			    * the definition. Only a unit that is down, or a
			    * VM that is not up, waits for that, and not in a migration. The
			    * host reports which service it waits for */
	BLX__IF_NUMBERED,  /* the record has numbers for the "auto" ports that the process can
			    * get. The host chooses or checks them, and writes new ones first */
	BLX__IF_COUNT
};

/* What the host does. */
enum blx__action {
	BLX__DO_WAIT,           /* nothing */
	BLX__DO_START,          /* check the data, and start the unit */
	BLX__DO_BIND,           /* bind the running unit to the guard, and add its address */
	BLX__DO_RESTART,        /* restart the unit; boot a VM whose guest does not run */
	BLX__DO_STOP,           /* stop the unit; kill it if the last stop has failed */
	BLX__DO_KILL,           /* kill the processes of the unit; its restart goes on */
	BLX__DO_REPORT_RUNNING, /* report Running, which also answers a restart */
	BLX__DO_REPORT_STOPPED, /* report Stopped */
	BLX__DO_REPORT_END,     /* report Stopped or Failed with the cause. It counts as a failure
				 * unless a lost lease, a reboot, an upgrade or a stop in
				 * maintenance caused it */
	BLX__DO_REPORT_ERROR,   /* report Failed, with the error of the start */
	BLX__DO_REPORT_CRASH,   /* report Failed, and that systemd restarts the unit */
	BLX__DO_REPORT_CHECK,   /* report Failed, with the cause from the check */
	BLX__DO_REPORT_LEFT,    /* remove this host from the record */
	BLX__DO_REFUSE,         /* answer the restart with the error of its program or job */
	BLX__DO_FORGIVE,        /* halve the count of failures */
	BLX__DO_CLAIM,          /* claim the job's run in the record */
	BLX__DO_DECLINE,        /* report Failed and leave the run unclaimed, so that it can move */
	BLX__DO_REPORT_OUTCOME, /* report how the run has ended */
	BLX__DO_IMPOSSIBLE,     /* the definitions exclude this situation, which is asserted */
	BLX__DO_COUNT
};

struct blx__situation {
	enum blx__goal goal;
	enum blx__permission permission;
	enum blx__unit_phase phase;
	enum blx__unreported failure;
	enum blx__recorded recorded;
};

/* The sets have the bit 1 << value for each value. */
struct blx__transition {
	uint32_t goals;
	uint32_t permissions;
	uint32_t phases;
	uint32_t failures;
	uint32_t recorded;
	enum blx__action action;
	uint32_t conditions;
};

extern const struct blx__transition blx__transitions[];
extern const size_t blx__transitions_count;

/* Returns the row that covers the situation, and asserts that no other row does. */
const struct blx__transition *blx__transition_of(const struct blx__situation *situation);

#endif
