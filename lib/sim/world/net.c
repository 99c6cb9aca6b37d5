/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/world/net.h"

#include "core/base/assert.h"
#include "sim/world/conn.h"
#include "sim/world/memory.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_NS (200 * SIM_MS)

struct blx__listener {
	struct blx__list link;
	struct sim_host *host;
	char *address; /* owned */
	blx__accept_cb cb;
	void *data;
};

/* ---- connecting ---- */

static struct blx__listener *find_listener(struct sim_host *host, const char *address)
{
	struct blx__list *link;

	blx__list_foreach (link, &host->listeners) {
		struct blx__listener *listener =
			blx__container_of(link, struct blx__listener, link);

		if (strcmp(listener->address, address) == 0) {
			return listener;
		}
	}
	return NULL;
}

static void syn_again(struct conn *conn)
{
	struct sim_world *world = conn->net->world;

	if (world->now_ns >= conn->syn_until_ns) {
		sim_stream_end(conn->ends[0], BLX_ECONNECT, "connection timed out");
	} else {
		sim_event_after(world, &conn->syn, RETRY_NS);
	}
}

struct blx__pin sim_host_pin(unsigned number)
{
	struct blx__pin pin = {.bytes = "key of host "};

	pin.bytes[BLX__PIN_LEN - 1] = (uint8_t)(number + 1);
	return pin;
}

static struct blx__far_end far_end_of(const struct conn *conn, unsigned side)
{
	unsigned key = conn->net->hosts[conn->hosts[1 - side]]->key;

	if (conn->is_unix) {
		return (struct blx__far_end){.kind = BLX__FAR_USER};
	}
	return conn->has_keys ? (struct blx__far_end){.kind = BLX__FAR_KEY,
					.protocol = conn->channel.protocol,
					.pin = sim_host_pin(key)}
			      : (struct blx__far_end){.kind = BLX__FAR_UNKNOWN};
}

/* What the handshake comes to, where there is one. */
static bool is_accepted(struct conn *conn, const struct sim_host *host)
{
	struct blx__far_end peer = far_end_of(conn, 1);
	struct blx__pin own = sim_host_pin(host->key);

	if (!conn->has_keys) {
		return conn->is_unix || !host->table.has_key || host->trust.plain;
	}
	if (!blx__pins_have(&conn->channel.pins, &own)) {
		sim_stream_end(conn->ends[0], BLX_EPERM, "the other end has another key");
		return false;
	}
	return host->trust.is_trusted(&peer, host->trust.data);
}

static void on_syn(struct sim_event *event)
{
	struct conn *conn = event->data;
	struct sim_host *host = conn->net->hosts[conn->hosts[1]];
	struct blx__listener *listener;
	struct blx__stream *stream;

	if (conn->ends[0] == NULL || conn->ends[0]->closing) {
		return;
	}
	if (host == NULL || !sim_conn_reaches(conn, 1) || !sim_conn_reaches(conn, 0)) {
		syn_again(conn);
		return;
	}
	listener = find_listener(host, conn->address);
	if (listener == NULL) {
		sim_pipe_put(&conn->pipes[0], CHUNK_NOBODY, NULL, 0);
		return;
	}
	if (!host->enter(host, event)) {
		return;
	}
	if (!is_accepted(conn, host)) {
		sim_pipe_put(&conn->pipes[0], conn->has_keys ? CHUNK_ALERT : CHUNK_RESET, NULL, 0);
		host->leave(host);
		return;
	}
	stream = sim_stream_create(conn, 1);
	stream->connected = true;
	sim_pipe_put(&conn->pipes[0], CHUNK_CONNECTED, NULL, 0);
	listener->cb(listener, stream, listener->data);
	if (stream->cbs == NULL && !stream->closing) {
		sim_fail(conn->net->world, "%s: a connection was neither accepted nor closed",
			host->name);
	}
	host->leave(host);
}

static bool parse_host(const char *address, unsigned *ret_number)
{
	unsigned number;
	unsigned port;

	if ((sscanf(address, "10.0.0.%u:%u", &number, &port) != 2 &&
		    sscanf(address, "unix:" SIM_SOCKET, &number) != 1) ||
		number == 0 || number > SIM_HOSTS_MAX) {
		return false;
	}
	*ret_number = number - 1;
	return true;
}

/* ---- the table ---- */

static struct sim_host *host_of(struct blx__net *table)
{
	return table->impl;
}

static int on_listen(struct blx__net *table, const char *address, blx__accept_cb cb, void *data,
	struct blx__listener **ret_listener, blx_error *error)
{
	struct sim_host *host = host_of(table);
	struct blx__listener *listener;

