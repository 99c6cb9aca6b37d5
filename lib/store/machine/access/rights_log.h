/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stores the latest changes of access rules. With it, a watch ends if its subject has lost rights
 * to the watched paths. Otherwise the watch could miss changes without an error. Each member has
 * its own log, which is not part of the replicated state. Pure.
 *
 * The log has no new permissions, because a watch continues after them. A new permission does not
 * show older changes (blx__pass.at).
 */
#ifndef BLX_MACHINE_RIGHTS_LOG_H
#define BLX_MACHINE_RIGHTS_LOG_H

#include "core/base/subject.h"
#include "store/kv/tree.h"
#include "store/machine/access/rights.h"
#include "store/record/cluster/acl.h"

#include <stdbool.h>
#include <stdint.h>

/* Number of changes that are stored. Older ones count as a loss for every subject. */
#define BLX__RIGHTS_LOG_MAX 32

/* All zeros: no change is known. */
struct blx__rights_log {
	struct blx__rights_change {
		struct blx__acl_rule rule; /* a permission that ended, or a denial */
		bool ended;                /* the denial, instead of begun */
		uint64_t revision;
	} changes[BLX__RIGHTS_LOG_MAX]; /* a ring */
	uint64_t count;                 /* of all changes */
	uint64_t older;                 /* revision of the latest change that is not in the ring */
};

/* Adds the change of an item for which blx__rights_concern() is true. */
void blx__rights_log_note(struct blx__rights_log *log, const struct blx__item *old_item,
	const struct blx__item *new_item, uint64_t revision);

/* The watched pattern, the revision from which the watch continues, and the rights that it needs.
 * All borrowed. */
struct blx__rights_look {
	const struct blx__subject *subject;
	const struct blx__pass *pass; /* the subject's current rights */
	const struct blx__pattern *pattern;
	uint8_t rights;
	uint64_t from;
	/* Grows by the number of compared changes. Each one costs about as much as a few checks of
	 * all rules of the subject. NULL: not counted. */
	unsigned *compared;
};

/* Returns the revision of a change after which the subject may see less than before. Also returns
 * the revision of a change that is not in the log any more. 0: no such change. */
uint64_t blx__rights_log_lost(
	const struct blx__rights_log *log, const struct blx__rights_look *look);

#endif
