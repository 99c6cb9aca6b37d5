/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds the transaction for a reservation. The transaction requires that nothing was reserved
 * on the node since the model was read, that the node is unchanged, and that no reservation has
 * the same name. The end of a reservation (removed, or its lease expired) only frees room, so
 * no transaction checks for it. Pure.
 */
#ifndef BLX_PLAN_RESERVE_H
#define BLX_PLAN_RESERVE_H

#include "core/base/error.h"
#include "placement/place.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"

/* Adds a guard that the node's record still has the revision. Fails as blx__reserve_claim(). */
int blx__reserve_guard_node(const char *name, uint64_t revision, struct blx__txn *txn);

/* Adds guards that the node is unchanged and that nothing was reserved there since the model
 * was read, and a put that makes the same guard of others fail. Fails with BLX_EINVAL if the
 * name is invalid, BLX_ENOMEM or BLX_ETOOBIG. */
int blx__reserve_claim(const struct blx__plan_node *node, const char *name, struct blx__txn *txn);

/* The same, but puts mark. If previous is not NULL, the last claim of the node must have put that
 * mark, whatever the model has read. */
int blx__reserve_claim_after(const struct blx__plan_node *node, const char *name,
	const char *previous, const char *mark, struct blx__txn *txn);

/* Initialises txn with the guards and operations. The caller must finish txn even after an
 * error. node must be in the model. time_ns is the current time. Fails with BLX_EINVAL if a
 * name is invalid, or BLX_ENOMEM. */
int blx__reserve_txn(const blx_place_model *model, const char *node,
	const struct blx__place_request *request, uint64_t lease_id, int64_t time_ns,
	struct blx__txn *txn, blx_error *error);

/* Adds a put whose value lives while the other key exists. The transaction requires that key. */
int blx__reserve_put_while(struct blx__txn *txn, const struct blx__key *key, const char *value,
	const struct blx__key *other);

#endif
