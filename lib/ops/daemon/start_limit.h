/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slows down a member that fails again and again. Its unit restarts it at once, so that it is back
 * before its host lease ends. systemd cannot do both: RestartSteps= needs version 254, and never
 * returns to the short pause by itself.
 *
 * The starts are counted in a file in the unit's RuntimeDirectory=, which does not outlast a boot.
 * Without that directory, or if the file cannot be used, nothing waits.
 */
#ifndef BLX_OPS_DAEMON_START_LIMIT_H
#define BLX_OPS_DAEMON_START_LIMIT_H

#include <stdint.h>

/* Counts a start at now_ms, by a clock that runs since the boot. Returns how many ms it must wait:
 * three starts are free, and then one in two seconds. dir may be NULL. */
int blx__start_limit_take(const char *dir, int64_t now_ms);

/* The member was stopped, and has not failed. */
void blx__start_limit_reset(const char *dir);

#endif
