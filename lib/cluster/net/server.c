/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/server.h"

#include "cluster/net/server_impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/request/op.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* How long a joiner may stay connected. It asks again if a change of members takes longer. */
#define JOINER_LIFE_MS 10000

/* ---- connections ---- */

/* from: the name that the other side claims; empty: unknown. */
static void refusal_log(struct blx__server *server, const char *from, int code, const char *text)
{
	blx__refusals_log(&server->refusals, blx__mono_ns(server->opts.env),
		server->opts.identity->name, from, code, text);
}

static void on_life_over(struct blx__timer *timer)
{
	struct guest *guest = timer->data;

	if (guest->conn != NULL) {
		blx__conn_close(guest->conn);
	}
}

static void bound_joiner(struct guest *guest)
{
	PRE(guest->role == BLX__ROLE_JOINER);

	blx__conn_limit_in(guest->conn, BLX__FRAME_LEN_HELLO_MAX);
	if (blx__timer_start_ms(guest->server->opts.env, &guest->life, JOINER_LIFE_MS) != 0) {
		blx__conn_close(guest->conn);
	}
}

/* Stores the subject of the guest, and counts the connection. on_accept() has done this for local
 * guests. */
static int enter(struct guest *guest, uint8_t role, blx_error *refusal)
{
	if (guest->is_local) {
		return 0;
	}
	INVARIANT(guest->account == NULL); /* a connection is counted once */
	guest->subject = blx__guest_subject(guest, role);
	return blx__account_connect(
		&guest->server->accounts, &guest->subject, &guest->account, refusal);
}

static void on_guest_hello(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct guest *guest = data;
	const struct blx__server_opts *opts = &guest->server->opts;
	struct blx__hello own;
	blx_error refusal = BLX_ERROR_INIT;

	PRE(guest->role == 0); /* a connection says hello once */

	blx__server_plain_hello(opts, &own);
	blx__conn_far_end(conn, &guest->far_end);
	if (blx__guest_admit(guest, hello, &refusal) != 0 ||
		enter(guest, hello->role, &refusal) != 0) {
		refusal_log(guest->server, hello->name, refusal.code, refusal.message);
		guest->is_refused = true;
		blx__conn_refuse(conn, &own, &refusal);
		return;
	}
	guest->role = hello->role;
	if (hello->role != BLX__ROLE_JOINER) {
		blx__peers_own_hello(opts->peers, &own);
	}
	if (hello->role != BLX__ROLE_MEMBER) {
		blx__conn_limit(conn, BLX__CONN_QUEUE_CLIENT_MAX);
	}
	blx__conn_welcome(conn, &own);
	if (hello->role == BLX__ROLE_JOINER) {
		bound_joiner(guest);
	}
	if (hello->role == BLX__ROLE_MEMBER) {
		guest->conn = NULL;
		blx__peers_adopt(opts->peers, conn, hello);
		blx__guest_check(guest);
	}
}

/* Answers the calls under way. Otherwise a watch would continue at another member. */
static void lock_out(struct guest *guest, const char *why)
{
	struct blx__list *link;

	PRE(!guest->gives_way);

	blx__list_foreach (link, &guest->calls) {
		const struct call *call = blx__container_of(link, struct call, link);
		struct blx__response response = {.code = BLX_EPERM,
			.outcome = blx__op_is_write(call->request.op) ? BLX_OUTCOME_UNKNOWN
								      : BLX_OUTCOME_NONE,
			.message = why,
			.message_len = strlen(why)};

		blx__guest_reply(guest, call->id, &response);
	}
	refusal_log(guest->server, guest->client.name, BLX_EPERM, why);
	guest->gives_way = true;
	blx__conn_leave(guest->conn);
}

static void check_rules(struct guest *guest)
{
	if (blx__guest_has_lost_rules(guest)) {
		lock_out(guest, "the access rules were disabled");
	}
}

