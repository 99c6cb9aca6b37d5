/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data directory of a member whose host may give up privileges at any time.
 *
 * The member reaches its files through a descriptor of the directory, so the host may call
 * chroot(). If root runs the member of another user, each new file goes to that user, so the host
 * may become that user. The member's user is the owner of member.json, or of the directory
 * while it has none.
 *
 * The directory does not change after blx__data_dir_open(), so any thread may then use it. A
 * directory that is NULL or zeroed leaves all paths and owners as they are.
 */
#ifndef BLX_SYS_DATA_DIR_H
#define BLX_SYS_DATA_DIR_H

#include <stdbool.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

struct blx__owner {
	uid_t uid;
	gid_t gid;
};

struct blx__data_dir {
	char *path;       /* owned; NULL: not open, and the rest is not set */
	int fd;           /* owned */
	struct stat root; /* of the process, when the directory was opened */
	/* These are zero unless root has opened the directory. */
	struct blx__owner owner; /* the member's user */
	bool is_foreign;         /* the directory or its member is another user's */
};

/* The arguments for openat() and the like. */
struct blx__at {
	int fd;           /* AT_FDCWD: the path is outside of the data directory */
	const char *path; /* borrowed */
};

/* A directory that cannot be opened stays zeroed, and its first use reports the cause. Blocks. */
void blx__data_dir_open(struct blx__data_dir *dir, const char *path);
void blx__data_dir_open_quietly(struct blx__data_dir *dir, const char *path); /* logs nothing */
void blx__data_dir_finish(struct blx__data_dir *dir);

struct blx__at blx__data_dir_at(const struct blx__data_dir *dir, const char *path);

/* Like stat(). It follows the whole path, and so notices a directory that was moved or replaced,
 * unless a chroot() has changed the meaning of the path. */
int blx__data_dir_stat(const struct blx__data_dir *dir, const char *path, struct stat *ret_info);

/* Likewise statvfs(). */
int blx__data_dir_statvfs(
	const struct blx__data_dir *dir, const char *path, struct statvfs *ret_info);

/* Gives what root has just made to the owner, unless that is root. type: S_IFREG for an empty file,
 * S_IFDIR or S_IFSOCK. False: the host has dropped root in between. The caller then removes what it
 * has made, and makes it again. */
bool blx__owner_give(struct blx__owner owner, struct blx__at at, mode_t type);

/* Call after a first start has made the member. Gives the member's user the files that root had put
 * there before, such as a key. Blocks. */
void blx__data_dir_adopt(const struct blx__data_dir *dir);

#endif
