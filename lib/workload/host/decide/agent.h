/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides what a host does about one service, from what the cluster wants and what the unit
 * does. Each call returns at most one step. A state is reported only if it differs from the
 * last report. Pure.
 */
#ifndef BLX_PLAN_AGENT_H
#define BLX_PLAN_AGENT_H

#include "core/base/error.h"
#include "core/base/time.h"
#include "store/record/table/structs.h"
#include "store/record/service/host_id.h"

#include <blixard/unit.h>
#include <stdbool.h>
#include <stdint.h>

/* The text beside BLX_REASON_MANAGER_SILENT. */
#define BLX__AGENT_SILENT "its service manager does not answer"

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
	int64_t command;      /* its digest */
	int64_t started_with; /* the same for the command that runs; 0: unknown */
	bool has_new_stop_timeout;
	int64_t failures;
	int64_t failed_at;
	bool has_failures_max;
	int waiver;        /* these three as in service/waiver.h */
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
	int64_t stop_ms;
	int64_t fence_ms;      /* that the leader counts with (service/fence_time.h) */
	int64_t fence_timeout; /* of the service; 0: none */
	bool takes_fence_default;
	bool said_silent;     /* the record says that the service manager does not answer */
	bool said_lost;       /* the leader has written that it waits for this host */
	int64_t check_digest; /* service/health_check.h; 0: no probes */
	int readiness;        /* as the record says */
	bool said_unready;    /* and it says why */
	bool said_paused;
	struct blx__reach reach;
	uint32_t ports_digest; /* service/ports.h */
	bool has_after;
	uint32_t cause_sum;  /* a checksum of the detail */
	bool has_companions; /* other services start on its host, and may bring its program */
	int64_t awaits; /* digest of what the record says that its start waits for; 0: nothing */
};

void blx__agent_wish_of(const struct blx__service *service, struct blx__host_id host,
	struct blx__agent_wish *ret_wish);

/* Turns it into the wish of a cluster that is not the primary: the unit must not run here. */
void blx__agent_wish_stand_down(struct blx__agent_wish *wish);

/* True if the service should run here, provided that the host lease is valid. */
bool blx__agent_wish_is_to_run(const struct blx__agent_wish *wish);

/* True if the unit has crashed, and systemd waits for RestartSec= to start it again. */
bool blx__unit_awaits_restart(const blx_unit_status *status);

/* The state of the host and of the unit. */
struct blx__agent_view {
	const struct blx__agent_wish *wish;
	const blx_unit_status *status; /* NULL: not known yet */
	bool inherited;                /* a removed service may have left the unit here */
	bool licensed;                 /* the host lease is valid */
	bool lacks_lease;              /* it is not, by a fault of this host */
	bool is_evicted;               /* an operator has declared this host dead */
	/* The host lease was confirmed in this run. The record is therefore current, and whatever
	 * starts units here knows which ones may run. */
	bool confirmed;
	/* No host lease was valid for a whole lease time, so that of a previous run has expired,
	 * too. */
	bool alone;
	bool is_unbound;  /* the unit runs on without a lease, by a start of this or an earlier run
			   */
	bool is_held;     /* the last hold has the unit, and has taken effect */
	bool stands_down; /* the cluster is not the primary: stop the unit, and report nothing */
	bool shuts_down;  /* the host does, so systemd stops the unit and refuses starts */
	bool may_shut_down; /* the status is newer than shuts_down */
	bool settled;       /* the unit's state has been stable for a moment */
	bool gate_is_due;   /* the gate is loaded and closed, and may still answer a start */
	bool ran;    /* the unit was started here or seen running, and its end was not reported */
	bool lapsed; /* the unit was stopped because the host lease had expired */
	bool ended_early;      /* it went down before the first lease of this run */
	bool proven;           /* the unit has run long enough to report it as running */
	bool calm;             /* the unit has run long enough to forget failures */
	bool may_try;          /* the wait after the last failure is over */
	bool may_stop;         /* likewise, before another stop */
	int calling;           /* enum blx_unit_verb in progress; 0: none */
	int64_t set_up;        /* the epoch for which this run has set up the unit; 0: none */
	int64_t restarted;     /* the latest restart request that this run has carried out */
	uint64_t copy_digest;  /* that the host has noted for the unit's start; 0: unknown */
	bool may_lack_address; /* the gate was closed since the last start, or that has failed */
	/* The cause of a crash since the last report, after which systemd restarts the unit by
	 * itself (Restart=). NULL: none. */
	const char *crash;
	bool said_restarts;      /* the last report of this run was one of such a crash */
	const blx_error *failed; /* result of the last failed start, not reported yet; NULL: none */
	bool lacks_data;     /* that start was refused for the data, so the unit has not failed */
	bool doubts_failure; /* a shutdown that is not known yet may have caused it */
	bool stop_failed;    /* the last stop did not stop the unit */
	bool untidy;         /* units that it needs may run, although it does not */
	bool owes_stop;      /* its driver has work after an end that was not its own stop */
	bool awaits_leader;  /* a restart needs a stop timeout that the leader must agree to */
	bool silent;         /* nothing was heard of the unit for some seconds */
	int readiness;       /* enum blx_readiness, by its check or its driver */
	const char *unready; /* why it is NotReady; NULL or empty: not known in this run */
	const char *unfit;   /* what the host lacks to start the unit; NULL: nothing is known */
	const char *paused;  /* the detail for a guest that is paused; NULL: it is not */
	bool is_dead;        /* by its check (decide/readiness.h) */
	bool is_death_reported;
	struct blx__reach reach;
	bool may_renew_cause; /* the record has had its cause for long enough */
};

struct blx__agent_step {
	int verb;           /* enum blx_unit_verb to call; 0: none */
	int seen;           /* enum blx_service_state to report; BLX_SERVICE_UNKNOWN: none */
	bool is_note;       /* report the reason and detail, and nothing else */
	bool is_calm;       /* report that half of the failures are forgotten, and nothing else */
	bool is_failure;    /* count one more failure */
	bool has_left;      /* report that the service no longer runs here, where it was before */
	bool says_restarts; /* the detail says that systemd starts the unit again */
	bool was_restarted;
	int job_state; /* enum blx__job_state to report with a note; 0: none */
	int64_t job_exit;
	bool is_readiness; /* report the next field, the reason and detail, and nothing else */
	int readiness;     /* enum blx_readiness; also reported with seen */
	struct blx__reach reach; /* reported with the readiness */
	int reason;              /* enum blx_reason; detail says the same for people */
	char detail[BLX__DETAIL_MAX];
};

void blx__plan_agent(const struct blx__agent_view *view, struct blx__agent_step *ret_step);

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
