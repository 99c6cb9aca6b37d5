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
 */
#ifndef BLX_SYS_GUARD_STORAGE_H
#define BLX_SYS_GUARD_STORAGE_H

#include "systemd/units/guard/mounts.h"
#include "systemd/units/guard/note.h"

struct blx__storage {
	const char *mountinfo; /* borrowed; the path of the table of mounts */
	int fd;                /* the root of the private copy; -1: none */
	/* As BLX__NOTE_MOUNTS has it: a line with the device of the data to sync, which may be
	 * empty, and a line with the path of each disk. */
	char found[(BLX__PARTS_MAX + 3) * 256];
};

/* Finds the file systems while the parts are up. Returns false if it has to be repeated. */
bool blx__storage_attach(struct blx__storage *storage, const struct blx__note *note);

/* Continues with storage->found as an earlier prober has left it. */
void blx__storage_resume(struct blx__storage *storage, const struct blx__note *note);

/* Returns whether the shared data has nothing unwritten, and its server has answered since. Call
 * after the last process has ended. Otherwise errno says why not. */
bool blx__storage_sync(const struct blx__storage *storage);

/* Returns whether no part is mounted, in any namespace as far as can be told. With unmounts it
 * first tries to unmount them, in reverse order. */
bool blx__storage_is_unmounted(const struct blx__storage *storage, const struct blx__note *note,
	bool unmounts, char ret_cause[BLX__NOTE_CAUSE_SIZE]);

void blx__storage_detach(struct blx__storage *storage);

#endif