	if (host->lacks_address && address[0] != 'u') {
		return blx__error_set(error, BLX_EUNAVAILABLE,
			"listen at %s: this host does not have that address", address);
	}
	if (find_listener(host, address) != NULL) {
		return blx__error_set(error, BLX_EINUSE, "listen at %s: address in use", address);
	}
	listener = sim_alloc(sizeof *listener);
	listener->host = host;
	listener->address = sim_text(address);
	listener->cb = cb;
	listener->data = data;
	blx__list_push_back(&host->listeners, &listener->link);
	*ret_listener = listener;
	return 0;
}

static const char *on_listener_address(struct blx__listener *listener)
{
	return listener->address;
}

static void on_listener_close(struct blx__listener *listener)
{
	blx__list_remove(&listener->link);
	free(listener->address);
	free(listener);
}

static int on_connect(struct blx__net *table, const char *address,
	const struct blx__channel *channel, const struct blx__stream_cbs *cbs, void *data,
	struct blx__stream **ret_stream, blx_error *error)
{
	struct sim_host *host = host_of(table);
	struct conn *conn;
	unsigned to;

	if (!parse_host(address, &to)) {
		return blx__error_set(error, BLX_EINVAL, "connect to %s: no such address", address);
	}
	if (host->is_severed) {
		return blx__error_set(
			error, BLX_ECONNECT, "connect to %s: the host is gone", address);
	}
	conn = sim_conn_create(host->net, host->number, to, address[0] == 'u');
	sim_event_init(&conn->syn, on_syn, conn);
	if (host->net->hosts[to] == host->net->diverted && host->number != host->net->diverted_to) {
		conn->hosts[1] = host->net->diverted_to;
	}
	if (channel != NULL) {
		conn->has_keys = true;
		conn->channel = *channel;
	}
	*ret_stream = sim_stream_create(conn, 0);
	(*ret_stream)->cbs = cbs;
	(*ret_stream)->data = data;
	conn->syn_until_ns = host->net->world->now_ns + host->net->give_up_ns;
	sim_event_after(host->net->world, &conn->syn, sim_conn_latency(conn, 1));
	return 0;
}

static void on_accept(struct blx__stream *stream, const struct blx__stream_cbs *cbs, void *data)
{
	stream->cbs = cbs;
	stream->data = data;
	sim_pipe_wake(&stream->conn->pipes[stream->side]);
}

static void on_write(struct blx__stream *stream, const uint8_t *bytes, size_t len)
{
	struct conn *conn = stream->conn;

	if (stream->closing || stream->host->is_severed) {
		return;
	}
	if (stream->writing || !stream->connected || len == 0) {
		sim_fail(conn->net->world, "%s: a write of %zu bytes to a stream that %s",
			stream->host->name, len,
			stream->writing ? "has one under way" : "is not connected");
		return;
	}
	conn->net->bytes += len;
	stream->writing = true;
	sim_pipe_put(&conn->pipes[1 - stream->side], CHUNK_DATA, bytes, len);
	sim_stream_room(stream);
}

static void on_read_pause(struct blx__stream *stream, bool pause)
{
	stream->paused = pause;
	if (!pause && !stream->closing) {
		sim_pipe_wake(&stream->conn->pipes[stream->side]);
	}
}

static void on_far_end(struct blx__stream *stream, struct blx__far_end *ret_far_end)
{
	*ret_far_end = far_end_of(stream->conn, stream->side);
}

static uint64_t on_trip_ns(struct blx__stream *stream)
{
	struct conn *conn = stream->conn;

	return conn->net->tells_trips ? sim_conn_link_to(conn, 0)->latency_ns +
						sim_conn_link_to(conn, 1)->latency_ns
				      : 0;
}

/* A chunk counts as one segment. Segments have no size, so no probe finds a black hole. */
static bool on_stats(struct blx__stream *stream, struct blx__stream_stats *ret_stats)
{
	const struct pipe *out = &stream->conn->pipes[1 - stream->side];

	*ret_stats = out->stats;
	ret_stats->is_pending = out->bytes > 0;
	ret_stats->is_stalled = out->stuck || stream->conn->net->world->now_ns < out->stalled_ns;
	return true;
}

static void on_set_trust(struct blx__net *table, const struct blx__trust *trust)
{
	host_of(table)->trust = *trust;
}

static void on_stream_close(struct blx__stream *stream)
{
	sim_stream_end(stream, BLX_ECANCELED, "closed");
}

static const struct blx__net_ops ops = {
	.listen = on_listen,
	.listener_address = on_listener_address,
	.set_trust = on_set_trust,
	.listener_close = on_listener_close,
	.connect = on_connect,
	.accept = on_accept,
	.write = on_write,
	.read_pause = on_read_pause,
	.far_end = on_far_end,
	.trip_ns = on_trip_ns,
	.close = on_stream_close,
};

/* ---- hosts and links ---- */

