/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The host's file system for a member that must outlive a lack of file descriptors. Its log and its
 * snapshots cannot undo every step that needs one, such as the sync of a directory after a rename.
 * So a call that finds no free descriptor closes a spare one, and a closed file restores it. If no
 * spare is left, the call waits. Any thread.
 */
#ifndef BLX_SYS_SPARE_FDS_H
#define BLX_SYS_SPARE_FDS_H

#include "core/os/env.h"
#include "core/os/files.h"

#include <pthread.h>

#define BLX__SPARE_FDS 8

struct blx__spare_fds {
	struct blx__files files; /* like blx__files_posix */
	struct blx__files_ops ops;
	struct blx__env *env;                  /* borrowed */
	bool (*on_loop)(struct blx__env *env); /* the loop must not wait for long */
	pthread_mutex_t lock;                  /* for the rest */
	int fds[BLX__SPARE_FDS];
	unsigned count;
	bool is_active;
};

/* Begins inactive: without spares, and a lack of descriptors is BLX_EBUSY. */
void blx__spare_fds_init(
	struct blx__spare_fds *spare, struct blx__env *env, bool (*on_loop)(struct blx__env *env));
void blx__spare_fds_finish(struct blx__spare_fds *spare);

/* Activating takes the spares. Deactivating ends the waits; the spares stay in use. */
void blx__spare_fds_activate(struct blx__spare_fds *spare, bool is_active);

/* Returns whether the new descriptor is so close to the limit of the process that it should not
 * serve a client. The rest is for connections to members, and for the host. */
bool blx__fd_is_scarce(int fd);

#endif
