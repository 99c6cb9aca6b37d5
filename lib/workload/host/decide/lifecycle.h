/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state machine of one service on one host (docs/design/lifecycle.md). Pure.
 *
 * blx__lifecycle_step() alone writes the state. Most events only update what the host remembers. A
 * poll also reduces that memory and the view to a situation, and returns the action of the one row
 * of lifecycle_table.c that covers it. The caller performs the action, and sends the next events.
 */
#ifndef BLX_HOST_DECIDE_LIFECYCLE_H
#define BLX_HOST_DECIDE_LIFECYCLE_H

#include "workload/host/decide/agent.h"
#include "workload/host/decide/lifecycle_table.h"
#include "workload/host/decide/run.h"

/* Why a unit that ran may have ended. */
enum blx__end_cause {
	BLX__END_OWN,          /* nothing is known but its status */
	BLX__END_BEFORE_LEASE, /* it went down before the first lease of this process */
	BLX__END_LEASE_LOST,   /* it went down without a lease, and was not started since */
	BLX__END_UPGRADE,      /* another program has stopped it while packages were upgraded */
};

/* A floating address goes when the gate closes or its keeper fails, even if the unit runs on. A
 * start restores it. */
enum blx__address_setup {
	BLX__ADDRESS_NONE, /* the last start had none */
	BLX__ADDRESS_ADDED,
	BLX__ADDRESS_IN_DOUBT,
};

/* Zeroed: nothing is known, as after a restart of the member. */
struct blx__lifecycle {
	enum blx__unit_phase phase; /* at the last poll */

	/* The calls in flight. A stop may overtake a start, but no start begins during a stop. */
	struct {
		int verb; /* BLX_UNIT_START or BLX_UNIT_RESTART; 0: none */
		int64_t epoch;
		int64_t restart; /* the request that it fulfils */
		bool stays;
	} start;
	struct {
		int verb;       /* BLX_UNIT_STOP or BLX_UNIT_KILL; 0: none */
		bool is_racing; /* with a start: systemd may get them in either order */
	} stop;
	struct {
		int seen;           /* the state that it reports */
		int job_state;      /* likewise */
		bool says_restarts; /* said_restarts, once it is applied */
	} report;

	/* The last status of the unit. */
	struct {
		int active; /* enum blx_unit_active */
		uint32_t main_pid;
		uint32_t restarts;
		int64_t runs; /* 1 + the restarts by systemd, including a pending one; 0: unknown */
		bool awaits_restart; /* seen after the last start was answered */
	} unit;

	/* The present run. */
	int64_t set_up;    /* the epoch for which this process has started or bound it; 0: none */
	int64_t restarted; /* the latest restart request that this process has fulfilled */
	int64_t noted_restart; /* the digest that this process has written, until its call */
	bool ran;              /* the unit was up, and its end has not been reported */
	bool stop_failed;      /* the last stop did not stop the unit, so the next one is a kill */
	bool is_tidy;          /* the unit was stopped, and nothing has started it since */
	bool was_stopped;      /* by another program, since the last start of this host */
	enum blx__end_cause end;
	enum blx__address_setup address;
	struct blx__run_memory job;

	/* Failures. */
	blx_error failed; /* of the last start; code 0: nothing to report */
	bool crashed;     /* systemd has restarted the unit, and that is not reported yet */
	char crash[sizeof(((blx_unit_status *)0)->cause)]; /* the cause; empty: unknown */
	bool said_restarts;   /* the record says that systemd starts the unit again */
	bool was_refused;     /* the last failure was this host's refusal, so nothing has run */
	bool has_old_refusal; /* the record has a refusal by an earlier allow list */
	int64_t revivals;     /* starts without a lease, since the last start with one */

	uint32_t causes; /* that the record has had since it says NotReady */

	/* Times of the monotonic clock. */
	uint64_t changed_ns;     /* the last status */
	uint64_t up_ns;          /* the unit came up, or its failures were last halved */
	uint64_t stopping_ns;    /* the unit began to stop, or was last told to */
	uint64_t failed_ns;      /* of failed */
	uint64_t cause_ns;       /* of the last of the causes */
	uint64_t retry_ns;       /* the earliest next start */
	uint64_t stop_again_ns;  /* the earliest next stop */
	uint64_t restore_ns;     /* the earliest next start for a missing address */
	uint64_t lapse_until_ns; /* until then the guard may stop the unit, for an expired lease */
	uint64_t started_ns;     /* its last start of a new run was sent or answered; 0: it binds */
	uint64_t upgrade_ns;     /* the host noticed BLX__END_UPGRADE */
	uint64_t early_until_ns; /* until then a replaced program means that the start came early */
};

enum blx__lifecycle_event_kind {
	BLX__ON_POLL,           /* .view: decide. Only this event has an action */
	BLX__ON_RECORD,         /* .record: the wish has changed */
	BLX__ON_STATUS,         /* .status: from systemd */
	BLX__ON_START_SENT,     /* .sent */
	BLX__ON_START_DONE,     /* .done */
	BLX__ON_STOP_SENT,      /* .sent */
	BLX__ON_STOP_DONE,      /* .done */
	BLX__ON_REPORT_SENT,    /* .report */
	BLX__ON_REPORT_DONE,    /* .done */
	BLX__ON_GATE_CLOSED,    /* a hold lacks the unit, or the guard's time was over */
	BLX__ON_LEASE_EXPIRED,  /* the guard's time was over, and it may stop the unit */
	BLX__ON_ADDRESS_GONE,   /* the unit is up, and the host lacks its floating address */
	BLX__ON_CAUSE_GONE,     /* what the starts have lacked has come, so the back-off ends */
	BLX__ON_REFUSAL_STALE,  /* the record has a refusal, and the allow list has changed */
	BLX__ON_SETUP_STALE,    /* a unit that runs must be bound again */
	BLX__ON_UNIT_REPLACED,  /* the record names another unit, which is watched from now on */
	BLX__ON_DRIVER_STARTS,  /* a driver sends a start of its own to systemd */
	BLX__ON_DRIVER_SETTLES, /* a driver has replaced the process, which was no crash */
};

/* All pointers are borrowed. */
struct blx__lifecycle_event {
	enum blx__lifecycle_event_kind kind;
	uint64_t now_ns;
	const struct blx__agent_wish *wish;
	union {
		const struct blx__agent_view *view;
		const blx_unit_status *status;
		struct {
			const struct blx__agent_wish *before;
			bool is_first;   /* this process had no record of the service */
			int64_t time_ns; /* the cluster's time, if is_first */
		} record;
		struct {
			int verb;
			bool has_address;  /* a start adds a floating address */
			bool is_covered;   /* a start has a lease that counts for the service */
			bool is_receiving; /* a stop overtakes the driver's start for a migration */
			bool is_former; /* a start has the former definition, so it is no restart */
		} sent;
		struct {
			const blx_error *error; /* of a report: only the code */
			bool is_covered;        /* a start: as above, and the agent is not ending */
			bool has_lease;         /* a start: the host has one, for any service */
			bool has_parts;         /* a stop: the unit has */
			bool is_up;             /* a report: the unit is known to be */
		} done;
		struct {
			const struct blx__agent_step *step;
			int64_t failures; /* with this report */
			int refusal;      /* the code of the view's refusal; 0: none */
		} report;
	};
};

void blx__lifecycle_step(struct blx__lifecycle *state, const struct blx__lifecycle_event *event,
	struct blx__agent_step *ret_effects);

#endif
