/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the TCP and HTTP probes of a host, side by side on a thread of its own. A probe connects
 * to this host: to loopback, the member's address or the service's floating one. Only that of a
 * guest leaves the host, and it passes no router. The agent
 * polls for results at its ticks, so a probe never wakes the loop. These functions are for the loop
 * thread.
 */
#ifndef BLX_HOST_PROBER_H
#define BLX_HOST_PROBER_H

#include "migration/scheduler/readiness.h"

#include <stdbool.h>
#include <stdint.h>

/* Further probes wait, and their timeouts with them. */
#define BLX__PROBES_MAX 256

struct blx__probe;
struct blx__prober;

enum blx__probe_kind { BLX__PROBE_TCP, BLX__PROBE_HTTP, BLX__PROBE_HTTPS };

/* What earlier probes of the same run have found out. Zeroed: nothing. */
struct blx__probe_memory {
	unsigned address; /* index of the address of the last connection */
	/* The kernel accepts connections for a server that hangs. So a TCP probe ends its side of
	 * the connection, and waits for the server to write or close. A server that has done so
	 * once must do so every time. */
	bool has_reacted;
};

struct blx__probe_request {
	enum blx__probe_kind kind;
	uint16_t port;
	char address[BLX__IP_TEXT_SIZE]; /* if it is set, no other one is tried */
	bool is_of_guest;                /* the address is that of a VM; otherwise it is floating */
	uint32_t timeout_ms;
	char path[BLX__DETAIL_MAX];
	struct blx__probe_memory memory;
};

struct blx__probe_result {
	enum blx__probe_outcome outcome;
	char text[BLX__PROBE_TEXT_SIZE];
	struct blx__probe_memory memory;
};

/* own_address is the member's; it is used if it is numeric. NULL: no memory, descriptor or thread.
 */
struct blx__prober *blx__prober_create(const char *own_address);
/* Joins the thread. Probes in flight are lost, or never get a result. NULL is allowed. */
void blx__prober_destroy(struct blx__prober *prober);

/* Copies the request. NULL: out of memory. */
struct blx__probe *blx__probe_begin(
	struct blx__prober *prober, const struct blx__probe_request *request);
/* Returns the result, which is borrowed from the probe; NULL: it is in flight. */
const struct blx__probe_result *blx__probe_result(const struct blx__probe *probe);
/* Call once for each probe, at any time. NULL is allowed. */
void blx__probe_release(struct blx__probe *probe);

#endif
