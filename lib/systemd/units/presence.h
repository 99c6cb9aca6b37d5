/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether this host has a program or a user. "Missing" keeps a service away from the host, so each
 * doubt is "unknown". These functions block.
 */
#ifndef BLX_SYS_PRESENCE_H
#define BLX_SYS_PRESENCE_H

#include <stdbool.h>

enum blx__presence {
	BLX__PRESENCE_UNKNOWN,
	BLX__PRESENT,
	BLX__MISSING,
	BLX__NOT_EXECUTABLE, /* of a program */
	BLX__NO_INTERPRETER, /* of a script: the program after its "#!" cannot be run */
	BLX__DOS_INTERPRETER /* likewise, because that line ends in CRLF */
};

/* Returns the content of /proc/self/mountinfo, for free(). NULL: it cannot be read. */
char *blx__presence_read_mounts(void);

/*
 * mounts is the content of /proc/self/mountinfo. The answer is unknown for a path that leads to a
 * file system that this process must not touch: one that can hang or would be mounted on demand, or
 * one that its sandbox has replaced.
 */
enum blx__presence blx__program_presence(const char *path, const char *mounts);

/* Returns whether such a file system is mounted at exactly that path. */
bool blx__mount_is_off_limits(const char *mounts, const char *path);

/* A numeric id needs no entry in the database. */
enum blx__presence blx__user_presence(const char *name);

#endif
