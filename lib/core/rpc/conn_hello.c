/* SPDX-License-Identifier: Apache-2.0 */
#include "core/rpc/conn_impl.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/time.h"

#include <stdio.h>

#define RUNS_V1                                                                                    \
	"runs the first release (2efc159), which cannot talk to later ones: stop all members, "    \
	"upgrade them, and start them with the same data directories"

/* Goes with the refusal of a hello that the owner has not seen. */
static const struct blx__hello anonymous = {
	.major = BLX__HELLO_MAJOR, .minor = BLX__HELLO_MINOR, .role = BLX__ROLE_MEMBER};

static void on_silence(struct blx__timer *timer);

static void silence_watch(struct blx__conn *conn)
{
	if (conn->state != CLOSING &&
		blx__timer_start_ms(conn->env, &conn->timer, BLX__CONN_PING_MS) != 0) {
		blx__conn_end(conn, BLX_ENOMEM, "out of memory");
	}
}

static void opened(struct blx__conn *conn)
{
	PRE(conn->state == GREETING || conn->state == ASKED);

	conn->state = OPEN;
	conn->heard_ns = blx__mono_ns(conn->env);
	blx__timer_stop(conn->env, &conn->timer);
	blx__timer_init(&conn->timer, on_silence, conn);
	silence_watch(conn);
}

void blx__conn_on_late(struct blx__timer *timer)
{
	blx__conn_end(timer->data, BLX_ETIMEOUT, "no hello came in time");
}

/* Returns whether frames wait for a peer that reads nothing. */
static bool is_stalled(const struct blx__conn *conn)
{
	return conn->must_read && conn->writing &&
	       blx__mono_ns(conn->env) - conn->sent_ns >= BLX__CONN_STALL_MS * BLX__NS_PER_MS;
}

void blx__conn_ping(struct blx__conn *conn)
{
	if (conn->state == OPEN) {
		blx__conn_send_empty(conn, KIND_PING);
	}
}

static void on_silence(struct blx__timer *timer)
{
	struct blx__conn *conn = timer->data;
	uint64_t silent_ms = (blx__mono_ns(conn->env) - conn->heard_ns) / BLX__NS_PER_MS;

	if (silent_ms >= 3 * BLX__CONN_PING_MS && !conn->paused) {
		blx__conn_end(conn, BLX_ECONNECT, "silent for too long");
		return;
	}
	if (is_stalled(conn)) {
		blx__conn_end(conn, BLX_ECONNECT, "reads nothing, although data waits for it");
		return;
	}
	if (silent_ms >= BLX__CONN_PING_MS - 1) {
		blx__conn_ping(conn);
	}
	silence_watch(conn);
}

void blx__conn_welcome(struct blx__conn *conn, const struct blx__hello *own)
{
	struct blx__welcome welcome = {.hello = *own};
	struct blx__buf buf;

	if (conn->state != ASKED) {
		return; /* closed meanwhile */
	}
	blx__buf_init(&buf);
	blx__welcome_put(&buf, &welcome);
	opened(conn);
	blx__conn_prove_welcome(conn, &buf);
	blx__conn_send_own(conn, KIND_WELCOME, &buf);
	blx__buf_finish(&buf);
	blx__conn_flush(conn);
}

void blx__conn_refuse(struct blx__conn *conn, const struct blx__hello *own, const blx_error *why)
{
	struct blx__welcome welcome = {.code = why->code, .hello = *own};
	struct blx__buf buf;

	if (conn->state != ASKED && conn->state != AWAITING) {
		return;
	}
	(void)snprintf(welcome.text, sizeof welcome.text, "%s", why->message);
	blx__error_copy(&conn->why, why);
	blx__buf_init(&buf);
	blx__welcome_put(&buf, &welcome);
	conn->state = LEAVING;
	blx__conn_send_own(conn, KIND_WELCOME, &buf);
	blx__buf_finish(&buf);
}

static void ask(struct blx__conn *conn, const struct blx__hello *hello)
{
	(void)snprintf(conn->peer, sizeof conn->peer, "%s",
		hello->name[0] != '\0' ? hello->name : "a client");
	conn->state = ASKED;
	conn->cbs->on_hello(conn, hello, conn->data);
}

