/* SPDX-License-Identifier: Apache-2.0 */
/* For functions outside this layer that add to a transaction. */
#ifndef BLX_API_TXN_H
#define BLX_API_TXN_H

#include "core/base/buf.h"

#include <blixard/txn.h>

/* Stores a failure to add something, so that the commit returns it. Only the first one is
 * kept. Returns the code of this one. */
int blx__txn_fault(blx_txn *txn, const blx_error *fault);

/* Appends the bytes of the transaction. Returns the first failure to add something, or BLX_ENOMEM.
 */
int blx__txn_bytes(const blx_txn *txn, struct blx__buf *buf, blx_error *error);

#endif
