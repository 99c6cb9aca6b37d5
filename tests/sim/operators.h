/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Those who say what is to run: they define services, start and stop them, have them
 * moved, drain nodes, say that some are dead, and take it back, each by the public call
 * (user.h). When all is quiet again each service that is wanted runs once, no other
 * does, and no migration is left.
 */
#ifndef SIM_OPERATORS_H
#define SIM_OPERATORS_H

#include "user.h"
#include "colocator.h"
#include "deployer.h"
#include "finale.h"
#include "manager.h"
#include "packages.h"
#include "readiness.h"
#include "store/watch/history.h"
#include "timetable.h"

#include <stdbool.h>

#define SIM_OPERATORS_MAX 2

struct sim_operator {
	struct sim_user user; /* first */
	struct sim_operators *operators;
};

struct sim_operators {
	struct sim_cluster *cluster; /* borrowed */
	unsigned count;
	struct sim_operator list[SIM_OPERATORS_MAX];
	struct sim_packages packages;
	struct sim_timetable timetable;
	struct sim_readiness readiness;
	struct sim_finale finale;
	struct sim_deployer deployer;
	struct sim_colocator colocator;
	bool has_timing;
	bool stopping;
};

void sim_operators_init(struct sim_operators *operators, struct sim_guests *guests);
/* Call when the cluster exists. */
void sim_operators_begin(struct sim_operators *operators);
void sim_operators_stop(struct sim_operators *operators);

/* Returns whether one of them waits for the end of a call. */
bool sim_operators_are_busy(const struct sim_operators *operators);

/* Some member was the first to apply this: services and migrations are part of the story. */
void sim_operators_see(struct sim_operators *operators, const struct blx__change *change);

/* All is as it should be. Else says what is not. */
bool sim_operators_done(struct sim_operators *operators, char *ret_why, size_t size);

/* ---- also for the operators of VMs ---- */

/* Sets a lease and limits of health that are short enough for a run. */
void sim_put_timing(struct blx__rng *rng, const struct sim_plan *plan, struct blx__txn *txn);

/* Returns a stop timeout. An address needs a long one, because some hosts have a guard of 0.2. */
int64_t sim_draw_stop_ms(struct blx__rng *rng, bool has_address);

/* These return false if there is nothing to change. */
/* Drains or evicts the node, or takes that back. rng NULL: only takes it back. */
bool sim_change_node(struct blx__rng *rng, const struct sim_member *member, const char *name,
	struct sim_call *call);
/* Takes back the drain or the eviction of one node. */
bool sim_restore_nodes(const struct sim_member *member, struct sim_call *call);
/* Aborts the latest migration of an operator. */
bool sim_abort_migration(const struct sim_member *member, struct sim_call *call);

/* Returns the leader, and switches off the hosts that it has removed. NULL: there is none. */
struct sim_member *sim_operators_leader(struct sim_cluster *cluster, char *ret_why, size_t size);

/* dirs ends with NULL. */
bool sim_dirs_are_empty(
	const struct sim_member *member, const char *const *dirs, char *ret_why, size_t size);

#endif
