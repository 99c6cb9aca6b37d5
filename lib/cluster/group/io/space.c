/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/space.h"

#include "cluster/snapshot/dir.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

#define RESERVE_NAME "reserve"

/* On a small disk the log takes at most 1/DISK_PART of it. */
#define DISK_PART 4
#define LOG_MIN   (UINT64_C(2) << 20)

/* The log's limit is divided into this number of segments, within bounds. With fewer segments
 * the limit could not be enforced; with smaller ones, a large entry would need a segment of
 * its own. */
#define SEGMENTS    8
#define SEGMENT_MIN (UINT64_C(256) << 10)
#define SEGMENT_MAX (UINT64_C(8) << 20)

#define RESERVE_MIN (UINT64_C(1) << 20)

/* The reserve is made only if this much stays free besides it. It must not fill the disk. */
#define RESERVE_LEAVES (UINT64_C(1) << 20)

/* ---- the plan -------------------------------------------------------------------- */

struct sum {
	const struct blx__files *files;
	const char *dir;
	uint64_t bytes;
};

static uint64_t size_of(const struct blx__files *files, const char *path)
{
	struct blx__file *file;
	uint64_t size = 0;

	if (files->ops->open(files, path, BLX__OPEN_READ, &file, NULL) != 0) {
		return 0;
	}
	(void)files->ops->size(file, &size, NULL);
	files->ops->close(file);
	return size;
}

static void on_name(const char *name, void *data)
{
	struct sum *sum = data;
	BLX__CLEANUP_FREE char *path = blx__strjoin(sum->dir, "/", name);

	sum->bytes += path != NULL ? size_of(sum->files, path) : 0;
}

/* Returns the total size of the files in a subdirectory of dir. 0 if it does not exist. */
static uint64_t bytes_in(const struct blx__files *files, const char *dir, const char *name)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	struct sum sum = {.files = files, .dir = path};

	if (path != NULL) {
		(void)files->ops->list(files, path, on_name, &sum, NULL);
	}
	return sum.bytes;
}

static void on_group(const char *name, void *data)
{
	struct sum *sum = data;

	sum->bytes += bytes_in(sum->files, sum->dir, name);
}

/* Returns the size of the log, and of the snapshots of all groups. */
static uint64_t bytes_used(const struct blx__files *files, const char *dir)
{
	BLX__CLEANUP_FREE char *groups = blx__strjoin(dir, "/", BLX__SNAPSHOT_GROUPS_DIR);
	struct sum sum = {.files = files, .dir = groups};

	if (groups != NULL) {
		(void)files->ops->list(files, groups, on_group, &sum, NULL);
	}
	return sum.bytes + bytes_in(files, dir, "wal") + bytes_in(files, dir, "snapshots");
}

static uint64_t clamp(uint64_t value, uint64_t low, uint64_t high)
{
	PRE(low <= high);

	return value < low ? low : value > high ? high : value;
}

static uint64_t segment_of(uint64_t log_bytes)
{
	uint64_t size = SEGMENT_MIN;

	while (size < SEGMENT_MAX && 2 * size * SEGMENTS <= log_bytes) {
		size *= 2;
	}
	return size;
}

int blx__space_plan(const struct blx__files *files, const char *dir, uint64_t log_bytes,
	struct blx__space_plan *ret_plan, blx_error *error)
{
	uint64_t free_bytes;
	uint64_t part;
	int rv = files->ops->free_space(files, dir, &free_bytes, error);

	if (rv != 0) {
		return rv;
	}
	part = clamp((free_bytes + bytes_used(files, dir)) / DISK_PART, LOG_MIN, UINT64_MAX);
	*ret_plan = (struct blx__space_plan){.free_bytes = free_bytes,
		.log_bytes = log_bytes != 0 ? log_bytes : clamp(BLX__LOG_BYTES, 0, part),
		.log_max = log_bytes != 0 ? UINT64_MAX : part};
	ret_plan->segment_bytes = segment_of(ret_plan->log_bytes);
	POST(ret_plan->log_bytes <= ret_plan->log_max);
	return 0;
}

/* ---- the reserve -------------------------------------------------------------- */

/* Adds room for the overhead of the file and for growth of the state until it is written. */
uint64_t blx__space_reserve_size(uint64_t state_bytes, uint64_t last_bytes)
{
	uint64_t larger = state_bytes > last_bytes ? state_bytes : last_bytes;
	uint64_t want = larger / 4 * 5 + larger / 8;
	uint64_t size = (want / RESERVE_MIN + 1) * RESERVE_MIN;

	POST(size > larger);
	return size;
}

static int make(const struct blx__files *files, const char *path, uint64_t bytes)
{
	struct blx__file *file;
	int rv = files->ops->open(files, path, BLX__OPEN_WRITE | BLX__OPEN_CREATE, &file, NULL);

	if (rv != 0) {
		return rv;
	}
	rv = files->ops->allocate(file, bytes, NULL);
	files->ops->close(file);
	return rv;
}

/* The reserve is left alone if it is too small by less than 1/RESERVE_STEP_PART. Otherwise a
 * growing state would enlarge it all the time. */
#define RESERVE_STEP_PART 8

void blx__space_reserve_make(
	const struct blx__files *files, const char *dir, uint64_t bytes, uint64_t *ret_bytes)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", RESERVE_NAME);
	uint64_t has = path != NULL ? size_of(files, path) : 0;
	uint64_t free_bytes = 0;

	*ret_bytes = has;
	if (path == NULL || has + has / RESERVE_STEP_PART >= bytes ||
		files->ops->free_space(files, dir, &free_bytes, NULL) != 0 ||
		free_bytes < bytes - has + RESERVE_LEAVES) {
		return;
	}
	if (make(files, path, bytes) == 0) {
		*ret_bytes = bytes;
	} else {
		(void)files->ops->remove(files, path, NULL); /* the file may have holes */
		*ret_bytes = 0;
	}
}

void blx__space_reserve_free(const struct blx__files *files, const char *dir)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", RESERVE_NAME);

	if (path != NULL) {
		(void)files->ops->remove(files, path, NULL); /* it may not exist */
	}
}
