/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a service or VM runs on a node that its constraints do not allow. Its record does not say
 * so: the leader moves it a moment after the commit, and only if another node fits. */
#ifndef BLX_APPLY_MISPLACED_H
#define BLX_APPLY_MISPLACED_H

#include <blixard/placement.h>
#include <stdbool.h>

struct misplaced {
	const char *node;                   /* borrowed from the record */
	char reason[BLX_PLACE_REASON_SIZE]; /* against that node */
	bool has_other_node;
};

/* Returns whether it does, and then fills *ret_misplaced. False also if out of memory. */
bool blx__is_misplaced(const blx_place_model *model, const char *name, const blx_record *record,
	struct misplaced *ret_misplaced);

#endif
