/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/channel.h"

#include "core/os/cancel.h"
#include "client/handle/client.h"
#include "client/kit/change.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/tls/crypto.h"

#include <stdio.h>
#include <string.h>

/* Time for a read to travel, beside its wait at the node. */
#define TRAVEL_MS 2000

#define RETRY_MS  50
#define CLOSE_MS  1000

struct blx_channel {
	blx_client *client; /* borrowed */
	char node[BLX_NAME_SIZE];
	char prefix[2 * BLX_NAME_SIZE + 48]; /* of messages */
	uint64_t id;

	/* Belong to the thread that reads. */
	struct blx__answer got; /* the last answer to a read */
	size_t got_at;          /* position of its first byte that the caller does not have */
	uint64_t read_offset;   /* behind got */
	bool has_ended;         /* no byte follows got */

	uint64_t write_offset; /* belongs to the thread that writes */
};

static int fail(const blx_channel *channel, int code, const char *text, blx_error *error)
{
	return blx__error_set(error, code, "%s%s", channel->prefix, text);
}

/* Sends one request. All ways in which the node may not answer give BLX_ECONNECT. Finish
 * *ret_answer also after an error. */
static int ask_once(blx_channel *channel, struct blx__channel_ask *step, uint32_t timeout_ms,
	struct blx__answer *ret_answer, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_CHANNEL, .timeout_ms = timeout_ms, .encoded = &body};
	blx_error why = BLX_ERROR_INIT;
	int rv;

	memcpy(step->node, channel->node, sizeof step->node);
	step->id = channel->id;
	blx__buf_init(&body);
	blx__channel_ask_put(&body, step);
	rv = blx__client_call(channel->client, &ask, ret_answer, &why);
	if (rv == BLX_ETIMEOUT || rv == BLX_ENOQUORUM) {
		return fail(channel, BLX_ECONNECT, "the node has not answered in time", error);
	}
	return rv != 0 ? fail(channel, rv, why.message, error) : 0;
}

/* Returns whether to repeat a request that has ended with *code. Pauses before. */
static bool is_to_repeat(int *code, uint64_t until_ns, blx_error *error)
{
	if (*code != BLX_ECONNECT || blx__left_ms(until_ns) <= RETRY_MS) {
		return false;
	}
	*code = blx__error_leave(blx__pause(RETRY_MS, error), error);
	return *code == 0;
}

/* ---- reading ----------------------------------------------------------------------- */

static size_t unread(const blx_channel *channel)
{
	return channel->got.body_len - channel->got_at;
}

static int fetch(blx_channel *channel, uint64_t until_ns, blx_error *error)
{
	uint32_t left_ms = blx__left_ms(until_ns);
	struct blx__channel_ask step = {.step = BLX__CHANNEL_READ,
		.offset = channel->read_offset,
		.wait_ms = left_ms < BLX__CHANNEL_WAIT_MAX_MS ? left_ms : BLX__CHANNEL_WAIT_MAX_MS};
	struct blx__answer answer;
	int rv = ask_once(channel, &step, step.wait_ms + TRAVEL_MS, &answer, error);

	PRE(unread(channel) == 0);

	if (rv == 0 && (answer.body_len == 0 || answer.body[0] > 1)) {
		rv = fail(channel, BLX_EPROTO, "the answer is malformed", error);
	}
	if (rv != 0) {
		blx__answer_finish(&answer);
		return rv;
	}
	blx__answer_finish(&channel->got);
	channel->got = answer;
	channel->got_at = 1;
	channel->has_ended = answer.body[0] == 1;
	channel->read_offset += unread(channel);
	return 0;
}

/* Waits until the channel has unread bytes, or has ended. */
static int fill(blx_channel *channel, uint64_t until_ns, blx_error *error)
{
	while (unread(channel) == 0 && !channel->has_ended) {
		int rv = fetch(channel, until_ns, error);

		if (rv != 0 && !is_to_repeat(&rv, until_ns, error)) {
			return rv;
		}
		if (unread(channel) == 0 && !channel->has_ended && blx__left_ms(until_ns) == 1) {
			return fail(channel, BLX_ETIMEOUT,
				"blixard-helper has sent nothing in time", error);
		}
	}
	return 0;
}

