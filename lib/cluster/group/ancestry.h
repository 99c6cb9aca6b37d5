/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a cluster stores to recognize the other clusters of its history (member/related.h).
 *
 * The ancestry secret is random. A backup has it and a recovery keeps it, so a cluster shares it
 * with all that descend from it, and with no other. The list of former members is written by each
 * recovery, and says where the earlier clusters may still run.
 */
#ifndef BLX_GROUP_ANCESTRY_H
#define BLX_GROUP_ANCESTRY_H

#include "cluster/raft/members.h"
#include "core/base/cluster_id.h"
#include "core/os/env.h"
#include "core/os/tls/keys.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

/* The first cluster version with the secret. */
#define BLX__FORMAT_ANCESTRY  7

#define BLX__ANCESTRY_KEY     ":ancestry\0secret"
#define BLX__ANCESTRY_KEY_LEN (sizeof BLX__ANCESTRY_KEY - 1)

#define BLX__FORMER_KEY       ":config\0recovered\0former"
#define BLX__FORMER_KEY_LEN   (sizeof BLX__FORMER_KEY - 1)

/* Beyond this number, the members of the oldest clusters are forgotten. */
#define BLX__FORMER_MAX 128

/* Returns false if the tree has no valid secret. */
bool blx__ancestry_secret(const struct blx__tree *tree, uint8_t ret_secret[BLX__SECRET_LEN]);

/* Adds to the transaction that a new secret replaces what the tree has at its key. BLX_ENOMEM. */
int blx__ancestry_renew(struct blx__txn *txn, const struct blx__tree *tree, struct blx__env *env);

struct blx__former_member {
	uint8_t cluster_id[BLX__CLUSTER_ID_LEN];
	struct blx__server_name server; /* a backup has no pins */
	unsigned voters;                /* of its cluster, if it is one of them; otherwise 0 */
	bool has_secret;                /* its cluster had one */
};

/* The latest cluster comes first. Large: keep it on the heap. */
struct blx__former {
	unsigned count;
	struct blx__former_member list[BLX__FORMER_MAX];
};

/* Appends the members in the value of BLX__FORMER_KEY. Skips what is malformed. BLX_ENOMEM. */
int blx__former_decode(const void *value, size_t len, struct blx__former *former);

/* Returns the value for the successor of a cluster with this content and these members. Free it
 * with blx__free(). NULL: out of memory. */
char *blx__former_of_successor(const struct blx__tree *tree,
	const uint8_t cluster_id[BLX__CLUSTER_ID_LEN], const struct blx__members *members);

#endif
