/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/agentd/server.h"

#include "core/base/assert.h"
#include "core/base/list.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/stream.h"
#include "core/rpc/conn.h"
#include "systemd/agentd/message.h"

/* Maximum number of connections, most of which have not said hello or were refused. */
#define GUESTS_MAX 16

struct guest {
	struct blx__list link;
	struct blx__agentd_server *server;
	struct blx__conn *conn;              /* NULL: gone */
	struct blx__agentd_session *session; /* owned; NULL: not admitted */
};

struct blx__agentd_server {
	struct blx__agentd_opts opts;
	struct blx__listener *listener;
	struct blx__list guests;
	unsigned guests_count;
	struct blx__post closed;
	void (*close_cb)(void *data); /* NULL: open */
	void *close_data;
};

/* ---- the end of a guest --------------------------------------------------------- */

static void maybe_closed(struct blx__agentd_server *server)
{
	if (server->close_cb != NULL && server->guests_count == 0) {
		blx__env_post(server->opts.env, &server->closed);
	}
}

static void guest_free(void *data)
{
	struct guest *guest = data;
	struct blx__agentd_server *server = guest->server;

	INVARIANT(server->guests_count > 0);
	server->guests_count--;
	blx__list_remove(&guest->link);
	blx__free(guest);
	maybe_closed(server);
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct guest *guest = data;

	(void)conn;
	guest->conn = NULL;
	if (guest->session == NULL) {
		blx__log(BLX__LOG_WARN, "agentd", "not admitted: %s", why->message);
		guest_free(guest);
		return;
	}
	blx__log(BLX__LOG_INFO, "agentd", "disconnected: %s", why->message);
	blx__agentd_session_end(guest->session, guest_free, guest);
}

/* ---- admission ------------------------------------------------------------------ */

static bool has_member(const struct blx__agentd_server *server)
{
	struct blx__list *at;

	blx__list_foreach (at, &server->guests) {
		const struct guest *guest = blx__container_of(at, struct guest, link);

		if (guest->session != NULL && guest->conn != NULL) {
			return true;
		}
	}
	return false;
}

static int check(const struct guest *guest, const struct blx__hello *hello, blx_error *error)
{
	const struct blx__agentd_opts *opts = &guest->server->opts;
	struct blx__far_end member;

	blx__conn_far_end(guest->conn, &member);
	if (member.kind != BLX__FAR_USER || (member.uid != 0 && member.uid != opts->uid)) {
		return blx__error_set(error, BLX_EPERM,
			"blixard-agentd admits only root and user %u: run the member as that user",
			(unsigned)opts->uid);
	}
	if (hello->role != BLX__ROLE_HOST) {
		return blx__error_set(error, BLX_EPROTO,
			"this socket of blixard-agentd is for members only: connect to the socket "
			"of a member");
	}
	if (hello->format != BLX__AGENTD_VERSION) {
		return blx__error_set(error, BLX_EVERSION,
			"blixard-agentd has another version than the member: restart the older "
			"one");
	}
	if (has_member(guest->server)) {
		return blx__error_set(
			error, BLX_EBUSY, "blixard-agentd serves another member of this host");
	}
	return 0;
}

static void on_hello(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	static const struct blx__hello own = {.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_HOST,
		.format = BLX__AGENTD_VERSION,
		.features = BLX__AGENTD_USERS | BLX__AGENTD_AUDITS | BLX__AGENTD_LISTS |
			    BLX__AGENTD_GATES | BLX__AGENTD_FILES | BLX__AGENTD_INPUTS |
			    BLX__AGENTD_LONG_COMMANDS | BLX__AGENTD_PARTS | BLX__AGENTD_LIMITS |
			    BLX__AGENTD_FENCE_AGENTS | BLX__AGENTD_RULES | BLX__AGENTD_COPIES |
			    BLX__AGENTD_HOLDERS | BLX__AGENTD_STOPS | BLX__AGENTD_BINDS |
			    BLX__AGENTD_PRIVILEGES | BLX__AGENTD_DISKS};
	struct guest *guest = data;
	const struct blx__agentd_opts *opts = &guest->server->opts;
	blx_error error = BLX_ERROR_INIT;

	PRE(guest->session == NULL);

	if (check(guest, hello, &error) != 0 || blx__agentd_session_create(opts->env, opts->open,
							opts->data, &guest->session, &error) != 0) {
		blx__conn_refuse(conn, &own, &error);
		return;
	}
	blx__conn_welcome(conn, &own);
	blx__agentd_session_begin(guest->session, conn, hello->features);
	blx__log(BLX__LOG_INFO, "agentd", "a member is connected");
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct guest *guest = data;
	int rv = blx__agentd_session_take(guest->session, frame);

	if (rv != 0) {
		blx__log(BLX__LOG_ERROR, "agentd", "message of kind %u: %s", (unsigned)frame->kind,
			blx_strerror(rv));
		blx__conn_close(conn);
	}
}

static const struct blx__conn_cbs conn_cbs = {
	.on_hello = on_hello, .on_frame = on_frame, .on_close = on_close};

static void on_accept(struct blx__listener *listener, struct blx__stream *stream, void *data)
{
	struct blx__agentd_server *server = data;
	struct guest *guest =
		server->guests_count < GUESTS_MAX ? blx__calloc(1, sizeof *guest) : NULL;

	(void)listener;
	if (guest == NULL) {
		server->opts.env->net->ops->close(stream);
		return;
	}
	guest->server = server;
	if (blx__conn_accept(server->opts.env, stream, &conn_cbs, guest, &guest->conn) != 0) {
		blx__free(guest);
		return;
	}
	blx__list_init(&guest->link);
	blx__list_push_back(&server->guests, &guest->link);
	server->guests_count++;
}

/* ---- the server ----------------------------------------------------------------- */

static void on_closed(struct blx__post *post)
{
	struct blx__agentd_server *server = post->data;
	void (*cb)(void *data) = server->close_cb;
	void *data = server->close_data;

	PRE(server->guests_count == 0);

	blx__free(server);
	cb(data);
}

int blx__agentd_server_open(const struct blx__agentd_opts *opts,
	struct blx__agentd_server **ret_server, blx_error *error)
{
	struct blx__agentd_server *server = blx__calloc(1, sizeof *server);
	struct blx__net *net = opts->env->net;
	int rv;

	PRE(opts->open != NULL);

	if (server == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "blixard-agentd: out of memory");
	}
	server->opts = *opts;
	blx__list_init(&server->guests);
	blx__post_init(&server->closed, on_closed, server);
	rv = net->ops->listen(net, opts->address, on_accept, server, &server->listener, error);
	if (rv != 0) {
		blx__free(server);
		return rv;
	}
	*ret_server = server;
	return 0;
}

void blx__agentd_server_close(struct blx__agentd_server *server, void (*cb)(void *data), void *data)
{
	struct blx__list *at;
	struct blx__list *tmp;

	PRE(server->close_cb == NULL);
	PRE(cb != NULL);

	server->close_cb = cb;
	server->close_data = data;
	server->opts.env->net->ops->listener_close(server->listener);
	blx__list_foreach_safe (at, tmp, &server->guests) {
		struct guest *guest = blx__container_of(at, struct guest, link);

		if (guest->conn != NULL) {
			blx__conn_close(guest->conn);
		}
	}
	maybe_closed(server);
}
