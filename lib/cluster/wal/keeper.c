/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/keeper.h"

#include "cluster/wal/record.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

/* Bytes written at a time when a segment is filled. A commit may have to wait for one such
 * write. */
#define SLICE ((size_t)256 * 1024)

static int no_memory(const struct blx__wal_keeper *keeper, blx_error *error)
{
	return blx__error_set(
		error, BLX_ENOMEM, "prepare a segment of the log %s: out of memory", keeper->dir);
}

static int not_of_space(blx_error *error)
{
	error->code = BLX_EIO;
	return BLX_EIO;
}

static int sync_names(struct blx__wal_keeper *keeper, blx_error *error)
{
	int rv;

	keeper->syncs++;
	rv = keeper->files->ops->sync_dir(keeper->files, keeper->dir, error);
	/* After a failed sync the names on disk are unknown, so this never counts as a lack
	 * of space. */
	return rv == BLX_ENOSPC ? not_of_space(error) : rv;
}

static int remove_oldest(struct blx__wal_keeper *keeper, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__wal_segment_path(keeper->dir, keeper->oldest);
	int rv;

	PRE(keeper->oldest < keeper->needed);
	if (path == NULL) {
		return no_memory(keeper, error);
	}
	rv = keeper->files->ops->remove(keeper->files, path, error);
	if (rv == 0) {
		keeper->oldest++;
		rv = sync_names(keeper, error);
	}
	return rv;
}

static int open_next(struct blx__wal_keeper *keeper, blx_error *error)
{
	struct blx__wal_segment next;
	int rv;

	PRE(!keeper->ready);
	PRE(keeper->next.file == NULL);

	rv = blx__wal_segment_open(keeper->files, keeper->dir, keeper->current + 1, &next, error);

	if (rv == 0) {
		keeper->next = next;
		keeper->ready = true;
	}
	return rv;
}

static int oldest_size(struct blx__wal_keeper *keeper, size_t *ret_size, blx_error *error)
{
	struct blx__wal_segment old;
	int rv = blx__wal_segment_open(keeper->files, keeper->dir, keeper->oldest, &old, error);

	if (rv == 0) {
		*ret_size = old.size;
		blx__wal_segment_close(&old);
	}
	return rv;
}

static int recycle(struct blx__wal_keeper *keeper, blx_error *error)
{
	BLX__CLEANUP_FREE char *from = blx__wal_segment_path(keeper->dir, keeper->oldest);
	BLX__CLEANUP_FREE char *to = blx__wal_segment_path(keeper->dir, keeper->current + 1);
	size_t size = 0;
	int rv;

	PRE(keeper->oldest < keeper->needed);
	if (from == NULL || to == NULL) {
		return no_memory(keeper, error);
	}
	rv = oldest_size(keeper, &size, error);
	if (rv != 0) {
		return rv;
	}
	if (size > keeper->want) { /* made for one large entry; later segments need less */
		return remove_oldest(keeper, error);
	}
	rv = keeper->files->ops->rename(keeper->files, from, to, error);
	if (rv != 0) {
		return rv;
	}
	keeper->oldest++;
	keeper->recycled++;
	rv = sync_names(keeper, error);
	return rv != 0 ? rv : open_next(keeper, error);
}

/* Fails with BLX_ENOSPC if the disk has less than bytes free. This comes first, so that
 * retries do not fill a full disk to the last byte each time. If the free space is unknown,
 * the attempt itself decides. */
static int look_for(struct blx__wal_keeper *keeper, size_t bytes, blx_error *error)
{
	uint64_t free_bytes = 0;

	if (keeper->is_at_capacity) {
		return blx__error_set(error, BLX_ENOSPC, "%s: no space", keeper->dir);
	}
	if (keeper->files->ops->free_space(keeper->files, keeper->dir, &free_bytes, NULL) != 0) {
		return 0;
	}
	keeper->free_bytes = free_bytes;
	return free_bytes < bytes ? blx__error_set(error, BLX_ENOSPC, "%s: no space", keeper->dir)
				  : 0;
}