static void check_client(struct guest *guest)
{
	const struct blx__server_opts *opts = &guest->server->opts;
	struct blx__client_known now;
	int rv = opts->cbs->client(&guest->far_end, &now, opts->data);

	PRE(!guest->is_local);

	if (rv == BLX_EPERM || (rv == 0 && strcmp(now.name, guest->client.name) != 0)) {
		lock_out(guest, "the client was removed from the cluster");
	} else if (rv != 0) {
		guest->gives_way = true;
		blx__conn_close(guest->conn); /* another member gets its calls */
	} else {
		guest->client = now;
		guest->subject.needs_rules = !now.is_trusted;
		check_rules(guest);
	}
}

void blx__server_check_clients(struct blx__server *server)
{
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &server->guests) {
		struct guest *guest = blx__container_of(link, struct guest, link);

		if (guest->conn != NULL && !guest->gives_way && guest->role == BLX__ROLE_CLIENT) {
			(guest->is_local ? check_rules : check_client)(guest);
		}
	}
}

static void on_guest_input(struct blx__conn *conn, unsigned frames, size_t bytes, void *data)
{
	(void)conn;
	blx__guest_count_unread(data); /* the connection itself answers pings */
	blx__guest_count_input(data, frames, bytes);
}

static void on_guest_sent(struct blx__conn *conn, void *data)
{
	(void)conn;
	blx__guest_count_unread(data);
}

static void on_guest_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct guest *guest = data;

	(void)conn;
	if (why->code == BLX_EPROTO || why->code == BLX_ECORRUPT ||
		((why->code == BLX_EPERM || why->code == BLX_EVERSION) && !guest->is_refused)) {
		refusal_log(guest->server, "", why->code, why->message);
	}
	blx__guest_input_end(guest);
	blx__guest_give_place(guest);
	guest->conn = NULL;
	blx__guest_calls_end(guest);
}

static const struct blx__conn_cbs guest_cbs = {
	.on_hello = on_guest_hello,
	.on_frame = blx__guest_on_frame,
	.on_input = on_guest_input,
	.on_sent = on_guest_sent,
	.on_close = on_guest_close,
};

static struct guest *guest_create(struct blx__server *server, struct blx__stream *stream)
{
	struct guest *guest = blx__calloc(1, sizeof *guest);

	if (guest != NULL) {
		guest->server = server;
		server->opts.env->net->ops->far_end(stream, &guest->far_end);
		blx__list_init(&guest->calls);
		blx__list_init(&guest->waiting);
		blx__timer_init(&guest->life, on_life_over, guest);
	}
	return guest;
}

/* A user of this host is known at once, and counted before it says anything. */
static bool make_place(struct guest *guest, bool is_local)
{
	guest->is_local = is_local;
	if (!is_local) {
		return blx__guest_make_room(guest, 0);
	}
	guest->subject = blx__guest_subject(guest, BLX__ROLE_CLIENT);
	return blx__guest_take_place(guest);
}

static void on_accept(struct blx__listener *listener, struct blx__stream *stream, void *data)
{
	struct blx__server *server = data;
	struct blx__env *env = server->opts.env;
	struct guest *guest = server->closing ? NULL : guest_create(server, stream);

	if (guest == NULL || !make_place(guest, listener == server->local)) {
		refusal_log(server, "", BLX_EBUSY, "too many connections");
		env->net->ops->close(stream);
		blx__free(guest);
		return;
	}
	if (blx__conn_accept(env, stream, &guest_cbs, guest, &guest->conn) != 0) {
		blx__guest_give_place(guest);
		blx__free(guest);
		return;
	}
	blx__conn_set_secret(guest->conn, server->opts.secret);
	server->guests_count++;
	blx__list_push_back(&server->guests, &guest->link);
}

/* ---- creation and destruction ---- */

static void on_closed_post(struct blx__post *post)
{
	struct blx__server *server = post->data;

	PRE(server->guests_count == 0 && server->peer_calls_count == 0);

	server->closed_cb(server->closed_data);
}

int blx__server_create(const struct blx__server_opts *opts, struct blx__server **ret_server)
{
	struct blx__server *server = blx__calloc(1, sizeof *server);

	if (server == NULL) {
		return BLX_ENOMEM;
	}
	server->opts = *opts;
	blx__list_init(&server->guests);
	blx__list_init(&server->peer_calls);
	blx__list_init(&server->waiting);
	blx__timer_init(&server->turn_timer, blx__server_on_turn, server);
	blx__buf_init(&server->scratch);
	blx__post_init(&server->closed_post, on_closed_post, server);
	*ret_server = server;
	return 0;
}

