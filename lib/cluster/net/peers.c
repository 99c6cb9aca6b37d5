/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/peers.h"

#include "cluster/net/peers_impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdio.h>
#include <string.h>

/* ---- members ---- */

static void configure_one(struct blx__peers *peers, const struct blx__member *member)
{
	struct peer *peer = blx__peer_find(peers, member->id);

	if (member->id == peers->opts.identity->id) {
		return;
	}
	if (peer == NULL) {
		peer = blx__peer_create(peers, member->id);
	}
	if (peer == NULL) {
		return; /* out of memory: the next configuration change tries again */
	}
	if (member->name[0] != '\0') {
		memcpy(peer->name, member->name, sizeof peer->name);
	}
	(void)snprintf(peer->address, sizeof peer->address, "%s",
		peers->opts.cbs->address != NULL
			? peers->opts.cbs->address(member, peers->opts.data)
			: member->address);
	peer->is_voter = member->role == BLX__VOTER;
	if (!peer->is_member) {
		peer->is_member = true;
		peer->leaving = false;
		blx__peer_dial_first(peer);
	}
}

static void configure_all(struct blx__peers *peers, const struct blx__members *members)
{
	unsigned i;

	for (i = 0; i < members->count; i++) {
		if (members->list[i].id > peers->id_max) {
			peers->id_max = members->list[i].id;
		}
		configure_one(peers, &members->list[i]);
	}
}

void blx__peers_configure(struct blx__peers *peers, const struct blx__members *latest,
	const struct blx__members *committed)
{
	struct blx__list *link;
	struct blx__list *tmp;

	if (peers->closing || latest->count == 0) {
		return;
	}
	peers->configured = true;
	blx__list_foreach_safe (link, tmp, &peers->list) {
		struct peer *peer = peer_of(link);

		if (peer->id <= peers->id_max && !peer->leaving &&
			blx__members_find(latest, peer->id) == NULL &&
			blx__members_find(committed, peer->id) == NULL) {
			blx__peer_farewell(peer);
		}
	}
	configure_all(peers, committed);
	configure_all(peers, latest);
	blx__keyring_configure(
		&peers->keyring, latest, committed, peers->has_initial_keys ? 0 : peers->id_max);
	blx__list_foreach (link, &peers->list) {
		blx__peer_check_key(peer_of(link));
		blx__peer_tell_keys(peer_of(link));
	}
}

void blx__peers_adopt(
	struct blx__peers *peers, struct blx__conn *conn, const struct blx__hello *hello)
{
	struct peer *peer = blx__peer_find(peers, hello->id);

	peers->conns++;
	if (peer == NULL && !peers->closing) {
		peer = blx__peer_create(peers, hello->id);
	}
	if (peer == NULL) {
		blx__peers_drop(peers, &conn);
		return;
	}
	if (peer->name[0] == '\0') {
		(void)snprintf(peer->name, sizeof peer->name, "%s", hello->name);
	}
	blx__peer_adopt(peer, conn, hello);
}

/* ---- creation and end ---- */

static void on_closed_post(struct blx__post *post)
{
	struct blx__peers *peers = post->data;

	PRE(peers->conns == 0);

	blx__calls_tell(&peers->calls);
	peers->closed_cb(peers->closed_data);
}

int blx__peers_create(const struct blx__peers_opts *opts, struct blx__peers **ret_peers)
{
	struct blx__peers *peers = blx__calloc(1, sizeof *peers);

	if (peers == NULL) {
		return BLX_ENOMEM;
	}
	peers->opts = *opts;
	peers->redial_max_ms = BLX__REDIAL_MAX_MS;
	blx__list_init(&peers->list);
	blx__calls_init(&peers->calls, opts->env);
	blx__buf_init(&peers->scratch);
	blx__post_init(&peers->closed_post, on_closed_post, peers);
	*ret_peers = peers;
	return 0;
}

void blx__peers_close(struct blx__peers *peers, void (*cb)(void *data), void *data)
{
	struct blx__list *link;
	struct blx__list *tmp;

	PRE(!peers->closing);

	peers->closing = true;
	peers->calls.lost_code = BLX_ECANCELED;
	peers->closed_cb = cb;
	peers->closed_data = data;
	blx__list_foreach_safe (link, tmp, &peers->list) {
		blx__peer_destroy(peer_of(link));
	}
	blx__peers_check_closed(peers);
}

void blx__peers_destroy(struct blx__peers *peers)
{
	if (peers == NULL) {
		return;
	}
	PRE(peers->conns == 0); /* the callbacks of a connection use the peers */

	while (!blx__list_empty(&peers->list)) {
		/* Never started, so nothing is connected. */
		blx__peer_destroy(peer_of(peers->list.next));
	}
	blx__table_finish(&peers->by_id);
	blx__calls_finish(&peers->calls);
	blx__buf_finish(&peers->scratch);
	blx__free(peers);
}

/* ---- what is known of a member ---- */

bool blx__peers_connected(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->conn != NULL;
}

const char *blx__peers_dial_error(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->conn == NULL ? peer->dial_error : "";
}

