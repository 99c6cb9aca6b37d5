/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The position of a watch in all groups that it reads, and its text. Programs store the text, so
 * later versions must read it. Pure.
 */
#ifndef BLX_WATCH_POSITION_H
#define BLX_WATCH_POSITION_H

#include "core/base/groups.h"

#include <blixard/watch.h>
#include <stdbool.h>
#include <stdint.h>

/* Each is the first letter of the text. */
enum blx__position_kind {
	/* A revision from a program. The group that held the keys then is not known yet. */
	BLX__POSITION_BARE = 'r',
	BLX__POSITION_PLAIN = 'p',  /* in the system group, which no key of the watch has left */
	BLX__POSITION_NARROW = 'n', /* in the one group that holds all keys of the watch */
	BLX__POSITION_WIDE = 'w'    /* in every group */
};

struct blx__position {
	uint8_t kind;
	/* Unless WIDE: a hash of the pattern, because another one may be in another group. */
	uint16_t check;
	uint64_t least; /* unless WIDE: no earlier revision is reported */
	uint64_t move;  /* WIDE: a group without a revision is read from the move with this id on */
	uint64_t rules; /* as in struct blx__watch_spec */
	uint64_t revisions[BLX__GROUPS_MAX]; /* the next one of each group; 0: none */
};

uint16_t blx__position_check(const char *pattern, size_t len);

void blx__position_format(
	const struct blx__position *position, char ret_text[BLX_WATCH_POSITION_SIZE]);

/* Returns false if the text is malformed. */
bool blx__position_parse(const char *text, struct blx__position *ret_position);

#endif
