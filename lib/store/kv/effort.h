/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Estimates the time to apply a transaction, in nanoseconds of the loop thread. The leader
 * uses it to limit the size of log entries. The estimate is not part of the replicated
 * state: versions may differ in it. Pure.
 */
#ifndef BLX_STORE_EFFORT_H
#define BLX_STORE_EFFORT_H

#include "store/kv/tree.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__txn_line;

/* The effort of one or more transactions. */
struct blx__effort {
	uint64_t ns;        /* does not depend on the content of the tree */
	uint32_t value_max; /* length of the longest value that is put */
	uint32_t puts;
	uint32_t lines;
	bool reads; /* it also reads the tree: see blx__effort_of_reads() */
};

void blx__effort_add_line(struct blx__effort *effort, const struct blx__txn_line *line);

static inline void blx__effort_add(struct blx__effort *effort, const struct blx__effort *other)
{
	effort->ns += other->ns;
	effort->puts += other->puts;
	effort->lines += other->lines;
	effort->reads = effort->reads || other->reads;
	if (other->value_max > effort->value_max) {
		effort->value_max = other->value_max;
	}
}

/* Returns the nanoseconds needed to read what the transaction asks for. ahead is the effort
 * of the transactions that will be applied before it and are not in the tree yet. Returns 0
 * for malformed bytes. */
uint64_t blx__effort_of_reads(
	const void *txn, size_t len, const struct blx__tree *tree, const struct blx__effort *ahead);

#endif
