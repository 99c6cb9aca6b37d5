/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the entries of an import that would make an expiring value permanent. */
#ifndef BLX_OPS_TRANSFER_EXPIRING_H
#define BLX_OPS_TRANSFER_EXPIRING_H

#include "ops/transfer/import_file.h"

#include <blixard/client.h>
#include <stdint.h>

/* Sets ends_expiry of the entries whose path has a value with a lease, a time to live or
 * conditions. Returns the code of the query. BLX_EINVAL: the member's release cannot tell. */
int blx__expiring_mark(blx_client *client, struct import_file *file, int64_t deadline_ms);

#endif