static size_t take(blx_channel *channel, void *to, size_t size)
{
	size_t len = unread(channel) < size ? unread(channel) : size;

	if (len > 0) {
		memcpy(to, channel->got.body + channel->got_at, len);
		channel->got_at += len;
	}
	return len;
}

int blx_channel_read(blx_channel *channel, void *buffer, size_t size, uint32_t timeout_ms,
	size_t *ret_len, blx_error *error)
{
	BLX__ENTER(error);

	int rv;

	if (channel == NULL || buffer == NULL || size == 0 || ret_len == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"read a channel: channel, buffer and ret_len must not be NULL, nor size 0");
	}
	rv = fill(channel, blx__until_ns(timeout_ms), error);
	if (rv == 0) {
		*ret_len = take(channel, buffer, size);
	}
	return rv;
}

int blx__channel_read_all(
	blx_channel *channel, void *bytes, size_t len, uint64_t until_ns, blx_error *error)
{
	size_t at = 0;

	while (at < len) {
		int rv = fill(channel, until_ns, error);

		if (rv != 0) {
			return rv;
		}
		if (unread(channel) == 0) {
			return fail(channel, BLX_ESESSION,
				"blixard-helper has ended early; see the journal there", error);
		}
		at += take(channel, (uint8_t *)bytes + at, len - at);
	}
	return 0;
}

/* Replaces the newline by a NUL. */
static int read_line(blx_channel *channel, char line[BLX__CHANNEL_LINE_MAX], uint64_t until_ns,
	size_t *ret_len, blx_error *error)
{
	size_t len;

	for (len = 0; len < BLX__CHANNEL_LINE_MAX; len++) {
		int rv = blx__channel_read_all(channel, line + len, 1, until_ns, error);

		if (rv != 0) {
			return rv;
		}
		if (line[len] == '\n') {
			line[len] = '\0';
			*ret_len = len;
			return 0;
		}
	}
	return fail(channel, BLX_EPROTO, "the answer of blixard-helper is too long", error);
}

/* extend_ms: the time that is left after a report of progress; 0: the deadline stays. */
static int read_answer(blx_channel *channel, uint64_t until_ns, uint32_t extend_ms,
	uint64_t *ret_size, char **ret_json, blx_error *error)
{
	BLX__CLEANUP_FREE char *line = blx__malloc(BLX__CHANNEL_LINE_MAX);
	blx_error why = BLX_ERROR_INIT;
	uint64_t size = 0;
	size_t len = 0;
	int rv = 1;

	if (line == NULL) {
		return fail(channel, BLX_ENOMEM, "out of memory", error);
	}
	while (rv > 0) {
		rv = read_line(channel, line, until_ns, &len, error);
		if (rv != 0) {
			return rv;
		}
		rv = blx__channel_answer_get(line, len, &size, &why);
		until_ns = extend_ms != 0 ? blx__until_ns(extend_ms) : until_ns;
	}
	if (rv != 0) {
		return fail(channel, rv, why.message, error);
	}
	if (ret_size != NULL) {
		*ret_size = size;
	}
	if (ret_json != NULL) {
		*ret_json = line;
		line = NULL;
	}
	return 0;
}

int blx__channel_answer(blx_channel *channel, uint64_t until_ns, uint64_t *ret_size,
	char **ret_json, blx_error *error)
{
	return read_answer(channel, until_ns, 0, ret_size, ret_json, error);
}

int blx__channel_await(
	blx_channel *channel, uint32_t timeout_ms, uint64_t *ret_size, blx_error *error)
{
	return read_answer(channel, blx__until_ns(timeout_ms), timeout_ms, ret_size, NULL, error);
}