void sim_host_init(struct sim_host *host, struct sim_net *net, unsigned number, const char *name)
{
	host->ops = ops;
	host->table = (struct blx__net){.ops = &host->ops, .impl = host};
	host->net = net;
	host->number = number;
	host->key = number;
	host->name = name;
	host->up = true;
	blx__list_init(&host->listeners);
	net->hosts[number] = host;
}

void sim_host_end(struct sim_host *host, bool polite)
{
	struct sim_net *net = host->net;
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &host->listeners) {
		on_listener_close(blx__container_of(link, struct blx__listener, link));
	}
	blx__list_foreach_safe (link, tmp, &net->conns) {
		struct conn *conn = blx__container_of(link, struct conn, link);

		if (conn->hosts[0] == host->number) {
			sim_conn_end(conn, 0, polite);
		} else if (conn->hosts[1] == host->number) {
			sim_conn_end(conn, 1, polite);
		}
	}
	host->up = polite;
	host->is_severed = false;
}

void sim_host_sever(struct sim_host *host, bool polite)
{
	struct blx__list *link;
	struct blx__list *tmp;

	host->is_severed = true; /* so callbacks neither make nor free a connection */
	blx__list_foreach_safe (link, tmp, &host->net->conns) {
		struct conn *conn = blx__container_of(link, struct conn, link);
		unsigned side = conn->hosts[0] == host->number ? 0 : 1;
		struct blx__stream *stream = conn->ends[side];

		if (conn->hosts[side] != host->number || stream == NULL) {
			continue;
		}
		sim_stream_end(stream, BLX_ECONNECT, "the host is gone");
		if (stream->cbs != NULL) {
			stream->cbs->on_close(
				stream, stream->close_status, stream->close_text, stream->data);
		}
		sim_conn_end(conn, side, polite);
	}
}

void sim_host_up(struct sim_host *host)
{
	unsigned from;

	host->up = true;
	for (from = 0; from < SIM_HOSTS_MAX; from++) {
		if (!host->net->links[from][host->number].cut) {
			sim_net_cut(host->net, from, host->number, false);
		}
	}
}

bool sim_host_idle(const struct sim_host *host)
{
	struct blx__list *link;

	blx__list_foreach (link, &host->net->conns) {
		const struct conn *conn = blx__container_of(link, struct conn, link);
		unsigned side;

		for (side = 0; side < 2; side++) {
			if (conn->hosts[side] == host->number && conn->ends[side] != NULL) {
				return false;
			}
		}
	}
	return blx__list_empty(&host->listeners);
}

void sim_net_init(struct sim_net *net, struct sim_world *world)
{
	*net = (struct sim_net){.world = world};
	sim_world_rng(world, "net", 0, &net->rng);
	blx__list_init(&net->conns);
}

void sim_net_finish(struct sim_net *net)
{
	unsigned i;

	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		if (net->hosts[i] != NULL) {
			sim_host_end(net->hosts[i], false);
		}
	}
	INVARIANT(blx__list_empty(&net->conns));
}

void sim_net_lose(struct sim_net *net, unsigned from, unsigned to, unsigned per_mille)
{
	net->links[from][to].loss = per_mille;
	for (unsigned i = 0; per_mille != 0 && i < SIM_HOSTS_MAX; i++) {
		if (net->hosts[i] != NULL) {
			net->hosts[i]->ops.stats = on_stats;
		}
	}
}

void sim_net_cut(struct sim_net *net, unsigned from, unsigned to, bool cut)
{
	struct blx__list *link;

	net->links[from][to].cut = cut;
	if (cut) {
		return;
	}
	/* What waits is sent again, each when its timer says so. */
	blx__list_foreach (link, &net->conns) {
		struct conn *conn = blx__container_of(link, struct conn, link);
		unsigned side;

		for (side = 0; side < 2; side++) {
			struct pipe *pipe = &conn->pipes[side];

			if (conn->hosts[side] == to && conn->hosts[1 - side] == from &&
				pipe->stuck) {
				pipe->stuck = false;
				sim_event_cancel(net->world, &pipe->give_up);
				sim_event_after(net->world, &pipe->event,
					blx__rng_below(&net->rng, RETRY_NS));
			}
		}
	}
}

void sim_net_reset(struct sim_net *net, unsigned a, unsigned b)
{
	struct blx__list *link;

	blx__list_foreach (link, &net->conns) {
		struct conn *conn = blx__container_of(link, struct conn, link);
		unsigned side;

		if (!((conn->hosts[0] == a && conn->hosts[1] == b) ||
			    (conn->hosts[0] == b && conn->hosts[1] == a))) {
			continue;
		}
		for (side = 0; side < 2; side++) {
			if (conn->ends[side] != NULL) {
				sim_pipe_cut_short(net, &conn->pipes[side]);
				sim_stream_end(
					conn->ends[side], BLX_ECONNECT, "connection reset by peer");
			}
		}
	}
}
