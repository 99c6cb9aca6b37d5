/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks the events of one watch against the books. Each key that the pattern matches must get all
 * its changes, once and in order, also after the watch was resumed.
 */
#ifndef BLX_SIM_WATCH_JUDGE_H
#define BLX_SIM_WATCH_JUDGE_H

#include "plan.h"
#include "store/kv/path.h"

#include <blixard/watch.h>

struct sim_groups;

/* How far the changes of a key were reported. */
struct sim_reported {
	uint32_t deal; /* all changes after this deal are due */
	/* The next event must be the first of those. Until a watch from "now" has reported the key,
	 * it may begin with an earlier change, because replicas lag. */
	bool is_exact;
};

/* The value of an account, or its mark. */
struct sim_watched_key {
	char path[64];
	unsigned account;
	bool is_mark;
	struct sim_reported now;
	struct sim_reported before; /* the last event */
	uint64_t group;             /* of the last event, like the next one */
	uint64_t revision;
};

struct sim_watch_judge {
	struct sim_groups *groups; /* borrowed */
	unsigned number;           /* of the watch, for messages */
	char pattern[64];
	bool is_narrow; /* all its keys are in one slot */
	struct sim_watched_key keys[2 * SIM_ACCOUNTS_MAX];
	unsigned count;
	const struct sim_watched_key *torn;    /* had the last event, which announced more */
	uint64_t progress[SIM_GROUPS_MAX + 1]; /* the greatest reported; if narrow, only [0] */
};

/* Chooses a pattern that matches accounts. is_wide: it must reach several slots. */
void sim_watch_judge_init(struct sim_watch_judge *judge, struct sim_groups *groups, unsigned number,
	struct blx__rng *rng, bool is_wide);

/* The watch has just been opened without a start. */
void sim_watch_judge_start_now(struct sim_watch_judge *judge);

/* Chooses a start in the past of a narrow pattern, and returns its revision. */
uint64_t sim_watch_judge_start_earlier(struct sim_watch_judge *judge, struct blx__rng *rng);

/* The watch is opened again at its position. */
void sim_watch_judge_resume(struct sim_watch_judge *judge);

/* The run fails if the event is wrong. */
void sim_watch_judge_take(struct sim_watch_judge *judge, const blx_event *event);

/* Returns the path of a change that was not reported yet. NULL: there is none. */
const char *sim_watch_judge_missing(const struct sim_watch_judge *judge);

#endif
