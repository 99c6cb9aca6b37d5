/* SPDX-License-Identifier: Apache-2.0 */
/* The table of mounts of this process. Reading it asks no file system, so it never hangs. */
#ifndef BLX_SYS_GUARD_MOUNTS_H
#define BLX_SYS_GUARD_MOUNTS_H

#include <blixard/unit.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#define BLX__MOUNT_DEVICE_SIZE 24

/* The strings are borrowed until the callback returns. */
struct blx__mount {
	const char *device; /* of the file system, as "MAJOR:MINOR" */
	const char *point;
	const char *type;
	const char *source;
};

typedef void blx__mount_cb(void *data, const struct blx__mount *mount);

/* Calls cb for each mount but the triggers of automounts. path is that of a file in the format of
 * /proc/self/mountinfo. Returns false if it may have missed one. */
bool blx__mounts_each(const char *path, blx__mount_cb *cb, void *data);

/* Gives the name of the mount unit for the first len bytes of an absolute path. Returns false if
 * that name would be too long. */
bool blx__mount_unit_of(const char *path, size_t len, char ret_name[BLX_UNIT_NAME_SIZE]);

/* Gives the directory that a mount unit is named after. Returns false for another unit. */
bool blx__mount_point_of(const char *unit, char ret_point[PATH_MAX]);

/* Returns whether path is point, or below it. */
bool blx__mount_covers(const char *point, const char *path);

#endif
