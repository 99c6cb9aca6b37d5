/* SPDX-License-Identifier: Apache-2.0 */
/* What checkpoints.c, which has the entries, shares with checkpoints_write.c. */
#ifndef BLX_GROUP_CHECKPOINTS_IMPL_H
#define BLX_GROUP_CHECKPOINTS_IMPL_H

#include "cluster/group/checkpoints.h"

struct blx__checkpoints_entry {
	struct blx__table_link link;
	struct blx__list of_page;
	struct blx__checkpoints_page *page;
	struct blx__checkpoint span; /* zeroed: it has ended, and the record must lose it */
	bool is_stored;              /* in the record, or in a failed write that may still commit */
	bool is_writing;             /* in the write in flight */
	char key[];
};

#define BLX__CHECKPOINTS_NAME_SIZE 16

/* Returns the name of the page's record below BLX__CHECKPOINTS_DIR. */
void blx__checkpoints_name(unsigned page, char ret_name[BLX__CHECKPOINTS_NAME_SIZE]);

/* Notes which records have changed in the replica. */
void blx__checkpoints_follow(struct blx__group *system);

/* Returns whether the entries are those of this leadership. Reads the records if it is time to. */
bool blx__checkpoints_are_loaded(struct blx__group *system);

/* Frees the entry if its wait has ended, and no record can have it. */
void blx__checkpoints_release(struct blx__checkpoints *all, struct blx__checkpoints_entry *entry);

/* Is blx__checkpoints_clear() without the write: it only marks the page as urgent. */
bool blx__checkpoints_end_urgently(
	struct blx__group *system, enum blx__checkpoint_kind kind, const char *key);

#endif
