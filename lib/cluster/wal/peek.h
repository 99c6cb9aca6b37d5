/* SPDX-License-Identifier: Apache-2.0 */
/* Shows what recovery has loaded, before a replica takes it. */
#ifndef BLX_WAL_PEEK_H
#define BLX_WAL_PEEK_H

#include "cluster/wal/wal.h"

/* Call before blx__wal_state_take() for that group. The result borrows all from the log, and must
 * not be finished. */
struct blx__wal_state blx__wal_state_peek(const struct blx__wal *wal, unsigned group);

#endif
