/* SPDX-License-Identifier: Apache-2.0 */
/* What the watch of a unit does for the unit's parts: it reads them, gates them, and reports them.
 */
#ifndef BLX_SYS_PARTS_WATCH_H
#define BLX_SYS_PARTS_WATCH_H

#include "systemd/units/parts/gate.h"

struct blx__parts_watch {
	struct blx__parts_scan scan;
	struct blx__parts_gate gate;
	/* By the last scan that has ended. An empty string: nothing. */
	char lack[BLX__UNIT_LACK_TEXT_SIZE];
	char unfenceable[BLX__UNFENCEABLE_SIZE];
	char up[sizeof(((blx_unit_status *)0)->cause)]; /* says which part is not down */
	char down[sizeof(((blx_unit_status *)0)->cause)];
};

/* Sets *ret_parts to NULL if the unit neither has nor had parts or data. The owner sets the
 * callbacks of the scan and the gate. BLX_ENOMEM. */
int blx__parts_watch_create(struct blx__unit_manager *manager, const struct blx__unit_watch *watch,
	struct blx__parts_watch **ret_parts);
/* These two allow NULL. The first ends all queries and waits. */
void blx__parts_watch_drop(struct blx__parts_watch *parts);
void blx__parts_watch_destroy(struct blx__parts_watch *parts);

/* Call when a scan has ended well. */
void blx__parts_watch_note(struct blx__parts_watch *parts);

/* Amends the status of a unit that is down. It counts as deactivating if the hold lacks it and a
 * part is up. With the hold, a part that has gone down is the cause of its end. */
void blx__parts_watch_amend(const struct blx__parts_watch *parts, blx_unit_status *status);

/* Returns whether a file or directory of this name is one of some part. */
bool blx__parts_watch_has_file(const struct blx__parts_watch *parts, const char *name);

#endif
