/* SPDX-License-Identifier: Apache-2.0 */
/* Options and ids of leases, for all verbs that use leases. */
#ifndef BLX_CLI_LEASES_H
#define BLX_CLI_LEASES_H

#include <blixard/lease.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

struct ctx;

/* Reads --ttl and --holder. */
blx_lease_opts lease_options(const struct ctx *ctx);

/* Parses a lease id: 16 hexadecimal digits, not all 0. */
bool lease_parse_id(const char *text, uint64_t *ret_id);

#endif
