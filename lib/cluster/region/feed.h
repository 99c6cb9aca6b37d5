/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Feeds follower clusters. Any member does, from a confirmed replica. Loop thread only.
 *
 * As long as the history reaches a follower's position, it gets transactions, and the member keeps
 * at most its cursor (region/chain.h). Otherwise the member pins an image, and sends it in pieces.
 * The history may not reach back to that image when it has arrived. The next image then has only
 * what differs from the last. So each round is shorter than the one before, and the follower gets
 * back to the history.
 *
 * A cluster with shards has no single history. The image for its followers is a cut
 * (shard/read/cut.h), which has a point in the history of each group. region/stream.h continues
 * from these points.
 */
#ifndef BLX_REGION_FEED_H
#define BLX_REGION_FEED_H

#include "cluster/region/chain.h"
#include "cluster/region/stream.h"
#include "cluster/region/wire.h"
#include "cluster/shard/read/cut.h"
#include "store/watch/history.h"

/* The most followers that get images from one member at a time. */
#define BLX__FEED_TRANSFERS_MAX 8

/* A request waits at most this long for a change. Its answer shows that the follower is current. */
#define BLX__FEED_WAIT_MS 250

/* The images for one follower. */
struct blx__feed_transfer {
	struct blx__region_id follower;
	uint64_t used_ns;
	struct blx__image *image; /* owned; NULL: a free place */
	struct blx__image *base;  /* owned; what the follower has at from. NULL: unknown */
	struct blx__region_position from;
	struct blx__region_position to;
	struct blx__region_points points; /* of that, if it is a cut */
	uint64_t run;
};

struct blx__feed {
	struct blx__replica *system; /* borrowed */
	struct blx__cuts *cuts;      /* borrowed */
	struct blx__list waiting;    /* requests, for a change or for the time of the next cut */
	uint64_t seen;               /* the sum of the revisions at the last poll */
	uint64_t cut_ns;             /* when the last cut was asked for */
	uint64_t rest_ns;            /* no cut is asked for before */
	struct blx__feed_transfer transfers[BLX__FEED_TRANSFERS_MAX];
	struct blx__feed_streams streams;
	struct blx__chains chains;
	uint64_t bytes; /* counter */
};

void blx__feed_init(struct blx__feed *feed, struct blx__replica *system, struct blx__cuts *cuts);

/* Ends the requests, and releases the images. */
void blx__feed_stop(struct blx__feed *feed);

/* Takes over a BLX__OP_REGION_FEED request, for which the replica is confirmed. */
void blx__feed_add(struct blx__feed *feed, struct blx__request *request);

/* Takes it back with the image of its cut, which is borrowed until return. */
void blx__feed_add_cut(
	struct blx__feed *feed, struct blx__request *request, struct blx__image *image);

/* Call after changes were applied, and on each tick. */
void blx__feed_poll(struct blx__feed *feed);
void blx__feed_tick(struct blx__feed *feed);

#endif
