/* SPDX-License-Identifier: Apache-2.0 */
/* The "disks" of a request. Nothing here deletes or truncates an image. */
#ifndef BLX_HELPER_DISKS_H
#define BLX_HELPER_DISKS_H

#include "runner.h"

#include "store/record/vm/vm_storage.h"

#define DISK_REST       BLX__VM_DISK_REST
#define DISKS_MAX       16
#define DISKS_SIZES_MAX 200

struct disk {
	const char *path;  /* borrowed from the request */
	const char *below; /* path without the VM's directory; NULL if the runner names it */
	const struct volume *volume; /* borrowed from the runner; NULL: it has no such one */
	bool is_shared;
};

struct disks {
	struct disk at[DISKS_MAX];
	size_t count;
	size_t local_count;
	const char *foreign; /* a path that disks_read_usable() has left out; NULL: none */
};

/* BLX_EPERM: a disk is neither below the VM's directory nor named by the runner. */
int disks_read(struct vm *vm, const struct runner *runner, struct disks *ret_disks);

/* Leaves such disks out instead. */
int disks_read_usable(struct vm *vm, const struct runner *runner, struct disks *ret_disks);

/*
 * These return a descriptor, or -1 and errno. A guest may write to a share below the VM's
 * directory. So a disk that the runner does not name is a regular file, and no link leads to it
 * (ELOOP).
 */
int disk_open(const struct disk *disk);     /* for reading */
int disk_open_dir(const struct disk *disk); /* for the *at() calls with base_name(disk->path) */

/* Checks that the bytes of the disk mean something only to this VM's guest, so that a client may
 * write them. BLX_EPERM: it is not a writable raw drive of the runner. */
int disk_check_writable(struct vm *vm, const struct runner *runner, const struct disk *disk);

/* Fails the request with the cause in errno. */
int disk_fail(struct vm *vm, const char *operation, const char *path);

/* Returns whether the paths are equal or lead to the same file. */
bool disk_is(const struct disk *disk, const char *path);
bool disks_have(const struct disks *disks, const char *path);
bool disks_have_volume(const struct disks *disks, const struct volume *volume);

/* Returns the path without the VM's directory. */
const char *disk_short_path(const struct vm *vm, const char *path);

/* Describes the local disks for targets_make(). Returns false if one is missing. */
bool disks_sizes(const struct disks *disks, char ret_sizes[DISKS_SIZES_MAX + 1]);

#endif
