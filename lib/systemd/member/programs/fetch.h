/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One attempt to get a program. It tries the nodes that are known to have it and a few others, then
 * its URLs, and then all other members. A node continues at the byte where the previous source has
 * ended.
 */
#ifndef BLX_PROGRAMS_FETCH_H
#define BLX_PROGRAMS_FETCH_H

#include "systemd/member/programs/store.h"

/* Begins an attempt in a free one of programs->fetches. It frees that slot when it ends, which may
 * be at once, and leaves its result in the item. */
void blx__program_fetch_begin(
	struct blx__host_programs *programs, size_t slot, struct blx__program_item *item);

const struct blx__program_item *blx__program_fetch_item(const struct blx__program_fetch *fetch);

/* Ends the attempt without a result. */
void blx__program_fetch_cancel(struct blx__program_fetch *fetch);

/* Returns whether it downloads from a server that is slow or has stalled. */
bool blx__program_fetch_is_slow(const struct blx__program_fetch *fetch);

#endif
