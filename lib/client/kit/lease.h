/* SPDX-License-Identifier: Apache-2.0 */
/* Held leases, for the functions built on them. */
#ifndef BLX_KIT_LEASE_H
#define BLX_KIT_LEASE_H

#include <blixard/lease.h>

/* Like blx_lease_hold(), but the caller has checked the options. */
int blx__lease_hold(blx_client *client, const blx_lease_opts *opts, uint32_t timeout_ms,
	blx_lease **ret_lease, blx_error *error);

#endif
