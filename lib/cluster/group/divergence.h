/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stops a member whose replica has diverged from its group. The file BLX__DIVERGED_FILE in its data
 * directory then refuses each start until the replica is rebuilt (offline/rebuild.h). The member
 * tells the others, which raise the alert in its place. Loop thread only.
 */
#ifndef BLX_GROUP_DIVERGENCE_H
#define BLX_GROUP_DIVERGENCE_H

#include "cluster/raft/members.h"
#include "core/base/error.h"
#include "core/os/files.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* Two lines: "group N" or "all groups", which says what to rebuild, and the reason. */
#define BLX__DIVERGED_FILE "diverged"

enum blx__divergence_kind {
	/* The same entries have led to another state, in this group. */
	BLX__DIVERGED_STATE,
	/* The leader lacks entries that are committed here. A disk has gone back, and all groups
	 * share a member's disk. */
	BLX__DIVERGED_LOG
};

/* Of the system group. Zeroed: no member has diverged. */
struct blx__divergence {
	bool is_own;
	unsigned count;
	uint64_t peers[BLX__MEMBERS_MAX]; /* that have said so since they last connected */
};

/* Stops the member. Its shutdown waits for the file. Call outside of raft. */
void blx__divergence_stop(
	struct blx__group *group, enum blx__divergence_kind kind, const char *reason);

/* The member has connected. */
void blx__divergence_on_link(struct blx__group *system, uint64_t id);

/* Handles BLX__KIND_DIVERGED. */
void blx__divergence_on_frame(struct blx__group *system, uint64_t from);

bool blx__divergence_has_peer(const struct blx__group *system, uint64_t id);

/* What the file says. */
struct blx__divergence_file {
	bool has_all_groups;
	unsigned group;
	char reason[160];
};

/* Blocks. BLX_ENOENT: there is no such file. A damaged file stands for all groups. */
int blx__divergence_read(const struct blx__files *files, const char *dir,
	struct blx__divergence_file *ret_file, blx_error *error);

/* Refuses a directory that has the file, with BLX_ECORRUPT. Blocks. */
int blx__divergence_check_dir(const struct blx__files *files, const char *dir, blx_error *error);

#endif
