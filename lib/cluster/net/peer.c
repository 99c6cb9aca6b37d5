/* SPDX-License-Identifier: Apache-2.0 */
/* One other member, and the connection to it. */
#include "cluster/net/peers_impl.h"
#include "core/base/assert.h"
#include "core/base/backoff.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <stdio.h>
#include <string.h>

/* A removed member keeps its connection for this long, so that it still gets its answers. One
 * of them is the answer to its own removal. */
#define FAREWELL_MS 1000

/* How long the member with the smaller id waits for the other to dial after a lost connection. The
 * other then dials at once, if it still runs. */
#define PATIENCE_LOST_MS 20

/* The same at other times. */
static uint32_t patience_ms(const struct peer *peer)
{
	const struct blx__peers *peers = peer->peers;

	return peers->opts.identity->id < peer->id ? peers->redial_max_ms * 2 / 5 : 0;
}

void blx__peers_own_hello(const struct blx__peers *peers, struct blx__hello *ret_hello)
{
	const struct blx__identity *identity = peers->opts.identity;
	bool is_starting = peers->opts.cbs->is_starting != NULL &&
			   peers->opts.cbs->is_starting(peers->opts.data);

	*ret_hello = (struct blx__hello){.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_MEMBER,
		.id = identity->id,
		.instance = identity->instance,
		.incarnation = peers->opts.incarnation,
		.format = blx__format(),
		.features = BLX__FEATURE_SEEN | (is_starting ? BLX__FEATURE_STARTING : 0) |
			    (peers->opts.lacks_scheduler ? BLX__FEATURE_NO_SCHEDULER : 0) |
			    (peers->opts.env->net->has_key ? BLX__FEATURE_ENCRYPTS : 0),
		.time_ms = peers->opts.cbs->time_ms(peers->opts.data)};
	memcpy(ret_hello->cluster_id, identity->cluster_id, sizeof ret_hello->cluster_id);
	(void)snprintf(ret_hello->name, sizeof ret_hello->name, "%s", identity->name);
}

/* ---- connections ---- */

static void dial_later(struct peer *peer, uint32_t delay_ms)
{
	struct blx__peers *peers = peer->peers;

	if (!peers->closing && peer->is_member && peer->conn == NULL && peer->dial == NULL) {
		/* Without memory for the timer, the next configuration change dials. */
		(void)blx__timer_start_ms(peers->opts.env, &peer->timer, delay_ms);
	}
}

static void dial_again(struct peer *peer)
{
	struct blx__peers *peers = peer->peers;
	uint32_t jitter;

	PRE(peer->backoff_ms > 0); /* or it would dial without a pause */

	if (peers->idle) {
		peer->backoff_ms = BLX__REDIAL_IDLE_MS;
	}
	jitter = (uint32_t)(blx__random_u64(peers->opts.env) % (peer->backoff_ms + 1));

	dial_later(peer, peer->backoff_ms / 2 + jitter + patience_ms(peer));
	(void)blx__backoff_next(&peer->backoff_ms, peers->redial_max_ms);
}

/* Returns whether the far end closed a connection that had stood for a while. If it closes each one
 * soon, dials must become rare. */
static bool is_worth_a_dial(const struct peer *peer, const blx_error *why)
{
	const struct blx__peers *peers = peer->peers;

	return (why->code == BLX_OK || why->code == BLX_ECONNECT) && !peers->idle &&
	       blx__mono_ns(peers->opts.env) - peer->made_ns > BLX__REDIAL_MIN_MS * BLX__NS_PER_MS;
}

/* Callbacks for connections without a peer. They are only counted until they are closed. */
static void on_dropped_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct blx__peers *peers = data;

	(void)conn;
	(void)why;
	INVARIANT(peers->conns > 0);
	peers->conns--;
	blx__peers_check_closed(peers);
}

static void on_dropped_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	(void)conn;
	(void)frame;
	(void)data;
}

static void on_dropped_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	(void)hello;
	(void)data;
	blx__conn_close(conn);
}

static const struct blx__conn_cbs dropped_cbs = {
	.on_hello = on_dropped_open,
	.on_open = on_dropped_open,
	.on_frame = on_dropped_frame,
	.on_close = on_dropped_close,
};

