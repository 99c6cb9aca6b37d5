/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The identity of a member, stored in its data directory. The file <data>/member.json is
 * written when the directory is created. Only its address may change. All calls block; make them
 * before the loop runs.
 */
#ifndef BLX_NET_IDENTITY_H
#define BLX_NET_IDENTITY_H

#include "cluster/raft/names.h"
#include "core/base/cluster_id.h"
#include "core/base/error.h"
#include "core/os/files.h"

#include <stdint.h>

struct blx__identity {
	uint8_t cluster_id[BLX__CLUSTER_ID_LEN];
	uint64_t id; /* the member's id in the raft configuration */
	/* random, for each data directory; reveals a member whose directory was wiped */
	uint64_t instance;
	char cluster[BLX__NAME_LEN_MAX + 1];
	char name[BLX__NAME_LEN_MAX + 1];
	char address[BLX__ADDRESS_LEN_MAX + 1];
};

/* BLX_ENOENT: the directory holds no member. */
int blx__identity_read(const struct blx__files *files, const char *dir,
	struct blx__identity *ret_identity, blx_error *error);

/* Writes the identity durably. BLX_EINUSE: the directory already holds a member. */
int blx__identity_write(const struct blx__files *files, const char *dir,
	const struct blx__identity *identity, blx_error *error);

/* Replaces the identity durably. The directory must be locked. */
int blx__identity_replace(const struct blx__files *files, const char *dir,
	const struct blx__identity *identity, blx_error *error);

/* Locks the directory for this process, before it writes there. The lock is held until *ret_lock is
 * closed. BLX_EINUSE. BLX_EPERM: the member is another user's. */
int blx__identity_lock(const struct blx__files *files, const char *dir, struct blx__file **ret_lock,
	blx_error *error);

#endif
