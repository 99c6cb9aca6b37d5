/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Feeds the followers of a cluster with shards from the histories of its groups. It begins a round
 * (region/round.h) when a follower has got all of the last one, and a group has changed. A request
 * has the follower's points, so any member can continue. Loop thread only.
 *
 * A transaction is often held back at the end of a round, so a busy follower is never quite
 * current. The member therefore keeps the horizons of an earlier round as a goal. It tells the
 * follower the time of that round when it has passed them.
 */
#ifndef BLX_REGION_STREAM_H
#define BLX_REGION_STREAM_H

#include "cluster/region/round.h"
#include "cluster/region/wire.h"

/* The most followers that get the changes of shards from one member at a time. */
#define BLX__FEED_STREAMS_MAX 8

struct blx__feed_stream;

struct blx__feed_streams {
	struct blx__shards *shards; /* borrowed */
	void (*cb)(void *data);     /* a round was read */
	void *data;
	struct blx__feed_stream *all[BLX__FEED_STREAMS_MAX]; /* owned; NULL: a free place */
};

void blx__feed_streams_init(struct blx__feed_streams *streams, struct blx__shards *shards,
	void (*cb)(void *data), void *data);
void blx__feed_streams_tick(struct blx__feed_streams *streams);
void blx__feed_streams_stop(struct blx__feed_streams *streams);

/* A request of a follower whose position is a cut of this cluster and epoch. All borrowed. */
struct blx__feed_call {
	const struct blx__feed_ask *ask;
	uint64_t asked_ns;
	bool may_wait; /* for a change */
	struct blx__feed_head *head;
	struct blx__buf *commands;
	blx_error *error;
};

enum blx__feed_outcome {
	BLX__FEED_ANSWER, /* with the head and the commands */
	BLX__FEED_HOLD,   /* call again after cb, a change or a tick */
	BLX__FEED_FAIL,   /* with the error */
	BLX__FEED_IMAGE   /* the histories cannot lead on from that position */
};

enum blx__feed_outcome blx__feed_streams_serve(
	struct blx__feed_streams *streams, const struct blx__feed_call *call);

#endif
