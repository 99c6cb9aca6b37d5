/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/session/callers_set.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "store/machine/session/caller.h"

#include <stdatomic.h>
#include <stdlib.h>

/* ---- pages -------------------------------------------------------------------- */

static void page_unref(struct blx__callers_page *page)
{
	uint32_t refs = atomic_fetch_sub_explicit(&page->refs, 1, memory_order_acq_rel);
	unsigned i;

	PRE(refs > 0);
	if (refs != 1) {
		return;
	}
	for (i = 0; i < BLX__CALLERS_PAGE; i++) {
		if (page->slots[i] != NULL) {
			blx__caller_unref(page->slots[i]);
		}
	}
	blx__free(page);
}

static struct blx__callers_page *page_create(void)
{
	struct blx__callers_page *page = blx__calloc(1, sizeof *page);

	if (page != NULL) {
		page->refs = 1;
	}
	return page;
}

static int page_own(struct blx__callers_page **slot)
{
	struct blx__callers_page *copy;
	unsigned i;

	if (atomic_load_explicit(&(*slot)->refs, memory_order_acquire) == 1) {
		return 0;
	}
	copy = page_create();
	if (copy == NULL) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < BLX__CALLERS_PAGE; i++) {
		copy->slots[i] = (*slot)->slots[i];
		if (copy->slots[i] != NULL) {
			blx__caller_ref(copy->slots[i]);
		}
	}
	page_unref(*slot);
	*slot = copy;
	return 0;
}

int blx__callers_set_place(
	struct blx__callers_set *set, uint32_t slot, struct blx__caller ***ret_place)
{
	struct blx__callers_page **page = &set->pages[slot / BLX__CALLERS_PAGE];
	int rv;

	PRE(slot < set->pages_count * BLX__CALLERS_PAGE);

	rv = page_own(page);
	if (rv == 0) {
		*ret_place = &(*page)->slots[slot % BLX__CALLERS_PAGE];
	}
	return rv;
}

int blx__callers_set_own(
	struct blx__callers_set *set, uint32_t slot, struct blx__caller **ret_caller)
{
	struct blx__caller **place;
	struct blx__caller *copy;
	int rv = blx__callers_set_place(set, slot, &place);

	if (rv != 0) {
		return rv;
	}
	if (atomic_load_explicit(&(*place)->refs, memory_order_acquire) != 1) {
		copy = blx__caller_copy(*place);
		if (copy == NULL) {
			return BLX_ENOMEM;
		}
		blx__caller_unref(*place);
		*place = copy;
	}
	*ret_caller = *place;
	return 0;
}

int blx__callers_set_grow(struct blx__callers_set *set)
{
	struct blx__callers_page **pages =
		blx__realloc(set->pages, (set->pages_count + 1) * sizeof *set->pages);

	if (pages == NULL) {
		return BLX_ENOMEM;
	}
	set->pages = pages;
	pages[set->pages_count] = page_create();
	if (pages[set->pages_count] == NULL) {
		return BLX_ENOMEM;
	}
	set->pages_count++;
	POST(set->count < set->pages_count * BLX__CALLERS_PAGE);
	return 0;
}

void blx__callers_set_finish(struct blx__callers_set *set)
{
	size_t i;

	for (i = 0; i < set->pages_count; i++) {
		page_unref(set->pages[i]);
	}
	blx__free(set->pages);
	*set = (struct blx__callers_set){.pages = NULL};
}

int blx__callers_set_pin(const struct blx__callers_set *from, struct blx__callers_set *ret_set)
{
	struct blx__callers_set set = *from;
	size_t i;

	set.pages = blx__malloc(set.pages_count * sizeof *set.pages + 1);
	if (set.pages == NULL) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < set.pages_count; i++) {
		set.pages[i] = from->pages[i];
		(void)atomic_fetch_add_explicit(&set.pages[i]->refs, 1, memory_order_relaxed);
	}
	*ret_set = set;
	return 0;
}

/* ---- sessions as bytes -------------------------------------------------------------- */

static int compare_id(const void *a, const void *b)
{
	const struct blx__caller *x = *(struct blx__caller *const *)a;
	const struct blx__caller *y = *(struct blx__caller *const *)b;

	return (x->id > y->id) - (x->id < y->id);
}

struct blx__caller **blx__callers_set_sorted(
	const struct blx__callers_set *set, int (*compare)(const void *a, const void *b))
{
	struct blx__caller **all = blx__malloc(set->count * sizeof *all + 1);
	size_t count = 0;
	size_t i;
	unsigned k;

	if (all == NULL) {
		return NULL;
	}
	for (i = 0; i < set->pages_count; i++) {
		for (k = 0; k < BLX__CALLERS_PAGE; k++) {
			if (set->pages[i]->slots[k] != NULL) {
				INVARIANT(count < set->count);
				all[count++] = set->pages[i]->slots[k];
			}
		}
	}
	INVARIANT(count == set->count);
	qsort(all, count, sizeof *all, compare);
	return all;
}

int blx__callers_set_each(const struct blx__callers_set *set,
	int (*cb)(uint64_t id, const void *state, size_t len, void *data), void *data)
{
	struct blx__caller **all = blx__callers_set_sorted(set, compare_id);
	struct blx__buf buf;
	size_t i;
	int rv = all == NULL ? BLX_ENOMEM : 0;

	blx__buf_init(&buf);
	if (rv == 0 && set->floor_ms != 0) {
		blx__put_u64(&buf, (uint64_t)set->floor_ms);
		rv = blx__buf_ok(&buf) ? cb(0, buf.data, buf.len, data) : BLX_ENOMEM;
	}
	for (i = 0; rv == 0 && i < set->count; i++) {
		blx__buf_reset(&buf);
		blx__caller_encode(all[i], &buf);
		rv = blx__buf_ok(&buf) ? cb(all[i]->id, buf.data, buf.len, data) : BLX_ENOMEM;
	}
	blx__buf_finish(&buf);
	blx__free(all);
	return rv;
}

static int set_add_floor(struct blx__callers_set *set, const void *state, size_t len)
{
	struct blx__reader reader = blx__reader_of(state, len);
	int64_t floor = (int64_t)blx__get_u64(&reader);

	if (!blx__reader_done(&reader) || floor <= 0 || set->count > 0 || set->floor_ms != 0) {
		return BLX_ECORRUPT;
	}
	set->floor_ms = floor;
	return 0;
}

int blx__callers_set_add(struct blx__callers_set *set, uint64_t id, const void *state, size_t len)
{
	struct blx__caller *caller;
	int rv;

	if (id == 0) {
		return set_add_floor(set, state, len);
	}
	if (set->count > 0 && blx__callers_set_at(set, (uint32_t)set->count - 1)->id >= id) {
		return BLX_ECORRUPT;
	}
	if (set->count >= BLX__SESSIONS_MAX) {
		return BLX_ECORRUPT;
	}
	rv = blx__caller_decode(id, state, len, &caller);
	if (rv == 0 && set->count == set->pages_count * BLX__CALLERS_PAGE) {
		rv = blx__callers_set_grow(set);
		if (rv != 0) {
			blx__caller_unref(caller);
		}
	}
	if (rv != 0) {
		return rv;
	}
	INVARIANT(set->count < set->pages_count * BLX__CALLERS_PAGE);
	INVARIANT(blx__callers_set_at(set, (uint32_t)set->count) == NULL);
	set->pages[set->count / BLX__CALLERS_PAGE]->slots[set->count % BLX__CALLERS_PAGE] = caller;
	set->count++;
	set->hash += blx__caller_hash(caller);
	return 0;
}