/* Joiners have no known key, and get little (admit_joiner()). If this member may not know a client
 * yet, it refuses the client only after the handshake, so that the client tries again. */
static bool is_trusted(const struct blx__far_end *peer, void *data)
{
	const struct blx__server *server = data;
	const struct blx__server_opts *opts = &server->opts;
	struct blx__client_known client;

	switch (peer->protocol) {
	case BLX__PROTOCOL_PEER:
		return blx__peers_trust(opts->peers, peer);
	case BLX__PROTOCOL_CLIENT:
		return opts->cbs->client(peer, &client, opts->data) != BLX_EPERM;
	default:
		return true;
	}
}

int blx__server_listen(struct blx__server *server, blx_error *error)
{
	const struct blx__server_opts *opts = &server->opts;
	struct blx__net *net = opts->env->net;
	struct blx__trust trust = {
		.is_trusted = is_trusted, .data = server, .plain = opts->accepts_plain};
	char local[BLX__ADDRESS_LEN_MAX + 8];
	int rv;

	PRE(server->tcp == NULL);

	net->ops->set_trust(net, &trust);
	rv = net->ops->listen(net, opts->listen, on_accept, server, &server->tcp, error);
	if (rv != 0 || opts->socket_path == NULL) {
		return rv;
	}
	if (snprintf(local, sizeof local, "unix:%s", opts->socket_path) >= (int)sizeof local) {
		return blx__error_set(
			error, BLX_EINVAL, "listen at %s: the path is too long", opts->socket_path);
	}
	return net->ops->listen(net, local, on_accept, server, &server->local, error);
}

const char *blx__server_address(const struct blx__server *server)
{
	return server->tcp != NULL ? server->opts.env->net->ops->listener_address(server->tcp) : "";
}

static void listeners_close(struct blx__server *server)
{
	struct blx__net *net = server->opts.env->net;

	if (server->tcp != NULL) {
		net->ops->listener_close(server->tcp);
		server->tcp = NULL;
	}
	if (server->local != NULL) {
		net->ops->listener_close(server->local);
		server->local = NULL;
	}
}

void blx__server_close(struct blx__server *server, void (*cb)(void *data), void *data)
{
	struct blx__list *link;
	struct blx__list *tmp;

	PRE(!server->closing);

	server->closing = true;
	server->closed_cb = cb;
	server->closed_data = data;
	listeners_close(server);
	blx__list_foreach_safe (link, tmp, &server->guests) {
		struct guest *guest = blx__container_of(link, struct guest, link);

		if (guest->conn != NULL) {
			blx__conn_leave(guest->conn); /* after the last answers are sent */
		}
	}
	blx__server_check_closed(server);
}

void blx__server_cut(struct blx__server *server)
{
	struct blx__list *link;
	struct blx__list *tmp;

	PRE(server->closing);

	blx__list_foreach_safe (link, tmp, &server->guests) {
		struct guest *guest = blx__container_of(link, struct guest, link);

		if (guest->conn != NULL) {
			blx__conn_close(guest->conn);
		}
	}
}

void blx__server_destroy(struct blx__server *server)
{
	if (server == NULL) {
		return;
	}
	listeners_close(server);
	PRE(server->guests_count == 0);
	PRE(server->peer_calls_count == 0);
	PRE(server->locals_count == 0);
	PRE(server->told_count == 0);
	blx__timer_stop(server->opts.env, &server->turn_timer);
	blx__accounts_finish(&server->accounts);
	blx__buf_finish(&server->scratch);
	blx__freelist_finish(&server->freelist);
	blx__free(server);
}

uint64_t blx__server_limited(const struct blx__server *server)
{
	return server->limited;
}

void blx__server_metrics(const struct blx__server *server, struct blx__metrics *out)
{
	blx__metric_gauge(
		out, "connections", server->guests_count, "Connections of others than members.");
	blx__metric_counter(out, "calls_limited_total", server->limited,
		"Calls of clients that were refused for a limit, and never became requests.");
}
