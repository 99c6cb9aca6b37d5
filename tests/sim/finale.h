/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One more operation after the faults, when all services run: a node is drained, or its host shuts
 * down. Among faults either may fail, and a timeout then hides one that can never succeed. Here it
 * must succeed, for shared and exclusive services alike.
 *
 * With checks there are two more. A service hangs on its host after each start, and must be moved.
 * Or it migrates to a host on which it never gets ready, and must return.
 *
 * With --site, the drained node then gets its services back, or its share of all.
 */
#ifndef SIM_FINALE_H
#define SIM_FINALE_H

#include "calls.h"
#include "member.h"
#include "store/record/table/structs.h"

enum sim_finale_stage {
	SIM_FINALE_DUE,
	SIM_FINALE_DRAIN,
	SIM_FINALE_RESTORE,
	SIM_FINALE_FILL,
	SIM_FINALE_SHUTDOWN,
	SIM_FINALE_HANG,
	SIM_FINALE_MIGRATE,
	SIM_FINALE_ROLL_BACK,
	SIM_FINALE_OVER
};

struct sim_finale {
	enum sim_finale_stage stage;
	struct sim_member *host;   /* borrowed, like target */
	unsigned unit;             /* that runs there at first */
	struct sim_member *target; /* of migrations */
	unsigned natives;          /* a bit for each unit that the drain is the first to displace */
};

/* Call when all services are as wanted. Returns false if this seed has no finale left. */
bool sim_finale_begin(struct sim_finale *finale, const struct sim_member *leader);

/* Returns whether the operation is in progress, and then says what it waits for. */
bool sim_finale_is_busy(
	struct sim_finale *finale, const struct sim_member *leader, char *ret_why, size_t size);

/* An operator's turn during a drain. Returns false if there is nothing to do. */
bool sim_finale_drain(
	const struct sim_finale *finale, const struct sim_member *leader, struct sim_call *call);

/* The same for the moves to the target. */
bool sim_finale_move(
	const struct sim_finale *finale, const struct sim_member *leader, struct sim_call *call);

/* As sim_readiness_see(). */
void sim_finale_see(struct sim_finale *finale, unsigned unit, const struct blx__service *before,
	const struct blx__service *after);

#endif
