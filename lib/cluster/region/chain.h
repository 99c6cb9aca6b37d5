/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The source's side of pipelined requests. A far follower asks again before it has the answer, and
 * so does not know the cursor for that request. It numbers such requests within a chain. The source
 * answers them in that order, each from the cursor at which the answer before it has ended.
 *
 * Only answers with transactions, or with nothing, continue a chain. Safety does not rest on this:
 * the follower's machine refuses a command that does not follow its position. Pure.
 */
#ifndef BLX_REGION_CHAIN_H
#define BLX_REGION_CHAIN_H

#include "cluster/region/wire.h"

/* The most followers whose chains a member knows. A further one replaces the least recently used.
 */
#define BLX__CHAINS_MAX 16

struct blx__chain {
	struct blx__region_id follower;
	uint64_t id;   /* 0: none */
	uint64_t next; /* the number of the request that is answered next */
	uint64_t used; /* blx__chains.uses at its last use */
	struct blx__region_position position;
	struct blx__region_points points;
};

/* Zeroed: none. */
struct blx__chains {
	struct blx__chain all[BLX__CHAINS_MAX];
	uint64_t uses;
};

/* Call once for each request. The first of a chain replaces the follower's previous chain. */
void blx__chains_add(struct blx__chains *chains, const struct blx__feed_ask *ask);

enum blx__chain_turn {
	BLX__CHAIN_NOW,   /* the request has its cursor */
	BLX__CHAIN_LATER, /* an earlier request has no answer yet */
	BLX__CHAIN_NEVER  /* its chain has ended */
};

/* Says when the request can be answered. If it is sent ahead and its turn has come, this sets its
 * cursor. */
enum blx__chain_turn blx__chains_resolve(struct blx__chains *chains, struct blx__feed_ask *ask);

/* Call with the commands of each answer. */
void blx__chains_advance(
	struct blx__chains *chains, const struct blx__feed_ask *ask, struct blx__span commands);

#endif
