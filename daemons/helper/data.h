/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The mode "data": requests about the directory with the data of one service. It runs as root, and
 * only on directories that the host's list allows. blixard-helper(8) has the verbs.
 */
#ifndef BLX_HELPER_DATA_H
#define BLX_HELPER_DATA_H

#include "request.h"

#include "store/record/service/data_dir.h"

#include <sys/types.h>

struct data {
	struct request *request;      /* borrowed */
	const char *etc;              /* borrowed; has the host's list and its fstab */
	struct blx__data_claim claim; /* borrows from the request */
	int lock_fd;                  /* -1: not locked */
	int owners;                   /* for a copy: enum blx__allow_owners, by the host's list */
	/* data_open() sets the rest. */
	int fd; /* of the directory, which is also the working directory; -1: it does not exist */
	uid_t uid;
	gid_t gid;
	struct blx__data_dir dir;
};

/* Performs the request. Returns the code of the answer. */
int data_serve(struct request *request, const char *etc);

/* Returns the directory for locks and keys, which a reboot may empty. Makes it if necessary. */
const char *data_run_dir(const struct data *data);

/* Waits for the lock under which the stamp of this path is read and written. BLX_ECANCELED: the
 * member has gone. So at most one helper hangs on a directory that does not answer. */
int data_lock(struct data *data);
void data_unlock(struct data *data);

/* ---- data_open.c ---- */

/* Opens the directory, and collects the facts. A missing one is no error. It follows only links
 * that only root can have put there. */
int data_open(struct data *data);
void data_close(struct data *data);

/* Returns whether an entry of the directory itself belongs to the data. */
bool data_is_content(const char *name);

/* Switches between the rights of the directory's owner and those of root, for files. A server with
 * root_squash gives root no rights, and a planted link gives the owner no more than it has. */
void data_act_as_owner(const struct data *data);
void data_act_as_root(void);

/* ---- data_stamp.c ---- */

/* Reads the stamp into data->dir.file. */
int data_read_stamp(struct data *data);

/* Replaces the stamp durably; the state absent removes it. Needs the lock. */
int data_write_stamp(struct data *data, const struct blx__stamp_file *file);

/* ---- data_inspect.c ---- */

/* The verb "inspect". */
int data_inspect(struct data *data);

/* ---- data_kept.c ---- */

/* Keeps a copy of the stamp with that id. It only logs a failure, because a full /var must not keep
 * the service down. */
void data_keep_stamp(const struct data *data, int64_t id);

/* ---- data_mounts.c ---- */

/* Notes in data->dir whether the host has a mount for path that is down. Of path, the first
 * mounted_len bytes name the innermost mount that is up. */
void data_find_mount(struct data *data, const char *path, size_t mounted_len);

#endif