static int fill_begin(struct blx__wal_keeper *keeper, size_t from, blx_error *error)
{
	int rv;

	PRE(from < keeper->want);
	PRE(from % BLX__WAL_BLOCK == 0);
	PRE(keeper->want % BLX__WAL_BLOCK == 0);

	rv = look_for(keeper, keeper->want - from, error);

	if (rv == 0) {
		rv = keeper->files->ops->allocate(keeper->next.file, keeper->want, error);
	}
	if (rv == 0) {
		keeper->fill_at = from;
		keeper->fill_end = keeper->want;
	}
	return rv;
}

/* A small segment needs less than a slice. */
static int zeros_reserve(struct blx__wal_keeper *keeper)
{
	size_t len = keeper->want < SLICE ? keeper->want : SLICE;
	int rv = blx__wal_mem_reserve(&keeper->zeros, len);

	if (rv == 0) {
		memset(keeper->zeros.data, 0, len);
	}
	return rv;
}

static int make(struct blx__wal_keeper *keeper, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(keeper->dir, "/", BLX__WAL_TMP_NAME);
	int rv;

	PRE(!keeper->making);
	PRE(keeper->next.file == NULL);

	if (path == NULL || zeros_reserve(keeper) != 0) {
		return no_memory(keeper, error);
	}
	rv = look_for(keeper, keeper->want, error);
	if (rv != 0) {
		return rv;
	}
	rv = keeper->files->ops->open(keeper->files, path,
		BLX__OPEN_WRITE | BLX__OPEN_CREATE | BLX__OPEN_DIRECT, &keeper->next.file, error);
	if (rv != 0) {
		return rv;
	}
	keeper->making = true;
	return fill_begin(keeper, 0, error);
}

static int grow(struct blx__wal_keeper *keeper, blx_error *error)
{
	PRE(!keeper->ready); /* the loop could begin the segment while zeros are written to it */
	PRE(keeper->next.size < keeper->want);

	if (zeros_reserve(keeper) != 0) {
		return no_memory(keeper, error);
	}
	return fill_begin(keeper, keeper->next.size, error);
}

static int fill_end(struct blx__wal_keeper *keeper, blx_error *error)
{
	BLX__CLEANUP_FREE char *from = blx__strjoin(keeper->dir, "/", BLX__WAL_TMP_NAME);
	BLX__CLEANUP_FREE char *to = blx__wal_segment_path(keeper->dir, keeper->current + 1);
	int rv;

	if (from == NULL || to == NULL) {
		return no_memory(keeper, error);
	}
	keeper->syncs++;
	rv = keeper->files->ops->sync(keeper->next.file, error);
	if (rv != 0) {
		return rv;
	}
	blx__wal_segment_close(&keeper->next);
	if (keeper->making) {
		rv = keeper->files->ops->rename(keeper->files, from, to, error);
		if (rv == 0) {
			keeper->making = false;
			rv = sync_names(keeper, error);
		}
	}
	return rv != 0 ? rv : open_next(keeper, error);
}

static int fill(struct blx__wal_keeper *keeper, blx_error *error)
{
	size_t left = keeper->fill_end - keeper->fill_at;
	size_t len = left < SLICE ? left : SLICE;
	int rv;

	PRE(keeper->fill_at < keeper->fill_end);
	PRE(len <= keeper->zeros.cap);

	rv = keeper->files->ops->write(
		keeper->next.file, keeper->zeros.data, len, keeper->fill_at, error);

	if (rv != 0) {
		return rv;
	}
	keeper->fill_at += len;
	if (keeper->fill_at < keeper->fill_end) {
		return 0;
	}
	keeper->fill_at = 0;
	keeper->fill_end = 0;
	blx__wal_mem_finish(&keeper->zeros);
	return fill_end(keeper, error);
}

