/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/quality.h"

#include "cluster/net/peers_impl.h"
#include "core/base/assert.h"

/* ---- black holes ---- */

static bool has_black_hole(const struct blx__quality *quality)
{
	return quality->drops == BLX__QUALITY_DROPS_MIN;
}

static void on_probe_gone(const struct blx__mtu_result *result, void *data)
{
	struct blx__peers *peers = data;

	(void)result;
	INVARIANT(peers->conns > 0);
	peers->conns--;
	blx__peers_check_closed(peers);
}

static void on_probe(const struct blx__mtu_result *result, void *data)
{
	struct peer *peer = data;
	struct blx__quality *quality = &peer->quality;

	quality->probe = NULL;
	if (result->outcome == BLX__MTU_DROPPED) {
		quality->dropped = *result;
		quality->drops += !has_black_hole(quality);
	} else if (result->outcome == BLX__MTU_NO_HOLE) {
		quality->drops = 0;
	}
	on_probe_gone(result, peer->peers);
}

/* Loopback has no path that could drop a packet. */
static bool may_probe(const struct peer *peer)
{
	return !peer->peers->idle && peer->address[0] != '\0' &&
	       !blx__address_is_loopback(peer->address);
}

static bool expects_tls(const struct peer *peer)
{
	const struct blx__peers_opts *opts = &peer->peers->opts;

	return opts->env->net->has_key && (opts->loopback_only || peer->encrypts);
}

static void plan_probe(struct peer *peer, uint64_t now_ns)
{
	struct blx__peers *peers = peer->peers;
	uint64_t period_ns = peers->by_id.count * BLX__QUALITY_PROBE_MS * BLX__NS_PER_MS;

	PRE(period_ns > 0);

	peer->quality.probe_due_ns =
		now_ns + period_ns / 2 + blx__random_u64(peers->opts.env) % period_ns;
}

static void probe_if_due(struct peer *peer, uint64_t now_ns)
{
	struct blx__peers *peers = peer->peers;
	struct blx__quality *quality = &peer->quality;

	if (!may_probe(peer)) {
		quality->drops = 0;
		return;
	}
	if (quality->probe_due_ns == 0) {
		plan_probe(peer, now_ns);
	}
	if (quality->probe == NULL &&
		(quality->is_stalled || quality->drops > 0 || now_ns >= quality->probe_due_ns) &&
		blx__mtu_probe_start(peers->opts.env, peer->address, expects_tls(peer), on_probe,
			peer, &quality->probe) == 0) {
		peers->conns++;
		plan_probe(peer, now_ns);
	}
}

/* ---- each peer ---- */

static void sample(struct peer *peer, uint64_t now_ns)
{
	struct blx__quality *quality = &peer->quality;
	struct blx__stream_stats stats;
	bool is_known = peer->conn != NULL && blx__conn_stats(peer->conn, &stats);

	quality->sample_due_ns = now_ns + BLX__LOSS_SAMPLE_NS;
	quality->is_stalled = is_known && stats.is_stalled;
	blx__loss_sample(&quality->loss, now_ns, is_known ? &stats : NULL);
	probe_if_due(peer, now_ns);
}

void blx__quality_tick(struct blx__peers *peers)
{
	uint64_t now_ns = blx__mono_ns(peers->opts.env);
	struct blx__list *link;

	if (peers->closing || peers->opts.env->net->ops->stats == NULL) {
		return;
	}
	blx__list_foreach (link, &peers->list) {
		struct peer *peer = peer_of(link);

		if (peer->is_member && now_ns >= peer->quality.sample_due_ns) {
			sample(peer, now_ns);
		}
		if (peer->is_member && peer->conn != NULL && !peer->quality.is_stalled &&
			blx__loss_is_suspected(&peer->quality.loss)) {
			blx__conn_ping(peer->conn);
		}
	}
}

void blx__quality_on_lost(struct peer *peer)
{
	blx__loss_reconnect(&peer->quality.loss);
	peer->quality.probe_due_ns = blx__mono_ns(peer->peers->opts.env);
}

void blx__quality_finish(struct peer *peer)
{
	if (peer->quality.probe != NULL) {
		blx__mtu_probe_cancel(peer->quality.probe, on_probe_gone, peer->peers);
		peer->quality.probe = NULL;
	}
}

struct blx__link_fault blx__quality_fault(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	if (peer == NULL || !peer->is_member) {
		return (struct blx__link_fault){0};
	}
	if (has_black_hole(&peer->quality)) {
		return (struct blx__link_fault){.dropped_bytes = peer->quality.dropped.packet_bytes,
			.is_ipv6 = peer->quality.dropped.is_ipv6};
	}
	return (struct blx__link_fault){.loss_percent = blx__loss_percent(&peer->quality.loss)};
}

bool blx__quality_is_lossy(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && (blx__loss_is_failing(&peer->quality.loss) ||
				       blx__loss_percent(&peer->quality.loss) != 0);
}

/* ---- metrics ---- */

static void add_totals(const struct blx__peers *peers, bool retransmitted, struct blx__metrics *out)
{
	struct blx__list *link;

	blx__list_foreach (link, &peers->list) {
		const struct peer *peer = peer_of(link);
		const struct blx__loss *loss = &peer->quality.loss;

		if (peer->is_member) {
			blx__metric_value(out, BLX__LABELS("peer", peer->name),
				(int64_t)(retransmitted ? loss->retransmitted_total
							: loss->sent_total));
		}
	}
}

void blx__quality_metrics(const struct blx__peers *peers, struct blx__metrics *out)
{
	blx__metric_begin(out, BLX__COUNTER, "peer_sent_packets_total",
		"TCP segments with data that were sent, by peer.");
	add_totals(peers, false, out);
	blx__metric_begin(out, BLX__COUNTER, "peer_retransmitted_packets_total",
		"Those of them that TCP sent again, on connections that then went on, by peer.");
	add_totals(peers, true, out);
}
