/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/session/callers_index.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/session/caller.h"

#define NONE BLX__CALLERS_NONE

/* Callers choose their ids, so the hash needs a random key. */
static size_t bucket_of(const struct blx__callers *callers, uint64_t id)
{
	return (size_t)blx__hash(&callers->hash_key, &id, sizeof id) & (callers->buckets_count - 1);
}

uint32_t blx__callers_index_find(const struct blx__callers *callers, uint64_t id)
{
	uint32_t newest = callers->used.newest;
	size_t i;

	if (newest == NONE || blx__callers_set_at(&callers->set, newest)->id == id) {
		return newest; /* commands of one session often follow each other */
	}
	for (i = bucket_of(callers, id); callers->buckets[i] != 0;
		i = (i + 1) & (callers->buckets_count - 1)) {
		uint32_t slot = callers->buckets[i] - 1;

		if (blx__callers_set_at(&callers->set, slot)->id == id) {
			return slot;
		}
	}
	return NONE;
}

void blx__callers_index_add(struct blx__callers *callers, uint64_t id, uint32_t slot)
{
	size_t i = bucket_of(callers, id);

	PRE(2 * callers->set.count <= callers->buckets_count); /* a search needs a free bucket */

	while (callers->buckets[i] != 0) {
		i = (i + 1) & (callers->buckets_count - 1);
	}
	callers->buckets[i] = slot + 1;
}

/* Moves later buckets of the same run into the hole where their hash allows it. */
void blx__callers_index_remove(struct blx__callers *callers, uint32_t slot)
{
	size_t mask = callers->buckets_count - 1;
	size_t hole = bucket_of(callers, blx__callers_set_at(&callers->set, slot)->id);
	size_t i;

	PRE(callers->buckets_count > 0);

	while (callers->buckets[hole] != slot + 1) {
		INVARIANT(callers->buckets[hole] != 0); /* each session is in the index */
		hole = (hole + 1) & mask;
	}
	for (i = (hole + 1) & mask; callers->buckets[i] != 0; i = (i + 1) & mask) {
		size_t home = bucket_of(
			callers, blx__callers_set_at(&callers->set, callers->buckets[i] - 1)->id);

		if (((i - home) & mask) >= ((i - hole) & mask)) {
			callers->buckets[hole] = callers->buckets[i];
			hole = i;
		}
	}
	callers->buckets[hole] = 0;
}

int blx__callers_index_grow(struct blx__callers *callers)
{
	size_t slots = (callers->set.pages_count + 1) * BLX__CALLERS_PAGE;
	size_t buckets_count = callers->buckets_count > 0 ? callers->buckets_count : 64;
	uint32_t *buckets;
	uint32_t slot;

	if (blx__callers_order_grow(&callers->used, slots) != 0 ||
		blx__callers_order_grow(&callers->replies, slots) != 0) {
		return BLX_ENOMEM;
	}
	while (buckets_count < 2 * slots) {
		buckets_count *= 2;
	}
	INVARIANT((buckets_count & (buckets_count - 1)) == 0); /* bucket_of() masks with it */
	if (buckets_count == callers->buckets_count) {
		return 0;
	}
	buckets = blx__calloc(buckets_count, sizeof *buckets);
	if (buckets == NULL) {
		return BLX_ENOMEM;
	}
	blx__free(callers->buckets);
	callers->buckets = buckets;
	callers->buckets_count = buckets_count;
	for (slot = callers->used.oldest; slot != NONE; slot = callers->used.links[slot].next) {
		blx__callers_index_add(callers, blx__callers_set_at(&callers->set, slot)->id, slot);
	}
	return 0;
}
