/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/mtu_probe.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "core/rpc/conn.h"

#include <string.h>

#define POLL_MS 50

/* With a longer round trip, TCP could not repeat the large packet in time. */
#define TRIP_MAX_NS (BLX__MTU_PROBE_WAIT_MS / 4 * BLX__NS_PER_MS)

/* The header of a TLS handshake record of the greatest length (RFC 8446, 5.1). */
#define RECORD_BYTES 16384
static const uint8_t record_header[] = {0x16, 3, 1, RECORD_BYTES >> 8, RECORD_BYTES & 0xff};

enum stage { CONNECTING, SMALL, LARGE, CLOSING };

struct blx__mtu_probe {
	struct blx__env *env;       /* borrowed */
	struct blx__stream *stream; /* frees the probe when it has closed */
	struct blx__timer timer;
	enum stage stage;
	uint64_t stage_ns;     /* when the stage began */
	uint64_t connected_ns; /* 0: not yet */
	bool is_writing;
	struct blx__mtu_result result;
	blx__mtu_probe_cb cb;
	void *data;
	size_t small_len;
	size_t large_max;            /* less than the small part announces */
	uint8_t bytes[RECORD_BYTES]; /* the small part, then zeros */
};

static void probe_end(struct blx__mtu_probe *probe, int outcome)
{
	probe->result.outcome = outcome;
	probe->stage = CLOSING;
	blx__timer_stop(probe->env, &probe->timer);
	probe->env->net->ops->close(probe->stream);
}

static void probe_write(struct blx__mtu_probe *probe, enum stage stage, size_t at, size_t len)
{
	PRE(at + len <= sizeof probe->bytes);

	probe->stage = stage;
	probe->stage_ns = blx__mono_ns(probe->env);
	probe->is_writing = true;
	probe->env->net->ops->write(probe->stream, probe->bytes + at, len);
}

static uint64_t ms_since(const struct blx__mtu_probe *probe, uint64_t ns)
{
	return (blx__mono_ns(probe->env) - ns) / BLX__NS_PER_MS;
}

/* The small packets must all arrive at the first attempt. Whatever share of all packets a link
 * loses at random, it then passes for a black hole in at most one probe of 50. */
static void poll_small(struct blx__mtu_probe *probe, const struct blx__stream_stats *stats)
{
	const struct blx__net_ops *ops = probe->env->net->ops;
	size_t len =
		stats->segment_bytes < probe->large_max ? stats->segment_bytes : probe->large_max;

	if (stats->retransmitted > 0 || len == 0 ||
		(ops->trip_ns != NULL && ops->trip_ns(probe->stream) > TRIP_MAX_NS)) {
		probe_end(probe, BLX__MTU_NO_HOLE);
	} else if (!stats->is_pending && !probe->is_writing) {
		probe->result.packet_bytes = (uint32_t)len + stats->header_bytes;
		probe->result.is_ipv6 = stats->is_ipv6;
		probe_write(probe, LARGE, probe->small_len, len);
	} else if (ms_since(probe, probe->stage_ns) >= BLX__MTU_PROBE_WAIT_MS) {
		probe_end(probe, BLX__MTU_NO_HOLE);
	}
}

static void poll_large(struct blx__mtu_probe *probe, const struct blx__stream_stats *stats)
{
	if (!stats->is_pending && !probe->is_writing) {
		probe_end(probe, BLX__MTU_NO_HOLE);
	} else if (ms_since(probe, probe->stage_ns) >= BLX__MTU_PROBE_WAIT_MS) {
		probe_end(probe, BLX__MTU_DROPPED);
	}
}

static void poll_later(struct blx__mtu_probe *probe)
{
	if (probe->stage != CLOSING &&
		blx__timer_start_ms(probe->env, &probe->timer, POLL_MS) != 0) {
		probe_end(probe, BLX__MTU_UNKNOWN);
	}
}

static void on_timer(struct blx__timer *timer)
{
	struct blx__mtu_probe *probe = timer->data;
	struct blx__stream_stats stats;

	PRE(probe->stage != CLOSING);

	if (probe->stage == CONNECTING) {
		probe_end(probe, BLX__MTU_NO_HOLE);
	} else if (!probe->env->net->ops->stats(probe->stream, &stats)) {
		probe_end(probe, BLX__MTU_UNKNOWN);
	} else {
		(probe->stage == SMALL ? poll_small : poll_large)(probe, &stats);
	}
	poll_later(probe);
}

static void on_connect(struct blx__stream *stream, void *data)
{
	struct blx__mtu_probe *probe = data;

	(void)stream;
	if (probe->stage == CONNECTING) {
		probe->connected_ns = blx__mono_ns(probe->env);
		probe_write(probe, SMALL, 0, probe->small_len);
		poll_later(probe);
	}
}

static void on_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	(void)stream;
	(void)bytes;
	(void)len;
	(void)data;
}

static void on_written(struct blx__stream *stream, void *data)
{
	(void)stream;
	((struct blx__mtu_probe *)data)->is_writing = false;
}

static void on_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	struct blx__mtu_probe *probe = data;

	(void)stream;
	(void)status;
	(void)text;
	blx__timer_stop(probe->env, &probe->timer);
	if (probe->stage != CLOSING) {
		bool is_late = probe->connected_ns != 0 &&
			       ms_since(probe, probe->connected_ns) >= BLX__MTU_PROBE_WAIT_MS;

		probe->result.outcome = is_late ? BLX__MTU_UNKNOWN : BLX__MTU_NO_HOLE;
	}
	probe->cb(&probe->result, probe->data);
	blx__free(probe);
}

static const struct blx__stream_cbs stream_cbs = {
	.on_connect = on_connect,
	.on_read = on_read,
	.on_written = on_written,
	.on_close = on_close,
};

static void make_header(struct blx__mtu_probe *probe, bool encrypts)
{
	struct blx__frame frame = {.kind = BLX__FRAME_KIND_FIRST, .len = BLX__FRAME_LEN_HELLO_MAX};

	if (encrypts) {
		memcpy(probe->bytes, record_header, sizeof record_header);
		probe->small_len = sizeof record_header;
		probe->large_max = RECORD_BYTES - sizeof record_header;
	} else {
		blx__frame_header_make(probe->bytes, &frame, 0);
		probe->small_len = BLX__FRAME_HEADER_SIZE;
		probe->large_max = frame.len - 1;
	}
}

int blx__mtu_probe_start(struct blx__env *env, const char *address, bool encrypts,
	blx__mtu_probe_cb cb, void *data, struct blx__mtu_probe **ret_probe)
{
	struct blx__mtu_probe *probe = blx__calloc(1, sizeof *probe);
	int rv;

	PRE(env->net->ops->stats != NULL);

	if (probe == NULL) {
		return BLX_ENOMEM;
	}
	probe->env = env;
	probe->cb = cb;
	probe->data = data;
	make_header(probe, encrypts);
	blx__timer_init(&probe->timer, on_timer, probe);
	rv = blx__timer_start_ms(env, &probe->timer, BLX__CONN_HANDSHAKE_MS);
	if (rv == 0) {
		rv = env->net->ops->connect(
			env->net, address, NULL, &stream_cbs, probe, &probe->stream, NULL);
	}
	if (rv != 0) {
		blx__timer_stop(env, &probe->timer);
		blx__free(probe);
		return rv;
	}
	*ret_probe = probe;
	return 0;
}

void blx__mtu_probe_cancel(struct blx__mtu_probe *probe, blx__mtu_probe_cb cb, void *data)
{
	probe->cb = cb;
	probe->data = data;
	probe_end(probe, BLX__MTU_UNKNOWN);
}
