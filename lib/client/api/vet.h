/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Refuses a record that needs a later cluster version, before it is sent. A leader of this release
 * does that too (table/added.h). But during an upgrade an earlier release may lead, and that one
 * stores a check that it cannot read, and then ignores it.
 */
#ifndef BLX_API_VET_H
#define BLX_API_VET_H

#include "store/kv/txn.h"

#include <blixard/client.h>

/* Both read the cluster version only if some put needs 5 or more. A client that may not read it
 * leaves the decision to the leader. BLX_EVERSION, or the error of the read. */
int blx__vet_put(
	blx_client *client, const struct blx__txn_line *put, uint32_t timeout_ms, blx_error *error);
int blx__vet_txn(
	blx_client *client, const struct blx__buf *txn, uint32_t timeout_ms, blx_error *error);

#endif
