/* SPDX-License-Identifier: Apache-2.0 */
#include "support/pipe_net.h"

#include "sim/world/conn.h"
#include "sim/world/memory.h"
#include "support/test.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* By the network's clock. It dwarfs all other delays, so all connections advance in step. */
#define LATENCY_NS SIM_S

struct write {
	struct blx__list link;
	struct blx__stream *stream; /* borrowed */
	const uint8_t *bytes;       /* borrowed until on_written */
	size_t len;
};

/* ---- jobs ---- */

static void on_work_done(struct blx__post *post)
{
	struct blx__work *work = post->data;

	free(post);
	work->done(work);
}

/* Like an env that can start no thread. */
static void on_submit(struct blx__env *env, enum blx__queue queue, struct blx__work *work)
{
	struct blx__post *post = malloc(sizeof *post);

	cr_assert(queue == BLX__QUEUE_SHORT || queue == BLX__QUEUE_DISK,
		"no other work is done here");
	cr_assert_not_null(post);
	work->run(work);
	blx__post_init(post, on_work_done, work);
	blx__env_post(env, post);
}

/* ---- streams ---- */

static struct pipe_net *net_of(struct sim_net *sim)
{
	return blx__container_of(sim, struct pipe_net, sim);
}

static int on_connect(struct blx__net *table, const char *address,
	const struct blx__channel *channel, const struct blx__stream_cbs *cbs, void *data,
	struct blx__stream **ret_stream, blx_error *error)
{
	const struct blx__net_ops *ops = ((struct sim_host *)table->impl)->table.ops;

	cr_assert_null(channel, "the streams of this net are plain");
	if (strchr(address, ':') == NULL) {
		return blx__error_set(error, BLX_EINVAL, "%s: not an address", address);
	}
	/* The host dials itself, and the address chooses among its listeners. */
	cr_assert_eq(ops->connect(table, "10.0.0.1:1", NULL, cbs, data, ret_stream, error), 0);
	free((*ret_stream)->conn->address);
	(*ret_stream)->conn->address = sim_text(address);
	return 0;
}

/* There is no send buffer: a stream that closes before on_written loses the rest. */
static void on_write(struct blx__stream *stream, const uint8_t *bytes, size_t len)
{
	struct pipe_net *net = net_of(stream->conn->net);
	struct write *write = sim_alloc(sizeof *write);
	struct blx__list *link;

	blx__list_foreach (link, &net->pending) {
		cr_assert(blx__container_of(link, struct write, link)->stream != stream,
			"one write at a time");
	}
	cr_assert(stream->connected && len > 0);
	*write = (struct write){.stream = stream, .bytes = bytes, .len = len};
	blx__list_push_back(&net->pending, &write->link);
	net->writes++;
}

static void on_far_end(struct blx__stream *stream, struct blx__far_end *ret_far_end)
{
	const struct pipe_net *net = net_of(stream->conn->net);

	*ret_far_end = (struct blx__far_end){.kind = BLX__FAR_UNKNOWN};
	if (strncmp(stream->conn->address, "unix:", 5) == 0) {
		ret_far_end->kind = BLX__FAR_USER;
		ret_far_end->uid = net->uid;
	} else if (net->from != NULL) {
		(void)snprintf(ret_far_end->address, sizeof ret_far_end->address, "%s", net->from);
	}
}

/* The network frees a stream in its close event, so the stream's write ends there. */
static bool on_enter(struct sim_host *host, struct sim_event *event)
{
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &net_of(host->net)->pending) {
		struct write *write = blx__container_of(link, struct write, link);

		if (event == &write->stream->close_event) {
			blx__list_remove(link);
			free(write);
		}
	}
	return true;
}

static void on_leave(struct sim_host *host)
{
}

/* ---- what moves ---- */

static size_t piece_of(struct sim_net *sim, size_t len)
{
	struct pipe_net *net = net_of(sim);
	size_t most = net->piece_max == 0 || net->piece_max > len ? len : net->piece_max;

	return net->piece_max == 0 ? len : 1 + (size_t)blx__rng_below(&net->loop.rng, most);
}

static void send_piece(struct pipe_net *net, struct write *write)
{
	size_t len = piece_of(&net->sim, write->len);
	uint8_t *piece = memcpy(sim_resize(NULL, len), write->bytes, len);

	if (net->tap != NULL) {
		net->tap(piece, len, net->tap_data);
	}
	sim_pipe_put(&write->stream->conn->pipes[1 - write->stream->side], CHUNK_DATA, piece, len);
	free(piece);
	write->bytes += len;
	write->len -= len;
}

