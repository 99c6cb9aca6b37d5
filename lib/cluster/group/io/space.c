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

/* The reserve is a multiple of the size of a segment, or of this if that is less. */
#define RESERVE_UNIT_MAX (UINT64_C(1) << 20)

/* The reserve takes no further space unless this much stays free. It must not fill the disk. When
 * it takes its own space back, it leaves only some blocks for the file system. */
#define RESERVE_LEAVES     (UINT64_C(1) << 20)
#define RESERVE_LEAVES_MIN (UINT64_C(32) << 10)
#define BLOCK              UINT64_C(4096)

/* A snapshot has the pages of its tables, and these bytes in a row besides key and value. */
#define FILE_EMPTY    (UINT64_C(96) << 10)
#define FILE_SPARE    (UINT64_C(32) << 10)
#define KEY_BYTES     32
#define SESSION_BYTES 128

/* SQLite's overflow pages make a file up to 4.5 times as large as its content, so the ratio is
 * measured. A file with less content than this does not show it. */
#define LEARN_MIN       (UINT64_C(256) << 10)
#define PERCENT_UNKNOWN 200
#define PERCENT_MAX     500

/* Margins, as parts of the need. */
#define REQUIRED_PART 8
#define STOPPED_PART  7
#define WANTED_PART   4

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

static uint64_t reserve_size(const struct blx__files *files, const char *dir)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", RESERVE_NAME);

	return path != NULL ? size_of(files, path) : 0;
}

uint64_t blx__space_capacity(const struct blx__files *files, const char *dir, uint64_t free_bytes)
{
	return free_bytes + reserve_size(files, dir) + bytes_used(files, dir);
}

/* ---- what snapshots need ------------------------------------------------------ */

uint64_t blx__space_content(uint64_t bytes, uint64_t keys, uint64_t sessions)
{
	return bytes + keys * KEY_BYTES + sessions * SESSION_BYTES;
}

void blx__space_state_learn(struct blx__space_state *state, uint64_t content, uint64_t file_bytes)
{
	state->file_bytes = file_bytes;
	if (content >= LEARN_MIN && file_bytes > FILE_EMPTY) {
		state->percent = (unsigned)clamp(
			(file_bytes - FILE_EMPTY) * 100 / content + 1, 100, PERCENT_MAX);
	}
}

uint64_t blx__space_estimate(const struct blx__space_state *state)
{
	uint64_t percent = state->percent != 0 ? state->percent : PERCENT_UNKNOWN;

	return FILE_EMPTY + FILE_SPARE + state->content * percent / 100;
}

void blx__space_need_add(struct blx__space_need *need, const struct blx__space_state *state)
{
	uint64_t next = blx__space_estimate(state);

	need->files += state->file_bytes;
	need->kept += next > state->file_bytes ? next : state->file_bytes;
	need->largest = next > need->largest ? next : need->largest;
}

uint64_t blx__space_required(const struct blx__space_need *need, bool has_stopped)
{
	uint64_t bytes = need->kept + need->largest;

	return bytes + bytes / (has_stopped ? STOPPED_PART : REQUIRED_PART);
}

static uint64_t unit_of(uint64_t segment_bytes)
{
	return clamp(segment_bytes, BLOCK, RESERVE_UNIT_MAX);
}

uint64_t blx__space_wanted(const struct blx__space_need *need, uint64_t segment_bytes)
{
	uint64_t bytes = need->kept + need->largest;

	return bytes + bytes / WANTED_PART + unit_of(segment_bytes) / 2;
}

uint64_t blx__space_reserve_size(const struct blx__space_need *need, uint64_t segment_bytes)
{
	uint64_t unit = unit_of(segment_bytes);

	PRE(need->files <= need->kept);

	return ((blx__space_wanted(need, segment_bytes) - need->files) / unit + 1) * unit;
}

/* ---- the reserve -------------------------------------------------------------- */