/* ---- writing ----------------------------------------------------------------------- */

static int write_piece(
	blx_channel *channel, struct blx__channel_ask *step, uint64_t until_ns, blx_error *error)
{
	int rv;

	do {
		uint32_t left_ms = blx__left_ms(until_ns);
		struct blx__answer answer;

		/* Short requests keep the channel from being idle. */
		rv = ask_once(channel, step,
			left_ms < BLX__CHANNEL_WAIT_MAX_MS ? left_ms : BLX__CHANNEL_WAIT_MAX_MS,
			&answer, error);
		blx__answer_finish(&answer);
	} while (is_to_repeat(&rv, until_ns, error));
	return rv;
}

int blx_channel_write(
	blx_channel *channel, const void *bytes, size_t len, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__channel_ask step = {.step = BLX__CHANNEL_WRITE};
	uint64_t until_ns = blx__until_ns(timeout_ms);
	size_t at;
	int rv = 0;

	if (channel == NULL || (bytes == NULL && len > 0)) {
		return blx__error_set(error, BLX_EINVAL,
			"write to a channel: channel and bytes must not be NULL");
	}
	for (at = 0; rv == 0 && at < len; at += step.len) {
		step.offset = channel->write_offset + at;
		step.bytes = (const uint8_t *)bytes + at;
		step.len = len - at < BLX__CHANNEL_PIECE_MAX ? len - at : BLX__CHANNEL_PIECE_MAX;
		rv = write_piece(channel, &step, until_ns, error);
	}
	if (rv == 0) {
		channel->write_offset += len; /* not before: the caller may repeat the call */
	}
	return rv;
}

/* ---- opening and closing ----------------------------------------------------------- */

int blx__channel_open(blx_client *client, const struct blx__channel_to *to, uint64_t until_ns,
	blx_channel **ret_channel, blx_error *error)
{
	struct blx__channel_ask step = {.step = BLX__CHANNEL_OPEN,
		.min_revision = to->revision,
		.spec = {to->kind, to->flags, .number = to->number, .amount = to->amount}};
	struct blx__answer answer;
	blx_channel *channel;
	int rv;

	if (strlen(to->name) >= BLX_NAME_SIZE || strlen(to->node) >= BLX_NAME_SIZE) {
		return blx__error_set(error, BLX_EINVAL, "%s %.80s: a name has at most %d bytes",
			to->what, to->name, BLX_NAME_SIZE - 1);
	}
	channel = blx__calloc(1, sizeof *channel);
	if (channel == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "%s %s: out of memory", to->what, to->name);
	}
	channel->client = client;
	blx__random_bytes(&channel->id, sizeof channel->id);
	memcpy(channel->node, to->node, strlen(to->node));
	memcpy(step.spec.name, to->name, strlen(to->name));
	(void)snprintf(step.spec.digest, sizeof step.spec.digest, "%s",
		to->digest != NULL ? to->digest : "");
	(void)snprintf(channel->prefix, sizeof channel->prefix, "%s %s on %s: ", to->what, to->name,
		to->node);
	rv = ask_once(channel, &step, blx__left_ms(until_ns), &answer, error);
	blx__answer_finish(&answer);
	if (rv != 0) {
		blx__free(channel); /* if the node has opened it, it expires */
		return rv;
	}
	*ret_channel = channel;
	return 0;
}

const char *blx_channel_node(const blx_channel *channel)
{
	return channel != NULL ? channel->node : "";
}

void blx_channel_free(blx_channel *channel)
{
	struct blx__channel_ask step = {.step = BLX__CHANNEL_CLOSE};
	struct blx__answer answer;

	if (channel == NULL) {
		return;
	}
	blx__cancel_hold();
	(void)ask_once(channel, &step, CLOSE_MS, &answer, NULL); /* otherwise it expires */
	blx__cancel_release();
	blx__answer_finish(&answer);
	blx__answer_finish(&channel->got);
	blx__free(channel);
}
