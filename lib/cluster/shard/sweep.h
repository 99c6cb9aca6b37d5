/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader of a group does unasked: it ends what coordinators have left, forgets old
 * decisions, purges keys that have moved, and keeps the group's part of the quotas up to date. Loop
 * thread only.
 *
 * A part or a gate is old when the leader has seen it for one to two election timeouts, by its own
 * monotonic clock. The leader then asks the home of the part, which aborts it unless it has
 * decided. No clock matters for safety.
 */
#ifndef BLX_SHARD_SWEEP_H
#define BLX_SHARD_SWEEP_H

#include "store/machine/shard/ledger.h"

struct blx__replica;

struct blx__sweep {
	uint64_t old_index; /* what was made up to this index is old */
	uint64_t mark_index;
	uint64_t mark_ns;

	unsigned resolving; /* errands under way */
	uint64_t next_part; /* the id at which the next look continues */

	bool is_forgetting;
	struct blx__ledger_key next_decision;

	bool is_tidying; /* a command that settles, purges or limits is under way */
	bool has_failed; /* such a command, since the last tick */

	/* For a snapshot of an idle group. */
	bool is_stirring;
	uint64_t stirred_round; /* as blx__disk_release_round() */
	uint64_t stirred_ns;
};

/* Call at each tick, on every replica. */
void blx__sweep_tick(struct blx__replica *replica);

/* Call after entries were applied. */
void blx__sweep_poll(struct blx__replica *replica);

#endif
