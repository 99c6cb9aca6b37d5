/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An intent gives an attempt its locks in the queue of a group's leader (shard/wait_queue.h),
 * before the attempt logs anything there. It is the body of BLX__OP_INTENT, which is answered when
 * the attempt has the locks. An intent costs one round trip and no write. Pure.
 */
#ifndef BLX_SHARD_INTENT_H
#define BLX_SHARD_INTENT_H

#include "store/kv/txn_split.h"

struct blx__intent {
	uint64_t id;   /* of the attempt */
	uint8_t age;   /* of its transaction: blx__age_encode() */
	bool may_wait; /* otherwise a lock in the way refuses it */
	bool is_home;  /* DECIDE follows, and not PREPARE */
	/* For each line: a bool that says whether it writes, and its key with its length. Without
	 * any, the attempt gives up its intent. */
	struct blx__span lines;
};

void blx__intent_encode(struct blx__buf *buf, const struct blx__intent *intent);

/* Appends to the lines of an intent. */
void blx__intent_add_line(struct blx__buf *lines, const struct blx__txn_line *line);

/* Returns false if the intent is malformed. It borrows data. */
bool blx__intent_decode(const void *data, size_t len, struct blx__intent *ret_intent);

/* Calls cb with a put or a get for each line, until cb returns other than 0. Returns that, or
 * BLX_EPROTO. */
int blx__intent_each_line(const struct blx__intent *intent,
	int (*cb)(void *data, const struct blx__txn_line *line), void *data);

/* An age takes one byte. It is rounded down by less than a 16th, and ends at 8 minutes. */
uint8_t blx__age_encode(uint64_t ms);
uint64_t blx__age_decode(uint8_t age);

#endif
