/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/table.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/mem.h"

#include <string.h>

#define BUCKETS_MIN 16

/* Old buckets that each addition empties. */
#define MOVES 4

/* Odd constants with about half their bits set. */
#define MIX_A UINT64_C(0x9e3779b97f4a7c15)
#define MIX_B UINT64_C(0xbf58476d1ce4e5b9)

void blx__table_finish(struct blx__table *table)
{
	blx__free(table->buckets);
	blx__free(table->old);
	*table = (struct blx__table){0};
}

static struct blx__table_link **bucket_of(const struct blx__table *table, uint64_t hash)
{
	size_t old_at = (size_t)hash & (table->buckets_count / 2 - 1);

	PRE(table->buckets_count > 0);

	if (table->old != NULL && old_at >= table->moved) {
		return &table->old[old_at];
	}
	return &table->buckets[hash & (table->buckets_count - 1)];
}

static void push(struct blx__table *table, struct blx__table_link *link)
{
	struct blx__table_link **bucket = bucket_of(table, link->hash);

	link->next = *bucket;
	link->at = bucket;
	if (link->next != NULL) {
		link->next->at = &link->next;
	}
	*bucket = link;
}

static void pull(struct blx__table_link *link)
{
	if (link->next != NULL) { /* it was not freed */
		INVARIANT(link->next->at == &link->next);
	}

	*link->at = link->next;
	if (link->next != NULL) {
		link->next->at = link->at;
	}
	link->next = NULL;
	link->at = NULL;
}

static int grow(struct blx__table *table)
{
	size_t count = table->buckets_count == 0 ? BUCKETS_MIN : 2 * table->buckets_count;
	struct blx__table_link **buckets = blx__calloc(count, sizeof(struct blx__table_link *));

	PRE(table->old == NULL);
	INVARIANT((count & (count - 1)) == 0); /* see bucket_of() */

	if (buckets == NULL) {
		return BLX_ENOMEM;
	}
	table->old = table->buckets;
	table->moved = 0;
	table->buckets = buckets;
	table->buckets_count = count;
	return 0;
}

static void move_bucket(struct blx__table *table)
{
	struct blx__table_link **bucket = &table->old[table->moved++];

	while (*bucket != NULL) {
		struct blx__table_link *link = *bucket;

		pull(link);
		push(table, link);
	}
	if (table->moved == table->buckets_count / 2) {
		blx__free(table->old);
		table->old = NULL;
	}
}

int blx__table_add(struct blx__table *table, struct blx__table_link *link, uint64_t hash)
{
	unsigned i;

	PRE(link->at == NULL); /* in no table yet */

	if (table->count >= table->buckets_count && table->old == NULL && grow(table) != 0 &&
		table->buckets_count == 0) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < MOVES && table->old != NULL; i++) {
		move_bucket(table);
	}
	link->hash = hash;
	push(table, link);
	table->count++;
	return 0;
}

void blx__table_remove(struct blx__table *table, struct blx__table_link *link)
{
	PRE(link->at != NULL);
	PRE(table->count > 0);
	INVARIANT(*link->at == link);

	pull(link);
	table->count--;
}

static struct blx__table_link *of_hash(struct blx__table_link *link, uint64_t hash)
{
	while (link != NULL && link->hash != hash) {
		link = link->next;
	}
	return link;
}

struct blx__table_link *blx__table_find(const struct blx__table *table, uint64_t hash)
{
	return table->count == 0 ? NULL : of_hash(*bucket_of(table, hash), hash);
}

struct blx__table_link *blx__table_find_next(const struct blx__table_link *link)
{
	return of_hash(link->next, link->hash);
}

struct blx__table_link *blx__table_first(const struct blx__table *table, size_t *at)
{
	size_t count = table->buckets_count;
	size_t end = table->old != NULL ? count + count / 2 : count;

	for (; *at < end; ++*at) {
		struct blx__table_link *link =
			*at < count ? table->buckets[*at] : table->old[*at - count];

		if (link != NULL) {
			return link;
		}
	}
	return NULL;
}

static uint64_t mix(uint64_t hash, uint64_t word)
{
	hash = (hash ^ word) * MIX_B;
	return hash ^ hash >> 29;
}

uint64_t blx__table_hash(const void *data, size_t len)
{
	const uint8_t *p = data;
	uint64_t hash = (uint64_t)len * MIX_A;
	uint8_t last[8] = {0};

#pragma GCC unroll 8
	for (; len >= 8; p += 8, len -= 8) {
		hash = mix(hash, blx__load_u64(p));
	}
	if (len > 0) {
		memcpy(last, p, len);
	}
	hash = mix(mix(hash, blx__load_u64(last)), MIX_A);
	return hash ^ hash >> 32;
}
