/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Flags the local disks that a move may have made stale. A flag is set before the move can take
 * effect, and stays until the cluster gives the guest to this host again. It depends on no time of
 * the disk, and outlasts the VM's record.
 *
 * A flag is a symbolic link in the VM's directory, whose target is the disk's identity. So it needs
 * no free block, and does not apply to another file that gets the disk's name.
 */
#ifndef BLX_HELPER_STALE_H
#define BLX_HELPER_STALE_H

#include "disks.h"

enum stale {
	STALE_SENT,   /* another host may have a copy, and the guest may have run on that */
	STALE_PARTIAL /* a mirror has begun to overwrite it */
};

/* These are durable and idempotent. */
int stale_set(struct vm *vm, const char *path, enum stale kind);
int stale_set_local(struct vm *vm, const struct disks *disks, enum stale kind);
int stale_clear(struct vm *vm, const char *path);

bool stale_is(const struct vm *vm, const char *path, enum stale kind);

#endif
