/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A hash table with the links inside its elements. It finds elements by hash only. Several
 * elements may have the same hash, so the caller must compare their keys. All zero is an
 * empty table. Pure.
 */
#ifndef BLX_BASE_TABLE_H
#define BLX_BASE_TABLE_H

#include "core/base/error.h"

#include <stddef.h>
#include <stdint.h>

struct blx__table_link {
	struct blx__table_link *next;
	struct blx__table_link **at; /* the pointer to this link; NULL: not in a table */
	uint64_t hash;
};

struct blx__table {
	struct blx__table_link **buckets; /* owned */
	size_t buckets_count;             /* 0 or a power of two */
	size_t count;
	/* A table grows in steps, because moving all elements would hold the loop. */
	struct blx__table_link **old; /* owned; half as many buckets; NULL: all have moved */
	size_t moved;                 /* the old buckets before this one are empty for good */
};

/* Frees the buckets. The elements belong to their owner. */
void blx__table_finish(struct blx__table *table);

/* BLX_ENOMEM: only if the table has no buckets yet. A table that cannot grow gets slower
 * instead. */
int blx__table_add(struct blx__table *table, struct blx__table_link *link, uint64_t hash);
void blx__table_remove(struct blx__table *table, struct blx__table_link *link);

/* Return the first element with the hash, and the next one after an element; NULL: no more. */
struct blx__table_link *blx__table_find(const struct blx__table *table, uint64_t hash);
struct blx__table_link *blx__table_find_next(const struct blx__table_link *link);

/* Returns the first element in bucket *at or later, and sets *at to its bucket. Start with
 * 0, and add nothing until the end. NULL: no more. */
struct blx__table_link *blx__table_first(const struct blx__table *table, size_t *at);

uint64_t blx__table_hash(const void *data, size_t len);

#endif
