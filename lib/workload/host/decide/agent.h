/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inputs and the effects of a service's state machine (lifecycle.h): what the record asks of
 * this host, what the host sees, and the call or the report that follows. Pure.
 */
#ifndef BLX_PLAN_AGENT_H
#define BLX_PLAN_AGENT_H

#include "core/base/error.h"
#include "core/base/time.h"
#include "store/record/table/structs.h"
#include "store/record/service/host_id.h"
#include "store/record/service/start_order.h"
#include "workload/host/decide/lifecycle_table.h"

#include <blixard/unit.h>
#include <stdbool.h>
#include <stdint.h>

/* The text beside BLX_REASON_MANAGER_SILENT. */
#define BLX__AGENT_SILENT "its service manager does not answer"

/* These two details have no reason of their own, so they are part of the record's format. Never
 * reword them: blx__agent_wish_of() decodes them, also from the records of release 0.4. */
#define BLX__AGENT_UPGRADING "was stopped for a package upgrade, and starts when that has finished"
#define BLX__AGENT_LATE_STOP "cannot start, because its last run has not stopped in time"

/* Where a service that runs does not answer: the fields of the same names in its record. */
struct blx__reach {
	bool loopback_only;
	uint8_t unreachable_ports; /* a set, as in service/ports.h */
};

static inline bool blx__reach_is_same(struct blx__reach a, struct blx__reach b)
{
	return a.loopback_only == b.loopback_only && a.unreachable_ports == b.unreachable_ports;
}

/* The parts of a service's record that the host decides by. */
struct blx__agent_wish {
	bool owned; /* this host owns the service and may run it */
	bool here;  /* this host had the service last, and reports its state */
	bool left;  /* the service was here before and is not known to have stopped */
	bool shared;
	bool is_ready;    /* on whichever node has it (service/ready.h) */
	bool wants_gates; /* it is to start for the first time, so no other copy may run */
	bool transient;   /* the service defines its unit by a command line */
	int wanted;
	int seen;
	int64_t epoch;
	int64_t lease_epoch;
	bool has_ended; /* on whichever node had it */
	int64_t restart;
	int64_t restarted;
	int64_t restart_digest; /* these two as in the record */
	int64_t restart_pid;
	int64_t command;      /* its digest */
	int64_t started_with; /* the same for the command that runs; 0: unknown */
	bool has_new_stop_timeout;
	bool is_outdated; /* it runs with an older definition or input */
	int64_t failures;
	int64_t failed_at;
	bool has_failures_max;
	int waiver;        /* these four as in service/waiver.h */
	bool asks_waiver;  /* whether or not it has one */
	bool is_suspended; /* by maintenance, and this host owns it */
	bool stays;        /* this host has a waiver, and is to use it */
	bool migrating;
	char migration[BLX_NAME_SIZE]; /* its id */
	bool vm;
	int job_state; /* enum blx__job_state */
	bool is_copy;  /* of a deployment, whose copies on other hosts may have the same unit */
	uint64_t copy_digest; /* of the template of a shared copy; 0: it is none */
	bool is_workload;     /* of a driver, so it runs only where the cluster starts it */
	bool may_rest;        /* a workload that runs only with a lease (run/rest.h) */
	bool sending;   /* this host owns the VM, and another one may have a copy of its guest */
	bool receiving; /* this host may hold that copy, which is paused */
	int64_t receiver_epoch;
	int64_t stop_ms;        /* the agreed stop timeout, which the fence counts with */
	int64_t raised_stop_ms; /* a longer one, for a planned stop; 0: none */
	int64_t fence_ms;       /* that the leader counts with (service/fence_time.h) */
	int64_t fence_timeout;  /* of the service; 0: none */
	bool takes_fence_default;
	bool said_silent;     /* the record says that the service manager does not answer */
	int64_t check_digest; /* service/health_check.h; 0: no probes */
	int readiness;        /* as the record says */
	bool said_unready;    /* and it says why */
	bool said_starting;   /* and that this is part of a start */
	bool said_paused;
	struct blx__reach reach;
	uint32_t ports_digest; /* service/ports.h */
	bool has_after;
	bool said_awaits_program;
	bool said_awaits_job;
	bool has_companions; /* other services start on its host, and may bring its program */
	bool said_awaits_dependency;
	bool said_upgrading; /* an upgrade has stopped the unit */
	bool said_late_stop; /* the start waits for a stop that has exceeded its timeouts */
	char detail[BLX__DETAIL_MAX]; /* the host's; only for blx__agent_is_same_detail() */
};

void blx__agent_wish_of(const struct blx__service *service, struct blx__host_id host,
	struct blx__agent_wish *ret_wish);

/* Sets the fields of the wish that follow from the host's reason and detail. */
void blx__agent_wish_decode_said(struct blx__agent_wish *wish, int reason, const char *detail);

/* Turns it into the wish of a cluster that is not the primary: the unit must not run here. */
void blx__agent_wish_stand_down(struct blx__agent_wish *wish);

