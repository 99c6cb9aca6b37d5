/* SPDX-License-Identifier: Apache-2.0 */
/* Finds processes of a unit that have left its control group, through /proc. */
#ifndef BLX_SYS_UNIT_PROCESSES_H
#define BLX_SYS_UNIT_PROCESSES_H

#include <stdbool.h>
#include <stdint.h>

/* Returns whether the main process, or one of its first descendants, is outside the unit's control
 * group. False if /proc does not tell. */
bool blx__unit_has_escaped(const char *unit, uint32_t main_pid);

#endif
