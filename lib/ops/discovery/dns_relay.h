/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The thread that reads the UDP socket of a server at DNS_PORT. It forwards the queries for other
 * zones, and passes the rest on to the server's own thread. That thread may wait for the store, or
 * resolve the name of a host through this one, and the host's programs must not wait with it.
 */
#ifndef BLX_OPS_DISCOVERY_DNS_RELAY_H
#define BLX_OPS_DISCOVERY_DNS_RELAY_H

#include "ops/discovery/dns_datagram.h"

struct dns_relay;

/* Borrows both descriptors. The thread ends when stop_fd is readable. Returns 0 or an errno. */
int blx__dns_relay_create(int udp_fd, int stop_fd, struct dns_relay **ret_relay);
/* Waits for the end of the thread. NULL is allowed. */
void blx__dns_relay_destroy(struct dns_relay *relay);

/* Returns a descriptor that is readable while a query waits for the server's own thread. */
int blx__dns_relay_fd(const struct dns_relay *relay);
/* Takes that query. False: none waits. */
bool blx__dns_relay_receive(struct dns_relay *relay, struct dns_datagram *ret_datagram);

#endif
