/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The moves of slots that have arrived before the start of a watch over all groups. Pure.
 *
 * The watch starts in each group at the end of one replica, and replicas lag. If it started after
 * an arrival in the target, and before the release in the source, it would report older changes of
 * a key from the source, and skip the newer ones in the target. Such a start is torn.
 *
 * So a start needs evidence for each arrival before it: the replica of the source has ended that
 * move or a later one, or was confirmed after the arrival. If the source of an arrival is unknown,
 * that holds for every group. It is unknown if the target has forgotten the move, and for all moves
 * before the one with which the keys of a running watch first leave the system group.
 */
#ifndef BLX_WATCH_ARRIVALS_H
#define BLX_WATCH_ARRIVALS_H

#include "core/base/codec.h"
#include "core/base/groups.h"
#include "store/watch/history.h"

/* Zeroed: none. */
struct blx__arrivals {
	uint64_t from[BLX__GROUPS_MAX]; /* the id of the last move from each source */
	uint64_t lost;                  /* the sources of moves up to this id are unknown */
};

void blx__arrivals_add(struct blx__arrivals *arrivals, uint8_t source, uint64_t move);

/* Adds those that the history of this group has, or has lost. */
void blx__arrivals_add_history(
	struct blx__arrivals *arrivals, const struct blx__history *history, unsigned group);

void blx__arrivals_encode(struct blx__buf *buf, const struct blx__arrivals *arrivals);

/* Adds those in the rest of the reader, which may be empty. Returns false if it is malformed. */
bool blx__arrivals_decode(struct blx__reader *reader, struct blx__arrivals *arrivals);

/* done: for each group, the id of the last move that has ended before the start. */
bool blx__arrivals_are_torn(
	const struct blx__arrivals *arrivals, const uint64_t done[BLX__GROUPS_MAX]);

#endif