void blx__conn_ask(struct blx__conn *conn, const uint8_t *bytes, size_t len)
{
	struct blx__hello hello;

	PRE(conn->state == PROVING); /* or the owner would be asked twice */

	if (blx__hello_get(bytes, len, &hello) != 0) {
		IMPOSSIBLE("the hello was read before");
	}
	ask(conn, &hello);
}

/* Both ends log the text, so it names the one to upgrade. Such a client prints 80 bytes of it. */
static void refuse_v1(struct blx__conn *conn, const struct blx__hello *hello)
{
	blx_error why = BLX_ERROR_INIT;

	if (hello->role == BLX__ROLE_CLIENT) {
		(void)blx__error_set(&why, BLX_EVERSION,
			"upgrade the client: it is of the first release (2efc159)");
	} else {
		(void)blx__error_set(&why, BLX_EVERSION, "%s " RUNS_V1,
			hello->name[0] != '\0' ? hello->name : "the joining host");
	}
	blx__conn_refuse(conn, &anonymous, &why);
}

static void on_hello_frame(struct blx__conn *conn, const struct blx__frame *frame)
{
	struct blx__hello hello;
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__hello_get(frame->payload, frame->len, &hello);

	PRE(conn->state == AWAITING);

	if (rv == BLX_EVERSION) {
		(void)blx__error_set(&why, rv,
			"this member supports protocol version %d and format version %u only: "
			"upgrade the older end",
			BLX__HELLO_MAJOR, (unsigned)blx__format());
		blx__conn_refuse(conn, &anonymous, &why);
	} else if (rv == 0 && hello.is_v1) {
		refuse_v1(conn, &hello);
	} else if (rv != 0) {
		blx__conn_end(conn, rv, "the hello is malformed");
	} else if (blx__conn_needs_proof(conn, &hello)) {
		blx__conn_challenge(conn, frame);
	} else {
		ask(conn, &hello);
	}
}

static void on_welcome_frame(struct blx__conn *conn, const struct blx__frame *frame)
{
	struct blx__welcome welcome;
	int rv = blx__welcome_get(frame->payload, frame->len, &welcome);

	if (rv != 0) {
		blx__conn_end(conn, rv,
			rv == BLX_EVERSION ? "speaks another version of the protocol"
					   : "the answer to the hello is malformed");
	} else if (welcome.code == 0 && welcome.hello.is_v1) {
		blx__conn_end(conn, BLX_EVERSION, RUNS_V1);
	} else if (welcome.code != 0) {
		conn->refused = true;
		(void)blx__error_set(&conn->why, welcome.code, "%s", welcome.text);
		blx__conn_end(conn, welcome.code, "refused");
	} else if (!blx__conn_welcome_proved(conn, frame)) {
		blx__conn_end(conn, BLX_EPERM,
			"does not know the secret of this cluster, although it answers");
	} else {
		opened(conn);
		conn->cbs->on_open(conn, &welcome.hello, conn->data);
	}
}

void blx__conn_on_own(struct blx__conn *conn, const struct blx__frame *frame)
{
	if (frame->kind == KIND_HELLO && conn->state == AWAITING) {
		on_hello_frame(conn, frame);
	} else if (frame->kind == KIND_WELCOME && conn->state == GREETING) {
		on_welcome_frame(conn, frame);
	} else if (frame->kind == KIND_CHALLENGE && conn->state == GREETING) {
		blx__conn_on_challenge(conn, frame);
	} else if (frame->kind == KIND_PROOF &&
		   (conn->state == GREETING || conn->state == PROVING)) {
		blx__conn_on_proof(conn, frame);
	} else if (frame->kind == KIND_PING && conn->state == OPEN) {
		blx__conn_send_empty(conn, KIND_PONG);
	} else if (frame->kind != KIND_PONG || conn->state != OPEN) {
		blx__conn_end(conn, BLX_EPROTO, "a frame came out of order");
	}
}

void blx__conn_greet(struct blx__conn *conn)
{
	struct blx__buf buf;

	PRE(conn->state == CONNECTING);

	conn->state = GREETING;
	blx__buf_init(&buf);
	blx__hello_put(&buf, &conn->hello);
	blx__conn_send_own(conn, KIND_HELLO, &buf);
	blx__buf_finish(&buf);
}
