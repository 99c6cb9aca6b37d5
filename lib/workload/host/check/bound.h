/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_HOST_PROBE_BOUND_H
#define BLX_HOST_PROBE_BOUND_H

#include <stdbool.h>
#include <stdint.h>

/* Returns whether a socket of this host keeps a server from the port, for TCP or UDP at any
 * address. False also if the host does not tell. It does not block. */
bool blx__port_is_bound(uint16_t port);

/* Returns whether this is an IP address that no interface of this host has. */
bool blx__address_is_foreign(const char *address);

#endif
