/* SPDX-License-Identifier: Apache-2.0 */
/* What a follower asks its source, and the head of the answers. Pure. */
#ifndef BLX_REGION_WIRE_H
#define BLX_REGION_WIRE_H

#include "store/kv/path.h"
#include "store/machine/region/region.h"

/* How far a follower has got. */
struct blx__feed_cursor {
	struct blx__region_position position;
	struct blx__region_points points; /* of that, if it is a cut */
	uint64_t run;                     /* the image that it is getting; 0: none */
	uint64_t piece;
	struct blx__key next; /* the first key of that piece */
};

/* The body of BLX__OP_REGION_FEED. It always asks for a confirmed replica. */
struct blx__feed_ask {
	struct blx__region_id follower;
	struct blx__region_claim claim; /* the highest that it knows */
	bool is_urgent;                 /* the answer does not wait for a change */
	struct blx__feed_cursor cursor;
	/* Of the follower's timeline (machine/region/region_timeline.h); 0: unknown. It takes the
	 * place of cursor.piece while there is no run, where a source of version 3 ignores it. */
	uint64_t stamp;
	/* See region/chain.h. Only for a source of BLX__FEED_CHAINS_VERSION; 0: no chain. */
	uint64_t chain;
	uint64_t number; /* in the chain, from 0; the source replaces the cursor of later ones */
};

/* The first version whose members take requests in chains. */
#define BLX__FEED_CHAINS_VERSION 4

void blx__feed_ask_put(struct blx__buf *buf, const struct blx__feed_ask *ask);
bool blx__feed_ask_get(const void *data, size_t len, struct blx__feed_ask *ret_ask);

/* Begins the answers to BLX__OP_REGION_FEED and BLX__OP_REGION_FENCE. In the first, commands of
 * machine/region/region.h follow, each with its length. */
struct blx__feed_head {
	struct blx__region_id cluster;
	uint8_t role;
	struct blx__region_claim claim; /* the highest that it knows */
	struct blx__region_claim data;  /* under which its data were written */
	uint64_t revision;
	uint64_t waited_ms; /* for a change, since the request was confirmed */
	uint64_t early_ms;  /* is_end holds only for a time that long before the request */
	bool is_end;        /* after the commands, the follower has all up to that revision */
	bool is_halted;     /* to a fence: no host of the cluster runs a service (decide/halt.h) */
	struct blx__key next; /* for the cursor, if an image goes on */
};

/* Returns the head of a cluster in this state. Applying thread only. */
struct blx__feed_head blx__feed_head_of(const struct blx__machine *machine);

void blx__feed_head_put(struct blx__buf *buf, const struct blx__feed_head *head);
void blx__feed_head_get(struct blx__reader *reader, struct blx__feed_head *ret_head);

#endif
