/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shares the time of the loop between subjects that read. A long list takes a millisecond, and one
 * user may ask for thousands at once. If they were all answered in one turn of the loop, the leader
 * would miss its heartbeats. After BLX__TURN_BUDGET_NS the other reads of the subject therefore
 * wait, in their order, while the loop does other work. Loop thread only.
 */
#ifndef BLX_SERVE_TURNS_H
#define BLX_SERVE_TURNS_H

#include "core/base/list.h"
#include "core/os/env.h"
#include "store/request/request.h"

#include <stdbool.h>

/* How long the reads of a subject may use the loop, and how long the next ones then wait. */
#define BLX__TURN_BUDGET_NS 5000000
#define BLX__TURN_PAUSE_MS  1

typedef void blx__turns_cb(struct blx__request *request, void *data);

struct blx__turns {
	struct blx__env *env;  /* borrowed */
	blx__turns_cb *answer; /* answers a read */
	void *data;
	struct blx__holder holder;
	struct blx__list waiting; /* accounts with reads that wait */
	struct blx__timer timer;
	bool is_timed; /* the timer runs; it does while any reads wait */
};

void blx__turns_init(
	struct blx__turns *turns, struct blx__env *env, blx__turns_cb *answer, void *data);
/* Ends the reads that wait, because the member stops. */
void blx__turns_finish(struct blx__turns *turns);

/* Answers the read now, or soon if its subject has an account and no time left. */
void blx__turns_add(struct blx__turns *turns, struct blx__request *request);

#endif
