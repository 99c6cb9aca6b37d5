/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Proofs that an end of a plain connection knows the cluster's secret. Each end chooses a nonce, so
 * that nobody can reuse a proof. The proofs keep strangers out, but do not protect the data that
 * follows. Only encryption does.
 */
#ifndef BLX_RPC_PROOF_H
#define BLX_RPC_PROOF_H

#include "core/os/tls/crypto.h"
#include "core/os/tls/keys.h"

#include <stddef.h>
#include <stdint.h>

#define BLX__NONCE_LEN 16

enum blx__proof_side { BLX__PROOF_DIALS = 1, BLX__PROOF_LISTENS = 2 };

/* The nonces of a handshake, which both ends know. */
struct blx__proof_context {
	uint8_t dials[BLX__NONCE_LEN];   /* nonce of the dialing side */
	uint8_t listens[BLX__NONCE_LEN]; /* nonce of the listening side */
};

/* Makes the proof of a side, which covers the bytes of its hello. BLX_ENOMEM. */
int blx__proof_make(const uint8_t secret[BLX__SECRET_LEN], enum blx__proof_side side,
	const struct blx__proof_context *context, const void *hello, size_t len,
	uint8_t ret_proof[BLX__MAC_LEN]);

#endif
