/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/echoes.h"

#include "cluster/net/peers_impl.h"
#include "core/base/codec.h"
#include "core/base/time.h"

static void ask(struct peer *peer)
{
	uint64_t now = blx__mono_ns(peer->peers->opts.env);
	struct blx__frame frame = {.kind = BLX__KIND_ECHO, .id = now};
	struct blx__echo *echo = &peer->echo;

	if ((!echo->is_awaited || now - echo->asked_ns >= BLX__NS_PER_S) && peer->conn != NULL &&
		blx__conn_send(peer->conn, &frame) == 0) {
		echo->asked_ns = now;
		echo->is_awaited = true;
	}
}

void blx__echoes_ask(struct blx__peers *peers)
{
	struct blx__list *link;

	blx__list_foreach (link, &peers->list) {
		ask(peer_of(link));
	}
}

bool blx__echoes_confirm_link(struct blx__peers *peers, uint64_t id)
{
	struct peer *peer = blx__peer_find(peers, id);

	if (peer == NULL || peer->conn == NULL) {
		return false;
	}
	if (!peer->echo.has_returned) {
		ask(peer);
	}
	return peer->echo.has_returned;
}

static void take_reply(struct blx__env *env, struct blx__echo *echo, const struct blx__frame *frame)
{
	struct blx__reader reader = blx__reader_of(frame->payload, frame->len);
	uint64_t wall_ms = blx__get_u64(&reader);

	if (!echo->is_awaited || frame->id != echo->asked_ns || !blx__reader_ok(&reader)) {
		return;
	}
	wall_ms = wall_ms < BLX__TIME_MAX_MS ? wall_ms : BLX__TIME_MAX_MS;
	echo->is_awaited = false;
	echo->is_known = true;
	echo->has_returned = true;
	echo->trip_ns = blx__mono_ns(env) - echo->asked_ns;
	echo->offset_ms =
		(int64_t)(wall_ms + echo->trip_ns / 2 / BLX__NS_PER_MS) - blx__wall_ms(env);
	echo->clock_ms = (int64_t)wall_ms - (int64_t)blx__mono_ms(env);
	blx__histogram_add(&echo->trips, echo->trip_ns);
}

void blx__echo_on_frame(struct peer *peer, const struct blx__frame *frame)
{
	struct blx__env *env = peer->peers->opts.env;
	uint8_t wall[8];
	struct blx__frame reply = {
		.kind = BLX__KIND_ECHO_REPLY, .id = frame->id, .payload = wall, .len = sizeof wall};

	if (frame->kind == BLX__KIND_ECHO_REPLY) {
		take_reply(env, &peer->echo, frame);
	} else if (peer->conn != NULL) {
		blx__store_u64(wall, (uint64_t)blx__wall_ms(env));
		(void)blx__conn_send(peer->conn, &reply); /* or one is missed */
	}
}

bool blx__echoes_time(const struct blx__peers *peers, uint64_t id, int64_t *ret_time_ms)
{
	const struct peer *peer = blx__peer_find(peers, id);

	if (peer == NULL || peer->conn == NULL) {
		return false;
	}
	*ret_time_ms = peer->echo.clock_ms + (int64_t)blx__mono_ms(peers->opts.env);
	return true;
}

/* ---- metrics ---- */

static void add_connected(const struct peer *peer, struct blx__metrics *out)
{
	blx__metric_value(out, BLX__LABELS("peer", peer->name), peer->conn != NULL);
}

static void add_silence(const struct peer *peer, struct blx__metrics *out)
{
	if (peer->conn != NULL) {
		blx__metric_value(out, BLX__LABELS("peer", peer->name),
			(int64_t)(blx__mono_ns(peer->peers->opts.env) -
				  blx__conn_heard_ns(peer->conn)));
	}
}

static void add_trips(const struct peer *peer, struct blx__metrics *out)
{
	blx__metric_buckets(out, BLX__LABELS("peer", peer->name), &peer->echo.trips);
}

static void add_offset(const struct peer *peer, struct blx__metrics *out)
{
	if (peer->echo.is_known && peer->conn != NULL) {
		blx__metric_value(out, BLX__LABELS("peer", peer->name),
			peer->echo.offset_ms * (int64_t)BLX__NS_PER_MS);
	}
}

/* The other clock was read at any time during the trip, and both are read in whole ms. */
static void add_error(const struct peer *peer, struct blx__metrics *out)
{
	if (peer->echo.is_known && peer->conn != NULL) {
		blx__metric_value(out, BLX__LABELS("peer", peer->name),
			(int64_t)(peer->echo.trip_ns / 2 + 2 * BLX__NS_PER_MS));
	}
}

static void add_each(const struct blx__peers *peers,
	void (*add)(const struct peer *peer, struct blx__metrics *out), struct blx__metrics *out)
{
	struct blx__list *link;

	blx__list_foreach (link, &peers->list) {
		if (peer_of(link)->is_member && !peer_of(link)->leaving) {
			add(peer_of(link), out);
		}
	}
}

void blx__echoes_metrics(const struct blx__peers *peers, struct blx__metrics *out)
{
	blx__metric_begin(
		out, BLX__GAUGE, "peer_connected", "1 if there is a connection, by peer.");
	add_each(peers, add_connected, out);
	blx__metric_begin(out, BLX__GAUGE, "peer_silence_seconds",
		"Time since bytes last arrived, by peer. Followers only ping each other, every 5 "
		"s.");
	add_each(peers, add_silence, out);
	blx__metric_begin(out, BLX__HISTOGRAM, "peer_round_trip_seconds",
		"Round trips to the loop of another member, by peer. Each scrape causes one.");
	add_each(peers, add_trips, out);
	blx__metric_begin(out, BLX__GAUGE, "peer_clock_offset_seconds",
		"How far the other wall clock was ahead at the previous scrape, by peer.");
	add_each(peers, add_offset, out);
	blx__metric_begin(out, BLX__GAUGE, "peer_clock_error_seconds",
		"Bound for the error of that offset, by peer.");
	add_each(peers, add_error, out);
}
