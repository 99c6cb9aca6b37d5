/* SPDX-License-Identifier: Apache-2.0 */
/* Leases by id, for the functions built on them. */
#ifndef BLX_KIT_LEASE_H
#define BLX_KIT_LEASE_H

#include <blixard/lease.h>

/* Timeout for revoking a lease after its grant was canceled. The caller waits for this. */
#define BLX__LEASE_CANCELED_REVOKE_MS 500

/* Checks the arguments of a grant. BLX_EINVAL. */
int blx__lease_check_grant(uint32_t ttl_ms, const char *holder, blx_error *error);

/* Revokes a lease that exists for left_ms more, even if the calling function was canceled. The loop
 * thread cannot wait, and only begins that. If this fails, the lease expires. */
void blx__lease_give_up(blx_client *client, uint64_t id, uint32_t left_ms);

/* Like blx_txn_put_leased() without its guard, so also for an else-branch. If the lease has ended,
 * the transaction removes the value again. */
int blx__txn_put_bound(
	blx_txn *txn, const char *path, const void *value, size_t len, uint64_t lease_id);

/* Adds a get of the lease's record. */
int blx__txn_get_lease(blx_txn *txn, uint64_t lease_id);

#endif
