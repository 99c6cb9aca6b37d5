/* SPDX-License-Identifier: Apache-2.0 */
/* The log's disk space: what the log has, what that suffices for, and how the log waits for
 * more. */
#include "cluster/wal/wal_impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"

#include <inttypes.h>

/* This part of a segment is reserved, and at most RESERVE_MAX bytes. */
#define RESERVE_PART 4
#define RESERVE_MAX  ((uint64_t)1024 * 1024)

/* Another program may have taken this much since the free space was measured. Entries that were
 * admitted in vain block the log, and the member can then neither vote nor stand for election. */
#define FREE_MARGIN (UINT64_C(256) << 20)

/* Applies until a limit is set. */
#define LIMIT_SEGMENTS 10

/* ---- accounting ----------------------------------------------------------- */

uint64_t blx__wal_reserve(const struct blx__wal *wal)
{
	uint64_t part = wal->keeper.segment_size / RESERVE_PART;

	return part < RESERVE_MAX ? part : RESERVE_MAX;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static size_t within_max(const struct blx__wal *wal, uint64_t size)
{
	return size < wal->segment_max ? (size_t)size : wal->segment_max;
}

static bool has_plenty(const struct blx__wal *wal)
{
	return wal->free_bytes > FREE_MARGIN + 4 * wal->segment_max;
}

/* Returns whether the oldest segment will be the next one. */
static bool recycles(const struct blx__wal *wal)
{
	return wal->reserved == 0 && wal->oldest < wal->needed && !wal->stuck;
}

void blx__wal_space_count(struct blx__wal *wal)
{
	/* The reserved part follows the usual size, so that size is one that the log has. */
	wal->keeper.segment_size = within_max(
		wal, larger(wal->keeper.segment_size,
			     larger(blx__wal_extents_last(&wal->extents), wal->reserved)));
	blx__wal_extents_drop(&wal->extents, wal->oldest);
	wal->live_before = blx__wal_extents_from(&wal->extents, wal->needed);
	if (wal->needed <= wal->current && wal->current > 0) {
		INVARIANT(blx__wal_extents_last(&wal->extents) <= wal->live_before);
		wal->live_before -= blx__wal_extents_last(&wal->extents);
	}
	/* A recycled early segment that cannot grow may be smaller than the reserved part. */
	wal->full = wal->blocked && wal->reserved < wal->keeper.segment_size && !recycles(wal);
}

void blx__wal_space_take(struct blx__wal *wal, size_t size, bool change)
{
	PRE(size % BLX__WAL_BLOCK == 0);
	if (change) {
		PRE(size <= wal->reserved);
	}

	wal->used = change ? size : wal->used + size;
	wal->reserved = change ? 0 : wal->reserved;
	INVARIANT(wal->used <= blx__wal_extents_last(&wal->extents));
	blx__wal_space_count(wal);
}

void blx__wal_set_limit(struct blx__wal *wal, uint64_t bytes)
{
	wal->limit = bytes;
}

void blx__wal_set_slack(struct blx__wal *wal, uint64_t bytes)
{
	bool shrinks = bytes < wal->slack;

	wal->slack = bytes;
	if (shrinks) {
		blx__wal_advance(wal); /* no write may follow that would remove the segments */
	}
}

static uint64_t limit_of(const struct blx__wal *wal)
{
	return wal->limit != 0 ? wal->limit : LIMIT_SEGMENTS * wal->segment_max;
}

static uint64_t disk_bytes(const struct blx__wal *wal)
{
	return wal->extents.total + wal->reserved;
}

static bool exceeds_capacity(const struct blx__wal *wal, uint64_t bytes)
{
	return wal->has_capacity && bytes > wal->capacity;
}

/* While the disk has much space, each segment has twice the size of the one before, so that a log
 * with few writes is small. Otherwise the log takes segments of the full size while it can, because
 * their reserved part is what frees a full disk. */
size_t blx__wal_next_size(const struct blx__wal *wal)
{
	if (has_plenty(wal)) {
		return within_max(wal,
			larger(wal->keeper.segment_size, 2 * blx__wal_extents_last(&wal->extents)));
	}
	return wal->free_bytes >= wal->segment_max &&
			       !exceeds_capacity(wal, wal->extents.total + wal->segment_max)
		       ? wal->segment_max
		       : wal->keeper.segment_size;
}

void blx__wal_set_free(struct blx__wal *wal, uint64_t bytes)
{
	wal->free_bytes = bytes;
	if (wal->keeper.segment_size < wal->segment_max && wal->want < blx__wal_next_size(wal)) {
		wal->want = blx__wal_next_size(wal);
		blx__wal_advance(wal);
	}
}

void blx__wal_set_capacity(struct blx__wal *wal, uint64_t bytes)
{
	wal->capacity = bytes;
	wal->has_capacity = bytes != UINT64_MAX;
	if (exceeds_capacity(wal, disk_bytes(wal)) && wal->oldest < wal->needed) {
		blx__wal_advance(wal);
	}
}

bool blx__wal_needs_release(const struct blx__wal *wal)
{
	return wal->full || exceeds_capacity(wal, disk_bytes(wal));
}

bool blx__wal_has_old_entries(const struct blx__wal *wal, unsigned group)
{
	const struct blx__wal_places *places = &wal->places[group];
	const struct blx__wal_place *first = blx__wal_places_find(places, places->first);

	return first != NULL && first->seq < wal->current;
}

uint64_t blx__wal_entries_beside(const struct blx__wal *wal, unsigned group, uint64_t index)
{
	const struct blx__wal_places *places = &wal->places[group];
	const struct blx__wal_place *place = blx__wal_places_find(places, index);
	uint64_t low = places->first;
	uint64_t high = index;

	if (place == NULL) {
		return 0;
	}
	while (low < high) {
		uint64_t middle = low + (high - low) / 2;

		if (blx__wal_places_find(places, middle)->seq < place->seq) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return index - low + 1;
}

static bool is_at_capacity(const struct blx__wal *wal)
{
	uint64_t end = wal->used + wal->pending_size + 2 * BLX__WAL_BLOCK;

	if (!exceeds_capacity(wal, wal->extents.total + wal->want) || wal->oldest == wal->current) {
		return false;
	}
	return wal->pending_size == 0 || end <= blx__wal_extents_last(&wal->extents);
}

/* An early segment goes while it is easy to replace. On a full disk it could not grow. */
static bool oldest_is_outgrown(const struct blx__wal *wal)
{
	return wal->oldest < wal->needed && has_plenty(wal) &&
	       wal->extents.sizes[0] < wal->keeper.segment_size;
}

/* Updates the recycler, which must be idle. */
bool blx__wal_keep_plan(struct blx__wal *wal)
{
	INVARIANT(!wal->keep_job.busy);

	wal->keeper.current = wal->current;
	wal->keeper.needed = wal->needed;
	wal->keeper.want = wal->want;
	wal->keeper.free_bytes = 0;
	wal->keeper.excess = disk_bytes(wal) > limit_of(wal) + wal->slack ||
			     exceeds_capacity(wal, disk_bytes(wal)) || oldest_is_outgrown(wal);
	wal->keeper.is_at_capacity = is_at_capacity(wal);
	return blx__wal_keeper_plan(&wal->keeper);
}

/* ---- a full disk ------------------------------------------------------------ */

void blx__wal_space_retry(struct blx__wal *wal)
{
	PRE(!wal->keep_job.busy);

	wal->blocked = false;
	wal->stuck = false;
	wal->too_large = 0;
	wal->keeper.blocked = false;
}

static void on_space_timer(struct blx__timer *timer)
{
	struct blx__wal *wal = timer->data;

	wal->space_armed = false;
	if (!wal->keep_job.busy) {
		blx__wal_space_retry(wal);
	}
	blx__wal_advance(wal);
	blx__wal_begin(wal);
}

void blx__wal_begin(struct blx__wal *wal)
{
	if (!wal->blocked || wal->space_armed || wal->closing || wal->dead) {
		return;
	}
	wal->space_timer.cb = on_space_timer;
	wal->space_timer.data = wal;
	wal->space_armed = blx__timer_start_ms(wal->env, &wal->space_timer, BLX__WAL_SPACE_MS) == 0;
}

void blx__wal_space_kept(struct blx__wal *wal, int code, const blx_error *error)
{
	const struct blx__wal_keeper *keeper = &wal->keeper;

	INVARIANT(keeper->oldest >= wal->oldest);
	INVARIANT(keeper->oldest <= wal->needed);
	wal->oldest = keeper->oldest;
	if (keeper->free_bytes != 0) {
		wal->free_bytes = keeper->free_bytes;
	}
	wal->reserved = keeper->ready ? keeper->next.size : keeper->fill_end;
	if (code == BLX_ENOSPC) {
		wal->blocked = true;
		wal->stuck = keeper->stuck;
		wal->too_large = keeper->want;
		wal->free_bytes = keeper->free_bytes;
		/* Back to the usual size: a caller with a large entry asks for a larger
		 * segment itself. */
		wal->want = keeper->segment_size;
		blx__error_copy(&wal->full_error, error);
	}
	blx__wal_space_count(wal);
}

void blx__wal_space_tell(struct blx__wal *wal)
{
	if (wal->full == wal->full_told || wal->dead) {
		return;
	}
	wal->full_told = wal->full;
	if (wal->full) {
		blx__log(BLX__LOG_WARN, "wal", "%s", wal->full_error.message);
	} else {
		blx__log(BLX__LOG_INFO, "wal", "%s: the disk has room again", wal->dir);
	}
	if (wal->on_space != NULL) {
		wal->on_space(wal->data, wal->full ? &wal->full_error : NULL);
	}
}

int blx__wal_space(const struct blx__wal *wal, blx_error *error)
{
	if (!wal->full) {
		return 0;
	}
	blx__error_copy(error, &wal->full_error);
	return BLX_ENOSPC;
}

/* ---- admission ---------------------------------------------------------------- */

static uint64_t kept_from(const struct blx__wal *wal, enum blx__wal_tier tier)
{
	return blx__wal_reserve(wal) * (unsigned)tier / BLX__WAL_TIER_ALL + 2 * BLX__WAL_BLOCK;
}

/* Returns whether everything fits into the rest of the current segment, or everything into
 * the next one. It then fits however the requests are batched and wherever the change of
 * segment falls. */
static bool fits(const struct blx__wal *wal, uint64_t need, enum blx__wal_tier tier)
{
	uint64_t kept = kept_from(wal, tier);
	uint64_t size = blx__wal_extents_last(&wal->extents);
	uint64_t begins = BLX__WAL_BLOCK + wal->checkpoint + wal->pending_size;

	need += wal->pending_size;
	return wal->used + need + kept <= size || begins + need + kept <= wal->reserved;
}

/* Returns the size that the oldest segment gives without new space. An early one is small. */
static uint64_t recycled_size(const struct blx__wal *wal)
{
	uint64_t size = wal->extents.sizes[0];

	INVARIANT(wal->extents.first == wal->oldest);

	return size < wal->keeper.segment_size ? size : wal->keeper.segment_size;
}

int blx__wal_admit(struct blx__wal *wal, size_t n, size_t bytes, enum blx__wal_tier tier)
{
	uint64_t need = blx__wal_round(
		BLX__WAL_BATCH_HEAD + n * blx__wal_record_size(BLX__WAL_ENTRY_LEN + 7) + bytes);
	uint64_t whole = need + BLX__WAL_BLOCK + wal->checkpoint + kept_from(wal, tier);

	PRE(tier <= BLX__WAL_TIER_ALL);

	if (fits(wal, need, tier)) {
		return 0;
	}
	if (wal->full || (wal->too_large != 0 && whole >= wal->too_large)) {
		return BLX_ENOSPC;
	}
	if (recycles(wal) && whole + wal->pending_size <= recycled_size(wal)) {
		return 0;
	}
	if (wal->free_bytes > FREE_MARGIN + 4 * (whole + wal->segment_max)) {
		return 0;
	}
	if (wal->want < whole) {
		wal->want = blx__wal_round(whole);
		blx__wal_advance(wal);
	}
	return BLX_EBUSY;
}

void blx__wal_stats_get(const struct blx__wal *wal, struct blx__wal_stats *ret_stats)
{
	*ret_stats = wal->stats;
	ret_stats->segments = wal->current + 1 - wal->oldest;
	ret_stats->first_needed = wal->needed;
	ret_stats->current = wal->current;
	ret_stats->disk_bytes = disk_bytes(wal);
	ret_stats->live_bytes = wal->live_before + wal->used;
	ret_stats->segment_size = wal->keeper.segment_size;
	ret_stats->limit = limit_of(wal);
	ret_stats->free_bytes = wal->free_bytes;
}
