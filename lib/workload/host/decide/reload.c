/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/reload.h"

#include "core/base/assert.h"
#include "core/base/time.h"

#include <blixard/error.h>

/* A first change goes out at once, because a withdrawn copy stops soon. Further ones gather for
 * this long. */
#define APART_NS     (100 * BLX__NS_PER_MS)

#define POSTPONED_NS (250 * BLX__NS_PER_MS)

/* A program may need a while after its start until it can take new files. */
#define BUSY_MAX_NS     (10 * BLX__NS_PER_S)

#define RETRY_NS        BLX__NS_PER_S
#define RETRY_DOUBLINGS 6

/* A unit that fails its check may fail it for its outdated files. */
static bool takes_files(enum blx__unit_phase phase)
{
	return phase == BLX__UNIT_IS_RUNNING || phase == BLX__UNIT_IS_FAILING ||
	       phase == BLX__UNIT_IS_UNHEALTHY;
}

enum blx__reload_action blx__reload_poll(
	struct blx__reload *state, const struct blx__reload_view *view)
{
	if (view->change != state->failed_change) {
		state->failed_change = 0;
	}
	if (state->sent != BLX__RELOAD_WAIT || view->now_ns < state->next_ns ||
		!takes_files(view->phase) || !view->is_wanted || !view->is_current ||
		view->is_too_early) {
		return BLX__RELOAD_WAIT;
	}
	if (view->change != state->failed_change) {
		return BLX__RELOAD_CHANGE;
	}
	if (view->facts == 0 || view->facts == state->facts ||
		(view->facts == state->failed_facts && view->now_ns < state->retry_ns)) {
		return BLX__RELOAD_WAIT;
	}
	return BLX__RELOAD_REFRESH;
}

void blx__reload_begin(struct blx__reload *state, enum blx__reload_action action,
	const struct blx__reload_view *view)
{
	PRE(state->sent == BLX__RELOAD_WAIT && action != BLX__RELOAD_WAIT);

	state->sent = action;
	state->sent_facts = view->facts;
	state->sent_change = action == BLX__RELOAD_CHANGE ? view->change : 0;
	state->facts = 0; /* only a success tells which files the unit has read */
	state->next_ns = view->now_ns + APART_NS;
}

static bool is_postponed(struct blx__reload *state, int code, uint64_t now_ns)
{
	if (code != BLX_EBUSY) {
		state->busy_ns = 0;
		return code == BLX_ECANCELED || code == BLX_ECONNECT || code == BLX_ENOMEM;
	}
	state->busy_ns = state->busy_ns != 0 ? state->busy_ns : now_ns;
	return now_ns - state->busy_ns < BUSY_MAX_NS;
}

enum blx__reload_outcome blx__reload_end(struct blx__reload *state, int code, uint64_t now_ns)
{
	PRE(state->sent != BLX__RELOAD_WAIT);

	state->sent = BLX__RELOAD_WAIT;
	if (is_postponed(state, code, now_ns)) {
		state->next_ns = now_ns + POSTPONED_NS;
		return BLX__RELOAD_POSTPONED;
	}
	if (code == 0) {
		state->facts = state->sent_facts;
		state->failed_facts = 0;
		state->failures = 0;
		return BLX__RELOAD_TAKEN;
	}
	if (state->sent_change != 0) {
		state->failed_change = state->sent_change;
		return BLX__RELOAD_FAILED;
	}
	state->failed_facts = state->sent_facts;
	state->retry_ns = now_ns + (RETRY_NS << state->failures);
	state->failures += state->failures < RETRY_DOUBLINGS;
	return BLX__RELOAD_FAILED;
}
