/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The proof that this host has released a unit's storage. Its steps count only in this order, and
 * only while the note is closed:
 *
 *	1  the unit has no process, and none can come
 *	2  the parts have no process, and neither has the virtiofsd of a VM
 *	3  no part is mounted, and DRBD is not Primary
 *	4  the shared data has nothing unwritten
 *
 * It asks the kernel alone, because systemd calls a unit failed whose processes it cannot kill.
 */
#ifndef BLX_SYS_GUARD_PROOF_H
#define BLX_SYS_GUARD_PROOF_H

#include "systemd/units/guard/storage.h"

struct blx__proof {
	const char *unit; /* borrowed */
	struct blx__note_dir dir;
	char cgroup_dir[PATH_MAX]; /* of the system's manager */
	struct blx__storage storage;
};

/* Returns whether the proof holds. Otherwise the note has the cause, also while this hangs. With
 * takes_down it unmounts and demotes by itself. *ret_is_dead: step 1 holds. */
bool blx__proof_seek(
	struct blx__proof *proof, const struct blx__note *note, bool takes_down, bool *ret_is_dead);

/* Kills the virtiofsd of a VM, which writes for the guest from a unit of its own. Call only after
 * step 1 has held: its supervisor may outlive the guest, and systemd may be paused. */
void blx__proof_kill_shares(struct blx__proof *proof);

/* The process of the unit's prober. Returns 0 when the note is gone. It closes the note when the
 * lease ends, or stop_fd is readable. */
int blx__prober_run(const char *run_dir, const char *unit, int stop_fd, blx_error *error);

#endif
