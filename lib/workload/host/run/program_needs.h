/* SPDX-License-Identifier: Apache-2.0 */
/* Which delivered programs the records name, and which of them this host must have. Pure. */
#ifndef BLX_HOST_PROGRAM_NEEDS_H
#define BLX_HOST_PROGRAM_NEEDS_H

#include "core/base/list.h"
#include "core/base/table.h"
#include "placement/model.h"
#include "store/kv/mark.h"
#include "store/record/table/structs.h"

#include <blixard/unit.h>

/* From the most urgent on. */
enum blx__need_level {
	BLX__NEED_CURRENT, /* this host may get a service that starts with it */
	BLX__NEED_EARLIER, /* it may after a rollback */
	BLX__NEED_KEPT     /* it keeps the program if it has it, as a source for other hosts */
};

struct blx__program_need {
	struct blx__program program;
	enum blx__need_level level;
	/* A service or deployment that starts with it, on whichever host. Empty: none does. */
	char service[BLX_NAME_SIZE];
	char unit[BLX_UNIT_NAME_SIZE]; /* of a definition whose program has a secret; otherwise
					  empty */
	bool is_archive;               /* it is fetched for a definition without a URL */
};

struct blx__program_needs {
	const char *node;         /* borrowed */
	struct blx__list records; /* owned; those that name a program */
	struct blx__table by_key;
	struct blx__list shared; /* owned; the distinct needs of those records */
	struct blx__table by_need;
	struct blx__mark deployments;
	struct blx__mark releases;
	blx_place_model *model; /* owned; has only this node. NULL: its record is not known */
	uint64_t node_revision;
	bool has_changed; /* the distinct needs, since blx__program_needs_list() */
};

void blx__program_needs_init(struct blx__program_needs *needs, const char *node);
void blx__program_needs_finish(struct blx__program_needs *needs);

/* Takes a change below /:services, as a blx__mark_fn. BLX_ENOMEM. */
int blx__program_needs_take(const struct blx__item *item, bool is_removed, void *needs);

/* Follows the deployments, the releases and the node's record. is_anew: the services of the tree
 * are about to be taken again, without the removals. BLX_ENOMEM: call it again. */
int blx__program_needs_follow(
	struct blx__program_needs *needs, const struct blx__tree *tree, bool is_anew);

/* Lists the programs, sorted by their SHA-256. The first entry of a program sums up all its needs.
 * One more follows for each other URL or secret to fetch it from. Free *ret_list with blx__free().
 * BLX_ENOMEM. */
int blx__program_needs_list(
	struct blx__program_needs *needs, struct blx__program_need **ret_list, size_t *ret_count);

#endif
