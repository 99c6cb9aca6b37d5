/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/readiness.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/record/service/health_check.h"

#include <stdio.h>

/* A run that starts is probed again after this part of its age, so that a start or a migration
 * does not wait for a whole interval. */
#define STARTING_PART 4

static uint64_t ns_of(int64_t ms)
{
	return (uint64_t)ms * BLX__NS_PER_MS;
}

void blx__readiness_begin(struct blx__readiness *run, int state, uint64_t now_ns)
{
	*run = (struct blx__readiness){.state = state,
		.was_ready = state == BLX_READINESS_READY,
		.is_inherited = state == BLX_READINESS_NOT_READY,
		.began_ns = now_ns,
		.due_ns = now_ns};
}

bool blx__readiness_ask(struct blx__readiness *run, const struct blx__check *check, uint64_t now_ns)
{
	if (now_ns < run->due_ns) {
		return false;
	}
	/* The delay of a tick does not add up. A longer one is not made up for. */
	run->asked_ns = now_ns - run->due_ns < ns_of(check->every) / 2 ? run->due_ns : now_ns;
	return true;
}

static uint64_t interval_ns(const struct blx__readiness *run, const struct blx__check *check)
{
	uint64_t part_ns = (run->asked_ns - run->began_ns) / STARTING_PART;

	if (run->was_ready || run->failures == 0 || part_ns > ns_of(check->every)) {
		return ns_of(check->every);
	}
	return part_ns > ns_of(BLX__CHECK_EVERY_MIN_MS) ? part_ns : ns_of(BLX__CHECK_EVERY_MIN_MS);
}

static void become_unready(struct blx__readiness *run, uint64_t now_ns)
{
	if (run->state == BLX_READINESS_READY) {
		run->fell_ns = now_ns;
	}
	run->state = BLX_READINESS_NOT_READY;
}

static void note_pass(struct blx__readiness *run, const struct blx__check *check)
{
	run->failures = 0;
	if (++run->passes >= check->rise) {
		run->state = BLX_READINESS_READY;
		run->was_ready = true;
		run->is_dead = false;
	}
}

static void note_failure(
	struct blx__readiness *run, const struct blx__check *check, uint64_t now_ns)
{
	run->passes = 0;
	if (++run->failures < check->fall) {
		return;
	}
	become_unready(run, now_ns);
	run->is_dead = !check->ready_only &&
		       (run->was_ready ? now_ns - run->fell_ns >= ns_of(check->restart_after)
				       : now_ns - run->began_ns >= ns_of(check->grace));
}

void blx__readiness_note(struct blx__readiness *run, const struct blx__check *check,
	enum blx__probe_outcome outcome, const char *text, uint64_t now_ns)
{
	PRE(check->every > 0 && check->rise > 0 && check->fall > 0);

	run->is_in_grace = outcome != BLX__PROBE_IMPOSSIBLE &&
			   (outcome != BLX__PROBE_LOST || run->is_in_grace) && !run->was_ready &&
			   !run->is_inherited && now_ns - run->began_ns < ns_of(check->grace);
	if (outcome == BLX__PROBE_PASSED) {
		note_pass(run, check);
	} else if (outcome == BLX__PROBE_FAILED) {
		note_failure(run, check, now_ns);
		(void)snprintf(run->cause, sizeof run->cause, "its check %s: %s",
			run->is_in_grace ? "has not passed yet" : "fails", text);
	} else if (outcome == BLX__PROBE_IMPOSSIBLE) {
		become_unready(run, now_ns);
		run->passes = 0;
		run->failures = 0;
		run->is_dead = false;
		(void)snprintf(run->cause, sizeof run->cause, "its check cannot run: %s", text);
	}
	run->due_ns = run->asked_ns + interval_ns(run, check);
	if (run->is_dead) {
		POST(run->state == BLX_READINESS_NOT_READY);
	}
}
