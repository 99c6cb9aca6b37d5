/* SPDX-License-Identifier: Apache-2.0 */
/* What a group measures about elections and entries. Loop thread only. */
#ifndef BLX_GROUP_MEASURES_H
#define BLX_GROUP_MEASURES_H

#include "core/base/metric.h"

struct blx__measures {
	uint64_t standing_term; /* in which this member waits for votes; 0: it does not */
	uint64_t elections_started;
	uint64_t elections_lost;
	uint64_t pre_votes_refused;

	uint64_t commit_index; /* the latest one, and when it became known */
	uint64_t commit_ns;
	struct blx__histogram commits;      /* from the proposal of an entry to its commit */
	struct blx__histogram apply_delays; /* from there until it is applied */
	struct blx__histogram applies;
};

/* This member has voted for itself. */
static inline void blx__measures_stand(struct blx__measures *measures, uint64_t term)
{
	measures->elections_lost += measures->standing_term != 0;
	measures->elections_started++;
	measures->standing_term = term;
}

#endif