/* True if the service should run here, provided that the host lease is valid. */
bool blx__agent_wish_is_to_run(const struct blx__agent_wish *wish);

/* True if the unit has crashed, and systemd waits for RestartSec= to start it again. */
bool blx__unit_awaits_restart(const blx_unit_status *status);

static inline bool blx__unit_is_up(const blx_unit_status *status)
{
	return status->active == BLX_UNIT_ACTIVE || status->active == BLX_UNIT_RELOADING;
}

/* NULL is allowed. A start of such a unit may be queued. */
static inline bool blx__unit_is_inactive(const blx_unit_status *status)
{
	return status != NULL &&
	       (status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED);
}

static inline bool blx__unit_is_down(const blx_unit_status *status)
{
	return blx__unit_is_inactive(status) && !status->job;
}

static inline const char *blx__unit_cause_of(const blx_unit_status *status)
{
	return status->cause[0] != '\0' ? status->cause : status->result;
}

/* Returns whether the unit has stopped as intended. status may be NULL. */
static inline bool blx__agent_has_stopped(
	const struct blx__agent_wish *wish, const blx_unit_status *status)
{
	return !blx__agent_wish_is_to_run(wish) && blx__unit_is_inactive(status);
}

static inline int64_t blx__agent_planned_stop_ms(const struct blx__agent_wish *wish)
{
	return wish->raised_stop_ms > wish->stop_ms ? wish->raised_stop_ms : wish->stop_ms;
}

/* Returns how long the host waits for its stop of the unit, before it kills the unit. */
static inline int64_t blx__agent_stop_limit_ms(const struct blx__agent_wish *wish)
{
	return 2 * blx__agent_planned_stop_ms(wish) + 5000;
}

/* Compares bytes, not meanings, so that the host does not report what the record has already. */
bool blx__agent_is_same_detail(const char *a, const char *b);

/* The host lease, as far as it counts for one service. */
enum blx__host_lease {
	BLX__HOST_LEASE_AWAITED, /* this process has had none, so its records may be old */
	BLX__HOST_LEASE_ABSENT,  /* likewise for a whole lease time, so any earlier one is over */
	BLX__HOST_LEASE_VALID,   /* and the guard and the gate know the units that may run */
	BLX__HOST_LEASE_EXPIRED, /* it has come, but is over or does not count for the service */
	BLX__HOST_LEASE_STANDBY, /* the cluster is not the primary */
};

static inline bool blx__host_lease_has_come(enum blx__host_lease lease)
{
	return lease == BLX__HOST_LEASE_VALID || lease == BLX__HOST_LEASE_EXPIRED;
}

enum blx__gate_view {
	BLX__GATE_IS_UNSURE, /* it is not loaded, or a hold may have the unit */
	BLX__GATE_IS_CLOSED,
	BLX__GATE_IS_OPEN, /* the last hold has the unit, and has taken effect */
};

/* What a stop would still do for a unit that is down. */
enum blx__residue {
	BLX__RESIDUE_NONE,
	BLX__RESIDUE_UNITS, /* end the units that it needs */
	BLX__RESIDUE_DATA,  /* write the last stamp of its data */
};

/* By the service's check (readiness.h). */
enum blx__check_verdict {
	BLX__CHECK_GOES_ON,  /* also without a check */
	BLX__CHECK_PENDING,  /* Running would say that it is ready, and its ports are not inspected
			      */
	BLX__CHECK_GAVE_UP,  /* the unit needs a restart */
	BLX__CHECK_REPORTED, /* likewise, and the record has counted that failure */
};

static inline bool blx__check_has_given_up(enum blx__check_verdict verdict)
{
	return verdict == BLX__CHECK_GAVE_UP || verdict == BLX__CHECK_REPORTED;
}

/* What the host sees at a poll. All pointers are borrowed. */
struct blx__agent_view {
	const struct blx__agent_wish *wish;

	/* The host. */
	enum blx__host_lease lease;
	bool lacks_lease;    /* by a fault of this host */
	bool is_evicted;     /* an operator has declared this host dead */
	bool shuts_down;     /* so systemd stops the unit and refuses starts */
	bool may_shut_down;  /* the status is newer than shuts_down */
	bool rests;          /* the workload is to run, but must stop to save its state (rest.h) */
	bool defers_restart; /* a restart needs a stop timeout that the leader must agree to */
	int64_t restart_digest; /* of the restart that is due; 0: none, or the record cannot have it
				 */
	bool is_reporting;      /* a report is in flight */
	bool takes_waiver;      /* the cluster version lets it grant itself one */
	struct {
		uint64_t lease_until_ns;
		uint64_t guard_until_ns; /* from guard_time.h */
		uint64_t suspended_ns;
	} times; /* only for a job */

