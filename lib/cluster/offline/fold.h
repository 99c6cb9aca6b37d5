/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Folds what is left of the groups of a cluster into one image without a ledger. The rules stay in
 * it, so a cluster that starts from it moves the slots out again. The same input gives the same
 * image on every host.
 *
 * The images are no consistent cut: each is as old as its replica, and some may be missing. So
 * several groups may claim a slot, or none.
 *
 *   - Moves are numbered, and happen one after the other. So if several groups claim a slot, the
 *     group with the latest move has held it last. Its keys are taken.
 *   - For a slot that no group claims, the newest copy of each key is taken: from what a move has
 *     left in a group, or from a backup.
 *   - A prepared part gets the verdict of its home. Without a verdict it is aborted.
 */
#ifndef BLX_OFFLINE_FOLD_H
#define BLX_OFFLINE_FOLD_H

#include "core/base/buf.h"
#include "core/base/groups.h"
#include "store/machine/image.h"

#include <stdbool.h>

/* All is borrowed. */
struct blx__fold_input {
	/* NULL: no replica is left. That of the system group is required. */
	struct blx__image *images[BLX__GROUPS_MAX];
	bool is_whole[BLX__GROUPS_MAX]; /* the image has all that its group has committed */
	struct blx__image *backup;      /* may be NULL */
};

/* Zeroed: empty. */
struct blx__fold_report {
	struct blx__buf
		losses;     /* a line for all that is known to be missing, or may be half there */
	unsigned committed; /* prepared parts */
	unsigned aborted;
	uint64_t rescued; /* keys of slots that no group claims */
};

/* Returns whether there is anything to fold. */
bool blx__fold_is_needed(const struct blx__fold_input *input);

/* Adds to the report, whose buffer the caller frees. The image has index and term of the system
 * group, the greatest revision and time of all, no sessions, and no conditions that are due
 * (offline/salvage.h makes all due). BLX_ENOMEM. */
int blx__fold(const struct blx__fold_input *input, struct blx__fold_report *report,
	struct blx__image **ret_image);

#endif
