/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a group held the keys of a pattern at a revision of its history, and where they came from
 * or went. The holdings say what it holds now, and the moves in the history lead back from there.
 * Pure.
 */
#ifndef BLX_WATCH_CUSTODY_H
#define BLX_WATCH_CUSTODY_H

#include "store/machine/shard/holdings.h"
#include "store/watch/history.h"
#include "store/watch/reach.h"

/* All borrowed. */
struct blx__custody_question {
	const struct blx__history *history;
	const struct blx__holdings *holdings; /* at the last revision of the history */
	unsigned group;
	const struct blx__pattern *pattern;
	uint64_t revision; /* at most one after the last */
};

struct blx__custody_answer {
	/* The group held all keys of the pattern when the revision began. For a revision at or
	 * below the floor this is only a guess. */
	bool is_whole;
	bool is_wide; /* for a prefix of which it has lacked or moved slots since then */
};

struct blx__custody_answer blx__custody_at(const struct blx__custody_question *question);

/* Returns the first move from the revision on that concerns the pattern. NULL: none. Borrowed until
 * the next transaction is applied. */
const struct blx__history_move *blx__custody_next_move(
	const struct blx__history *history, const struct blx__pattern *pattern, uint64_t revision);

#endif
