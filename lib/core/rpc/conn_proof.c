/* SPDX-License-Identifier: Apache-2.0 */
#include "core/rpc/conn_impl.h"

#include "core/base/assert.h"
#include "core/os/tls/crypto.h"

#include <string.h>

static void nonce_make(struct blx__conn *conn, uint8_t ret_nonce[BLX__NONCE_LEN])
{
	uint64_t words[2] = {blx__random_u64(conn->env), blx__random_u64(conn->env)};

	memcpy(ret_nonce, words, BLX__NONCE_LEN);
}

static void send_bytes(struct blx__conn *conn, uint16_t kind, const void *bytes, size_t len)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__buf_append(&buf, bytes, len);
	blx__conn_send_own(conn, kind, &buf);
	blx__buf_finish(&buf);
}

bool blx__conn_needs_proof(struct blx__conn *conn, const struct blx__hello *hello)
{
	struct blx__far_end far_end;

	if (conn->secret == NULL || hello->role != BLX__ROLE_MEMBER) {
		return false;
	}
	blx__conn_far_end(conn, &far_end);
	return far_end.kind == BLX__FAR_UNKNOWN;
}

void blx__conn_challenge(struct blx__conn *conn, const struct blx__frame *hello)
{
	PRE(conn->state == AWAITING);

	blx__buf_reset(&conn->claim);
	blx__buf_append(&conn->claim, hello->payload, hello->len);
	if (!blx__buf_ok(&conn->claim)) {
		blx__conn_end(conn, BLX_ENOMEM, "out of memory");
		return;
	}
	conn->state = PROVING;
	nonce_make(conn, conn->proof.listens);
	send_bytes(conn, KIND_CHALLENGE, conn->proof.listens, BLX__NONCE_LEN);
}

void blx__conn_on_challenge(struct blx__conn *conn, const struct blx__frame *frame)
{
	uint8_t answer[BLX__NONCE_LEN + BLX__MAC_LEN];
	struct blx__buf hello;
	int rv;

	if (conn->secret == NULL || frame->len != BLX__NONCE_LEN) {
		blx__conn_end(conn, BLX_EPERM,
			"asks for the secret of the cluster, which this member does not have: copy "
			"the file \"secret\" from the data directory of another member");
		return;
	}
	memcpy(conn->proof.listens, frame->payload, BLX__NONCE_LEN);
	nonce_make(conn, conn->proof.dials);
	memcpy(answer, conn->proof.dials, BLX__NONCE_LEN);
	blx__buf_init(&hello);
	blx__hello_put(&hello, &conn->hello);
	rv = blx__buf_ok(&hello) ? blx__proof_make(conn->secret, BLX__PROOF_DIALS, &conn->proof,
					   hello.data, hello.len, answer + BLX__NONCE_LEN)
				 : BLX_ENOMEM;
	blx__buf_finish(&hello);
	if (rv != 0) {
		blx__conn_end(conn, rv, "out of memory");
		return;
	}
	send_bytes(conn, KIND_PROOF, answer, sizeof answer);
}

/* Listening side. */
static bool is_proved(struct blx__conn *conn, const struct blx__frame *frame)
{
	uint8_t expected[BLX__MAC_LEN];

	if (frame->len != BLX__NONCE_LEN + BLX__MAC_LEN) {
		return false;
	}
	memcpy(conn->proof.dials, frame->payload, BLX__NONCE_LEN);
	return blx__proof_make(conn->secret, BLX__PROOF_DIALS, &conn->proof, conn->claim.data,
		       conn->claim.len, expected) == 0 &&
	       blx__mac_equal(expected, frame->payload + BLX__NONCE_LEN);
}

void blx__conn_on_proof(struct blx__conn *conn, const struct blx__frame *frame)
{
	if (conn->state == GREETING && frame->len == BLX__MAC_LEN) {
		/* Checked when the welcome arrives. */
		blx__buf_reset(&conn->claim);
		blx__buf_append(&conn->claim, frame->payload, frame->len);
	} else if (conn->state == PROVING && is_proved(conn, frame)) {
		blx__conn_ask(conn, conn->claim.data, conn->claim.len);
	} else {
		blx__conn_end(conn, BLX_EPERM, "does not know the secret of this cluster");
	}
}

void blx__conn_prove_welcome(struct blx__conn *conn, const struct blx__buf *welcome)
{
	uint8_t proof[BLX__MAC_LEN];

	if (conn->claim.len == 0 || !blx__buf_ok(welcome)) {
		return; /* no proof is needed, or blx__conn_send_own() will fail */
	}
	if (blx__proof_make(conn->secret, BLX__PROOF_LISTENS, &conn->proof, welcome->data,
		    welcome->len, proof) == 0) {
		send_bytes(conn, KIND_PROOF, proof, sizeof proof);
	}
}

bool blx__conn_welcome_proved(const struct blx__conn *conn, const struct blx__frame *welcome)
{
	uint8_t expected[BLX__MAC_LEN];

	return conn->secret == NULL ||
	       (conn->claim.len == BLX__MAC_LEN &&
		       blx__proof_make(conn->secret, BLX__PROOF_LISTENS, &conn->proof,
			       welcome->payload, welcome->len, expected) == 0 &&
		       blx__mac_equal(expected, conn->claim.data));
}
