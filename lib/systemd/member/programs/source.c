/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/programs/source.h"

#include "store/request/channel.h"
#include "store/request/op.h"

#include <stdio.h>

#define WAIT_MS 1000

/* It has at most one request in flight, and outlives its closing until that has ended. */
struct blx__program_source {
	struct blx__host_programs *programs;
	const struct blx__program_source_cbs *cbs; /* NULL: closed */
	void *data;
	struct blx__channel_ask ask; /* the last request; offset: behind the received bytes */
	struct blx__request request;
	struct blx__buf body;
	bool is_asking;       /* also during the callbacks */
	bool is_read_due;     /* a callback has asked for more */
	bool is_open;         /* the other member may have the channel */
	struct blx__buf line; /* the helper's answer, while it is incomplete */
	bool has_answer;
	uint64_t size;
	uint64_t heard_ms;
};

static void on_done(struct blx__request *request, const struct blx__response *response);

static uint64_t now_ms(const struct blx__program_source *source)
{
	return blx__mono_ms(source->programs->socket.env);
}

static bool ask(struct blx__program_source *source, enum blx__channel_step step)
{
	struct blx__host_programs *programs = source->programs;

	PRE(!source->is_asking);

	source->ask.step = (uint8_t)step;
	blx__buf_reset(&source->body);
	blx__channel_ask_put(&source->body, &source->ask);
	source->request = (struct blx__request){.op = BLX__OP_CHANNEL,
		.timeout_ms = BLX__SOURCE_ANSWER_MS,
		.body = source->body.data,
		.body_len = source->body.len,
		.done = on_done,
		.data = source};
	source->is_asking = blx__buf_ok(&source->body) && !programs->is_stopped &&
			    programs->member->submit(programs->data, &source->request);
	return source->is_asking;
}

/* A channel that cannot be closed expires. */
static void wind_up(struct blx__program_source *source)
{
	bool was_open = source->is_open;

	source->is_open = false;
	if (!was_open || !ask(source, BLX__CHANNEL_CLOSE)) {
		blx__buf_finish(&source->body);
		blx__buf_finish(&source->line);
		blx__free(source);
	}
}

/* Takes the bytes of the helper's answer from the front. */
static int take_answer(
	struct blx__program_source *source, const uint8_t **bytes, size_t *len, blx_error *why)
{
	const uint8_t *end = memchr(*bytes, '\n', *len);
	size_t part = end != NULL ? (size_t)(end - *bytes) + 1 : *len;

	blx__buf_append(&source->line, *bytes, part);
	*bytes += part;
	*len -= part;
	if (!blx__buf_ok(&source->line)) {
		return blx__error_set(why, BLX_ENOMEM, "the member is out of memory");
	}
	source->has_answer = end != NULL;
	if (source->line.len > BLX__CHANNEL_LINE_MAX ||
		(end != NULL && blx__channel_answer_get(source->line.data, source->line.len - 1,
					&source->size, why) > 0)) {
		return blx__error_set(why, BLX_EPROTO, "the answer of blixard-helper is malformed");
	}
	return why->code;
}

static int take_read(
	struct blx__program_source *source, const struct blx__response *response, blx_error *why)
{
	bool had_answer = source->has_answer;
	const uint8_t *bytes;
	size_t len;

	if (response->body_len == 0) {
		return blx__error_set(why, BLX_EPROTO, "the answer is malformed");
	}
	bytes = response->body + 1;
	len = response->body_len - 1;
	if (len == 0 && response->body[0] != 0) {
		return blx__error_set(why, BLX_ESESSION, "the transfer was cut");
	}
	if (len == 0 && now_ms(source) - source->heard_ms >= BLX__SOURCE_SILENCE_MS) {
		return blx__error_set(why, BLX_ETIMEOUT, "the transfer has stalled");
	}
	source->heard_ms = len > 0 ? now_ms(source) : source->heard_ms;
	source->ask.offset += len;
	if (!had_answer && take_answer(source, &bytes, &len, why) != 0) {
		return why->code;
	}
	if (source->has_answer && (len > 0 || !had_answer)) {
		source->cbs->on_bytes(source->data, source->size, bytes, len);
	} else {
		source->is_read_due = true;
	}
	return 0;
}

static int take_response(
	struct blx__program_source *source, const struct blx__response *response, blx_error *why)
{
	if (response->code == BLX_ETIMEOUT || response->code == BLX_ENOQUORUM ||
		response->code == BLX_ECONNECT) {
		return blx__error_set(why, BLX_ECONNECT, "the node does not answer");
	}
	if (response->code != 0) {
		return blx__error_set(why, response->code, "%.*s", (int)response->message_len,
			response->message != NULL ? response->message : "");
	}
	if (source->ask.step == BLX__CHANNEL_OPEN) {
		source->is_read_due = true;
		return 0;
	}
	return take_read(source, response, why);
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct blx__program_source *source = request->data;
	blx_error why = BLX_ERROR_INIT;

	source->programs->member->ended(source->programs->data);
	source->is_read_due = false;
	if (source->cbs != NULL) {
		(void)take_response(source, response, &why);
	}
	source->is_asking = false;
	if (source->cbs == NULL) {
		wind_up(source);
		return;
	}
	if (why.code == 0 && source->is_read_due && !ask(source, BLX__CHANNEL_READ)) {
		(void)blx__error_set(&why, BLX_ECANCELED, "the member cannot send a request");
	}
	if (why.code != 0) {
		source->cbs->on_failure(source->data, &why); /* may free it */
	}
}

struct blx__program_source *blx__program_source_open(struct blx__host_programs *programs,
	const char *node, const char *digest, uint64_t offset,
	const struct blx__program_source_cbs *cbs, void *data)
{
	struct blx__program_source *source = blx__calloc(1, sizeof *source);

	if (source == NULL) {
		return NULL;
	}
	source->programs = programs;
	source->cbs = cbs;
	source->data = data;
	source->heard_ms = now_ms(source);
	source->ask = (struct blx__channel_ask){.id = blx__random_u64(programs->socket.env),
		.spec = {.kind = BLX__CHANNEL_PROGRAM_READ, .amount = offset},
		.wait_ms = WAIT_MS};
	(void)snprintf(source->ask.node, sizeof source->ask.node, "%s", node);
	memcpy(source->ask.spec.digest, digest, BLX__DIGEST_SIZE);
	source->is_open = ask(source, BLX__CHANNEL_OPEN);
	if (!source->is_open) {
		wind_up(source);
		return NULL;
	}
	return source;
}

bool blx__program_source_read(struct blx__program_source *source)
{
	source->heard_ms = now_ms(source); /* the wait for the disk was not the node's */
	source->is_read_due = true;
	return source->is_asking || ask(source, BLX__CHANNEL_READ);
}

void blx__program_source_close(struct blx__program_source *source)
{
	if (source != NULL) {
		source->cbs = NULL;
		if (!source->is_asking) {
			wind_up(source);
		}
	}
}
