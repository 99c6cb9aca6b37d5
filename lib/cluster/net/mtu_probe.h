/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tests whether the path to a member drops large packets and carries small ones: an MTU black hole
 * (RFC 2923). A large packet on the members' own connection would block that connection, so a probe
 * has a plain stream of its own. It writes a few bytes and then one full segment, and asks TCP
 * whether the other host has acknowledged them. The other member's process takes no part, so it may
 * be paused or busy.
 *
 * The bytes begin a handshake and never complete it. A member of any release waits for the rest,
 * and logs nothing when the stream closes. Loop thread only.
 */
#ifndef BLX_NET_MTU_PROBE_H
#define BLX_NET_MTU_PROBE_H

#include "core/os/env.h"

#include <stdbool.h>
#include <stdint.h>

/* The large packet is dropped if it is not acknowledged in this time, in which TCP sends it four
 * times on a local network. The other member closes the stream after BLX__CONN_HANDSHAKE_MS. */
#define BLX__MTU_PROBE_WAIT_MS 1300

struct blx__mtu_probe;

struct blx__mtu_result {
	enum {
		BLX__MTU_NO_HOLE, /* the large packet has arrived, or small ones were lost too */
		BLX__MTU_DROPPED, /* only the large packet was lost */
		BLX__MTU_UNKNOWN  /* the probe was canceled, or this process was too slow for it */
	} outcome;
	uint32_t packet_bytes; /* of a DROPPED one, with its IP header */
	bool is_ipv6;
};

/* Called once. The probe is gone after it. */
typedef void (*blx__mtu_probe_cb)(const struct blx__mtu_result *result, void *data);

/* encrypts: the member expects TLS. The net must have stats(). If this fails, cb does not fire. */
int blx__mtu_probe_start(struct blx__env *env, const char *address, bool encrypts,
	blx__mtu_probe_cb cb, void *data, struct blx__mtu_probe **ret_probe);

/* Ends the probe early. This callback then fires instead of the first. */
void blx__mtu_probe_cancel(struct blx__mtu_probe *probe, blx__mtu_probe_cb cb, void *data);

#endif
