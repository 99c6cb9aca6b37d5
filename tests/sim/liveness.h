/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The liveness phase, after TigerBeetle's liveness mode. A quiet cluster gets gray faults (gray.h)
 * for ten failover times, and its core must work all the while.
 *
 * No judge of this phase has an excuse, and no event restarts a time. Each judge adds up the time
 * in which its promise is broken, and holds the sum to a budget. That time is core time: it passes
 * unless the simulator has paused a member of the core.
 *
 *	liveness.c            the setup, the phase and its clock
 *	liveness_store.c      each group commits, under a leader that stays and has a sound disk
 *	liveness_status.c     no member is falsely reported as current or as healthy
 *	liveness_services.c   what may move answers and seldom restarts; what is ready answers
 *	liveness_leases.c     a dead holder loses its lease; a live one keeps its lock and watch
 *	liveness_counts.c     the summary of a batch
 */
#ifndef SIM_LIVENESS_H
#define SIM_LIVENESS_H

#include "gray.h"
#include "store/kv/path.h"
#include "user.h"

enum sim_violation {
	SIM_NO_COMMIT,
	SIM_SLOW_LEADER,
	SIM_ELECTIONS,
	SIM_FALSELY_CURRENT,
	SIM_FALSELY_HEALTHY,
	SIM_FALSELY_READY,
	SIM_DOWNTIME,
	SIM_RESTARTS,
	SIM_DEAD_LEASE,
	SIM_LOST_LOCK,
	SIM_LOST_WATCH,
	SIM_VIOLATIONS
};

/* Plain sums, for the summary of a batch. */
struct sim_liveness_counts {
	uint64_t phases;
	uint64_t writes;
	uint64_t services; /* that were held to their budgets */
	uint64_t moves;    /* of these, to the core */
	uint64_t leases;   /* of dead holders, that have ended in time */
	uint64_t locks;    /* that were kept through a phase */
	uint64_t faults[SIM_GRAY_KINDS];
};

/* What has been used of a limit: a time, or a count. */
struct sim_budget {
	uint64_t used;
};

/* A client of the core that writes to one group, and retries each write until it succeeds. */
struct sim_writer {
	struct sim_guest guest;        /* first */
	struct sim_liveness *liveness; /* borrowed */
	struct blx__key key;
	bool is_waiting;
	uint64_t waiting_ns; /* for the present write */
	uint64_t term;       /* of the group's last leader */
	struct sim_budget lateness;
	struct sim_budget slow_leader;
	struct sim_budget elections;
};

struct sim_status_judge {
	struct sim_guest guest;        /* first; it asks for the health */
	struct sim_liveness *liveness; /* borrowed */
	uint64_t last_index[SIM_GROUPS_MAX + 1];
	uint64_t committed_ns[SIM_GROUPS_MAX + 1]; /* when it last committed, or could have */
	uint64_t due_index[SIM_HOSTS_MAX];         /* of the system group; the member lacks it */
	uint64_t due_ns[SIM_HOSTS_MAX];            /* since when */
	struct sim_budget current[SIM_HOSTS_MAX];
	struct sim_budget healthy[SIM_HOSTS_MAX];
};

/* A service, a VM or the deployment, by the number of its unit. */
struct sim_served {
	char name[BLX_NAME_SIZE]; /* empty: nothing answered when the phase began */
	char address[BLX__IP_TEXT_SIZE];
	bool may_move;
	bool has_copies;
	unsigned wanted;   /* instances */
	unsigned partners; /* a bit for the unit of each service of its colocation, with its own */
	unsigned needs;    /* the same, and all that these start after */
	unsigned hosts;    /* a bit for each host on which it answers */
	unsigned first_hosts;
	uint64_t stop_ns;    /* its stop timeout, if its first host can promise no shorter fence */
	unsigned past_hosts; /* on which it has answered at an earlier poll */
	unsigned recent_hosts; /* those on which it has answered since the last poll */
	uint64_t answered_ns[SIM_HOSTS_MAX];
	struct sim_budget downtime;
	struct sim_budget restarts;
	struct sim_budget ready;
};

/* A program with a remote handle that knows all members. It holds a lock, and watches a key that
 * changes only after the phase. */
