/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data directories of a fleet of fake hosts, and what blixard-helper does to them. It judges by
 * the library's own function. The caller decides when a call is performed.
 */
#ifndef BLX_TESTS_FAKE_DATA_H
#define BLX_TESTS_FAKE_DATA_H

#include "workload/host/run/data_dirs.h"

#define FAKE_DATA_HOSTS_MAX 32
#define FAKE_DATA_DIRS_MAX  64
#define FAKE_DATA_KEPT_MAX  8

/* As a host: the server, or the disk, that all hosts reach. */
#define FAKE_DATA_SERVER FAKE_DATA_HOSTS_MAX

struct fake_dir {
	unsigned host;
	char path[BLX__DETAIL_MAX];
	struct blx__data_dir facts;
	uint64_t writes; /* that the data in it has had; no host can see this */
};

/* Zeroed: no directory exists, and all hosts work. It outlives members and boots. */
struct fake_data {
	struct fake_dir dirs[FAKE_DATA_DIRS_MAX];
	size_t count;
	uint64_t last_number; /* of an inode or an id */
	struct fake_data_host {
		bool is_unmounted; /* it does not reach the server's directories */
		bool is_read_only;
		bool hangs; /* the caller obeys this: no call is answered */
		struct blx__kept_stamp kept[FAKE_DATA_KEPT_MAX];
		size_t kept_count;
	} hosts[FAKE_DATA_HOSTS_MAX];
};

/* Returns the directory of a host or of the server, which may not exist. */
struct fake_dir *fake_data_dir(struct fake_data *all, unsigned host, const char *path);

/* Returns the directory that the host finds. For shared data and DRBD it is the server's, unless
 * the host has one of its own at the path, as after a mount of the wrong thing. */
struct fake_dir *fake_data_find(struct fake_data *all, unsigned host, int kind, const char *path);

/* A program writes. It makes the directory if necessary. */
void fake_data_write(struct fake_data *all, struct fake_dir *dir);

/* As "cp -a" into a new directory. With keeps_inode, as a snapshot of the file system. */
void fake_data_copy(
	struct fake_data *all, struct fake_dir *to, const struct fake_dir *from, bool keeps_inode);

/* Replaces the directory by an empty one. */
void fake_data_wipe(struct fake_data *all, struct fake_dir *dir);

/* Does the work of a call, and sets its result. Returns the code for its done(). */
int fake_data_perform(
	struct fake_data *all, unsigned host, struct blx__data_call *call, blx_error *error);

/* As each_kept of the table. */
int fake_data_each_kept(const struct fake_data *all, unsigned host,
	void (*cb)(const struct blx__kept_stamp *stamp, void *data), void *data);

#endif
