/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/stream.h"

#include "cluster/group/group.h"
#include "cluster/shard/shards.h"
#include "core/base/mem.h"
#include "core/base/time.h"

/* A follower that has not asked for this long is forgotten. That costs it only a round. */
#define KEEP_NS (10 * BLX__NS_PER_S)

struct blx__feed_stream {
	struct blx__region_id follower;
	uint64_t used_ns;
	struct blx__round *round;         /* owned; NULL: none */
	uint64_t hint;                    /* when the last round began */
	struct blx__region_position lost; /* from which a round has found no way */
	uint64_t goal_ns;                 /* when the groups had at most the goal; 0: no goal */
	struct blx__region_points goal;
};

static uint64_t now_of(const struct blx__feed_streams *streams)
{
	return blx__group_now_ns(streams->shards->system);
}

/* ---- followers -------------------------------------------------------------------- */

void blx__feed_streams_init(struct blx__feed_streams *streams, struct blx__shards *shards,
	void (*cb)(void *data), void *data)
{
	*streams = (struct blx__feed_streams){.shards = shards, .cb = cb, .data = data};
}

static void end_round(struct blx__feed_stream *stream)
{
	blx__round_drop(stream->round);
	stream->round = NULL;
}

static void forget(struct blx__feed_stream **stream)
{
	if (*stream != NULL) {
		end_round(*stream);
		blx__free(*stream);
		*stream = NULL;
	}
}

void blx__feed_streams_tick(struct blx__feed_streams *streams)
{
	size_t i;

	for (i = 0; i < BLX__FEED_STREAMS_MAX; i++) {
		if (streams->all[i] != NULL &&
			now_of(streams) - streams->all[i]->used_ns > KEEP_NS) {
			forget(&streams->all[i]);
		}
	}
}

void blx__feed_streams_stop(struct blx__feed_streams *streams)
{
	size_t i;

	for (i = 0; i < BLX__FEED_STREAMS_MAX; i++) {
		forget(&streams->all[i]);
	}
}

/* Returns that of the follower, or a new one. NULL: the error is set. */
static struct blx__feed_stream *stream_of(
	struct blx__feed_streams *streams, struct blx__region_id follower, blx_error *error)
{
	struct blx__feed_stream **place = NULL;
	size_t i;

	for (i = 0; i < BLX__FEED_STREAMS_MAX; i++) {
		if (streams->all[i] == NULL) {
			place = &streams->all[i];
		} else if (blx__region_id_equal(streams->all[i]->follower, follower)) {
			return streams->all[i];
		}
	}
	if (place == NULL) {
		(void)blx__error_set(error, BLX_EBUSY, "this member feeds too many followers");
		return NULL;
	}
	*place = blx__calloc(1, sizeof **place);
	if (*place == NULL) {
		(void)blx__error_set(error, BLX_ENOMEM, "feed a follower: out of memory");
		return NULL;
	}
	(*place)->follower = follower;
	return *place;
}

/* ---- the lag ---------------------------------------------------------------------- */

/* Returns the time of the goal if the follower has passed it, which ends it. Otherwise 0. */
static uint64_t pass_goal(struct blx__feed_stream *stream)
{
	uint64_t goal_ns = stream->goal_ns;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (!blx__region_point_reaches(
			    stream->round->braid.points.of[i], stream->goal.of[i])) {
			return 0;
		}
	}
	stream->goal_ns = 0;
	return goal_ns;
}

/* Returns a time of which the follower has all, if that is news. Otherwise 0. */
static uint64_t current_ns_of(struct blx__feed_stream *stream)
{
	uint64_t earlier_ns = pass_goal(stream);
	uint64_t latest_ns;
	unsigned i;

	if (stream->goal_ns != 0) {
		return 0;
	}
	stream->goal_ns = stream->round->began_ns;
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		stream->goal.of[i] = stream->round->braid.lanes[i].horizon;
	}
	latest_ns = pass_goal(stream);
	return latest_ns != 0 ? latest_ns : earlier_ns;
}

/* At a position without a cut, is_end ends a switchover. Only region/feed.c may say that. */
static void tell_lag(struct blx__feed_stream *stream, const struct blx__feed_call *call)
{
	const struct blx__round *round = stream->round;
	uint64_t current_ns = current_ns_of(stream);

	call->head->revision = round->position.revision + round->braid.left;
	call->head->is_end = current_ns != 0 && round->position.cut != 0;
	if (current_ns >= call->asked_ns) {
		call->head->waited_ms = (current_ns - call->asked_ns) / BLX__NS_PER_MS;
	} else if (current_ns != 0) {
		call->head->early_ms = (call->asked_ns - current_ns) / BLX__NS_PER_MS + 1;
	}
}

/* ---- rounds ----------------------------------------------------------------------- */

static enum blx__feed_outcome use_round(
	struct blx__feed_stream *stream, const struct blx__feed_call *call)
{
	struct blx__round *round = stream->round;
	enum blx__feed_outcome outcome = BLX__FEED_ANSWER;
	bool has_more = false;

	if (round->error.code != 0) {
		blx__error_copy(call->error, &round->error);
		outcome = BLX__FEED_FAIL;
	} else if (round->is_lost) {
		outcome = BLX__FEED_IMAGE;
	} else {
		has_more = blx__round_pack(round, call->commands);
		tell_lag(stream, call);
	}
	if (round->is_lost) {
		stream->lost = round->position;
	}
	if (!has_more) {
		end_round(stream);
	}
	return outcome;
}

enum blx__feed_outcome blx__feed_streams_serve(
	struct blx__feed_streams *streams, const struct blx__feed_call *call)
{
	const struct blx__feed_cursor *cursor = &call->ask->cursor;
	struct blx__feed_stream *stream = stream_of(streams, call->ask->follower, call->error);

	if (stream == NULL) {
		return BLX__FEED_FAIL;
	}
	stream->used_ns = now_of(streams);
	if (blx__region_position_equal(&cursor->position, &stream->lost)) {
		return BLX__FEED_IMAGE;
	}
	if (stream->round != NULL &&
		!blx__region_position_equal(&cursor->position, &stream->round->position)) {
		/* The request that a follower has given up must not end the round of its next. */
		if (stream->round->waiting > 0 || call->asked_ns < stream->round->began_ns) {
			(void)blx__error_set(call->error, BLX_EBUSY,
				"this follower has a request from another position under way");
			return BLX__FEED_FAIL;
		}
		end_round(stream);
	}
	if (stream->round == NULL) {
		uint64_t hint = blx__round_hint(streams->shards);

		if (call->may_wait && hint == stream->hint) {
			return BLX__FEED_HOLD;
		}
		stream->hint = hint;
		stream->round = blx__round_begin(streams->shards, &cursor->position,
			&cursor->points, streams->cb, streams->data);
	}
	if (stream->round == NULL) {
		(void)blx__error_set(call->error, BLX_ENOMEM, "feed a follower: out of memory");
		return BLX__FEED_FAIL;
	}
	return stream->round->waiting > 0 ? BLX__FEED_HOLD : use_round(stream, call);
}