bool blx__peers_has_stopped(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->has_stopped;
}

/* A member with another secret closes a plain connection without a refusal. */
bool blx__peers_is_displaced(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->conn == NULL && peer->dial_error[0] != '\0' &&
	       (peer->dial_code == BLX_EPERM || peer->dial_code == BLX_ECLUSTER ||
		       (peer->dial_code == BLX_OK && peer->dials_plain));
}

bool blx__peers_refused_by(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->refuses;
}

void blx__peers_note_refusal(struct blx__peers *peers, uint64_t id)
{
	struct peer *peer = blx__peer_find(peers, id);

	if (peer != NULL) {
		peer->refuses = true;
	}
}

bool blx__peers_is_leaving(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->leaving;
}

void blx__peers_idle(struct blx__peers *peers, bool idle)
{
	struct blx__list *link;

	peers->idle = idle;
	blx__list_foreach (link, &peers->list) {
		peer_of(link)->backoff_ms = idle ? BLX__REDIAL_IDLE_MS : BLX__REDIAL_MIN_MS;
	}
}

void blx__peers_set_redial(struct blx__peers *peers, uint32_t max_ms)
{
	uint32_t least_ms = BLX__REDIAL_MAX_MS / 4;

	PRE(max_ms <= BLX__REDIAL_MAX_MS);

	peers->redial_max_ms = max_ms > least_ms ? max_ms : least_ms;
}

uint32_t blx__peers_format(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->conn != NULL ? peer->format : 0;
}

bool blx__peers_lacks_scheduler(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return id == peers->opts.identity->id ? peers->opts.lacks_scheduler
					      : peer != NULL && peer->lacks_scheduler;
}

bool blx__peers_is_starting(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->conn != NULL && peer->is_starting;
}

uint64_t blx__peers_heard_ns(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL ? peer->heard_ns : 0;
}

/* ---- messages ---- */

size_t blx__peers_queued(const struct blx__peers *peers, uint64_t id)
{
	const struct peer *peer = blx__peer_find(peers, id);

	return peer != NULL && peer->conn != NULL ? blx__conn_queued(peer->conn) : 0;
}

int blx__peers_send_frame(struct blx__peers *peers, uint64_t id, const struct blx__frame *frame)
{
	struct peer *peer = blx__peer_find(peers, id);

	if (peer == NULL || peer->conn == NULL) {
		return BLX_ECONNECT;
	}
	return blx__conn_send(peer->conn, frame);
}

int blx__peers_send(
	struct blx__peers *peers, uint64_t id, uint16_t kind, const void *payload, size_t len)
{
	struct blx__frame frame = {.kind = kind, .payload = payload, .len = len};

	return blx__peers_send_frame(peers, id, &frame);
}

int blx__peers_reply(struct blx__peers *peers, uint64_t id, uint64_t call_id,
	const struct blx__response *response)
{
	struct peer *peer = blx__peer_find(peers, id);
	struct blx__buf *bytes = &peers->scratch;

	if (peer == NULL || peer->conn == NULL) {
		return BLX_ECONNECT;
	}
	blx__buf_reset(bytes);
	blx__response_put(bytes, response);
	return blx__buf_ok(bytes) ? blx__conn_send2(peer->conn, BLX__KIND_REPLY, call_id,
					    bytes->data, bytes->len, NULL, 0)
				  : BLX_ENOMEM;
}

int blx__peers_call(struct blx__peers *peers, uint64_t id, const struct blx__call_head *head,
	const void *body, size_t len, blx__peer_call_cb cb, void *data)
{
	struct blx__ask_peer ask = {.head = head, .body = body, .len = len, .cb = cb, .data = data};
	struct peer *peer = blx__peer_find(peers, id);

	if (peer == NULL || peer->conn == NULL) {
		return BLX_ECONNECT;
	}
	return blx__calls_begin(&peers->calls, &peer->calls, peer->conn, &ask);
}

void blx__peers_break(struct blx__peers *peers, uint64_t id, const char *why)
{
	struct peer *peer = blx__peer_find(peers, id);
	char text[160];

	if (peer == NULL || peer->conn == NULL) {
		return;
	}
	(void)snprintf(text, sizeof text, "its message %s; the connection is closed", why);
	blx__refusals_log(&peers->broken, blx__mono_ns(peers->opts.env), peers->opts.identity->name,
		peer->name, BLX_EPROTO, text);
	/* Dial slowly, because the member may send the same message again. */
	peer->backoff_ms = BLX__REDIAL_MAX_MS;
	blx__conn_close(peer->conn);
}

void blx__peers_note_no_group(struct blx__peers *peers, uint64_t id, uint64_t group)
{
	struct peer *peer = blx__peer_find(peers, id);
	char text[96];

	if (peer != NULL) {
		(void)snprintf(text, sizeof text, "it does not have group %llu: upgrade it",
			(unsigned long long)group);
		blx__refusals_log(&peers->broken, blx__mono_ns(peers->opts.env),
			peers->opts.identity->name, peer->name, BLX_EVERSION, text);
	}
}
