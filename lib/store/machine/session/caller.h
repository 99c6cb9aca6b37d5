/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A session: its id, when it was last used, and the replies that its caller has not yet
 * acknowledged. Shared by reference count. Only the holder of the sole reference may change
 * it.
 */
#ifndef BLX_MACHINE_CALLER_H
#define BLX_MACHINE_CALLER_H

#include "core/base/buf.h"
#include "store/machine/machine.h"
#include "store/machine/session/caller_v1.h"

#include <stdint.h>

/* The item in the extension of a session: u64 subject. */
#define BLX__CALLER_SUBJECT 1

/* Replies up to this length, such as that of a put, are stored in the record itself. */
#define BLX__CALLER_INLINE 16

struct blx__kept_reply {
	uint64_t seq;
	uint64_t command; /* digest of the command's body */
	uint64_t revision;
	uint64_t hash;
	int32_t code;
	uint32_t len;
	union {
		uint8_t inside[BLX__CALLER_INLINE];
		uint8_t *body; /* owned, if len > BLX__CALLER_INLINE */
	};
};

struct blx__caller {
	_Atomic uint32_t refs;
	uint32_t used_position;
	uint64_t id;
	uint64_t subject; /* subject that opened it; 0: not known yet */
	int64_t born_ms;
	int64_t used_ms; /* cluster time, index and position of the last command */
	uint64_t used_index;
	uint64_t acked;                  /* replies below this number are forgotten */
	uint64_t replies_hash;           /* the sum over the replies, without the unhashed ones */
	struct blx__kept_reply *replies; /* owned; ascending, from replies_first on */
	uint32_t replies_first;
	uint32_t replies_count;
	uint32_t replies_room;
	uint32_t unhashed; /* the number of last replies without a hash */
	uint32_t bodies;   /* bytes of the replies that are not stored in the record itself */
};

struct blx__caller *blx__caller_create(uint64_t id, int64_t born_ms);
struct blx__caller *blx__caller_copy(const struct blx__caller *from);
void blx__caller_ref(struct blx__caller *caller);
void blx__caller_unref(struct blx__caller *caller);

/* No reply may be unhashed. */
uint64_t blx__caller_hash(const struct blx__caller *caller);

/* Returns how much its replies count towards BLX__REPLIES_BYTES_MAX. */
static inline uint64_t blx__caller_bytes(const struct blx__caller *caller)
{
	if (caller->subject == BLX__CALLER_V1_SUBJECT) {
		return 0; /* the first release evicted no replies */
	}
	return (uint64_t)caller->replies_count * BLX__REPLY_OVERHEAD + caller->bodies;
}

/* Forgets all replies below the number: the caller has received them, or they must be
 * evicted. A later retry of such a command gets BLX_ESESSION. */
void blx__caller_ack(struct blx__caller *caller, uint64_t acked);

/* Forgets all replies. */
void blx__caller_forget(struct blx__caller *caller);

/* For blx__caller_find(). */
const struct blx__kept_reply *blx__caller_search(const struct blx__caller *caller, uint64_t seq);

/* Returns NULL if the command was not applied, or its reply is forgotten. Most commands arrive in
 * ascending order, so the last reply is compared first. */
static inline const struct blx__kept_reply *blx__caller_find(
	const struct blx__caller *caller, uint64_t seq)
{
	uint32_t end = caller->replies_first + caller->replies_count;

	return caller->replies_count == 0 || caller->replies[end - 1].seq < seq
		       ? NULL
		       : blx__caller_search(caller, seq);
}

/* Stores the reply to the command with this number and digest. There must be no reply for
 * seq yet, and seq must be less than acked + BLX__SESSION_REPLIES_MAX. Forgets the oldest
 * replies while the bodies exceed BLX__SESSION_REPLIES_BYTES. BLX_ENOMEM. */
int blx__caller_keep(
	struct blx__caller *caller, uint64_t seq, uint64_t command, const struct blx__reply *reply);

/* The same, but may leave the reply unhashed. A busy caller acknowledges most replies before
 * anybody needs the hash. Call blx__caller_hash_replies() before the session is hashed or shared.
 */
int blx__caller_keep_unhashed(
	struct blx__caller *caller, uint64_t seq, uint64_t command, const struct blx__reply *reply);
void blx__caller_hash_replies(struct blx__caller *caller);

/* Adds the replies that another group has for the same session. BLX_ENOMEM. */
int blx__caller_merge(struct blx__caller *caller, const struct blx__caller *from);

const uint8_t *blx__kept_reply_body(const struct blx__kept_reply *kept);

void blx__caller_encode(const struct blx__caller *caller, struct blx__buf *buf);

/* BLX_ECORRUPT, BLX_ENOMEM. BLX_EVERSION: has an unknown required item. Other unknown items are
 * dropped, so an item that must survive on every member has to be required. */
int blx__caller_decode(uint64_t id, const void *state, size_t len, struct blx__caller **ret_caller);

#endif
