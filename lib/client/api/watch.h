/* SPDX-License-Identifier: Apache-2.0 */
/* Watches, for the functions built on them. */
#ifndef BLX_API_WATCH_H
#define BLX_API_WATCH_H

#include <blixard/watch.h>

/* Like blx_watch_position(). While the watch reports its present values, this is the position after
 * all of them. */
void blx__watch_position(blx_watch *watch, char ret_text[BLX_WATCH_POSITION_SIZE]);

#endif
