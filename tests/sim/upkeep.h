/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A run with what happens to a cluster over the years. The seed chooses among these parts:
 *
 *	stops.c            graceful stops, and a client that makes every kind of call meanwhile
 *	wrong_clock.c      the wall clock of one member jumps by years
 *	long_lease.c       a lease that gets checkpoints must end although leaders change
 *	backups.c          backups under faults, and recoveries from copies of all directories
 *	origin.c           a second run, on a cluster that is recovered from one of these
 *	lost_group.c       groups lose their majority for good, and are recovered one by one
 */
#ifndef BLX_SIM_UPKEEP_H
#define BLX_SIM_UPKEEP_H

#include "admin.h"
#include "backup_file.h"
#include "guest.h"
#include "store/machine/image.h"
#include "tenants.h"

enum sim_upkeep_counter {
	SIM_UPKEEP_RESTARTS,
	SIM_UPKEEP_CALLS,
	SIM_UPKEEP_JUMPS,
	SIM_UPKEEP_TOKENS,
	SIM_UPKEEP_LEASES,
	SIM_UPKEEP_BACKUPS,
	SIM_UPKEEP_FAILED,
	SIM_UPKEEP_DRILLS,
	SIM_UPKEEP_CLUSTERS,
	SIM_UPKEEP_GROUPS,
	SIM_UPKEEP_COUNTERS
};

const char *sim_upkeep_counter_name(unsigned i);

/* A guest that remembers whom it has asked. */
struct sim_caller {
	struct sim_guest guest;
	struct sim_upkeep *upkeep; /* borrowed */
	struct sim_member *member; /* borrowed */
	unsigned incarnation;
	bool was_ready; /* the member had caught up */
	uint8_t op;
};

struct sim_backups {
	struct sim_caller caller;
	struct sim_disk disk; /* for the files and the copies of directories */
	uint64_t revision;    /* the system group had applied it when the backup began */
	uint32_t deal;        /* with shards: the backup as a read of all accounts */
	struct sim_backup_file file;
	bool has_rule;             /* the first shard rule was written before the backup began */
	struct blx__image *origin; /* owned; one of the results that have that rule; may be NULL */
	unsigned origins;          /* among which it is chosen */
	struct sim_event drill;
};

struct sim_upkeep {
	struct sim_cluster *cluster; /* borrowed, like the next two */
	struct sim_admin *admin;
	struct sim_tenants *tenants;
	struct blx__rng rng;
	bool is_calm; /* the faults have ended */

	struct sim_caller prober;
	struct sim_event restart;

	struct sim_member *wrong; /* borrowed; the member whose clock jumps */
	bool was_alone;           /* it has been the only voter, so nobody could correct it */
	struct sim_event jump;
	struct sim_event poll;

	struct sim_backups backups;
	uint64_t counters[SIM_UPKEEP_COUNTERS];
};

/* ---- upkeep.c ---- */

/* Makes it such a run. The seed may add shards and access rules. */
void sim_plan_upkeep(struct sim_plan *plan);

/* Returns NULL if the plan is of another kind. The other functions here allow that. */
struct sim_upkeep *sim_upkeep_create(
	struct sim_guests *guests, struct sim_admin *admin, struct sim_tenants *tenants);
void sim_upkeep_destroy(struct sim_upkeep *upkeep);

/* The faults have ended. May let time pass. */
void sim_upkeep_calm(struct sim_upkeep *upkeep);

/* Does what needs a quiet cluster. Returns whether the cluster must become quiet again. */
bool sim_upkeep_disturb(struct sim_upkeep *upkeep);

/* Returns a reference to the image from which a second run starts. NULL: there is no such run. */
struct blx__image *sim_upkeep_origin(const struct sim_upkeep *upkeep);

void sim_upkeep_pass(struct sim_upkeep *upkeep, uint64_t ns);

/* Lets time pass until the system group has a leader. NULL: the run has failed. */
struct sim_member *sim_upkeep_await_leader(struct sim_upkeep *upkeep);

/* Asks for a change of the members, waits for the answer, and returns its code. */
int sim_upkeep_change(
	struct sim_upkeep *upkeep, struct sim_member *via, uint8_t op, struct sim_member *target);

/* ---- stops.c ---- */

void sim_stops_init(struct sim_upkeep *upkeep, struct sim_guests *guests);

/* Call for each answer that a member gives to one of its own clients. */
void sim_stops_check(const struct sim_member *member, const struct blx__request *request,
	const struct blx__response *response);

/* Asks with the default timeout, and waits for the answer. Takes the body. */
void sim_caller_ask(
	struct sim_caller *caller, struct sim_member *member, uint8_t op, struct blx__buf *body);

/* Returns whether the process that was asked still serves. */
bool sim_caller_has_member(const struct sim_caller *caller);

/* The call has failed, which it must not if graceful stops of others are the only faults. */
void sim_caller_note_failure(struct sim_caller *caller, const struct blx__response *response);

/* ---- wrong_clock.c ---- */

void sim_wrong_clock_init(struct sim_upkeep *upkeep);

/* Lets a member join with a token of a few seconds. */
void sim_wrong_clock_check_token(struct sim_upkeep *upkeep);

/* ---- long_lease.c ---- */

/* Stops the renewals, and changes the leader regularly until the lease has ended. */
void sim_long_lease_check(struct sim_upkeep *upkeep);

/* ---- backups.c ---- */

void sim_backups_init(struct sim_upkeep *upkeep, struct sim_guests *guests);
void sim_backups_finish(struct sim_backups *backups);

/* ---- lost_group.c ---- */

/* Returns false if no two members are a majority of a group that can be recovered. */
bool sim_lost_group_recover(struct sim_upkeep *upkeep);

#endif
