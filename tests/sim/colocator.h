/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With --colocation, all services but the last are one colocation, and start in the order of their
 * numbers. The judge: none of them gets a node while an exclusive one runs on another host.
 */
#ifndef SIM_COLOCATOR_H
#define SIM_COLOCATOR_H

#include "meddler.h"
#include "store/record/table/structs.h"
#include "store/watch/history.h"

struct sim_cluster;
struct sim_member;

struct sim_colocator {
	struct sim_cluster *cluster; /* borrowed; NULL: a run without --colocation */
	bool is_member[SIM_SERVICES];
	/* The node whose record each host has claimed. A replaced host loses its name sooner. */
	char nodes[SIM_HOSTS_MAX][BLX_NAME_SIZE];
	/* Where each service may run by its last record; empty: nowhere. */
	char places[SIM_SERVICES][BLX_NAME_SIZE];
	bool is_migrating[SIM_SERVICES];
	bool awaits_place[SIM_SERVICES];
	/* Until then, its placement may have been decided before a running service joined. */
	uint64_t races_until_ns[SIM_SERVICES];
	bool is_apart; /* a running service has joined, and they are not yet on one node */
};

void sim_colocator_init(struct sim_colocator *colocator, struct sim_cluster *cluster);

/* Adds the colocation and the order to a new definition. */
void sim_colocator_define(
	const struct sim_colocator *colocator, unsigned unit, struct blx__service *service);

/* Some member was the first to apply this. */
void sim_colocator_see(struct sim_colocator *colocator, const struct blx__change *change);

/* True if the host can run the unit, and each service of its colocation that is to run. */
bool sim_colocator_fits(
	const struct sim_member *host, const struct sim_member *leader, unsigned unit);

/* Removes one obstacle to the end of the run: an "after" whose service is stopped, or a colocation
 * whose units no host has. False: there is none. */
bool sim_colocator_conclude(const struct sim_colocator *colocator, const struct sim_member *member,
	struct sim_call *call);

#endif
