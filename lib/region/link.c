/* SPDX-License-Identifier: Apache-2.0 */
#include "region/link.h"

#include "base/format.h"

#include <stdio.h>

/* The other member answers within this time, if only with an error. */
#define CALL_MS 30000

/* After this much silence it gets pings, and after the second time it counts as lost. */
#define PING_NS BLX__NS_PER_S
#define LOST_NS (4 * BLX__NS_PER_S)

void blx__link_init(struct blx__link *link, struct blx__env *env, blx__link_cb cb)
{
	*link = (struct blx__link){.env = env, .cb = cb};
}

void blx__link_finish(struct blx__link *link)
{
	blx__buf_finish(&link->body);
}

int blx__link_check(const char *addresses, blx_error *error)
{
	static const char local[] = "unix:";
	static const char far[] = "tls://";
	const char *at = addresses;

	do {
		size_t len = strcspn(at, ",");

		if (strncmp(at, far, sizeof far - 1) == 0) {
			return blx__error_set(error, BLX_ENOSYS,
				"this cluster has no credentials for %.150s; use unix: addresses",
				at);
		}
		if (len < sizeof local || strncmp(at, local, sizeof local - 1) != 0) {
			return blx__error_set(error, BLX_EINVAL,
				"\"%.150s\" is no list like unix:PATH,unix:PATH", addresses);
		}
		at += len;
	} while (*at++ != '\0');
	return 0;
}

void blx__link_hang_up(struct blx__link *link, bool go_on)
{
	link->call = 0;
	link->is_open = false;
	if (link->conn != NULL && !link->is_closing) {
		link->is_closing = true;
		blx__conn_close(link->conn);
	}
	if (go_on) {
		const char *comma = strchr(link->list + link->at, ',');

		link->at = comma != NULL ? (size_t)(comma + 1 - link->list) : 0;
	}
}

/* A connection that was open is tried again first, because its member may have pinned an image. */
static void fail(struct blx__link *link, int code, const char *why)
{
	struct blx__response response = {.code = code};
	char message[BLX_ERROR_MESSAGE_SIZE];
	bool had_call = link->call != 0;

	(void)snprintf(message, sizeof message, "%.100s: %.150s", link->address, why);
	response.message = message;
	response.message_len = strlen(message);
	blx__link_hang_up(link, !link->is_open);
	if (had_call) {
		link->cb(link, &response);
	}
}

static int send_call(struct blx__link *link)
{
	return blx__conn_send2(
		link->conn, BLX__KIND_CALL, link->call, link->body.data, link->body.len, NULL, 0);
}

static void on_open(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct blx__link *link = data;
	int rv;

	(void)conn;
	(void)hello;
	link->is_open = true;
	rv = link->call != 0 ? send_call(link) : 0;
	if (rv != 0) {
		fail(link, rv, blx_strerror(rv));
	}
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct blx__link *link = data;
	struct blx__response response;

	(void)conn;
	if (frame->kind != BLX__KIND_REPLY || link->call == 0 || frame->id != link->call) {
		return;
	}
	if (blx__response_get(frame->payload, frame->len, &response) != 0) {
		fail(link, BLX_EPROTO, "malformed answer");
		return;
	}
	link->call = 0;
	link->cb(link, &response);
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct blx__link *link = data;
	bool was_closing = link->is_closing;

	PRE(link->conn == conn);

	link->conn = NULL;
	link->is_closing = false;
	if (!was_closing) {
		fail(link, why->code != 0 ? why->code : BLX_ECONNECT,
			why->code != 0 ? why->message : "the member has closed the connection");
	}
}

static int dial(struct blx__link *link, const char *addresses, blx_error *error)
{
	static const struct blx__conn_cbs cbs = {
		.on_open = on_open, .on_frame = on_frame, .on_close = on_close};
	struct blx__hello hello = {.major = BLX__HELLO_MAJOR,
		.minor = BLX__HELLO_MINOR,
		.role = BLX__ROLE_CLIENT,
		.format = blx__format()};
	struct blx__dial how = {.address = link->address, .hello = &hello};
	const char *current;

	if (strcmp(addresses, link->list) != 0) {
		(void)snprintf(link->list, sizeof link->list, "%s", addresses);
		link->at = 0;
	}
	current = link->list + link->at;
	(void)snprintf(
		link->address, sizeof link->address, "%.*s", (int)strcspn(current, ","), current);
	return blx__conn_connect(link->env, &how, &cbs, link, &link->conn, error);
}

int blx__link_call(struct blx__link *link, const char *addresses, uint8_t op,
	const struct blx__buf *body, blx_error *error)
{
	int rv;

	PRE(blx__link_is_free(link));

	blx__buf_reset(&link->body);
	blx__call_head_put(&link->body, &(struct blx__call_head){.op = op, .timeout_ms = CALL_MS});
	blx__buf_append(&link->body, body->data, body->len);
	if (!blx__buf_ok(&link->body) || !blx__buf_ok(body)) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	link->call = ++link->calls;
	link->sent_ns = blx__mono_ns(link->env);
	if (link->conn == NULL) {
		rv = dial(link, addresses, error);
	} else {
		rv = link->is_open ? send_call(link) : 0;
		rv = rv != 0 ? blx__error_set(error, rv, "send: %s", blx_strerror(rv)) : 0;
	}
	if (rv != 0) {
		blx__link_hang_up(link, true);
	}
	return rv;
}

void blx__link_tick(struct blx__link *link)
{
	uint64_t now = blx__mono_ns(link->env);
	uint64_t heard_ns;

	if (link->call == 0 || !link->is_open) {
		return;
	}
	heard_ns = blx__conn_heard_ns(link->conn);
	heard_ns = heard_ns > link->sent_ns ? heard_ns : link->sent_ns;
	if (now - heard_ns > LOST_NS) {
		fail(link, BLX_ETIMEOUT, "the member does not answer");
	} else if (now - heard_ns > PING_NS) {
		blx__conn_ping(link->conn);
	}
}
