/* SPDX-License-Identifier: Apache-2.0 */
/*
 * BLX__OP_JOIN: the owner of a token asks to become a member or a client.
 *
 * The request is signed with the secret of the token. The signature covers the key of the joiner
 * and the connection that it uses, so nobody else can use the request, neither a member that
 * forwards it nor an eavesdropper. The member at the other end of the connection checks the key and
 * the connection (blx__join_is_from()). The leader checks the signature. Pure but for the
 * cryptography.
 */
#ifndef BLX_REQUEST_JOIN_H
#define BLX_REQUEST_JOIN_H

#include "core/base/buf.h"
#include "core/base/pin.h"
#include "core/os/stream.h"
#include "core/os/tls/crypto.h"
#include "core/os/tls/keys.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* With their NUL. */
#define BLX__JOIN_NAME_SIZE    64
#define BLX__JOIN_ADDRESS_SIZE 256
#define BLX__JOIN_CLUSTER_LEN  16

struct blx__join {
	char name[BLX__JOIN_NAME_SIZE];
	char address[BLX__JOIN_ADDRESS_SIZE]; /* of a member; empty: of a client */
	bool is_made;                         /* the data directory is complete */
	struct blx__pin pin;                  /* of the joiner's key; zeroed: it has none */
	uint8_t binding[BLX__BINDING_LEN];    /* of the connection (os/stream.h) */
	uint8_t signature[BLX__SIGNATURE_LEN];
	/* Borrowed. The cluster that the joiner wants to pair (request/pair.h). The answer is then
	 * the same for the asked cluster. pair_len 0: the joiner speaks for itself. */
	const uint8_t *pair;
	size_t pair_len;
};

/* Sets the signature. BLX_ENOMEM. */
int blx__join_sign(struct blx__join *join, const uint8_t cluster_id[BLX__JOIN_CLUSTER_LEN],
	const uint8_t seed[BLX__SEED_LEN]);

bool blx__join_signed_by(const struct blx__join *join,
	const uint8_t cluster_id[BLX__JOIN_CLUSTER_LEN], const uint8_t public[BLX__PUBLIC_LEN]);

/* Returns whether the request comes from its sender, over this connection. */
bool blx__join_is_from(const struct blx__join *join, const struct blx__far_end *far_end);

/* The answer. */
struct blx__joined {
	uint64_t id; /* of the new member; 0: of a client */
	uint8_t cluster_id[BLX__JOIN_CLUSTER_LEN];
	char cluster[BLX__JOIN_NAME_SIZE];
	bool has_secret; /* only over an encrypted connection */
	uint8_t secret[BLX__SECRET_LEN];
	/* Borrowed. The ids of the clusters that this one was recovered from, one after the other
	 * (record/cluster/ancestors.h). Only for a member, and from cluster version 7 on. */
	const uint8_t *ancestors;
	uint8_t ancestors_count;
	/* A new member gets the keys of the others here (net/keyring.h). A client gets the list of
	 * members, as blx__host_put() writes it. Borrowed. */
	const uint8_t *rest;
	size_t rest_len;
};

void blx__joined_put(struct blx__buf *buf, const struct blx__joined *joined);
int blx__joined_get(const void *data, size_t len, struct blx__joined *ret_joined);

void blx__join_put(struct blx__buf *buf, const struct blx__join *join);

/* BLX_EPROTO: malformed. Does not check that the texts are a valid name and address. */
int blx__join_get(const void *data, size_t len, struct blx__join *ret_join);

#endif
