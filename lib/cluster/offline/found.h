/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Creates data directories: for a founding member, for a joining member, or for the first
 * member of a new cluster that recovers an old one. Offline and blocking. The identity is
 * written last, so an unfinished directory is not taken for a member.
 */
#ifndef BLX_OFFLINE_FOUND_H
#define BLX_OFFLINE_FOUND_H

#include "cluster/net/identity.h"
#include "core/base/error.h"
#include "core/os/env.h"
#include "core/os/files.h"
#include "store/machine/image.h"

#include <stdbool.h>
#include <stddef.h>

/* Maximum number of founding voters; a round of reads has the same limit (group/reads.h). */
#define BLX__FOUNDERS_MAX 64

struct blx__founder {
	const char *name;
	const char *address;
	struct blx__pins pins; /* of its keys; count 0: it has none */
};

struct blx__found_opts {
	struct blx__env *env;
	const char *dir;
	const char *cluster;
	const char *name; /* the founder that this directory is for */
	const struct blx__founder *founders;
	size_t count;
	/* The initial content of the cluster, borrowed. NULL: empty. Its cluster id must be
	 * the new cluster's, and its index and term greater than 0. */
	const struct blx__image *image;
	uint64_t salt; /* changes the cluster's id for the same founders; usually 0 */
};

/*
 * Computes the cluster's id from the parameters of its founding. The order of the founders
 * does not matter, so all of them get the same id. Founders that were given different keys get
 * different ids, because their configurations differ. BLX_EINVAL: a name or an address is
 * invalid or given twice, or name is not among the founders.
 *
 * A sole founder without an image does not get this id, but a new one at each blx__found().
 */
int blx__found_cluster_id(
	const struct blx__found_opts *opts, uint8_t ret_id[BLX__CLUSTER_ID_LEN], blx_error *error);

/* Returns whether a member with this identity is of the cluster that these options have founded. */
bool blx__found_is_cluster_of(
	const struct blx__found_opts *opts, const struct blx__identity *identity);

/* Creates the directory of a founding member. The founders get ids from 1 on, in the order of
 * their names. */
int blx__found(const struct blx__found_opts *opts, blx_error *error);

/* Creates the directory of a joining member, which has its id from the cluster. */
int blx__found_joined(struct blx__env *env, const char *dir, const struct blx__identity *identity,
	blx_error *error);

/* Lets the log of a group start again after a snapshot file, in its term and with this encoded
 * configuration. */
struct blx__snapshot_info;
struct blx__wal;
int blx__found_from_snapshot(struct blx__wal *wal, unsigned group,
	const struct blx__snapshot_info *info, const void *conf, size_t conf_len, blx_error *error);

#endif
