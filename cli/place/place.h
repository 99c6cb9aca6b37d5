/* SPDX-License-Identifier: Apache-2.0 */
/* Prints planned moves, for "place what-if" and "failover --dry-run". */
#ifndef BLX_CLI_PLACE_H
#define BLX_CLI_PLACE_H

#include <blixard/placement.h>
#include <stdbool.h>

struct ctx;

/* Prints the moves; with all also those that the leader does not make by itself. Returns
 * EXIT_CONFLICT if something fits on no node. */
int place_moves_show(const struct ctx *ctx, const blx_place_moves *moves, bool all);

#endif
