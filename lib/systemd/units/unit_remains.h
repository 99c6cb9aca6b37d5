/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What remains of an exclusive unit that should be down: processes that have survived their kill,
 * and what keeps its note (guard/note.h). It reads only files of the kernel that never hang.
 */
#ifndef BLX_SYS_UNIT_REMAINS_H
#define BLX_SYS_UNIT_REMAINS_H

#include "systemd/units/unit_impl.h"

/* Zeroed: nothing remains. */
struct blx__unit_remains {
	uint64_t since_ms;                /* when something was first seen; 0: nothing is */
	char text[BLX__UNFENCEABLE_SIZE]; /* empty until it has lasted for a while */
};

/* Takes a read of the unit. Returns whether to read it again soon, because no signal will tell. */
bool blx__unit_remains_follow(struct blx__unit_remains *remains,
	const struct blx__unit_manager *manager, const char *unit,
	const struct blx__unit_read *read);

/* Returns whether a process has been killed or has begun to exit, by its /proc/PID/stat. Then it
 * writes, for example, "812 (postgres, state D)". Pure. */
bool blx__survivor_describe(const char *stat, char *ret_text, size_t size);

#endif
