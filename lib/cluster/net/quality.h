/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the link from this member to another one half works: it loses packets (net/loss.h), or
 * drops only large ones (net/mtu_probe.h). Safety never depends on this. Loop thread only.
 *
 * A sound link costs a sample of the kernel's counters each second, and a probe now and then. A
 * stall or a lost connection brings the next probe forward. A link that may be lossy gets a ping on
 * each tick, because an idle one carries too few packets to tell.
 */
#ifndef BLX_NET_QUALITY_H
#define BLX_NET_QUALITY_H

#include "cluster/net/loss.h"
#include "cluster/net/mtu_probe.h"
#include "core/base/metric.h"

/* On average, a member starts one probe in this time, however many peers it has. */
#define BLX__QUALITY_PROBE_MS 10000

/* The number of probes in a row that must lose only their large packet. */
#define BLX__QUALITY_DROPS_MIN 4

struct blx__peers;
struct peer;

/* Of one direction of a link. All zero: it is sound, or cut. At most one of the two faults is set.
 */
struct blx__link_fault {
	uint32_t loss_percent;
	uint32_t dropped_bytes; /* the size of the IP packets that a black hole drops */
	bool is_ipv6;           /* of those packets */
};

/* Of one peer. All zero: nothing is known. */
struct blx__quality {
	struct blx__loss loss;
	uint64_t sample_due_ns;
	bool is_stalled;              /* the connection, at the last sample */
	struct blx__mtu_probe *probe; /* in flight, and counted in peers->conns; NULL: none */
	uint64_t probe_due_ns;        /* 0: not planned yet */
	unsigned drops;               /* by the latest probes; at most BLX__QUALITY_DROPS_MIN */
	struct blx__mtu_result dropped;
};

/* Call on each tick. */
void blx__quality_tick(struct blx__peers *peers);

/* Call when the connection to the peer is lost. */
void blx__quality_on_lost(struct peer *peer);

void blx__quality_finish(struct peer *peer);

struct blx__link_fault blx__quality_fault(const struct blx__peers *peers, uint64_t id);

/* Returns whether the link to that member is lossy or failing (net/loss.h). */
bool blx__quality_is_lossy(const struct blx__peers *peers, uint64_t id);

void blx__quality_metrics(const struct blx__peers *peers, struct blx__metrics *out);

#endif
