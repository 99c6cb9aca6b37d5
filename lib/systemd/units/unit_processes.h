/* SPDX-License-Identifier: Apache-2.0 */
/* Inspects the processes of a unit through /proc. */
#ifndef BLX_SYS_UNIT_PROCESSES_H
#define BLX_SYS_UNIT_PROCESSES_H

#include "store/record/service/unit_lack.h"

#include <stdbool.h>
#include <stdint.h>

/* Returns whether the main process, or one of its first descendants, is outside the unit's control
 * group. False if /proc does not tell. */
bool blx__unit_has_escaped(const char *unit, uint32_t main_pid);

/* Finds a program or library that one of these processes runs, although its file was replaced.
 * Empty: there is none, or /proc does not tell. mounts is as in units/presence.h. It blocks. */
void blx__unit_find_replaced(
	uint32_t main_pid, const char *mounts, char ret_path[BLX__REPLACED_SIZE]);

#endif