struct sim_holder {
	struct sim_liveness *liveness; /* borrowed */
	struct sim_member *first;      /* borrowed; the handle begins there */
	pthread_t thread;
	bool holds;
	bool has_ended;
	struct sim_budget losses;
};

struct sim_lease_judge {
	struct sim_guest guest;        /* first; it grants the leases of dead holders */
	struct sim_liveness *liveness; /* borrowed */
	uint64_t id;                   /* of the present one; 0: none */
	bool is_granted;
	struct sim_budget age;
	struct sim_holder holders[SIM_HOSTS_MAX];
};

enum sim_liveness_stage {
	SIM_LIVENESS_DUE,
	SIM_LIVENESS_SETUP,
	SIM_LIVENESS_ON,
	SIM_LIVENESS_OVER
};

struct sim_liveness {
	struct sim_user user;        /* first; it does the setup */
	struct sim_cluster *cluster; /* borrowed; NULL: the run has no such phase */
	struct sim_admin *admin;     /* borrowed */
	enum sim_liveness_stage stage;
	unsigned setup_step;
	uint64_t set_up_ns; /* when the last step ended */
	struct sim_gray gray;
	uint64_t failover_ns;
	uint64_t core_ns; /* the core time since the phase began */
	struct sim_writer writers[SIM_GROUPS_MAX + 1];
	struct sim_status_judge status;
	struct sim_served subjects[SIM_UNITS];
	struct sim_lease_judge leases;
	struct sim_liveness_counts counts;
};

/* Makes it a run with this phase. Call after the other changes of the plan. */
void sim_plan_liveness(struct sim_plan *plan);

/* Call before the members start. */
void sim_liveness_init(
	struct sim_liveness *liveness, struct sim_guests *guests, struct sim_admin *admin);

/* Call when the run is quiet. */
void sim_liveness_set_up(struct sim_liveness *liveness);

/* Returns false while the setup goes on, and then says what is missing. */
bool sim_liveness_is_set_up(struct sim_liveness *liveness, char *ret_why, size_t size);

/* Runs the world through the phase, and mends its faults. Call when the run is quiet again. */
void sim_liveness_run(struct sim_liveness *liveness);

/* ---- for the judges ------------------------------------------------------------- */

static inline uint64_t sim_liveness_election_ns(const struct sim_liveness *liveness)
{
	return liveness->cluster->plan->election_ms * SIM_MS;
}

/* Adds to the budget. Beyond the limit, the run fails with that message. */
__attribute__((format(printf, 6, 7))) void sim_liveness_spend(struct sim_liveness *liveness,
	enum sim_violation violation, struct sim_budget *budget, uint64_t amount, uint64_t limit,
	const char *format, ...);

/* Each poll gets the core time since the last one. */
void sim_writers_init(struct sim_liveness *liveness, struct sim_guests *guests);
void sim_writers_add_rule(const struct sim_plan *plan, struct blx__txn *txn);
void sim_writers_begin(struct sim_liveness *liveness);
void sim_writers_poll(struct sim_liveness *liveness, uint64_t step_ns);

void sim_status_init(struct sim_liveness *liveness, struct sim_guests *guests);
void sim_status_begin(struct sim_liveness *liveness);
void sim_status_poll(struct sim_liveness *liveness, uint64_t step_ns);

/* Returns a bit for each host with a service that may move. */
unsigned sim_subjects_begin(struct sim_liveness *liveness);
/* Call after each step of the world, because a run can begin and end between two polls. */
void sim_subjects_observe(struct sim_liveness *liveness);
void sim_subjects_poll(struct sim_liveness *liveness, uint64_t step_ns);
void sim_subjects_end(struct sim_liveness *liveness);

void sim_leases_init(struct sim_liveness *liveness, struct sim_guests *guests);
/* These two run the world until the holders have their locks, or have closed their handles. */
void sim_leases_begin(struct sim_liveness *liveness);
void sim_leases_end(struct sim_liveness *liveness);
void sim_leases_poll(struct sim_liveness *liveness, uint64_t step_ns);

/* ---- liveness_counts.c ---------------------------------------------------------- */

void sim_liveness_counts_add(
	struct sim_liveness_counts *total, const struct sim_liveness_counts *run);
void sim_liveness_counts_print(const struct sim_liveness_counts *counts);

#endif
