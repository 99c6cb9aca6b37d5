/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A read that asks several groups at once, for the subject of its request. The first error of a
 * group ends the request. Loop thread only.
 */
#ifndef BLX_SHARD_FAN_H
#define BLX_SHARD_FAN_H

#include "cluster/shard/shards.h"
#include "store/machine/shard/claims.h"

struct blx__fan;

struct blx__fan_ops {
	/* All groups that were asked have answered, and the request still waits. The function asks
	 * again, or ends the request. */
	void (*answered)(struct blx__fan *fan);
	/* The request has ended otherwise, and no answer is awaited. */
	void (*abandoned)(struct blx__fan *fan);
	bool has_claims; /* each answer begins with one (machine/shard/claims.h) */
};

struct blx__fan_part {
	unsigned group;
	bool is_awaited;
	bool is_new;               /* set by each answer */
	struct blx__buf answer;    /* owned; the last one */
	struct blx__reader reader; /* of that, after the claim */
};

struct blx__fan {
	const struct blx__fan_ops *ops;
	struct blx__shards *shards;   /* borrowed */
	struct blx__request *request; /* borrowed; NULL: it has ended */
	struct blx__subject subject;
	unsigned waiting;
	unsigned count;
	struct blx__fan_part *parts; /* owned; in the order of their groups */
	struct blx__claim *claims;   /* owned; likewise. NULL: there are none */
};

/* BLX_ENOMEM; the fan must be finished all the same. */
int blx__fan_init(struct blx__fan *fan, const struct blx__fan_ops *ops, struct blx__shards *shards,
	const struct blx__group_set *groups);
void blx__fan_finish(struct blx__fan *fan);

/* Takes over a request. */
void blx__fan_take(struct blx__fan *fan, struct blx__request *request);

/* Sends a request to part i. Frees body. Call blx__fan_wait() after the last one. */
void blx__fan_ask(struct blx__fan *fan, unsigned i, uint8_t op, struct blx__buf *body);

/* May free the fan. */
void blx__fan_wait(struct blx__fan *fan);

/* Gives up the request, so that the caller can end it. */
struct blx__request *blx__fan_release(struct blx__fan *fan);

#endif
