/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file systems of a unit with a note: whether the kernel can still write to them. Any of these
 * functions may hang for as long as the storage does, so only the prober calls them.
 *
 * An unmount proves nothing. Unwritten pages keep an NFS mount alive, and so does another mount
 * namespace or a lazy unmount. Therefore:
 *
 *	a disk that only parts have mounted   must be free for an exclusive open
 *	another disk, beside a service part   is synced with all file systems, because the part may
 *	                                      have to release it
 *	any other shared data                 is synced through a private copy of its mount, which
 *	                                      outlasts the unmount and does not hinder it
 *
 * An image or a block device is synced alone, so that its proof does not wait for its neighbours.
 */
#ifndef BLX_SYS_GUARD_STORAGE_H
#define BLX_SYS_GUARD_STORAGE_H

#include "systemd/units/guard/mounts.h"
#include "systemd/units/guard/note.h"

/* One shared path of a note. */
struct blx__shared {
	char path[BLX__NOTE_PATH_SIZE];
	char device[BLX__MOUNT_DEVICE_SIZE]; /* of its file system; empty: it needs no sync */
	int fd;                              /* the root of the private copy; -1: none */
};

struct blx__storage {
	const char *mountinfo; /* borrowed; the path of the table of mounts */
	struct blx__shared shared[BLX__DISKS_MAX];
	/* As BLX__NOTE_MOUNTS has it: a line with the devices of the shared paths, separated by
	 * commas, and a line with the path of each disk. */
	char found[(BLX__PARTS_MAX + 3) * 256];
};

void blx__storage_init(struct blx__storage *storage, const char *mountinfo);

/* Finds the file systems while the parts are up. Returns false if it has to be repeated. */
bool blx__storage_attach(struct blx__storage *storage, const struct blx__note *note);

/* Continues with storage->found as an earlier prober has left it. */
void blx__storage_resume(struct blx__storage *storage, const struct blx__note *note);

/* Returns whether a shared path has nothing unwritten, and its server has answered since. Call
 * after the last process has ended. Otherwise errno says why not. */
bool blx__shared_sync(const struct blx__shared *shared);

/* Returns whether no part is mounted, in any namespace as far as can be told. With unmounts it
 * first tries to unmount them, in reverse order. */
bool blx__storage_is_unmounted(const struct blx__storage *storage, const struct blx__note *note,
	bool unmounts, char ret_cause[BLX__NOTE_CAUSE_SIZE]);

void blx__storage_detach(struct blx__storage *storage);

#endif
