/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds where a watch starts in this group, or which group it must ask instead. watch/stream_wire.h
 * has the kinds of start. Loop thread only.
 */
#ifndef BLX_SERVE_LOOK_START_H
#define BLX_SERVE_LOOK_START_H

#include "cluster/serve/look.h"
#include "store/watch/history.h"

/* For a request that knows nothing of groups. Returns whether it would miss changes from look->at
 * on, because other groups have some of its keys there, or a move is next. A watch that has waited
 * first gets its new position in an answer. */
bool blx__look_needs_groups(const struct blx__look *look);

/* For any other start than BLX__WATCH_AT. Sets look->at and look->tail, for an answer without
 * events. Returns BLX_ECOMPACTED if the history does not have the start. */
int blx__look_start(struct blx__look *look);

/* Sets look->tail to the move, which is next. */
void blx__look_turn(struct blx__look *look, const struct blx__history_move *move);

#endif
