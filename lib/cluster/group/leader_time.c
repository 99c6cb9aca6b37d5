/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/leader_time.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"

/* What counts of a gap between two readings. */
#define GAP_HEARTBEATS 2

/* After a pause of this process, all renewals of that time may wait in its sockets. So a gap counts
 * next to nothing. A turn of the loop that is merely late counts in full. */
static void advance(struct blx__group *system)
{
	struct blx__leader_time *time = &system->leader_time;
	uint64_t now_ns = blx__group_now_ns(system);
	uint64_t step_ns = time->is_running ? now_ns - time->read_ns : 0;

	PRE(blx__group_is_system(system));

	if (step_ns > blx__contact_pause_max_ns(system)) {
		step_ns =
			GAP_HEARTBEATS * BLX__NS_PER_MS * (uint64_t)system->info.opts.heartbeat_ms;
		INVARIANT(step_ns <= now_ns - time->read_ns);
	}
	time->counted_ns += step_ns;
	time->read_ns = now_ns;
}

static bool has_leader_with_majority(struct blx__group *system, uint64_t now_ns)
{
	if (blx__group_is_leader(system)) {
		return blx__group_has_contact(system);
	}
	/* A leader without a majority soon steps down, and then sends no heartbeats. */
	return blx__group_leader(system) != 0 &&
	       blx__group_silence_ns(system, now_ns) < blx__contact_pause_max_ns(system);
}

void blx__leader_time_tick(struct blx__group *system)
{
	struct blx__leader_time *time = &system->leader_time;

	advance(system);
	time->is_running = has_leader_with_majority(system, time->read_ns);
	if (time->is_running && time->term != blx__group_term(system)) {
		time->term = blx__group_term(system);
		time->prior_term_ns = time->counted_ns - time->term_began_ns;
		time->term_began_ns = time->counted_ns;
	}
}

uint64_t blx__leader_time_ns(struct blx__group *system)
{
	advance(system);
	return BLX__LEADER_TIME_START_NS + system->leader_time.counted_ns;
}

uint64_t blx__leader_time_prior_term_ns(const struct blx__group *system)
{
	return system->leader_time.prior_term_ns;
}