/* Returns the new size. */
static uint64_t resize(const struct blx__files *files, const char *dir, uint64_t from, uint64_t to)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", RESERVE_NAME);
	struct blx__file *file;
	int rv;

	if (from == to || path == NULL ||
		files->ops->open(files, path, BLX__OPEN_WRITE | BLX__OPEN_CREATE, &file, NULL) !=
			0) {
		return from;
	}
	rv = to > from ? files->ops->allocate(file, to, NULL)
		       : files->ops->truncate(file, to, NULL);
	if (rv != 0) {
		to = from;
		rv = files->ops->truncate(file, from, NULL); /* the rest may have holes */
	}
	files->ops->close(file);
	if (rv != 0) {
		(void)files->ops->remove(files, path, NULL);
		return 0;
	}
	return to;
}

/* Returns UINT64_MAX if it is unknown. */
static uint64_t free_of(const struct blx__files *files, const char *dir)
{
	uint64_t bytes;

	return files->ops->free_space(files, dir, &bytes, NULL) == 0 ? bytes : UINT64_MAX;
}

static uint64_t grow(const struct blx__files *files, const char *dir, uint64_t has, uint64_t bytes,
	uint64_t leaves)
{
	uint64_t free_bytes = has < bytes ? free_of(files, dir) : 0;

	if (free_bytes <= leaves || free_bytes == UINT64_MAX) {
		return has;
	}
	return resize(
		files, dir, has, clamp(has + (free_bytes - leaves) / BLOCK * BLOCK, 0, bytes));
}

/* The reserve is left alone if it is too small by less than 1/RESERVE_STEP_PART. Otherwise a
 * growing state would enlarge it all the time. */
#define RESERVE_STEP_PART 16

uint64_t blx__space_reserve_make(
	const struct blx__files *files, const char *dir, uint64_t bytes, uint64_t most)
{
	uint64_t has = reserve_size(files, dir);

	PRE(bytes <= most);

	if (has > most) {
		return resize(files, dir, has, bytes);
	}
	return has + has / RESERVE_STEP_PART >= bytes
		       ? has
		       : grow(files, dir, has, bytes, RESERVE_LEAVES);
}

/* Returns how much the reserve must give so that `bytes` can be written. */
static uint64_t lack_of(uint64_t free_bytes, uint64_t bytes)
{
	bytes += RESERVE_LEAVES_MIN;
	return bytes > free_bytes ? ((bytes - free_bytes) / BLOCK + 1) * BLOCK : 0;
}

void blx__space_reserve_spend(
	const struct blx__files *files, const char *dir, uint64_t bytes, uint64_t least)
{
	uint64_t has = reserve_size(files, dir);
	uint64_t lack = lack_of(free_of(files, dir), bytes);

	if (has >= lack + least) {
		(void)resize(files, dir, has, has - lack);
	}
}

struct blx__space_loan blx__space_loan_begin(
	const struct blx__files *files, const char *dir, uint64_t bytes)
{
	struct blx__space_loan loan = {
		.free_bytes = free_of(files, dir), .reserve_bytes = reserve_size(files, dir)};
	uint64_t lack = bytes > 0 ? lack_of(loan.free_bytes, bytes) : 0;

	(void)resize(files, dir, loan.reserve_bytes,
		loan.reserve_bytes - clamp(lack, 0, loan.reserve_bytes));
	return loan;
}

void blx__space_loan_end(
	const struct blx__files *files, const char *dir, const struct blx__space_loan *loan)
{
	(void)grow(files, dir, reserve_size(files, dir), loan->reserve_bytes,
		clamp(loan->free_bytes, RESERVE_LEAVES_MIN, RESERVE_LEAVES));
}

void blx__space_reserve_free(const struct blx__files *files, const char *dir)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", RESERVE_NAME);

	if (path != NULL) {
		(void)files->ops->remove(files, path, NULL); /* it may not exist */
	}
}