static enum blx__wal_step next_step(const struct blx__wal_keeper *keeper)
{
	if (keeper->fill_at < keeper->fill_end) {
		return BLX__WAL_STEP_FILL;
	}
	if (keeper->blocked && keeper->stuck) {
		return BLX__WAL_STEP_NONE;
	}
	if (!keeper->ready && keeper->oldest < keeper->needed) {
		return BLX__WAL_STEP_RECYCLE;
	}
	if (keeper->excess && keeper->oldest < keeper->needed) {
		return BLX__WAL_STEP_REMOVE;
	}
	if (keeper->blocked) {
		return BLX__WAL_STEP_NONE;
	}
	if (!keeper->ready) {
		return BLX__WAL_STEP_MAKE;
	}
	return keeper->next.size < keeper->want ? BLX__WAL_STEP_GROW : BLX__WAL_STEP_NONE;
}

bool blx__wal_keeper_plan(struct blx__wal_keeper *keeper)
{
	INVARIANT(keeper->oldest <= keeper->needed);
	if (keeper->oldest < keeper->needed) { /* the current segment is never recycled */
		INVARIANT(keeper->needed <= keeper->current);
	}

	keeper->step = next_step(keeper);
	if (keeper->step == BLX__WAL_STEP_GROW) {
		keeper->ready = false; /* the loop must not take the segment while it grows */
	}
	return keeper->step != BLX__WAL_STEP_NONE;
}

static int run_step(struct blx__wal_keeper *keeper, blx_error *error)
{
	switch (keeper->step) {
	case BLX__WAL_STEP_REMOVE:
		return remove_oldest(keeper, error);
	case BLX__WAL_STEP_RECYCLE:
		return recycle(keeper, error);
	case BLX__WAL_STEP_MAKE:
		return make(keeper, error);
	case BLX__WAL_STEP_GROW:
		return grow(keeper, error);
	case BLX__WAL_STEP_FILL:
		return fill(keeper, error);
	case BLX__WAL_STEP_NONE:
		break;
	}
	IMPOSSIBLE("a run of the recycler without a step");
}

/* Undoes a failed step. A segment that was being made is removed. A segment that was to grow
 * gets its old size back, because a write into holes at its end could find no free block. */
static int give_back(struct blx__wal_keeper *keeper, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(keeper->dir, "/", BLX__WAL_TMP_NAME);

	keeper->fill_at = 0;
	keeper->fill_end = 0;
	blx__wal_mem_finish(&keeper->zeros);
	if (path == NULL) {
		return no_memory(keeper, error);
	}
	if (keeper->making) {
		blx__wal_segment_close(&keeper->next);
		keeper->making = false;
		/* A file that remains is filled next time, or removed at the next start. */
		(void)keeper->files->ops->remove(keeper->files, path, NULL);
		return 0;
	}
	if (keeper->next.file == NULL) {
		return 0; /* the file was not created yet */
	}
	if (keeper->files->ops->truncate(keeper->next.file, keeper->next.size, error) != 0) {
		return not_of_space(error);
	}
	keeper->ready = true;
	return 0;
}

static int disk_full(struct blx__wal_keeper *keeper, blx_error *error)
{
	size_t bytes = keeper->want;
	int rv;

	keeper->blocked = true;
	keeper->stuck =
		keeper->step == BLX__WAL_STEP_RECYCLE || keeper->step == BLX__WAL_STEP_REMOVE;
	rv = give_back(keeper, error);
	if (rv != 0) {
		return rv;
	}
	(void)keeper->files->ops->free_space(keeper->files, keeper->dir, &keeper->free_bytes, NULL);
	return blx__error_set(error, BLX_ENOSPC,
		"%s: the disk is full: the log needs %zu bytes for its next segment, %llu are "
		"free%s; free some space",
		keeper->dir, bytes, (unsigned long long)keeper->free_bytes,
		keeper->is_at_capacity ? ", and snapshots need those" : "");
}

int blx__wal_keeper_run(struct blx__wal_keeper *keeper, blx_error *error)
{
	int rv = run_step(keeper, error);

	return rv == BLX_ENOSPC ? disk_full(keeper, error) : rv;
}

void blx__wal_keeper_finish(struct blx__wal_keeper *keeper)
{
	blx__wal_segment_close(&keeper->next);
	blx__wal_mem_finish(&keeper->zeros);
}
