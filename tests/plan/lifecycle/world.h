/* SPDX-License-Identifier: Apache-2.0 */
/* One service on one host: its state machine, and small models of the record, the lease and
 * systemd. A world has no pointers, so the search copies it to branch. */
#ifndef BLX_TESTS_LIFECYCLE_WORLD_H
#define BLX_TESTS_LIFECYCLE_WORLD_H

#include "workload/host/decide/lifecycle.h"

enum kind {
	KIND_EXCLUSIVE,
	KIND_DEPENDENT, /* exclusive, with "after" and an "auto" port. VMs and jobs have "after" too
			 */
	KIND_RESTARTING, /* exclusive, with Restart= */
	KIND_SHARED,
	KIND_DATA,
	KIND_VM,
	KIND_JOB,
	KIND_WAIVED,
	KIND_COUNT
};

enum event {
	EVENT_START,
	EVENT_STOP,
	EVENT_RESTART,
	EVENT_MOVE, /* also a failover, if the lease is lost */
	EVENT_MAINTENANCE,
	EVENT_CRASH,
	EVENT_STOP_BY_HAND,
	EVENT_START_BY_HAND,
	EVENT_CHECK_FAILS,
	EVENT_START_FAILS, /* the next one */
	EVENT_STOP_HANGS,  /* the next one, until a kill; by hand, until the unit's own timeout */
	EVENT_BUS,         /* goes, or comes back */
	EVENT_LEASE,       /* likewise, with the quorum */
	EVENT_MEMBER,      /* restarts */
	EVENT_UPGRADE,     /* a package stops the unit, then replaces its program, and then ends */
	EVENT_DEPENDENCY,  /* the service in "after" stops, or is ready again */
	EVENT_PORT_TAKEN,  /* by another program, while the unit has no process */
	EVENT_PROGRAM,     /* the host must fetch one, then fails to, and then has it */
	EVENT_COUNT
};

enum unit_state { UNIT_DOWN, UNIT_FAILED, UNIT_STARTING, UNIT_UP, UNIT_STOPPING, UNIT_WAITING };

struct unit {
	enum unit_state state;
	uint32_t pid; /* of the last process */
	uint32_t restarts;
	int64_t job_request; /* that of the call whose job is pending */
	bool starts_again;   /* after the stop: a restart job */
	bool is_unbound;
	bool is_sick;
	bool start_fails;
	bool stop_hangs;
	bool is_stopped_by_hand; /* the last stop was no part of a restart */
	uint64_t stop_began_ns;
	unsigned version;  /* of the program that its last process has */
	bool is_of_member; /* this member has started that process, and no upgrade has begun since
			    */
};

struct call {
	int verb; /* 0: none */
	bool is_delivered;
	bool may_start;  /* false: it only binds */
	bool is_checked; /* the data was, before the call */
	int64_t request; /* for a restart, that a new process fulfils */
	uint64_t timeout_ns;
};

struct world {
	enum kind kind;
	uint64_t now_ns;
	const char *violation; /* NULL: none */

	/* The cluster. */
	struct blx__agent_wish record;
	uint64_t revision;
	bool is_leaving;
	bool runs_elsewhere;
	bool lacks_dependency;
	unsigned port; /* of the record; 0: none */

	/* The host. */
	struct unit unit;
	bool has_quorum;
	bool has_bus;
	bool is_gate_open;
	enum { PROGRAM_PRESENT, PROGRAM_FETCHING, PROGRAM_FAILED } program;
	enum { UPGRADE_NONE, UPGRADE_STOPS, UPGRADE_UNPACKED } upgrade;
	unsigned version;    /* of the installed program */
	unsigned taken_port; /* other programs have all numbers up to this one */

	/* Its member. */
	struct blx__lifecycle state;
	struct blx__agent_wish wish;
	uint64_t wish_revision; /* 0: none yet */
	unsigned wish_port;
	unsigned chosen_port; /* 0: none */
	unsigned reported_port;
	enum blx__host_lease lease;
	blx_unit_status status;
	struct call start;
	struct call stop;
	struct blx__agent_step report;
	bool reports_awaited;     /* the program, in that report */
	uint64_t report_revision; /* that its guard expects; 0: none is in flight */
	int64_t sick_failures;    /* of the record, when the check gave up */

	/* For the judge. */
	int64_t fulfilled;     /* the last request for a restart that has got a new process */
	uint32_t outdated_pid; /* it ran at the last request for a restart */
	int64_t job_epoch;     /* of the last process that the host has started */
};

extern const char *const kind_names[KIND_COUNT];
extern const char *const event_names[EVENT_COUNT];

/* The service is stopped. */
void world_init(struct world *world, enum kind kind);
/* False: the event cannot occur now, and the world is unchanged. */
bool world_apply(struct world *world, enum event event);
/* Lets the store, the leader and systemd take one step each. */
void world_tick(struct world *world, uint64_t ns);
/* Ends the faults, runs until nothing happens, and checks that the cluster has what it wants. */
void world_settle(struct world *world);

#endif
