/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The quorum margin of a raft group: how many voters may fail, whichever they are, so that the
 * others still elect a leader. Every summary of health takes it from here. Pure.
 *
 * A candidate needs links to a majority, and a log that is as new as theirs. After a crash, any
 * survivor may have the newest log. So an election is certain to succeed only if some survivors
 * each have links to a majority among themselves: the newest of them wins. In graph theory, such a
 * set is a k-core.
 */
#ifndef BLX_BASE_MARGIN_H
#define BLX_BASE_MARGIN_H

#include <stdbool.h>

/* The problem is a search over subsets, and its steps are limited. For more voters than this, the
 * margin may be too low if links are missing. It is never too high. */
#define BLX__MARGIN_EXACT_MAX 13

/* Returns whether the voters with the numbers a < b have a link. With a == b, returns whether that
 * voter is up. */
typedef bool (*blx__margin_link)(unsigned a, unsigned b, const void *data);

/* Returns the margin. Negative: no voter has links to a majority, and the best one lacks that many.
 */
int blx__margin(unsigned voters, blx__margin_link has_link, const void *data);

#endif
