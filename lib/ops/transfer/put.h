/* SPDX-License-Identifier: Apache-2.0 */
/* The put of an import or a replay. */
#ifndef BLX_OPS_TRANSFER_PUT_H
#define BLX_OPS_TRANSFER_PUT_H

#include <blixard/txn.h>

/* Adds a put that drops the lease, the time to live and the conditions of an existing value. The
 * writer cannot see them, and they would remove its value. The system's values below "/:" keep
 * theirs. BLX_ENOMEM; the commit reports other errors. */
int blx__transfer_put(blx_txn *txn, const char *path, const void *value, size_t len);

#endif
