/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Resolves a path for one operation on the file system.
 *
 * If root works in another user's data directory, that user can put links there at any time. So
 * root walks the path with descriptors, and follows a link only if it is root's, or leads to a
 * directory of the link's owner. The operation must not follow the last component. Any thread.
 */
#ifndef BLX_SYS_DATA_PATH_H
#define BLX_SYS_DATA_PATH_H

#include "core/base/list.h"
#include "core/os/data_dir.h"

#include <errno.h>
#include <stdbool.h>

/* The value of errno for a link that root must not follow. */
#define BLX__ERRNO_FOREIGN_LINK ENOLINK

struct blx__data_path {
	struct blx__at at;
	bool owns_fd;
	struct blx__owner owner; /* who gets a new file; uid 0: nobody */
};

/* dir may be NULL. is_dir: the last component is walked too. False: see errno. */
bool blx__data_path_resolve(const struct blx__data_dir *dir, const char *path, bool is_dir,
	struct blx__data_path *ret_path);

/* Also takes the result of a failure. Keeps errno. */
void blx__data_path_finish(struct blx__data_path *path);

#define BLX__CLEANUP_DATA_PATH __attribute__((cleanup(blx__data_path_finish)))

/* A first start uses the calls that change a stopped member, and these name no data directory.
 * Between begin and end, their paths below the directory count as paths of that directory. */
struct blx__first_dir {
	struct blx__data_dir dir;
	struct blx__list link;
};

void blx__first_dir_begin(struct blx__first_dir *first, const char *path);
void blx__first_dir_end(struct blx__first_dir *first);

#endif
