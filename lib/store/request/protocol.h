/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The protocol of members and clients, above the frames of rpc/: the kinds of frames, the
 * requests and their answers. Decoders check all bounds. Malformed input is BLX_EPROTO,
 * never a crash.
 */
#ifndef BLX_REQUEST_PROTOCOL_H
#define BLX_REQUEST_PROTOCOL_H

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/ext.h"
#include "core/base/fresh.h"
#include "core/base/groups.h"
#include "store/request/op.h"
#include "core/base/subject.h"

#include <stdbool.h>
#include <stdint.h>

/* Kinds of frames after the handshake. rpc/ reserves the numbers below 16. The frame id of RAFT,
 * PROBE and PROBE_REPLY is the number of the group that they concern. A member whose version has no
 * such group answers with NO_GROUP. */
enum blx__kind {
	BLX__KIND_RAFT = 16,        /* a raft message, raft/wire.h */
	BLX__KIND_PROBE = 17,       /* u64 nonce, u32 promise_ms: asks for the receiver's term
				     * and for its promise not to vote for that time
				     * (read_lease.h) */
	BLX__KIND_PROBE_REPLY = 18, /* u64 nonce, u64 term, u8 promised */
	BLX__KIND_CALL = 19,        /* struct blx__call_head, body; frame id names the call */
	BLX__KIND_REPLY = 20,       /* struct blx__response */
	BLX__KIND_DISK = 21,        /* u8: is the sender's disk full? group/io/disk.h */
	BLX__KIND_HEARD = 22,       /* u32 n, n times (u64 id, u64 seconds): host/heard.h */
	BLX__KIND_NO_GROUP = 23,    /* frame id: a group that the sender does not have */
	BLX__KIND_KEYS = 24,        /* the keys of the members, net/keyring.h */
	BLX__KIND_SEEN = 25,        /* u64 revision: the watches that wait on this connection have
				     * seen it, among the calls up to the frame id */
	BLX__KIND_PART = 26,        /* struct blx__response: an answer to a call that goes on */
	BLX__KIND_UNWANTED = 27,    /* frame id: such a call, for which nobody waits any more */
	BLX__KIND_ECHO = 28,       /* frame id: any number; asks for the next kind (net/echoes.h) */
	BLX__KIND_ECHO_REPLY = 29, /* the same frame id; u64 wall time in ms */
	BLX__KIND_BEAT = 30,       /* the groups that the sender holds and leads: shard/beat.h */
	BLX__KIND_WHO_VOTES = 31,  /* frame id: a group; asks for the next kind */
	BLX__KIND_VOTERS = 32,     /* the same frame id; its voters: group/io/io_trust.c */
	BLX__KIND_DIGEST = 33,     /* frame id: a group; a step of group/compare.h */
	BLX__KIND_RECEIPT = 34,    /* frame id: a group; an entry that the receiver had */
	BLX__KIND_DIVERGED = 35,   /* empty: the sender stops, group/divergence.h */
	BLX__KIND_HANDOVER = 36,   /* the silences of hosts, for the next leader */
	BLX__KIND_KNOWN = 37,      /* pairs of u64 id, u64 instance: net/peers_known.c */
	BLX__KIND_LINKS = 38,      /* u64 ids to which the sender has no link: member/links.h */
	BLX__KIND_DISK_SPEED = 39, /* of the sender's disk: group/io/disk_speed.h */
	BLX__KIND_LINK_FAULTS = 40, /* links that half work: member/link_faults.h */
	BLX__KIND_MEET = 41         /* from and to a joiner of a related cluster: net/meet.h */
};

/* Returns whether name is valid in BLX__OP_CALL for a member, a function or an id: 1 to
 * BLX_CALL_NAME_SIZE - 1 bytes. */
bool blx__function_is_name(const char *name);

/* The item in the extension of a forwarded call: its subject. */
#define BLX__CALL_SUBJECT 1
/* An optional item of the call of a watch: u32, the number of bytes that the caller takes in
 * BLX__KIND_PART frames. */
#define BLX__CALL_PARTS 2

struct blx__call_head {
	uint8_t op;
	uint8_t flags;
	uint32_t timeout_ms; /* time left until the caller's timeout */
	uint64_t group;      /* number of the group that the operation concerns */
	struct blx__ext ext; /* borrowed */
};

void blx__call_head_put(struct blx__buf *buf, const struct blx__call_head *head);
/* BLX_EPROTO: malformed. BLX_EVERSION: has an unknown required item. */
int blx__call_head_get(struct blx__reader *reader, struct blx__call_head *ret_head);

/* Appends the subject of a forwarded call to a buffer that becomes the extension. */
void blx__call_subject_put(struct blx__buf *items, const struct blx__subject *subject);
/* Without the item the subject is unknown. Returns false if it is malformed. */
bool blx__call_subject_get(const struct blx__ext *ext, struct blx__subject *ret_subject);

void blx__call_parts_put(struct blx__buf *items, uint32_t bytes);
/* Returns 0 without the item, or if it is malformed. */
uint32_t blx__call_parts_get(const struct blx__ext *ext);

/* The answer to a request. message and body are always borrowed. */
struct blx__response {
	int code;    /* enum blx_code */
	int outcome; /* enum blx_outcome */
	/* True: the outcome holds for every copy of the write that was sent, because the machine
	 * has decided, or the bytes are invalid. False: it holds only for this copy. */
	bool for_all_copies;
	uint64_t revision; /* of the store after the request; on a conflict, the current revision */
	const char *message;
	size_t message_len;
	const uint8_t *body;
	size_t body_len;
};

void blx__response_put(struct blx__buf *buf, const struct blx__response *response);
int blx__response_get(const void *data, size_t len, struct blx__response *ret_response);

/* Returns the outcome of a write, from the answer to its latest copy. Many refusals hold only for
 * that copy: the member has no leader, is busy, or finds that the state does not allow the write,
 * perhaps because the first copy was applied. sent_before: an earlier copy may have been applied,
 * or may still be applied. */
int blx__response_outcome(const struct blx__response *response, bool sent_before);

/* Fills error from the answer of a failed request. Returns its code. */
int blx__response_error(const struct blx__response *response, blx_error *error);

/* The body of BLX__OP_GET. */
struct blx__get {
	struct blx__fresh fresh;
	const uint8_t *key; /* borrowed */
	size_t key_len;
};
void blx__get_put(struct blx__buf *buf, const struct blx__get *get);
int blx__get_get(const void *data, size_t len, struct blx__get *ret_get);

/* The answer to BLX__OP_GET. */
struct blx__got {
	uint64_t revision; /* of the store */
	uint64_t age_ms;
	uint64_t create_revision;
	uint64_t mod_revision;
	uint64_t version;
	const uint8_t *value;
	size_t value_len;
};

void blx__got_put(struct blx__buf *buf, const struct blx__got *got);
int blx__got_get(const void *data, size_t len, struct blx__got *ret_got);

#endif
