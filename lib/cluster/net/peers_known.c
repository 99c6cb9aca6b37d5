/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records the data directories of the other members (known.h). A member may never have met a
 * directory that is lost by now, so members send each other their records. They do so before any
 * entry on the same connection, so a member that joins has them before it has an address to dial.
 */
#include "cluster/net/peers_impl.h"
#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/log.h"

/* about NULL: all members. */
static void tell(struct peer *peer, const struct peer *about)
{
	struct blx__peers *peers = peer->peers;
	struct blx__buf *bytes = &peers->scratch;
	struct blx__list *link;

	if (peer->conn == NULL || peer->format < BLX__FORMAT_KNOWN) {
		return;
	}
	blx__buf_reset(bytes);
	blx__list_foreach (link, &peers->list) {
		const struct peer *other = peer_of(link);

		if (other != peer && other->is_member && other->instance != 0 &&
			(about == NULL || other == about)) {
			blx__put_u64(bytes, other->id);
			blx__put_u64(bytes, other->instance);
		}
	}
	if (!blx__buf_ok(bytes) ||
		(bytes->len > 0 && blx__conn_send2(peer->conn, BLX__KIND_KNOWN, 0, bytes->data,
					   bytes->len, NULL, 0) != 0)) {
		blx__conn_close(peer->conn); /* the member connects again, and gets all records */
	}
}

/* The member's instance was saved, or could not be. Then continues to read from it, or closes
 * the connection. */
static void on_known(uint64_t id, int status, void *data)
{
	struct blx__peers *peers = data;
	struct peer *peer = blx__peer_find(peers, id);

	if (status != 0) {
		blx__log(BLX__LOG_ERROR, "peers", "%s: remember member %llu: %s",
			peers->opts.identity->name, (unsigned long long)id, blx_strerror(status));
	}
	if (peer == NULL) {
		return;
	}
	peer->unproven = false;
	if (status != 0) {
		peer->instance = 0;
	}
	if (peer->conn == NULL) {
		return;
	}
	if (status != 0) {
		blx__conn_close(peer->conn);
	} else {
		blx__conn_pause(peer->conn, false);
	}
}

void blx__peer_prove(struct peer *peer)
{
	struct blx__peers *peers = peer->peers;
	struct blx__known *known = peers->opts.known;
	struct blx__list *link;

	PRE(peer->conn != NULL);
	PRE(peer->instance != 0); /* instance_check() has refused the others */

	if (known == NULL) {
		return;
	}
	if (blx__known_instance(known, peer->id) == 0) {
		if (blx__known_add(known, peer->id, peer->instance, on_known, peers) != 0) {
			blx__conn_close(peer->conn); /* out of memory; the member connects again */
			return;
		}
		blx__list_foreach (link, &peers->list) {
			tell(peer_of(link), peer);
		}
	}
	tell(peer, NULL);
	peer->unproven = !blx__known_is_durable(known, peer->id);
	if (peer->unproven) {
		blx__conn_pause(peer->conn, true);
	}
}

/* Neither directory has all votes and entries of the member. */
static void distrust(struct peer *peer)
{
	peer->is_forked = true;
	if (peer->conn != NULL) {
		blx__conn_close(peer->conn);
	}
}

static int adopt(struct blx__peers *peers, uint64_t id, uint64_t instance)
{
	struct peer *peer = blx__peer_find(peers, id);
	uint64_t first = blx__peers_instance(peers, id);
	int rv = 0;

	if (id == peers->opts.identity->id || instance == 0) {
		return 0;
	}
	if (first == 0) {
		rv = blx__known_add(peers->opts.known, id, instance, on_known, peers);
		if (rv == 0 && peer != NULL) {
			peer->instance = instance;
		}
	} else if (first != instance && peer != NULL) {
		distrust(peer);
	}
	return rv;
}

void blx__peer_hear_known(struct peer *peer, const void *payload, size_t len)
{
	struct blx__peers *peers = peer->peers;
	struct blx__reader reader = blx__reader_of(payload, len);

	/* A false record would shut a member out. */
	if (peers->opts.known == NULL || !blx__peer_is_believed(peer)) {
		return;
	}
	for (unsigned i = 0; i < BLX__MEMBERS_MAX; i++) {
		uint64_t id = blx__get_u64(&reader);
		uint64_t instance = blx__get_u64(&reader);

		if (!blx__reader_ok(&reader)) {
			return;
		}
		if (adopt(peers, id, instance) == BLX_ENOMEM) {
			blx__conn_close(peer->conn); /* the member connects and sends them again */
			return;
		}
	}
}

uint64_t blx__peers_instance(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	if (peer != NULL) {
		return peer->instance;
	}
	return peers->opts.known != NULL ? blx__known_instance(peers->opts.known, id) : 0;
}
