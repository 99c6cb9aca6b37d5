/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/world/conn.h"

#include "sim/world/memory.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

/* What a kernel takes of a writer before it makes it wait. */
#define SEND_BUFFER (256 * 1024)

#define BYTE_NS     8 /* a gigabit a second */

/* Linux waits at least this long before it sends a packet again, and twice as long each time. */
#define RETRANSMIT_NS   (200 * SIM_MS)
#define RETRANSMITS_MAX 8

struct chunk {
	struct blx__list link;
	enum chunk_kind kind;
	uint64_t due_ns;
	size_t len;
	size_t at;
	uint8_t bytes[];
};

static struct sim_world *world_of(const struct conn *conn)
{
	return conn->net->world;
}

struct sim_link *sim_conn_link_to(struct conn *conn, unsigned side)
{
	return &conn->net->links[conn->hosts[1 - side]][conn->hosts[side]];
}

/* ---- on the way ---- */

uint64_t sim_conn_latency(struct conn *conn, unsigned side)
{
	struct pipe *pipe = &conn->pipes[side];
	const struct sim_link *link = sim_conn_link_to(conn, side);
	uint64_t ns = link->latency_ns + blx__rng_below(&conn->net->rng, link->jitter_ns + 1);

	for (unsigned i = 0;
		link->loss != 0 && i < RETRANSMITS_MAX && sim_chance(&conn->net->rng, link->loss);
		i++) {
		ns += RETRANSMIT_NS << i;
		pipe->stats.sent++;
		pipe->stats.retransmitted++;
		if (pipe->stalled_ns < world_of(conn)->now_ns + ns) {
			pipe->stalled_ns = world_of(conn)->now_ns + ns;
		}
	}
	pipe->stats.sent++;
	return ns;
}

void sim_pipe_wake(struct pipe *pipe)
{
	struct chunk *first;

	if (blx__list_empty(&pipe->chunks)) {
		return;
	}
	first = blx__container_of(pipe->chunks.next, struct chunk, link);
	sim_event_at(world_of(pipe->conn), &pipe->event, first->due_ns);
}

void sim_pipe_put(struct pipe *pipe, enum chunk_kind kind, const void *bytes, size_t len)
{
	struct sim_world *world = world_of(pipe->conn);
	struct chunk *chunk = sim_resize(NULL, sizeof *chunk + len);
	uint64_t due = world->now_ns + sim_conn_latency(pipe->conn, pipe->side) + len * BYTE_NS;

	*chunk = (struct chunk){.kind = kind, .len = len};
	if (len > 0) {
		memcpy(chunk->bytes, bytes, len);
	}
	pipe->last_ns = due > pipe->last_ns ? due : pipe->last_ns;
	chunk->due_ns = pipe->last_ns;
	pipe->bytes += len;
	blx__list_push_back(&pipe->chunks, &chunk->link);
	if (!pipe->stuck && !sim_event_pending(&pipe->event)) {
		sim_pipe_wake(pipe);
	}
}

static void pipe_drop(struct pipe *pipe, struct chunk *chunk)
{
	pipe->bytes -= chunk->len;
	blx__list_remove(&chunk->link);
	free(chunk);
}

static void pipe_clear(struct pipe *pipe)
{
	struct blx__list *link;

	while ((link = pipe->chunks.next) != &pipe->chunks) {
		pipe_drop(pipe, blx__container_of(link, struct chunk, link));
	}
	sim_event_cancel(world_of(pipe->conn), &pipe->event);
	sim_event_cancel(world_of(pipe->conn), &pipe->give_up);
	pipe->stuck = false;
}

static void conn_free_if_gone(struct conn *conn)
{
	if (conn->ends[0] != NULL || conn->ends[1] != NULL) {
		return;
	}
	pipe_clear(&conn->pipes[0]);
	pipe_clear(&conn->pipes[1]);
	sim_event_cancel(world_of(conn), &conn->syn);
	blx__list_remove(&conn->link);
	free(conn->address);
	free(conn);
}

/* ---- an end of a connection ---- */

static void stream_free(struct blx__stream *stream)
{
	struct conn *conn = stream->conn;
	bool is_full = conn->pipes[stream->side].bytes >= SEND_BUFFER;

	sim_event_cancel(world_of(conn), &stream->close_event);
	sim_event_cancel(world_of(conn), &stream->written_event);
	conn->ends[stream->side] = NULL;
	pipe_clear(&conn->pipes[stream->side]);
	if (is_full && conn->ends[1 - stream->side] != NULL) {
		sim_stream_room(
			conn->ends[1 - stream->side]); /* its next write brings it a reset */
	}
	free(stream);
}

