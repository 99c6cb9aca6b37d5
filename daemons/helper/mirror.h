/* SPDX-License-Identifier: Apache-2.0 */
/* The drives of a running QEMU, and the copies of its local disks during a migration. */
#ifndef BLX_HELPER_MIRROR_H
#define BLX_HELPER_MIRROR_H

#include "disks.h"
#include "endpoint.h"
#include "qemu.h"

/* QEMU's names of the local disks, in the order of the request. */
struct drives {
	char nodes[DISKS_MAX][32];
	size_t count;
};

struct mirrors {
	size_t ready;    /* in step with the guest */
	size_t complete; /* flushed and ended */
	int64_t copied;
	int64_t total;
};

/* Reads the disks of a migration. BLX_EINVAL: one is local, and "mirror" is not set. */
int mirror_read_disks(struct qemu *qemu, struct disks *ret_disks);

/* BLX_ECONFLICT: the disks do not describe what QEMU writes to, so a migration would lose data. */
int drives_find(struct qmp *qmp, const struct disks *disks, struct drives *ret_drives);

/* On the target. */
int mirror_export(struct qemu *qemu, const struct drives *drives, struct endpoint *endpoint);
int mirror_unexport(struct qemu *qemu);
/* Calls target_release() for each drive that the guest can write to. */
int mirror_release(struct qemu *qemu);

/* On the source. bandwidth is for all drives together. */
int mirror_start(struct qemu *qemu, const struct drives *drives, const struct endpoint *endpoint,
	int64_t bandwidth);
/* BLX_EFAILED: a mirror has failed. With is_ending, the ready ones are asked to complete. */
int mirror_look(struct qemu *qemu, bool is_ending, struct mirrors *ret_mirrors);
/* Cancels and removes all mirrors. Returns QEMU_AGAIN until they are gone. */
int mirror_drop(struct qemu *qemu);

#endif