	/* The unit. */
	const blx_unit_status *status; /* NULL: not known yet */
	const blx_error *refusal;      /* why this host does not touch it; NULL: it does */
	enum blx__gate_view gate;
	bool silent;          /* nothing was heard of it for some seconds */
	bool inherited;       /* a removed service may have left it here */
	bool has_former_unit; /* the record names another one */
	bool is_unbound;      /* it runs on without a lease, by a start of any process */
	uint64_t copy_digest; /* that the host has noted for its start; 0: unknown */
	const char *unfit;    /* what the host lacks to start it; NULL: nothing is known */
	uint32_t invocation; /* tells the runs of a unit without a main process apart; 0: unknown */
	bool is_upgrading;   /* the host's package manager is at work */
	bool is_replaced;    /* it runs a program or library whose file was replaced */

	/* Its next start. */
	bool awaits_dependency; /* a service in its "after" is not ready */
	const char *dependency; /* the first such service; NULL: the names could not be read */
	enum blx__dependency dependency_state;
	bool is_dependency_coming; /* the record may call that wait part of a start */
	bool lacks_numbers; /* it has "auto" ports, and their numbers are not checked just now */

	/* Its next stop. */
	bool awaits_dependents; /* a service that has it in "after" stops on this host first */
	bool awaits_timeout;    /* systemd is about to get its raised stop timeout */

	/* Its delivered program. */
	bool lacks_program;
	const blx_error *program_error; /* why the host cannot get it; NULL: it may still come */
	bool is_barred;                 /* a job holds the definition back (service/clearance.h) */
	bool has_former;  /* the definition cannot start, and a start gets the former one */
	bool is_hopeless; /* that job has failed, or the host cannot get the defined program */

	/* Its driver. */
	enum blx__residue residue;
	bool bars_start;
	bool driver_starts; /* the unit, to receive a guest */
	bool has_data;      /* so a start may end with BLX__DATA_REFUSED */

	/* Its readiness. */
	enum blx__check_verdict health;
	int readiness;       /* enum blx_readiness, by its check or its driver */
	const char *unready; /* why it is NotReady; NULL or empty: not known in this run */
	bool is_in_grace;    /* the record may call that part of a start (readiness.h) */
	const char *paused;  /* the detail for a guest that is paused; NULL: it is not */
	bool is_guest_down;  /* that guest has halted or rebooted, so it cannot continue */
	struct blx__reach reach;
};

/* The effects of an event. */
struct blx__agent_step {
	const struct blx__transition *row; /* of a poll */
	enum blx__action action;           /* the row's, if its conditions hold */
	enum blx__condition awaited; /* the row's first that does not hold, or BLX__IF_COUNT */
	int waiver;                  /* of a poll: the enum blx_waiver for the record */
	bool logs_error;             /* of the call that has ended */
	int verb;                    /* enum blx_unit_verb to call; 0: none */
	int seen;           /* enum blx_service_state to report; BLX_SERVICE_UNKNOWN: none */
	bool is_note;       /* report the reason and detail, and nothing else */
	bool is_calm;       /* report that half of the failures are forgotten, and nothing else */
	bool is_failure;    /* count one more failure */
	bool has_left;      /* report that the service no longer runs here, where it was before */
	bool says_restarts; /* the detail says that systemd starts the unit again */
	bool shows_lapse;   /* the lease of an earlier process has probably ended the unit */
	bool was_restarted;
	int64_t restart_digest; /* to write with restart_pid, before that restart; 0: none */
	uint32_t restart_pid;
	bool finds_restart_done; /* by a call whose result this process has not got */
	int job_state;           /* enum blx__job_state to report with a note; 0: none */
	int64_t job_exit;
	bool is_readiness; /* report the next field, the reason and detail, and nothing else */
	int readiness;     /* enum blx_readiness; also reported with seen */
	struct blx__reach reach; /* reported with the readiness */
	bool is_starting;        /* the reason is part of a start that is within its time */
	int reason;              /* enum blx_reason; detail says the same for people */
	char detail[BLX__DETAIL_MAX];
};

static inline bool blx__agent_step_reports(const struct blx__agent_step *step)
{
	return step->seen != BLX_SERVICE_UNKNOWN || step->is_note || step->is_calm ||
	       step->has_left || step->is_readiness;
}

/* Writes the report into the service's record. */
void blx__agent_report(
	const struct blx__agent_step *step, int64_t time_ns, struct blx__service *service);

/* Returns how long to wait before the next try. The wait doubles with each failure, up to two
 * minutes. */
uint64_t blx__agent_backoff_ns(int64_t failures);
/* Returns how long the service must run before that is reported: as long as the last wait, up
 * to half a minute. A service that always fails is therefore written to the store at most once
 * a minute. */
uint64_t blx__agent_proof_ns(const struct blx__agent_wish *wish);
/* Returns the rest of the wait before the next try, for a run that knows of the failures only
 * from the record. */
uint64_t blx__agent_left_ns(const struct blx__agent_wish *wish, int64_t time_ns);
/* After the service has run this long, half of its failures are forgotten. */
#define BLX__AGENT_CALM_NS (300 * BLX__NS_PER_S)

#endif
