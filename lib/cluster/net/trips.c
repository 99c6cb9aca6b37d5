/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/trips.h"

#include "cluster/net/peers_impl.h"

/* A figure is used for this long, so that a message costs no system call. */
#define KEPT_NS (2 * BLX__NS_PER_S)

static uint64_t trip_of(struct peer *peer)
{
	struct blx__trip *trip = &peer->trip;
	uint64_t now = blx__mono_ns(peer->peers->opts.env);

	if (peer->conn == NULL) {
		return 0;
	}
	if (now >= trip->due_ns) {
		trip->due_ns = now + KEPT_NS;
		trip->ns = blx__conn_trip_ns(peer->conn);
	}
	if (trip->ns >= BLX__FAR_NS && !trip->is_tuned) {
		trip->is_tuned = true;
		blx__conn_tune_far(peer->conn);
	}
	return trip->ns;
}

void blx__trip_begin(struct peer *peer)
{
	peer->trip = (struct blx__trip){0};
	(void)trip_of(peer);
}

uint64_t blx__trip_ns(struct blx__peers *peers, uint64_t id)
{
	struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL ? trip_of(peer) : 0;
}

uint64_t blx__trip_far_ns(struct blx__peers *peers, uint64_t id)
{
	uint64_t ns = blx__trip_ns(peers, id);

	return ns >= BLX__FAR_NS ? ns : 0;
}

void blx__trips_metrics(struct blx__peers *peers, struct blx__metrics *out)
{
	struct blx__list *link;

	blx__metric_begin(out, BLX__GAUGE, "peer_distance_seconds",
		"The shortest round trip of the network in the last minutes, by peer.");
	blx__list_foreach (link, &peers->list) {
		struct peer *peer = peer_of(link);

		if (peer->is_member && peer->conn != NULL) {
			blx__metric_value(
				out, BLX__LABELS("peer", peer->name), (int64_t)trip_of(peer));
		}
	}
}
