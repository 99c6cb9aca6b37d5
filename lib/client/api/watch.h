/* SPDX-License-Identifier: Apache-2.0 */
/* Watches, for the functions built on them. */
#ifndef BLX_API_WATCH_H
#define BLX_API_WATCH_H

#include <blixard/watch.h>
#include <stdbool.h>

/* Like blx_watch_position(). While the watch reports its present values, this is the position after
 * all of them. */
void blx__watch_position(blx_watch *watch, char ret_text[BLX_WATCH_POSITION_SIZE]);

/* Returns whether the member has said, since the last call, that it gets no changes. While that
 * lasts, it says so every few seconds. */
bool blx__watch_take_stall(blx_watch *watch);

/* For a watch with progress_ms: it also reports BLX_EVENT_PROGRESS when the member of any lane ends
 * a wait early, because other changes make older positions useless. */
void blx__watch_want_turnover(blx_watch *watch);

/* Returns whether that has happened since the last call. */
bool blx__watch_take_turnover(blx_watch *watch);

#endif