void sim_stream_end(struct blx__stream *stream, int status, const char *text)
{
	if (stream->closing) {
		return;
	}
	stream->closing = true;
	stream->close_status = status;
	stream->close_text = text;
	sim_event_after(world_of(stream->conn), &stream->close_event, SIM_US);
}

static void on_close_event(struct sim_event *event)
{
	struct blx__stream *stream = event->data;
	struct sim_host *host = stream->host;
	struct conn *conn = stream->conn;
	unsigned side = stream->side;

	if (!host->enter(host, event)) {
		return;
	}
	if (stream->cbs != NULL) {
		stream->cbs->on_close(
			stream, stream->close_status, stream->close_text, stream->data);
	}
	if (stream->close_status == BLX_ECANCELED && conn->ends[1 - side] != NULL) {
		sim_pipe_put(&conn->pipes[1 - side], CHUNK_END, NULL, 0);
	}
	stream_free(stream);
	conn_free_if_gone(conn);
	host->leave(host);
}

static void on_written_event(struct sim_event *event)
{
	struct blx__stream *stream = event->data;
	struct sim_host *host = stream->host;

	if (stream->closing || !host->enter(host, event)) {
		return;
	}
	stream->writing = false;
	stream->cbs->on_written(stream, stream->data);
	host->leave(host);
}

void sim_stream_room(struct blx__stream *stream)
{
	struct pipe *out = &stream->conn->pipes[1 - stream->side];

	if (stream->writing && out->bytes < SEND_BUFFER &&
		!sim_event_pending(&stream->written_event)) {
		sim_event_after(world_of(stream->conn), &stream->written_event,
			1 + blx__rng_below(&stream->conn->net->rng, 5 * SIM_US));
	}
}

struct blx__stream *sim_stream_create(struct conn *conn, unsigned side)
{
	struct blx__stream *stream = sim_alloc(sizeof *stream);

	stream->conn = conn;
	stream->side = side;
	stream->host = conn->net->hosts[conn->hosts[side]];
	sim_event_init(&stream->close_event, on_close_event, stream);
	sim_event_init(&stream->written_event, on_written_event, stream);
	conn->ends[side] = stream;
	return stream;
}

/* ---- arriving ---- */

static void arrive_data(struct blx__stream *stream, struct pipe *pipe, struct chunk *chunk)
{
	struct sim_net *net = pipe->conn->net;
	size_t left = chunk->len - chunk->at;
	size_t n = left;

	/* TCP knows no messages: now and then they come in pieces. */
	if (left > 1 && sim_chance(&net->rng, 50)) {
		n = 1 + (size_t)blx__rng_below(&net->rng, left - 1);
	}
	sim_world_mix(net->world, ((uint64_t)stream->host->number << 32) | n,
		chunk->bytes[chunk->at + n - 1]);
	stream->cbs->on_read(stream, chunk->bytes + chunk->at, n, stream->data);
	chunk->at += n;
	if (chunk->at == chunk->len) {
		pipe_drop(pipe, chunk);
	}
}

/* The read may span several writes. Its buffer has no spare byte, so sanitizers see an overrun. */
static void arrive_chosen(struct blx__stream *stream, struct pipe *pipe, const struct chunk *first)
{
	size_t len = pipe->conn->net->read_len(pipe->conn->net, pipe->bytes - first->at);
	uint8_t *bytes = sim_resize(NULL, len);

	for (size_t at = 0; at < len;) {
		struct chunk *chunk = blx__container_of(pipe->chunks.next, struct chunk, link);
		size_t n = chunk->len - chunk->at < len - at ? chunk->len - chunk->at : len - at;

		memcpy(bytes + at, chunk->bytes + chunk->at, n);
		at += n;
		chunk->at += n;
		if (chunk->at == chunk->len) {
			pipe_drop(pipe, chunk);
		}
	}
	stream->cbs->on_read(stream, bytes, len, stream->data);
	free(bytes);
}

static void arrive(struct blx__stream *stream, struct pipe *pipe, struct chunk *chunk)
{
	switch (chunk->kind) {
	case CHUNK_DATA:
		if (pipe->conn->net->read_len != NULL) {
			arrive_chosen(stream, pipe, chunk);
		} else {
			arrive_data(stream, pipe, chunk);
		}
		break;
	case CHUNK_CONNECTED:
		pipe_drop(pipe, chunk);
		stream->connected = true;
		stream->cbs->on_connect(stream, stream->data);
		break;
	case CHUNK_END:
		pipe_drop(pipe, chunk);
		sim_stream_end(stream, BLX_OK, "closed by the peer");
		break;
	case CHUNK_RESET:
		pipe_drop(pipe, chunk);
		sim_stream_end(stream, BLX_ECONNECT, "connection reset by peer");
		break;
	case CHUNK_NOBODY:
		pipe_drop(pipe, chunk);
		sim_stream_end(stream, BLX__ENOBODY, "connection refused");
		break;
	case CHUNK_ALERT:
		pipe_drop(pipe, chunk);
		sim_stream_end(stream, BLX_ENOTMEMBER, "the other end does not know the key");
		break;
	}
}

