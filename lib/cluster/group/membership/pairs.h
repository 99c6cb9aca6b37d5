/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The clusters that this one is paired with (request/pair.h), as the system group stores them. Each
 * cluster has its own list. Loop thread only.
 */
#ifndef BLX_GROUP_PAIRS_H
#define BLX_GROUP_PAIRS_H

#include "store/kv/txn.h"
#include "store/request/pair.h"

struct blx__group;
struct blx__joins;
struct blx__request;

/* Returns the revision of the pair. 0: there is none. */
uint64_t blx__pairs_find(struct blx__group *group, const uint8_t id[BLX__CLUSTER_ID_LEN],
	struct blx__pair *ret_pair);

/* Reads the pair with this number, in the order of their ids. Returns false after the last. */
bool blx__pairs_at(struct blx__group *group, unsigned number, struct blx__pair *ret_pair);

/* Finds the pair that has a voter with this key. */
bool blx__pairs_find_key(
	struct blx__group *group, const struct blx__pin *pin, struct blx__pair *ret_pair);

/* Describes this cluster by its committed configuration. Returns false while another one is under
 * way, and if no voter has a key. */
bool blx__pairs_own(struct blx__group *group, struct blx__pair *ret_pair);

/* Adds to the transaction that the pair replaces the one of this revision. BLX_ENOMEM. */
int blx__pairs_put(struct blx__txn *txn, const struct blx__pair *pair, uint64_t revision);

/* In pairing.c. Answers a joiner that speaks for another cluster, or uses its token. */
void blx__pairing_serve(
	struct blx__joins *joins, struct blx__request *request, const struct blx__join *join);

#endif
