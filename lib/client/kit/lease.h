/* SPDX-License-Identifier: Apache-2.0 */
/* Held leases, for the functions built on them. */
#ifndef BLX_KIT_LEASE_H
#define BLX_KIT_LEASE_H

#include <blixard/lease.h>
#include <stdbool.h>

/* Like blx_lease_hold(), but the caller has checked the options. */
int blx__lease_hold(blx_client *client, const blx_lease_opts *opts, uint32_t timeout_ms,
	blx_lease **ret_lease, blx_error *error);

/* Like blx_txn_put_leased() without its guard, so also for an else-branch. If the lease has ended,
 * the transaction removes the value again. */
int blx__txn_put_bound(
	blx_txn *txn, const char *path, const void *value, size_t len, uint64_t lease_id);

/* Adds a get of the lease's record. */
int blx__txn_get_lease(blx_txn *txn, uint64_t lease_id);

/* Unlike a time left of 0, this is final. */
bool blx__lease_is_lost(blx_lease *lease);

/* ---- for a holder that can lose what it has bound to the lease ---- */

/* Makes the lease count as lost, and ends its renewals. blx_lease_free() still revokes it. */
void blx__lease_abandon(blx_lease *lease);

/* Lets the lease's thread call cb after each renewal. cb may block for timeout_ms. */
typedef void (*blx__lease_renewed_cb)(void *data, uint32_t timeout_ms);
void blx__lease_on_renewed(blx_lease *lease, blx__lease_renewed_cb cb, void *data);

/* Brings the next renewal forward. */
void blx__lease_renew_now(blx_lease *lease);

/* Ends the thread, and so all callbacks. The lease stays valid until blx_lease_free(). */
void blx__lease_stop(blx_lease *lease);

#endif
