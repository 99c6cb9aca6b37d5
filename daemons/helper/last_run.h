/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file blixard-last-run: when the cluster has last given the guest to this host, and with which
 * disks. It serves where the VM's record cannot: when systemd restarts the unit by itself, and
 * after the record was removed.
 *
 *	{"time_ms": 1798480000000, "disks": {"var.img": IDENTITY, "scratch.img": ""}}
 *
 * An empty identity allows any file, or none. The time is 0 while a mirror fills the disks.
 */
#ifndef BLX_HELPER_LAST_RUN_H
#define BLX_HELPER_LAST_RUN_H

#include "disks.h"

/* Notes the disks as they are now. If the request is about a guest that runs, a disk keeps the
 * identity that it has in the file. */
int last_run_write(struct vm *vm, const struct runner *runner, const struct disks *disks);

/* Returns the time since 1970; 0: the guest has not run here. */
int64_t last_run_time_ms(void);

/* The mode "check": fails unless the runner "current" in the working directory would find the noted
 * disks. Prints its error, and returns the exit status. */
int last_run_check(void);

#endif