static bool writes_step(struct pipe_net *net)
{
	struct write *write;

	if (net->cut || net->stalled || blx__list_empty(&net->pending)) {
		return false;
	}
	write = blx__container_of(blx__list_pop_front(&net->pending), struct write, link);
	if (!write->stream->closing) {
		send_piece(net, write);
	}
	if (write->len > 0) {
		blx__list_push_back(&net->pending, &write->link);
	} else {
		write->stream->cbs->on_written(write->stream, write->stream->data);
		free(write);
	}
	return true;
}

/* While the link is cut, streams still close, but the retries of the network would never end. */
static bool events_step(struct pipe_net *net)
{
	if (net->cut != net->sim.links[0][0].cut) {
		sim_net_cut(&net->sim, 0, 0, net->cut);
	}
	return net->world.events.count > 0 &&
	       sim_world_step(&net->world, net->cut ? net->world.now_ns + SIM_US : UINT64_MAX);
}

static bool streams_step(struct pipe_net *net)
{
	cr_assert_not(net->world.failed, "%s", net->world.failure);
	net->writes_next = !net->writes_next;
	return (net->writes_next && writes_step(net)) || events_step(net) || writes_step(net);
}

static bool posts_step(struct pipe_net *net)
{
	struct blx__list due;
	struct blx__list *link;

	if (blx__list_empty(&net->loop.posts)) {
		return false;
	}
	blx__list_init(&due);
	blx__list_splice(&due, &net->loop.posts);
	while ((link = blx__list_pop_front(&due)) != NULL) {
		struct blx__post *post = blx__container_of(link, struct blx__post, link);

		post->queued = false;
		post->cb(post);
	}
	return true;
}

void pipe_net_run(struct pipe_net *net)
{
	unsigned steps = 0;

	while ((net->steps_max == 0 || steps++ < net->steps_max) &&
		(posts_step(net) || streams_step(net))) {
	}
}

void pipe_net_pass(struct pipe_net *net, uint64_t ms)
{
	uint64_t until = net->loop.now_ns + ms * 1000000;

	do {
		pipe_net_run(net);
	} while (manual_loop_fire(&net->loop, until));
	net->loop.now_ns = until;
}

unsigned pipe_net_streams(const struct pipe_net *net)
{
	struct blx__list *link;
	unsigned count = 0;

	blx__list_foreach (link, &net->sim.conns) {
		const struct conn *conn = blx__container_of(link, struct conn, link);

		count += conn->ends[0] != NULL && conn->ends[1] != NULL ? 2 : 1;
	}
	return count;
}

void pipe_net_break(struct pipe_net *net)
{
	sim_net_reset(&net->sim, 0, 0);
}

/* ---- the whole ---- */

static void network_init(struct pipe_net *net, uint64_t seed)
{
	struct sim_event first = {0};

	sim_world_init(&net->world, seed, NULL);
	/* Allocates the queue of events, before a test makes allocations fail. */
	sim_event_at(&net->world, &first, 0);
	sim_event_cancel(&net->world, &first);
	sim_net_init(&net->sim, &net->world);
	net->sim.links[0][0].latency_ns = LATENCY_NS;
	net->sim.give_up_ns = UINT64_MAX / 4;
	net->sim.read_len = piece_of;
	sim_host_init(&net->host, &net->sim, 0, "the test");
	net->host.enter = on_enter;
	net->host.leave = on_leave;
}

void pipe_net_init(struct pipe_net *net, uint64_t seed)
{
	*net = (struct pipe_net){0};
	manual_loop_init(&net->loop, seed, &net->env);
	net->loop.now_ns = 1000000000;
	net->loop.ops.submit = on_submit;
	network_init(net, seed);
	net->ops = *net->host.table.ops;
	net->ops.connect = on_connect;
	net->ops.write = on_write;
	net->ops.far_end = on_far_end;
	net->ops.trip_ns = NULL;
	net->net = (struct blx__net){.ops = &net->ops, .impl = &net->host};
	net->env.net = &net->net;
	blx__list_init(&net->pending);
}

void pipe_net_finish(struct pipe_net *net)
{
	pipe_net_run(net);
	cr_assert(sim_host_idle(&net->host), "a stream or a listener is left");
	cr_assert_eq(net->loop.timers.count, 0, "a timer is left");
	sim_world_finish(&net->world);
	manual_loop_finish(&net->loop);
}
