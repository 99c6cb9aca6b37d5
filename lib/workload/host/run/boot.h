/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The boot that a host lease belongs to. docs/models/boot.pml has the protocol.
 *
 * The id of a boot is a digest of the kernel's boot id, and of the device and inode of the data
 * directory, which one process at a time can lock. So a restarted member finds the same id, and no
 * copy of the directory does. The node's record names the one boot whose renewals the leader
 * grants. That field changes in three ways:
 *
 *   - It names no boot yet. The first boot that writes the record has the lease.
 *   - It names a boot that has ended, by the file "boot-ended" in the data directory. The file
 *     stays true in every copy of the directory, and only one of the writes succeeds.
 *   - The leader has fenced the boot (leader/decide/boot.h).
 *
 * The file is a part of the digest too, so a boot that has ended never returns. Loop thread only.
 */
#ifndef BLX_HOST_BOOT_H
#define BLX_HOST_BOOT_H

#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <stdint.h>

enum blx__boot_state {
	BLX__BOOT_RUNNING,
	BLX__BOOT_ENDING, /* a worker writes the file */
	BLX__BOOT_ENDED,
};

struct blx__boot {
	uint64_t kernel; /* os/boot_id.h. A simulator sets it before blx__boot_open() */
	int64_t id;      /* greater than 0, and exact as a number of JSON */
	int64_t ended;   /* the id in the file at the start; 0: none */
	enum blx__boot_state state;
	struct blx__env *env; /* borrowed, like the next two */
	const char *data_dir;
	struct blx__post *wake; /* posted when the state becomes BLX__BOOT_ENDED */
	struct blx__work work;
	blx_error error; /* of the work */
};

/* Finds the id. has_units: a service manager runs units that outlive this process. Returns false if
 * the id had to be random. Blocks. */
bool blx__boot_open(
	struct blx__boot *boot, struct blx__env *env, const char *data_dir, bool has_units);

/* Writes the file. Call it only when this boot runs no exclusive service, can start none, and will
 * renew no lease. After a failure the next boot waits for a fence. */
void blx__boot_end(struct blx__boot *boot, struct blx__post *wake);
/* Likewise when the loop has ended, while the directory is still locked. Blocks. */
void blx__boot_end_now(struct blx__boot *boot);

#endif