void blx__peers_drop(struct blx__peers *peers, struct blx__conn **conn)
{
	if (*conn != NULL) {
		blx__conn_set_cbs(*conn, &dropped_cbs, peers);
		blx__conn_close(*conn);
		*conn = NULL;
	}
}

static void link_lost(struct peer *peer)
{
	struct blx__peers *peers = peer->peers;

	PRE(peer->conn != NULL); /* each link that is lost was made */

	peer->conn = NULL;
	blx__quality_on_lost(peer);
	blx__calls_lose(&peers->calls, &peer->calls);
	peers->opts.cbs->on_link(peer->id, false, peers->opts.data);
}

static void on_conn_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct peer *peer = data;
	struct blx__peers *peers = peer->peers;

	PRE(!peer->unproven); /* a wiped member could vote twice */

	(void)conn;
	peer->heard_ns = blx__mono_ns(peers->opts.env);
	if (frame->kind == BLX__KIND_REPLY) {
		blx__calls_on_reply(&peers->calls, &peer->calls, frame);
	} else if (frame->kind == BLX__KIND_KEYS) {
		blx__peer_hear_keys(peer, frame->payload, frame->len);
	} else if (frame->kind == BLX__KIND_KNOWN) {
		blx__peer_hear_known(peer, frame->payload, frame->len);
	} else if (frame->kind == BLX__KIND_ECHO || frame->kind == BLX__KIND_ECHO_REPLY) {
		blx__echo_on_frame(peer, frame);
	} else {
		peers->opts.cbs->on_frame(peer->id, frame, peers->opts.data);
	}
}

/* Logs only the first failure of each kind until a connection succeeds. Dialing continues. */
static void dial_failed(struct peer *peer, const blx_error *why)
{
	bool is_plain = why->code == BLX_OK || why->code == BLX_ECONNECT ||
			why->code == BLX_ECANCELED || why->code == BLX_EBUSY ||
			why->code == BLX_ETIMEOUT;

	peer->refuses = peer->refuses || why->code == BLX_ENOTMEMBER;
	if (!peer->peers->opts.loopback_only) {
		/* While the cluster changes to encryption, the member may accept only the other
		 * kind of connection. */
		peer->encrypts = peer->dials_plain;
		peer->lacks_key = why->code == BLX_ENOTMEMBER && !peer->dials_plain;
	}
	(void)snprintf(peer->dial_error, sizeof peer->dial_error, "%s", why->message);
	if (why->code != peer->dial_code) {
		blx__log(is_plain ? BLX__LOG_DEBUG : BLX__LOG_WARN, "peers",
			"%s: dial %s at %s: %s", peer->peers->opts.identity->name, peer->name,
			peer->address, why->message);
		peer->dial_code = why->code;
	}
}

static void on_conn_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct peer *peer = data;
	struct blx__peers *peers = peer->peers;
	bool was_open = peer->conn == conn;
	bool at_once = was_open && is_worth_a_dial(peer, why);

	INVARIANT(peers->conns > 0);
	peers->conns--;
	INVARIANT(was_open || peer->dial == conn);
	if (!was_open) {
		dial_failed(peer, why);
	}
	if (peer->dial == conn) {
		peer->dial = NULL;
	}
	if (was_open) {
		link_lost(peer);
	}
	if (at_once) {
		dial_later(peer, peers->opts.identity->id < peer->id ? PATIENCE_LOST_MS : 0);
	} else {
		dial_again(peer);
	}
	if (blx__conn_found_nobody(conn)) {
		peer->has_stopped = peer->conn == NULL;
		peers->opts.cbs->on_gone(peer->id, peers->opts.data);
	}
	blx__peers_check_closed(peers);
}

static void on_conn_open(struct blx__conn *conn, const struct blx__hello *hello, void *data);

static const struct blx__conn_cbs conn_cbs = {
	.on_open = on_conn_open,
	.on_frame = on_conn_frame,
	.on_close = on_conn_close,
};

