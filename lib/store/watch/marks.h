/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The latest steps that transactions over groups have taken in one group. They belong to its
 * history, and tell which of its transactions are parts of the same whole. Pure.
 */
#ifndef BLX_WATCH_MARKS_H
#define BLX_WATCH_MARKS_H

#include "store/machine/machine.h"

/* With that many, the older half is dropped. */
#define BLX__MARKS_MAX 32768

/* Zeroed: empty, and nothing is missing. */
struct blx__marks {
	struct blx__machine_mark *list; /* owned; in the order of the log */
	size_t count;
	size_t room;
	uint64_t floor; /* a reader that is not at this ticket yet would miss some */
};

/* Drops all. The marks before the ticket are then missing. */
void blx__marks_reset(struct blx__marks *marks, uint64_t ticket);

/* Marks before the revision may be dropped unnoticed, because nobody can read from there. */
void blx__marks_add(
	struct blx__marks *marks, const struct blx__machine_mark *mark, uint64_t revision);

/* Returns the index of the first mark at this revision or a later one. count: none. */
size_t blx__marks_find(const struct blx__marks *marks, uint64_t revision);

#endif
