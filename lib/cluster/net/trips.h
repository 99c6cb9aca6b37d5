/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How far the other members are. The network measures the round trip of each connection anyway, so
 * this costs no message. Speed depends on the figures, but safety never does. Loop thread only.
 */
#ifndef BLX_NET_TRIPS_H
#define BLX_NET_TRIPS_H

#include "core/base/metric.h"
#include "core/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/* A member with at least this round trip is far. Zones of one region are nearer. */
#define BLX__FAR_NS ((uint64_t)(5 * BLX__NS_PER_MS))

struct blx__peers;
struct peer;

/* Of one connection. All zero: it was not asked yet. */
struct blx__trip {
	uint64_t ns;
	uint64_t due_ns; /* when to ask again */
	bool is_tuned;   /* for a far member */
};

/* Call for each new connection. It is prepared for its link before anything large is sent. */
void blx__trip_begin(struct peer *peer);

/* Returns the shortest recent round trip to the member. 0: not connected, or not known. */
uint64_t blx__trip_ns(struct blx__peers *peers, uint64_t id);

/* The same, but 0 unless the member is far. */
uint64_t blx__trip_far_ns(struct blx__peers *peers, uint64_t id);

void blx__trips_metrics(struct blx__peers *peers, struct blx__metrics *out);

#endif
