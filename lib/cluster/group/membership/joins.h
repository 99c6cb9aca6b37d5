/* SPDX-License-Identifier: Apache-2.0 */
/*
 * New members and clients, on the leader. A joiner proves that it has a token (request/join.h).
 *
 * A client is registered in the transaction that removes the token. For a member, a transaction
 * stores its address and key in the record of the token, and join_step.h has the steps that follow.
 * The request of the joiner waits for them. The joiner may repeat its request: with the stored key
 * it gets the same answer again. Loop thread only.
 */
#ifndef BLX_GROUP_JOINS_H
#define BLX_GROUP_JOINS_H

#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__joins {
	struct blx__group *group; /* borrowed */
	struct blx__holder holder;
	bool writing;       /* a transaction about a token is under way */
	uint64_t looked_ns; /* time of the last look at the tokens */
};

void blx__joins_init(struct blx__joins *joins, struct blx__group *group);

/* Takes over a BLX__OP_JOIN. Leader only. */
void blx__joins_add(struct blx__joins *joins, struct blx__request *request);

/* In tokens.c. Returns whether the store has a token of that name, and removes it. Called when an
 * operator removes a member, because its join would add the member again. Leader only. */
bool blx__joins_end(struct blx__joins *joins, const char *name);

/* In tokens.c. Returns whether the store has a token of that name. */
bool blx__joins_has_token(struct blx__group *system, const char *name);

/* Takes the next step of each join. Call on each tick, on every member. */
void blx__joins_tick(struct blx__joins *joins);

/* In joiner.c. Answers the request of a joiner, or takes the next step of its join. */
void blx__joiner_serve(struct blx__joins *joins, struct blx__request *request);

#endif
