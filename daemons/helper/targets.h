/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The images that a mirror writes to. An image of the right path and size may be the source's own,
 * on shared storage. So a mirror needs the request's "replace", unless the helper has made the
 * image and no guest has used it. The sticky bit of the file marks such an image: it appears with
 * the image's name, stays with its inode, and is the same for all hosts.
 */
#ifndef BLX_HELPER_TARGETS_H
#define BLX_HELPER_TARGETS_H

#include "disks.h"

/* Makes the local images that are missing. Fails like targets_check(), and with BLX_ECONFLICT for
 * another size, and BLX_EINUSE for a locked image. */
int targets_make(struct vm *vm, const struct runner *runner, const struct disks *disks);

/* BLX_ECONFLICT: a local disk is not a regular file. BLX_EEXIST: it needs "replace". */
int targets_check(struct vm *vm, const struct disks *disks);

bool target_is_marked(const char *path);

/* Removes the mark durably, before a guest uses the disk. */
int target_release(struct vm *vm, const struct disk *disk);

#endif
