/* SPDX-License-Identifier: Apache-2.0 */
/* A list with an entry for each record of one directory, sorted by name. An update decodes only the
 * records that have changed. Pure. */
#ifndef BLX_PLAN_ROLL_H
#define BLX_PLAN_ROLL_H

#include "store/kv/mark.h"

#include <blixard/record.h>

/* Each entry begins with these fields. */
struct blx__roll_head {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
};

struct blx__roll_kind {
	const char *dir;
	size_t size; /* of an entry */
	/* Fills the rest of a zeroed entry. BLX_ENOMEM fails the update. After another error the
	 * item gets no entry. */
	int (*take)(const struct blx__item *item, void *entry);
	/* Selects the entries that the roll counts. May be NULL. */
	bool (*is_counted)(const void *entry);
};

/* A zeroed roll is empty. */
struct blx__roll {
	void *list; /* owned */
	size_t count;
	size_t room;
	size_t counted; /* entries that is_counted() selects */
	struct blx__mark mark;
};

void blx__roll_finish(struct blx__roll *roll);

/* Updates the roll for a portion of the directory, like blx__mark_grow(). Skips items that are not
 * directly below the directory, or whose name is too long. After BLX_ENOMEM the roll is empty. */
int blx__roll_grow(struct blx__roll *roll, const struct blx__roll_kind *kind,
	const struct blx__tree *tree, uint64_t more);

/* Searches a list of entries. NULL: none has the name. */
void *blx__roll_find(void *list, size_t count, size_t size, const char *name);

#endif
