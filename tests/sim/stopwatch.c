/* SPDX-License-Identifier: Apache-2.0 */
#include "stopwatch.h"

#include "core/base/assert.h"

static uint64_t less_by(uint64_t ns, uint64_t part_ns)
{
	return ns > part_ns ? ns - part_ns : 0;
}

void sim_stopwatch_follow(struct sim_stopwatch *watch, uint64_t now_ns, uint64_t started_ns,
	uint64_t resumed_ns, uint64_t setback_ns)
{
	PRE(now_ns >= watch->read_ns);

	if (started_ns > watch->started_ns) {
		*watch = (struct sim_stopwatch){.started_ns = started_ns, .resumed_ns = started_ns};
	}
	if (resumed_ns > watch->resumed_ns) {
		uint64_t end_ns = resumed_ns < watch->read_ns ? resumed_ns : watch->read_ns;

		watch->sum_ns += less_by(end_ns, watch->resumed_ns + setback_ns);
		watch->resumed_ns = resumed_ns;
	}
	watch->read_ns = now_ns;
	POST(sim_stopwatch_since_ns(watch) >= watch->started_ns);
}

void sim_stopwatch_note_election(
	struct sim_stopwatch *watch, uint64_t setback_ns, uint64_t recorded_ns)
{
	uint64_t term_ns = watch->sum_ns - watch->elected_ns;

	INVARIANT(watch->elected_ns <= watch->sum_ns);
	watch->is_recorded = watch->is_recorded || watch->sum_ns >= recorded_ns;
	watch->elected_ns += less_by(term_ns, term_ns / 4 > setback_ns ? term_ns / 4 : setback_ns);
	watch->elected_ns = watch->is_recorded ? watch->elected_ns : 0;
	watch->sum_ns = watch->elected_ns;
}
