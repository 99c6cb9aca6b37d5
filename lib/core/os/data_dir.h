/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data directory of a member whose host may give up privileges at any time.
 *
 * The member reaches its files through a descriptor of the directory, so the host may call
 * chroot(). If root runs the member of another user, each new file goes to that user, so the host
 * may become that user. The member's user is the owner of member.json.
 *
 * The directory does not change after blx__data_dir_open(), so any thread may then use it. A
 * directory that is NULL or zeroed leaves all paths and owners as they are.
 */
#ifndef BLX_SYS_DATA_DIR_H
#define BLX_SYS_DATA_DIR_H

#include <sys/stat.h>
#include <sys/statvfs.h>

struct blx__data_dir {
	char *path;       /* owned; NULL: not open, and the rest is not set */
	int fd;           /* owned */
	struct stat root; /* of the process, when the directory was opened */
	uid_t uid;        /* the member's user, if root has opened the directory; otherwise 0 */
	gid_t gid;
};

/* The arguments for openat() and the like. */
struct blx__at {
	int fd;           /* AT_FDCWD: the path is outside of the data directory */
	const char *path; /* borrowed */
};

/* A directory that cannot be opened stays zeroed, and its first use reports the cause. Blocks. */
void blx__data_dir_open(struct blx__data_dir *dir, const char *path);
void blx__data_dir_finish(struct blx__data_dir *dir);

struct blx__at blx__data_dir_at(const struct blx__data_dir *dir, const char *path);

/* Like stat(). It follows the whole path, and so notices a directory that was moved or replaced,
 * unless a chroot() has changed the meaning of the path. */
int blx__data_dir_stat(const struct blx__data_dir *dir, const char *path, struct stat *ret_info);

/* Likewise statvfs(). */
int blx__data_dir_statvfs(
	const struct blx__data_dir *dir, const char *path, struct statvfs *ret_info);

/* Gives what root has just made to the member's user. type: S_IFREG for an empty file, or S_IFDIR.
 */
void blx__data_dir_give(const struct blx__data_dir *dir, struct blx__at at, mode_t type);

/* Call after a first start has made the member. If root has made it in another user's directory, it
 * becomes that user's member. Blocks. */
void blx__data_dir_adopt(const char *path);

#endif
