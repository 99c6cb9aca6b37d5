/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The exchange by which members of two clusters prove that they share the ancestry secret
 * (group/ancestry.h), and then tell each other their state. It runs on a joiner's connection,
 * because neither end knows the other's key. The messages are frames of BLX__KIND_MEET:
 *
 *	1  dialing side    nonce
 *	2  listening side  nonce, proof
 *	3  dialing side    report, proof
 *	4  listening side  report, proof
 *
 * A side reports only after the other side's proof. Each proof covers both nonces, its message and
 * the binding of the TLS stream, so it is of no use on another connection. Pure but for the
 * cryptography.
 */
#ifndef BLX_NET_MEET_H
#define BLX_NET_MEET_H

#include "cluster/raft/names.h"
#include "core/base/buf.h"
#include "core/base/cluster_id.h"
#include "core/os/stream.h"
#include "core/rpc/proof.h"

/* Two lists must fit into a frame of a joiner. */
#define BLX__MEET_LIST_SIZE 1792

/* Strings that are not empty, each with its NUL. Zeroed: there are none. */
struct blx__meet_list {
	size_t len;
	char strings[BLX__MEET_LIST_SIZE];
};

#define blx__meet_list_foreach(string, list)                                                       \
	for (const char *(string) = (list)->strings; (string) < (list)->strings + (list)->len;     \
		(string) += strlen(string) + 1)

/* Leaves out a string that does not fit, or has a control character. */
void blx__meet_list_add(struct blx__meet_list *list, const char *string);
bool blx__meet_list_has(const struct blx__meet_list *list, const char *string);

/* The state of one member. */
struct blx__meet_report {
	uint8_t cluster_id[BLX__CLUSTER_ID_LEN];
	char name[BLX__NAME_LEN_MAX + 1];
	char address[BLX__ADDRESS_LEN_MAX + 1];
	bool has_leader;
	struct blx__meet_list services; /* the exclusive ones that run on its host */
	struct blx__meet_list members;  /* the addresses in its configuration */
};

enum blx__meet_step {
	BLX__MEET_NONCE = 0,
	BLX__MEET_CHALLENGE,
	BLX__MEET_REPORT,
	BLX__MEET_ANSWER,
	BLX__MEET_DONE
};

/* One side of an exchange. Zeroed: it has not begun. */
struct blx__meet {
	enum blx__meet_step step; /* the next message */
	struct blx__proof_context nonces;
	uint8_t binding[BLX__BINDING_LEN]; /* zeros on a plain stream */
};

/* Call before the first message. nonce is random. */
void blx__meet_init(struct blx__meet *meet, enum blx__proof_side side,
	const uint8_t nonce[BLX__NONCE_LEN], const struct blx__far_end *far_end);

/* Appends the next message. own is used from BLX__MEET_REPORT on. BLX_ENOMEM. */
int blx__meet_encode(struct blx__meet *meet, const uint8_t secret[BLX__SECRET_LEN],
	const struct blx__meet_report *own, struct blx__buf *buf);

/* Takes the next message. Writes ret_report from BLX__MEET_REPORT on. BLX_EPERM: the proof is
 * wrong. BLX_EPROTO: the message is malformed, or none is due. BLX_ENOMEM. */
int blx__meet_decode(struct blx__meet *meet, const uint8_t secret[BLX__SECRET_LEN],
	const void *message, size_t len, struct blx__meet_report *ret_report);

#endif
