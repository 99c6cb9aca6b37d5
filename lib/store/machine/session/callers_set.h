/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sessions of callers as images hold them: in pages, each session in a slot. Images share pages
 * and sessions with the table (callers.h), which copies them before a change. Pinning therefore
 * costs one step per page.
 */
#ifndef BLX_MACHINE_CALLERS_SET_H
#define BLX_MACHINE_CALLERS_SET_H

#include "core/base/assert.h"

#include <stddef.h>
#include <stdint.h>

/* Sessions per page. */
#define BLX__CALLERS_PAGE 256

struct blx__caller;

struct blx__callers_page {
	_Atomic uint32_t refs;
	struct blx__caller *slots[BLX__CALLERS_PAGE]; /* owned; NULL: free */
};

struct blx__callers_set {
	struct blx__callers_page **pages; /* owned, each with a reference */
	size_t pages_count;
	size_t count;
	uint64_t hash;
	int64_t floor_ms; /* latest birth time of an evicted session; 0: none */
};

void blx__callers_set_finish(struct blx__callers_set *set);

/* Shares all pages with a new set. O(pages). BLX_ENOMEM. */
int blx__callers_set_pin(const struct blx__callers_set *set, struct blx__callers_set *ret_set);

/* Adds a page of free slots. BLX_ENOMEM. */
int blx__callers_set_grow(struct blx__callers_set *set);

/* Returns the session in the slot, for reading; NULL: the slot is free. */
static inline struct blx__caller *blx__callers_set_at(
	const struct blx__callers_set *set, uint32_t slot)
{
	PRE(slot < set->pages_count * BLX__CALLERS_PAGE);

	return set->pages[slot / BLX__CALLERS_PAGE]->slots[slot % BLX__CALLERS_PAGE];
}

/* Returns the slot's place, to put a session there or to take it away. Copies the page first if an
 * image shares it. BLX_ENOMEM. */
int blx__callers_set_place(
	struct blx__callers_set *set, uint32_t slot, struct blx__caller ***ret_place);

/* Returns the session in the slot, for changing. Copies it first if an image shares it.
 * BLX_ENOMEM. */
int blx__callers_set_own(
	struct blx__callers_set *set, uint32_t slot, struct blx__caller **ret_caller);

/* Returns all sessions in the order of compare(), as for qsort(). Free with blx__free(). NULL: out
 * of memory. */
struct blx__caller **blx__callers_set_sorted(
	const struct blx__callers_set *set, int (*compare)(const void *a, const void *b));

/* Calls cb for each session, in ascending order of ids. If floor_ms is set, it comes first, with
 * id 0. */
int blx__callers_set_each(const struct blx__callers_set *set,
	int (*cb)(uint64_t id, const void *state, size_t len, void *data), void *data);

/* Adds the next session from blx__callers_set_each() to a set under construction.
 * BLX_ECORRUPT, BLX_ENOMEM. */
int blx__callers_set_add(struct blx__callers_set *set, uint64_t id, const void *state, size_t len);

#endif
