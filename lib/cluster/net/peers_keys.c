/* SPDX-License-Identifier: Apache-2.0 */
/* Sends keys over the connections to the other members, and checks the keys of these
 * connections. */
#include "cluster/net/keyring_file.h"
#include "cluster/net/peers_impl.h"
#include "core/base/log.h"

#include <string.h>

/* A member that lags needs them to trust the leader. */
void blx__peer_tell_keys(struct peer *peer)
{
	struct blx__buf *bytes = &peer->peers->scratch;

	if (peer->conn == NULL || peer->peers->keyring.count == 0) {
		return;
	}
	blx__buf_reset(bytes);
	blx__keyring_put(bytes, &peer->peers->keyring);
	if (blx__buf_ok(bytes)) {
		/* If the queue is full, the keys are sent at the next change or connection. */
		(void)blx__conn_send2(
			peer->conn, BLX__KIND_KEYS, 0, bytes->data, bytes->len, NULL, 0);
	}
}

void blx__peer_hear_keys(struct peer *peer, const void *payload, size_t len)
{
	struct blx__peers *peers = peer->peers;
	struct blx__reader keys = blx__reader_of(payload, len);
	struct blx__reader own = keys;
	struct blx__list *link;

	peer->told = blx__keyring_told(&own, peers->opts.identity->id);
	if (!blx__peer_is_believed(peer)) {
		blx__keyring_hear_rumors(&peers->keyring, &keys, peers->id_max);
		return;
	}
	blx__keyring_hear(&peers->keyring, &keys, peers->id_max);
	blx__list_foreach (link, &peers->list) {
		if (peers->configured && !peer_of(link)->is_member) {
			blx__peer_check_key(peer_of(link)); /* a rumor may have let it in */
		}
	}
}

bool blx__peer_needs_key(const struct blx__peers *peers, uint64_t id)
{
	return peers->opts.secret == NULL && peers->opts.env->net->has_key &&
	       blx__keyring_of(&peers->keyring, id).count > 0;
}

static bool is_certified(const struct blx__far_end *far_end, const char *name)
{
	return far_end->name[0] != '\0' && strcmp(far_end->name, name) == 0;
}

bool blx__peer_is_proved(const struct blx__peers *peers, uint64_t id, const char *name,
	const struct blx__far_end *far_end)
{
	if (far_end->kind != BLX__FAR_KEY) {
		return !blx__peer_needs_key(peers, id);
	}
	return is_certified(far_end, name) || blx__keyring_has(&peers->keyring, id, &far_end->pin);
}

void blx__peer_check_key(struct peer *peer)
{
	struct blx__far_end far_end;

	if (peer->conn == NULL || peer->leaving) {
		return;
	}
	blx__conn_far_end(peer->conn, &far_end);
	if (!blx__peer_is_proved(peer->peers, peer->id, peer->name, &far_end)) {
		blx__log(BLX__LOG_INFO, "peers", "%s: connect to %s again, whose key has changed",
			peer->peers->opts.identity->name, peer->name);
		blx__conn_close(peer->conn);
	}
}

bool blx__peers_trust(const struct blx__peers *peers, const struct blx__far_end *far_end)
{
	return far_end->name[0] != '\0' || blx__keyring_knows(&peers->keyring, &far_end->pin);
}

int blx__peers_read_keys(struct blx__peers *peers, const char *dir, blx_error *error)
{
	int rv = blx__keyring_read(peers->opts.env->files, dir, &peers->keyring, error);

	peers->has_initial_keys = peers->keyring.newer_count > 0;
	return rv;
}

bool blx__peers_has_initial_keys(const struct blx__peers *peers)
{
	return peers->has_initial_keys;
}

void blx__peers_forget_initial_keys(struct blx__peers *peers)
{
	struct blx__list *link;

	peers->has_initial_keys = false;
	blx__keyring_forget(&peers->keyring, peers->id_max);
	blx__list_foreach (link, &peers->list) {
		blx__peer_check_key(peer_of(link));
	}
}

void blx__peers_put_keys(const struct blx__peers *peers, struct blx__buf *buf)
{
	if (peers->keyring.count > 0) {
		blx__keyring_put(buf, &peers->keyring);
	}
}

/* ---- the key of this member changes ---- */

uint64_t blx__peers_unaware(const struct blx__peers *peers, const struct blx__pin *own)
{
	struct blx__list *link;

	blx__list_foreach (link, &peers->list) {
		const struct peer *peer = peer_of(link);

		if (peer->is_member && (peer->conn == NULL || !blx__pins_have(&peer->told, own))) {
			return peer->id;
		}
	}
	return 0;
}

static bool has_shown_other(const struct peer *peer, const struct blx__pin *own)
{
	struct blx__far_end far_end;

	if (peer->conn == NULL) {
		return false;
	}
	blx__conn_far_end(peer->conn, &far_end);
	return far_end.kind == BLX__FAR_KEY && !blx__pin_equal(&far_end.own, own);
}

uint64_t blx__peers_shown_other(const struct blx__peers *peers, const struct blx__pin *own)
{
	struct blx__list *link;

	blx__list_foreach (link, &peers->list) {
		if (has_shown_other(peer_of(link), own)) {
			return peer_of(link)->id;
		}
	}
	return 0;
}

void blx__peers_renew(struct blx__peers *peers, uint64_t id)
{
	struct blx__list *link;

	blx__list_foreach (link, &peers->list) {
		if (peer_of(link)->id == id && peer_of(link)->conn != NULL) {
			blx__conn_close(peer_of(link)->conn);
		}
	}
}

void blx__peer_note_key(struct peer *peer)
{
	struct blx__far_end far_end;

	blx__conn_far_end(peer->conn, &far_end);
	peer->is_certified = is_certified(&far_end, peer->name);
	peer->certified_key = far_end.pin;
}

bool blx__peers_certified_key(const struct blx__peers *peers, uint64_t id, struct blx__pin *ret_pin)
{
	const struct peer *peer = blx__peer_find(peers, id);

	if (peer == NULL || !peer->is_certified) {
		return false;
	}
	*ret_pin = peer->certified_key;
	return true;
}
