/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hands a host's services over when the host shuts down.
 *
 * systemd stops the units by itself then. The member only says so in its node's record, and stays
 * until the leader has taken each service and the agent has reported its stop. Both are the usual
 * steps, so a shutdown that is cut short at any point ends as a failover.
 *
 * At last the member closes the gate, waits until its exclusive units are down, and ends its boot
 * (run/boot.h). That needs no quorum.
 *
 * A stop of the member alone hands nothing over, unless a driver has BLX_DRIVER_HANDS_OVER. The
 * steps are the same then, and the agent stops what the leader takes. Loop thread only, unless
 * noted.
 */
#ifndef BLX_HOST_SHUTDOWN_H
#define BLX_HOST_SHUTDOWN_H

#include "workload/host/run/agent.h"
#include "workload/host/run/boot.h"
#include "systemd/units/unit.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__workloads;

/* Added to the time that the units may take to stop. */
#define BLX__SHUTDOWN_SLACK_NS (10 * BLX__NS_PER_S)

/* The services of further users wait for a failover. */
#define BLX__SHUTDOWN_USERS_MAX 16

/* A watch on a unit of the host itself. */
struct blx__shutdown_probe {
	struct blx__unit_watch watch;
	struct blx__shutdown *shutdown;
	char manager[BLX__MANAGER_SIZE]; /* that the unit runs, if it is user@UID.service */
	char unit[BLX__MANAGER_SIZE + sizeof ".service"];
	bool is_watched;
	uint64_t watched_ns; /* when the watch began */
	uint64_t read_ns;    /* the last answer is not older than this; 0: none so far */
	bool is_answered;    /* since the watch began, if only by the loss of the manager */
	bool is_down;        /* inactive and without a job, by the last answer */
	bool was_up;         /* by any answer */
	bool restarts;       /* by any answer: BLX__SUB_RESTARTS */
};

struct blx__shutdown {
	struct blx__agent *agent; /* borrowed; NULL: this member is not a host */
	struct blx__workloads
		*workloads;   /* borrowed; NULL: no driver asks for a handover at each stop */
	uint64_t vote_due_ns; /* until then the workloads of other members count as needing this
				 vote */
	struct blx__shutdown_probe target;
	struct blx__shutdown_probe member; /* watched only while the member stops */
	struct blx__shutdown_probe users[BLX__SHUTDOWN_USERS_MAX];
	size_t users_count;
	bool is_waiting;       /* the loop has seen that the member is to stop */
	bool is_given_up;      /* the cluster is not awaited any longer */
	bool is_unsaved;       /* runs had to end without a leader */
	uint64_t began_ns;     /* when it saw that */
	uint64_t connected_ns; /* when the host last had a leader and a lease */
	uint64_t ended_ns;     /* when it began to record the end of the boot */
	/* The member should run until then. 0: nobody wants to stop it. */
	_Atomic uint64_t wait_until_ns;
};

/* What the handover needs to know of the member. */
struct blx__shutdown_view {
	struct blx__group *group; /* borrowed; needed only with workloads */
	bool can_announce;        /* the cluster's version knows shutting_down */
	bool has_leader;
	bool is_removed;
	uint64_t announced_at; /* revision of the node's record if it says shutting_down; else 0 */
	uint64_t election_ns;
	struct blx__boot *boot; /* borrowed, like the next; NULL: the node's record names another */
	struct blx__post *wake; /* leads to the next step */
};

void blx__shutdown_init(struct blx__shutdown *shutdown, struct blx__agent *agent);

/* Call before each pass of the agent. Keeps the watches, and tells the agent what they show. */
void blx__shutdown_watch(struct blx__shutdown *shutdown);

/* Returns how long a handover waits for services with that stop timeout. */
static inline uint64_t blx__shutdown_limit_ns(int64_t stop_ms)
{
	return 2 * (uint64_t)stop_ms * BLX__NS_PER_MS + BLX__SHUTDOWN_SLACK_NS;
}

/* The lease that a member takes before a restart, if its usual one is shorter. */
#define BLX__RESTART_LEASE_NS (10 * BLX__NS_PER_S)

/* Returns whether the member needs that lease. */
bool blx__shutdown_awaits_restart(const struct blx__shutdown *shutdown);

/* Returns whether blx__shutdown_step() must be called. */
bool blx__shutdown_is_asked(const struct blx__shutdown *shutdown);
/* Call after each pass of the agent. Decides whether the member's stop waits any longer. */
void blx__shutdown_step(struct blx__shutdown *shutdown, const struct blx__shutdown_view *view);

/* Returns whether no exclusive unit of a service manager may run or start on this host. */
bool blx__shutdown_leaves_no_unit(const struct blx__shutdown *shutdown);

/* ANY THREAD: says that the member is about to stop. Returns whether that should wait. It ends by
 * itself, also if the loop is blocked. */
bool blx__shutdown_delays_stop(struct blx__shutdown *shutdown, uint64_t now_ns);

#endif
