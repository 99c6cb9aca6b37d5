/* SPDX-License-Identifier: Apache-2.0 */
/* A machine whose changes a history keeps, and transactions for it. */
#ifndef BLX_TESTS_WATCH_FEED_H
#define BLX_TESTS_WATCH_FEED_H

#include "store/kv/txn.h"
#include "store/machine/machine.h"
#include "store/watch/history.h"

struct feed {
	struct blx__machine *machine; /* owned */
	struct blx__history *history; /* owned */
	uint64_t index;
	struct blx__txn txn;                /* under construction */
	const struct blx__subject *subject; /* of the transactions; NULL: unknown */
	int64_t time_ms;                    /* of their entries */
	bool is_of_client;                  /* otherwise they are a member's own */
};

void feed_init(struct feed *feed, size_t bytes_max);
void feed_finish(struct feed *feed);

/* Adds a line to the transaction; value is a text, NULL for none. */
void feed_line(struct feed *feed, uint8_t kind, const char *path, const char *value);

/* Applies the transaction and begins another one. Gives the reply's code. */
int feed_commit(struct feed *feed);

/* Likewise, of one that was made elsewhere. */
int feed_apply(struct feed *feed, const struct blx__txn *txn);

/* Likewise, of any other command. */
struct blx__command;
int feed_command(struct feed *feed, const struct blx__command *command);

/* Likewise, of an order to the region. It gets the present generation. */
struct blx__region_command;
int feed_order(struct feed *feed, const struct blx__region_command *order);

/* A transaction of one line. */
void feed_put(struct feed *feed, const char *path, const char *value);
void feed_delete_tree(struct feed *feed, const char *path);

/* "/a=1<0 /b<2": path, "=" and the value that is there, "<" and the one before, of the
 * changes of a revision. */
const char *feed_text(const struct feed *feed, uint64_t revision);

#endif
