/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The killer: a second process in the guard's unit, forked before the guard reports that it is
 * ready. It follows the hold by itself, and runs the countdown when the lease or the guard has
 * ended. It never talks to the manager, so nothing that the manager does can block it. It also
 * feeds the hardware watchdog, and resets the host.
 *
 * The guard's unit is deactivating while the killer runs, and bound units start only after a new
 * guard. So a countdown is never called off, and never hits a unit that was started again.
 */
#ifndef BLX_SYS_GUARD_KILLER_H
#define BLX_SYS_GUARD_KILLER_H

#include "systemd/units/guard/countdown.h"
#include "systemd/units/guard/watchdog.h"
#include "systemd/units/hold.h"

#include <sys/types.h>

struct blx__killer {
	const char *run_dir; /* borrowed */
	struct blx__guard_scope scope;
	struct blx__watchdog watchdog;
	struct blx__reset reset;
	pid_t pid;
	int fd; /* a socket to the process; readable when blx__killer_tend() has news */
};

/* Forks the process. run_dir, scope, watchdog and reset must be set. */
int blx__killer_start(struct blx__killer *killer, struct blx__hold_term term, blx_error *error);

/* Resumes a killer that is paused, and replaces one that has died. Returns 1 if it has begun the
 * countdown, otherwise 0 or a code. */
int blx__killer_tend(struct blx__killer *killer, struct blx__hold_term term, blx_error *error);

/* Lets the process begin the countdown. */
void blx__killer_release(struct blx__killer *killer);

/* Protects this process from a lack of CPU time and memory, as far as it is permitted to. */
void blx__killer_harden(void);

#endif
