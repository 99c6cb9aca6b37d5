/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which list of allowed units is in force on a host: the file, or the last good list that
 * the host has kept. A mistake in the file must not forbid what runs. Pure.
 */
#ifndef BLX_SYS_LIST_CHOICE_H
#define BLX_SYS_LIST_CHOICE_H

#include <stdbool.h>

enum blx__list_state {
	BLX__LIST_GOOD,
	BLX__LIST_FRESH,     /* valid, but so new that an editor may still be writing it */
	BLX__LIST_TRUNCATED, /* valid, but empty, or it ends within a line of the kept list */
	BLX__LIST_BROKEN     /* missing, unreadable, writable by others, or with an invalid line */
};

enum blx__list_choice {
	BLX__LIST_NONE, /* nothing is allowed */
	BLX__LIST_FILE, /* and the host keeps it from now on */
	BLX__LIST_KEPT,
	BLX__LIST_BOTH /* what either allows; the file is asked first */
};

/* has_kept: the host has a last good list. */
enum blx__list_choice blx__list_choose(enum blx__list_state file, bool has_kept);

#endif