bool sim_conn_reaches(struct conn *conn, unsigned side)
{
	return !sim_conn_link_to(conn, side)->cut && conn->net->hosts[conn->hosts[side]]->up;
}

/* Nobody there any more: the kernel says so to the sender. */
static void arrive_nowhere(struct conn *conn, unsigned side)
{
	bool data = !blx__list_empty(&conn->pipes[side].chunks);

	pipe_clear(&conn->pipes[side]);
	if (data && conn->ends[1 - side] != NULL) {
		sim_pipe_put(&conn->pipes[1 - side], CHUNK_RESET, NULL, 0);
	}
}

static void pipe_stick(struct pipe *pipe)
{
	struct sim_net *net = pipe->conn->net;

	pipe->stuck = true;
	if (!sim_event_pending(&pipe->give_up)) {
		sim_event_after(net->world, &pipe->give_up,
			net->give_up_ns / 2 + blx__rng_below(&net->rng, net->give_up_ns));
	}
}

static void on_pipe_event(struct sim_event *event)
{
	struct pipe *pipe = event->data;
	struct conn *conn = pipe->conn;
	struct blx__stream *stream = conn->ends[pipe->side];
	struct blx__stream *writer;
	struct sim_host *host;

	if (!sim_conn_reaches(conn, pipe->side)) {
		pipe_stick(pipe);
		return;
	}
	if (stream == NULL) {
		arrive_nowhere(conn, pipe->side);
		return;
	}
	host = stream->host;
	if (stream->closing || stream->paused || stream->cbs == NULL || !host->enter(host, event)) {
		return; /* wakes again when the stream resumes */
	}
	conn->net->messages++;
	sim_conn_link_to(conn, pipe->side)->arrived_ns = conn->net->world->now_ns;
	arrive(stream, pipe, blx__container_of(pipe->chunks.next, struct chunk, link));
	/* Callbacks only mark what ends; both ends are still as they were. */
	sim_pipe_wake(pipe);
	writer = conn->ends[1 - pipe->side];
	if (writer != NULL) {
		sim_stream_room(writer);
	}
	host->leave(host);
}

static void on_give_up(struct sim_event *event)
{
	struct pipe *pipe = event->data;
	struct blx__stream *writer = pipe->conn->ends[1 - pipe->side];

	if (!pipe->stuck || sim_conn_reaches(pipe->conn, pipe->side)) {
		return;
	}
	pipe_clear(pipe);
	if (writer != NULL) {
		sim_stream_end(writer, BLX_ECONNECT, "connection timed out");
	}
}

/* ---- beginning and end ---- */

struct conn *sim_conn_create(struct sim_net *net, unsigned from, unsigned to, bool is_unix)
{
	struct conn *conn = sim_alloc(sizeof *conn);
	char address[32];
	unsigned side;

	conn->net = net;
	conn->hosts[0] = from;
	conn->hosts[1] = to;
	conn->is_unix = is_unix;
	(void)snprintf(address, sizeof address, is_unix ? "unix:" SIM_SOCKET : SIM_ADDRESS, to + 1);
	conn->address = sim_text(address);
	for (side = 0; side < 2; side++) {
		conn->pipes[side].conn = conn;
		conn->pipes[side].side = side;
		blx__list_init(&conn->pipes[side].chunks);
		sim_event_init(&conn->pipes[side].event, on_pipe_event, &conn->pipes[side]);
		sim_event_init(&conn->pipes[side].give_up, on_give_up, &conn->pipes[side]);
	}
	blx__list_push_back(&net->conns, &conn->link);
	return conn;
}

void sim_pipe_cut_short(struct sim_net *net, struct pipe *pipe)
{
	while (!blx__list_empty(&pipe->chunks) && sim_chance(&net->rng, 500)) {
		pipe_drop(pipe, blx__container_of(pipe->chunks.prev, struct chunk, link));
	}
}

void sim_conn_end(struct conn *conn, unsigned side, bool polite)
{
	if (conn->ends[side] == NULL) {
		return;
	}
	stream_free(conn->ends[side]);
	if (conn->ends[1 - side] != NULL) {
		sim_pipe_cut_short(conn->net, &conn->pipes[1 - side]);
		if (polite) {
			sim_pipe_put(&conn->pipes[1 - side], CHUNK_RESET, NULL, 0);
		}
	}
	conn_free_if_gone(conn);
}
