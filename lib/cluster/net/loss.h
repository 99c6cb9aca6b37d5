/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The share of its packets that a link has lost recently, in one direction, from the counters of
 * the connections over it. The estimate outlives a connection. Pure.
 *
 * A retransmission is a loss unless the other host reports a duplicate, so a busy host that
 * acknowledges late loses nothing. A stall counts only once the connection has recovered, so a cut
 * link and a black hole lose nothing either.
 */
#ifndef BLX_NET_LOSS_H
#define BLX_NET_LOSS_H

#include "core/base/time.h"
#include "core/os/stream.h"

#include <stdbool.h>
#include <stdint.h>

#define BLX__LOSS_SAMPLE_NS BLX__NS_PER_S
#define BLX__LOSS_PARTS     6
#define BLX__LOSS_PART_NS   (5 * BLX__NS_PER_S)

/* A link is lossy from this share on, if this many samples had losses. One short outage is not. */
#define BLX__LOSS_PERCENT_MIN 2
#define BLX__LOSS_SAMPLES_MIN 4

/* A link is failing if this many samples in a row were stalled, or had that share of losses. */
#define BLX__LOSS_STREAK_MIN 3

struct blx__loss_count {
	int64_t sent;
	int64_t lost;           /* negative if duplicates are reported after their part has ended */
	unsigned lossy_samples; /* those with losses */
};

/* All zero: nothing was sent. */
struct blx__loss {
	struct blx__loss_count parts[BLX__LOSS_PARTS]; /* a ring */
	uint64_t part;                                 /* the present one, since the clock began */
	struct blx__stream_stats counted;              /* of the present connection */
	unsigned streak;                               /* at most BLX__LOSS_STREAK_MIN */
	uint64_t sent_total;
	uint64_t retransmitted_total;
};

/* The following samples are of a new connection. */
void blx__loss_reconnect(struct blx__loss *loss);

/* Call every BLX__LOSS_SAMPLE_NS. stats is NULL without a connection. */
void blx__loss_sample(
	struct blx__loss *loss, uint64_t now_ns, const struct blx__stream_stats *stats);

/* Returns the recent loss, from BLX__LOSS_PERCENT_MIN to 100. 0: the link is not lossy. */
unsigned blx__loss_percent(const struct blx__loss *loss);

/* Returns whether the link is failing now. That is known sooner than the share, which waits for the
 * end of each stall, and which earlier traffic dilutes. A cut link is failing, too. */
bool blx__loss_is_failing(const struct blx__loss *loss);

/* Returns whether the link may be lossy, so that it must carry enough packets to tell. */
bool blx__loss_is_suspected(const struct blx__loss *loss);

#endif
