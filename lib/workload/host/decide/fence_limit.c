/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/fence_limit.h"

#include "core/base/assert.h"

static int64_t shorter(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

/* Only a unit that is up is sure to have a guard that has told its floor. */
static int64_t wanted_ms(const struct blx__fence_limit *limit, const struct blx__fence_view *view)
{
	int64_t half_ms = view->timeout_ms / 2;

	if (!limit->is_known || !view->is_up) {
		return view->promised_ms;
	}
	if (view->timeout_ms == 0 || limit->floor_ms == 0) {
		return view->stop_ms;
	}
	return shorter(half_ms > limit->floor_ms ? half_ms : limit->floor_ms, view->stop_ms);
}

void blx__fence_limit_note(struct blx__fence_limit *limit, int64_t floor_ms, int64_t found_ms)
{
	if (!limit->is_known) {
		limit->ceiling_ms = found_ms;
	}
	limit->is_known = true;
	limit->floor_ms = floor_ms;
}

int64_t blx__fence_limit_to_hold(
	const struct blx__fence_limit *limit, const struct blx__fence_view *view)
{
	int64_t ms = shorter(wanted_ms(limit, view), view->promised_ms);

	PRE(view->promised_ms > 0 && view->promised_ms <= view->stop_ms);

	if (!limit->is_known) {
		return ms < view->stop_ms ? ms : 0;
	}
	if (limit->ceiling_ms != 0) {
		return shorter(ms, limit->ceiling_ms);
	}
	return ms < view->stop_ms || limit->held_ms != 0 ? ms : 0;
}

int64_t blx__fence_limit_to_record(
	const struct blx__fence_limit *limit, const struct blx__fence_view *view)
{
	int64_t ms = wanted_ms(limit, view);
	bool is_kept = view->is_covered && limit->held_ms != 0 && limit->held_ms <= ms;

	return ms >= view->promised_ms || is_kept ? ms : view->promised_ms;
}

bool blx__fence_limit_is_unreported(
	const struct blx__fence_limit *limit, const struct blx__fence_view *view)
{
	int64_t ms = blx__fence_limit_to_record(limit, view);

	return view->is_up &&
	       (ms != view->promised_ms || (limit->ceiling_ms != 0 && limit->ceiling_ms < ms));
}

bool blx__fence_limit_is_unmet(
	const struct blx__fence_limit *limit, const struct blx__fence_view *view)
{
	return limit->is_known && view->is_up && view->timeout_ms != 0 &&
	       wanted_ms(limit, view) > view->timeout_ms / 2;
}

void blx__fence_limit_submitted(struct blx__fence_limit *limit, int64_t promise_ms)
{
	PRE(promise_ms > 0);

	limit->written_ms = promise_ms;
	if (limit->ceiling_ms != 0) {
		limit->ceiling_ms = shorter(limit->ceiling_ms, promise_ms);
	} else if (limit->held_ms != 0) {
		limit->ceiling_ms = promise_ms;
	}
}

void blx__fence_limit_written(struct blx__fence_limit *limit)
{
	if (limit->ceiling_ms != 0 && limit->written_ms != 0) {
		limit->ceiling_ms = limit->written_ms;
	}
}
