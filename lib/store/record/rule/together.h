/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks a put against existing values and against the other puts of its transaction: the
 * two health settings must be consistent, two VMs must not share an address, and the start order
 * must have no cycle. The leader checks this before it logs a transaction. That misses two
 * transactions that are in flight at the same time, so each member checks the addresses again when
 * it applies one. Pure.
 */
#ifndef BLX_RECORD_TOGETHER_H
#define BLX_RECORD_TOGETHER_H

#include "core/base/error.h"
#include "store/kv/tree.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Minimum length of a host lease, in election timeouts. Services then survive the loss of a
 * leader. */
#define BLX__LEASE_ELECTIONS UINT64_C(2)

/* Returns whether blx__together_check() has anything to check in the transaction. The
 * transaction must have passed blx__txn_check(). */
bool blx__together_concerns(const void *txn, size_t len);

/* BLX_EINVAL: health.failed_after would be less than health.degraded_after, or host.lease
 * less than lease_min_ns, or an "after" has a cycle. BLX_EVERSION: access rules would be enabled,
 * and the cluster version is too low for them. BLX_ECONFLICT: another VM has an address.
 * BLX_ENOMEM. */
int blx__together_check(const void *txn, size_t len, const struct blx__tree *tree,
	uint64_t lease_min_ns, blx_error *error);

/* The same for the addresses alone. Its result depends only on the arguments, or is BLX_ENOMEM. */
int blx__together_check_addresses(
	const void *txn, size_t len, const struct blx__tree *tree, blx_error *error);

#endif
