/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/region/region_timeline.h"

#include "core/base/assert.h"
#include "core/base/codec.h"

/* The value is a list of runs, the oldest first: u64 leader, u64 stamp, u64 start. */
#define RUN_LEN 24

struct runs {
	const uint8_t *bytes; /* borrowed */
	size_t count;
};

static const struct blx__item *item_of(const struct blx__tree *tree)
{
	return blx__tree_get(tree, (const uint8_t *)BLX__TIMELINE_RUNS_KEY, BLX__TIMELINE_RUNS_LEN);
}

/* An administrator or a source may have put any value there. */
static struct runs runs_of(const struct blx__tree *tree)
{
	const struct blx__item *item = item_of(tree);

	if (item == NULL || item->value_len % RUN_LEN != 0 ||
		item->value_len / RUN_LEN > BLX__TIMELINE_RUNS_MAX) {
		return (struct runs){NULL, 0};
	}
	return (struct runs){blx__item_value(item), item->value_len / RUN_LEN};
}

static struct blx__timeline_run run_at(struct runs runs, size_t i)
{
	PRE(i < runs.count);

	return (struct blx__timeline_run){.leader = blx__load_u64(runs.bytes + i * RUN_LEN),
		.stamp = blx__load_u64(runs.bytes + i * RUN_LEN + 8),
		.start = blx__load_u64(runs.bytes + i * RUN_LEN + 16)};
}

/* Returns runs.count if there is no such run. */
static size_t find_run(struct runs runs, uint64_t stamp)
{
	size_t i = runs.count;

	while (i > 0 && run_at(runs, i - 1).stamp != stamp) {
		i--;
	}
	return i > 0 ? i - 1 : runs.count;
}

static uint64_t end_of(struct runs runs, size_t i)
{
	return i + 1 < runs.count ? run_at(runs, i + 1).start - 1 : UINT64_MAX;
}

bool blx__timeline_exists(const struct blx__tree *tree)
{
	return item_of(tree) != NULL;
}

struct blx__timeline_run blx__timeline_last(const struct blx__tree *tree)
{
	struct runs runs = runs_of(tree);

	return runs.count > 0 ? run_at(runs, runs.count - 1) : (struct blx__timeline_run){0};
}

struct blx__timeline_run blx__timeline_before(const struct blx__tree *tree, uint64_t revision)
{
	struct runs runs = runs_of(tree);
	size_t i = runs.count;

	/* The first run has the start 0, whenever it began. */
	if (i > 0 && item_of(tree)->create_revision >= revision) {
		i = 0;
	}
	while (i > 0 && run_at(runs, i - 1).start >= revision) {
		i--;
	}
	return i > 0 ? run_at(runs, i - 1) : (struct blx__timeline_run){0};
}

void blx__timeline_extend(
	const struct blx__tree *tree, struct blx__timeline_run run, struct blx__buf *value)
{
	struct runs runs = runs_of(tree);
	size_t first = runs.count == BLX__TIMELINE_RUNS_MAX;

	PRE(run.stamp != 0);

	if (runs.count > 0) {
		blx__buf_append(
			value, runs.bytes + first * RUN_LEN, (runs.count - first) * RUN_LEN);
	}
	blx__put_u64(value, run.leader);
	blx__put_u64(value, run.stamp);
	blx__put_u64(value, run.start);
}

bool blx__timeline_has(
	const struct blx__tree *tree, uint64_t revision, struct blx__timeline_point point)
{
	struct runs runs = runs_of(tree);
	size_t i = find_run(runs, point.stamp);

	if (point.revision > revision || point.stamp == 0) {
		return point.revision <= revision;
	}
	if (i < runs.count) {
		return point.revision <= end_of(runs, i);
	}
	return runs.count == BLX__TIMELINE_RUNS_MAX && point.revision < run_at(runs, 0).start;
}

bool blx__timeline_shared(
	const struct blx__tree *a, const struct blx__tree *b, uint64_t *ret_revision)
{
	struct runs first = runs_of(a);
	struct runs second = runs_of(b);
	size_t i;

	for (i = first.count; i > 0; i--) {
		size_t k = find_run(second, run_at(first, i - 1).stamp);

		if (k < second.count) {
			uint64_t end = end_of(first, i - 1);

			*ret_revision = end < end_of(second, k) ? end : end_of(second, k);
			return true;
		}
	}
	return false;
}
