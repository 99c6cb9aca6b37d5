/* SPDX-License-Identifier: Apache-2.0 */
/* The directory of a share as an archive of GNU tar, which is copied like an image. */
#ifndef BLX_HELPER_SHARES_H
#define BLX_HELPER_SHARES_H

#include "disks.h"

static inline bool disk_is_share(const struct disk *disk)
{
	return disk->volume != NULL && disk->volume->is_share;
}

/* Opens a file without a name that has the archive. BLX_EPERM: a copy would change an owner. */
int share_pack(struct vm *vm, const struct disk *disk, int *ret_fd);

/* BLX_EEXIST: the directory is not empty, and may not be replaced. */
int share_check_target(struct vm *vm, const struct disk *disk, bool may_replace);

/* Unpacks the archive beside the directory, and then puts the result in its place. */
int share_unpack(struct vm *vm, const struct disk *disk, int archive, bool may_replace);

#endif
