/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the TCP and HTTP probes of a host, side by side on a thread of its own. A probe connects
 * only to addresses of this host. Only that of a guest leaves the host, and it passes no router.
 * The agent polls for results at its ticks, so a probe never wakes the loop. These functions are
 * for the loop thread.
 */
#ifndef BLX_HOST_PROBER_H
#define BLX_HOST_PROBER_H

#include "workload/host/check/listeners.h"
#include "workload/host/decide/readiness.h"

#include <blixard/unit.h>
#include <stdbool.h>
#include <stdint.h>

/* Further probes wait, and their timeouts with them. */
#define BLX__PROBES_MAX          256

#define BLX__PROBE_REDIRECTS_MAX 5

#define BLX__PROBE_TAKEN_FORMAT  "another server listens there: %s"

struct blx__probe;
struct blx__prober;

enum blx__probe_kind {
	BLX__PROBE_TCP,
	BLX__PROBE_HTTP,
	BLX__PROBE_HTTPS,
	BLX__PROBE_SOCKETS, /* makes no connection, and only inspects the ports */
	BLX__PROBE_SERVERS  /* likewise, and lists all that listen on the host */
};

/* Whose address the request has. */
enum blx__probe_place {
	BLX__PROBE_AT_NODE, /* the only place from which a probe falls back to loopback */
	BLX__PROBE_AT_FLOATING,
	BLX__PROBE_AT_GUEST,
	BLX__PROBE_AT_LOOPBACK /* it has none */
};

/* What earlier probes of the same run have found out. Zeroed: nothing. */
struct blx__probe_memory {
	struct blx__owner_memory owners;
	bool was_closed; /* the last pass found the port closed at the published address */
	/* The kernel accepts connections for a server that hangs. So a TCP probe ends its side of
	 * the connection, and waits for the server to write or close. A server that has done so
	 * once must do so every time. */
	bool has_reacted;
};

struct blx__probe_request {
	enum blx__probe_kind kind;
	uint16_t port;
	enum blx__probe_place place;
	char address[BLX__DETAIL_MAX]; /* as discovery gives it out; that of a node may be a name */
	char unit[BLX_UNIT_NAME_SIZE]; /* that must own the sockets; empty: anybody may */
	size_t ports_count;            /* all that the service declares */
	uint16_t ports[BLX__PORTS_MAX];
	uint32_t timeout_ms;
	char path[BLX__DETAIL_MAX];
	char headers[BLX__HEADERS_SIZE]; /* as in a check */
	struct blx__probe_memory memory;
};

struct blx__probe_result {
	enum blx__probe_outcome outcome;
	char text[BLX__PROBE_TEXT_SIZE];
	/* Of a pass: as in the record of a service, with a bit for each of the request's ports. */
	bool loopback_only;
	uint8_t unreachable_ports;
	/* Of a failure. */
	bool is_taken;     /* another server has the port */
	bool is_cut_off;   /* the link of the published address is dead; also of a list */
	bool is_alive;     /* the path has answered, and only the target of its redirect has not */
	bool has_answered; /* by HTTP, with any status */
	struct blx__probe_memory memory;
	struct blx__servers *servers; /* of BLX__PROBE_SERVERS; NULL: out of memory */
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