static void link_made(struct peer *peer, struct blx__conn *conn, const struct blx__hello *hello)
{
	struct blx__peers *peers = peer->peers;
	struct blx__conn *old = peer->conn;

	if (peer->incarnation != 0 && peer->incarnation != hello->incarnation) {
		peers->opts.cbs->on_gone(peer->id, peers->opts.data);
	}
	peer->instance = hello->instance;
	peer->incarnation = hello->incarnation;
	peer->format = hello->format;
	peer->lacks_scheduler = (hello->features & BLX__FEATURE_NO_SCHEDULER) != 0;
	peer->is_starting = (hello->features & BLX__FEATURE_STARTING) != 0;
	peer->encrypts = (hello->features & BLX__FEATURE_ENCRYPTS) != 0;
	peer->dial_code = 0;
	peer->dial_error[0] = '\0';
	peer->refuses = false;
	peer->has_stopped = false;
	peer->told.count = 0;
	if (old != NULL) {
		link_lost(peer);
		blx__peers_drop(peers, &old);
	}
	INVARIANT(peer->conn == NULL); /* each pair of members shares one */
	peer->conn = conn;
	blx__peer_note_key(peer);
	blx__trip_begin(peer);
	peer->backoff_ms = BLX__REDIAL_MIN_MS;
	peer->asked_ns = 0;
	peer->made_ns = blx__mono_ns(peers->opts.env);
	peer->heard_ns = peer->made_ns;
	peer->echo.is_awaited = peer->echo.has_returned = false;
	peer->echo.clock_ms = hello->time_ms < 0                  ? 0
			      : hello->time_ms < BLX__TIME_MAX_MS ? hello->time_ms
								  : BLX__TIME_MAX_MS;
	peer->echo.clock_ms -= (int64_t)(peer->made_ns / BLX__NS_PER_MS);
	blx__timer_stop(peers->opts.env, &peer->timer);
	blx__peer_prove(peer);
	blx__peer_tell_keys(peer);
	peers->opts.cbs->on_link(peer->id, true, peers->opts.data);
}

/* Checks which member answered at the address. */
static int dialled_check(struct peer *peer, const struct blx__hello *hello, blx_error *error)
{
	const struct blx__identity *own = peer->peers->opts.identity;

	if (memcmp(hello->cluster_id, own->cluster_id, sizeof own->cluster_id) != 0) {
		return blx__error_set(
			error, BLX_ECLUSTER, "%s of another cluster answers", hello->name);
	}
	if (hello->role != BLX__ROLE_MEMBER || hello->id != peer->id) {
		return blx__error_set(error, BLX_EPERM, "another member answers: %s", hello->name);
	}
	if (blx__peers_check_format(peer->peers, hello, error) != 0) {
		return BLX_EVERSION;
	}
	return blx__peer_check_identity(peer, hello, error);
}

static bool can_encrypt(const struct peer *peer, const struct blx__hello *hello)
{
	const struct blx__peers *peers = peer->peers;

	return peers->opts.env->net->has_key && (hello->features & BLX__FEATURE_ENCRYPTS) != 0 &&
	       (blx__keyring_of(&peers->keyring, peer->id).count > 0 ||
		       peers->opts.env->net->has_ca);
}

static void on_conn_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct peer *peer = data;
	struct blx__peers *peers = peer->peers;
	blx_error why = BLX_ERROR_INIT;

	if (dialled_check(peer, hello, &why) != 0) {
		dial_failed(peer, &why);
		blx__peers_drop(peers, &peer->dial); /* its close would replace the reason */
		dial_again(peer);
		return;
	}
	if (peer->conn != NULL && peer->id > peers->opts.identity->id) {
		blx__conn_close(conn); /* the other member's connection is kept */
		return;
	}
	if (peer->dials_plain && !peer->lacks_key && can_encrypt(peer, hello)) {
		blx__conn_close(conn); /* so the next attempt is encrypted */
		return;
	}
	INVARIANT(peer->dial == conn);
	peer->dial = NULL; /* becomes peer->conn */
	link_made(peer, conn, hello);
}

/* Returns whether the connection to the member must be encrypted, and the channel for it. While
 * plain connections are allowed, members change to encryption one by one, so only connections to
 * members that support it are encrypted. */
static bool channel_of(const struct peer *peer, struct blx__channel *ret_channel)
{
	const struct blx__peers_opts *opts = &peer->peers->opts;

	*ret_channel = (struct blx__channel){.protocol = BLX__PROTOCOL_PEER,
		.pins = blx__keyring_of(&peer->peers->keyring, peer->id)};
	(void)snprintf(ret_channel->name, sizeof ret_channel->name, "%s", peer->name);
	return opts->env->net->has_key && (ret_channel->pins.count > 0 || opts->env->net->has_ca) &&
	       (opts->loopback_only || peer->encrypts ||
		       blx__peer_needs_key(peer->peers, peer->id));
}

/* Fails at once for the reasons of blx__conn_connect(), and if only a plain connection to another
 * host is possible. */
static int dial(struct peer *peer, blx_error *error)
{
	struct blx__peers *peers = peer->peers;
	struct blx__channel channel;
	struct blx__hello hello;
	struct blx__dial dial = {
		.address = peer->address, .hello = &hello, .secret = peers->opts.secret};

	peer->dials_plain = !channel_of(peer, &channel);
	if (!peer->dials_plain) {
		dial.channel = &channel;
		dial.secret = NULL;
	} else if (peers->opts.loopback_only && !blx__address_is_loopback(peer->address)) {
		return blx__error_set(error, BLX_EPERM,
			"connect to %.300s: not a loopback address, and %s; allow plain "
			"connections "
			"with --insecure-transport if the network is yours alone",
			peer->address,
			peers->opts.env->net->has_key ? "the key of that member is not known"
						      : "this member has no key to encrypt with");
	}
	blx__peers_own_hello(peers, &hello);
	return blx__conn_connect(peers->opts.env, &dial, &conn_cbs, peer, &peer->dial, error);
}

static void on_dial_timer(struct blx__timer *timer)
{
	struct peer *peer = timer->data;
	struct blx__peers *peers = peer->peers;
	blx_error error = BLX_ERROR_INIT;

	if (peer->leaving) {
		blx__peer_destroy(peer);
		return;
	}
	if (peer->conn != NULL || peer->dial != NULL || peers->closing ||
		peer->address[0] == '\0') {
		return;
	}
	if (dial(peer, &error) != 0) {
		dial_failed(peer, &error);
		dial_again(peer);
		return;
	}
	peers->conns++;
}

/* ---- creation and end ---- */

struct peer *blx__peer_create(struct blx__peers *peers, uint64_t id)
{
	struct peer *peer = blx__calloc(1, sizeof *peer);

	PRE(id != peers->opts.identity->id);
	PRE(blx__peer_find(peers, id) == NULL);
	PRE(!peers->closing); /* nobody would close its connection */

	if (peer == NULL) {
		return NULL;
	}
	peer->peers = peers;
	peer->id = id;
	peer->instance = blx__peers_instance(peers, id);
	peer->backoff_ms = BLX__REDIAL_MIN_MS;
	blx__list_init(&peer->calls);
	blx__timer_init(&peer->timer, on_dial_timer, peer);
	if (blx__table_add(&peers->by_id, &peer->by_id, id) != 0) {
		blx__free(peer);
		return NULL;
	}
	blx__list_push_back(&peers->list, &peer->link);
	return peer;
}

void blx__peer_destroy(struct peer *peer)
{
	struct blx__peers *peers = peer->peers;
	struct blx__conn *conn = peer->conn;

	blx__timer_stop(peers->opts.env, &peer->timer);
	if (conn != NULL) {
		link_lost(peer);
		blx__peers_drop(peers, &conn);
	}
	blx__peers_drop(peers, &peer->dial);
	blx__quality_finish(peer);
	INVARIANT(blx__list_empty(&peer->calls)); /* they ended with their connection */
	blx__list_remove(&peer->link);
	blx__table_remove(&peers->by_id, &peer->by_id);
	blx__free(peer);
}

void blx__peer_farewell(struct peer *peer)
{
	struct blx__env *env = peer->peers->opts.env;

	PRE(!peer->leaving);

	peer->is_member = false;
	peer->leaving = true;
	blx__peers_drop(peer->peers, &peer->dial);
	if (blx__timer_start_ms(env, &peer->timer, FAREWELL_MS) != 0) {
		blx__peer_destroy(peer);
	}
}

void blx__peer_dial_first(struct peer *peer)
{
	const struct blx__known *known = peer->peers->opts.known;
	bool has_met = known != NULL && blx__known_instance(known, peer->id) != 0;
	uint32_t delay_ms = patience_ms(peer);

	/* The dials of the other have become rare while this member was down. */
	dial_later(peer, delay_ms > 0 && has_met ? PATIENCE_LOST_MS : delay_ms);
}

void blx__peer_adopt(struct peer *peer, struct blx__conn *conn, const struct blx__hello *hello)
{
	blx__conn_set_cbs(conn, &conn_cbs, peer);
	link_made(peer, conn, hello);
}
