/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/session/caller.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/ext.h"
#include "core/base/mem.h"
#include "core/base/mix.h"

#include <stdatomic.h>
#include <string.h>

#define REPLIES_MIN 4

struct blx__caller *blx__caller_create(uint64_t id, int64_t born_ms)
{
	struct blx__caller *caller;

	PRE(id != 0); /* 0 is a command without a session, and in an image the floor */

	caller = blx__calloc(1, sizeof *caller);
	if (caller != NULL) {
		caller->refs = 1;
		caller->id = id;
		caller->born_ms = born_ms;
		caller->acked = 1;
	}
	return caller;
}

void blx__caller_ref(struct blx__caller *caller)
{
	uint32_t refs = atomic_fetch_add_explicit(&caller->refs, 1, memory_order_relaxed);

	PRE(refs > 0);
}

static void kept_free(struct blx__kept_reply *kept)
{
	if (kept->len > BLX__CALLER_INLINE) {
		blx__free(kept->body);
	}
}

static struct blx__kept_reply *kept_at(const struct blx__caller *caller, uint32_t i)
{
	PRE(i <= caller->replies_count); /* the place behind the last one is for the next */

	return &caller->replies[caller->replies_first + i];
}

void blx__caller_unref(struct blx__caller *caller)
{
	uint32_t refs = atomic_fetch_sub_explicit(&caller->refs, 1, memory_order_acq_rel);
	uint32_t i;

	PRE(refs > 0);
	if (refs != 1) {
		return;
	}
	for (i = 0; i < caller->replies_count; i++) {
		kept_free(kept_at(caller, i));
	}
	blx__free(caller->replies);
	blx__free(caller);
}

const uint8_t *blx__kept_reply_body(const struct blx__kept_reply *kept)
{
	return kept->len > BLX__CALLER_INLINE ? kept->body : kept->inside;
}

/* Copies the body too. */
static bool kept_copy(const struct blx__kept_reply *from, struct blx__kept_reply *to)
{
	*to = *from;
	if (from->len > BLX__CALLER_INLINE) {
		to->body = blx__memdup(from->body, from->len);
		return to->body != NULL;
	}
	return true;
}

static bool replies_copy(const struct blx__caller *from, struct blx__caller *to)
{
	PRE(to->replies_count == 0);

	if (from->replies_count == 0) {
		return true;
	}
	to->replies = blx__calloc(from->replies_count, sizeof *to->replies);
	if (to->replies == NULL) {
		return false;
	}
	to->replies_room = from->replies_count;
	while (to->replies_count < from->replies_count) {
		if (!kept_copy(kept_at(from, to->replies_count), &to->replies[to->replies_count])) {
			return false;
		}
		to->replies_count++;
	}
	to->bodies = from->bodies;
	to->replies_hash = from->replies_hash;
	return true;
}

struct blx__caller *blx__caller_copy(const struct blx__caller *from)
{
	struct blx__caller *caller = blx__caller_create(from->id, from->born_ms);

	if (caller == NULL) {
		return NULL;
	}
	caller->subject = from->subject;
	caller->used_position = from->used_position;
	caller->used_ms = from->used_ms;
	caller->used_index = from->used_index;
	caller->acked = from->acked;
	if (!replies_copy(from, caller)) {
		blx__caller_unref(caller);
		return NULL;
	}
	POST(blx__caller_hash(caller) == blx__caller_hash(from)); /* members must agree on it */
	POST(blx__caller_bytes(caller) == blx__caller_bytes(from));
	return caller;
}

static uint64_t kept_hash(const struct blx__kept_reply *kept)
{
	uint64_t crc = blx__crc32c(0, blx__kept_reply_body(kept), kept->len);
	uint64_t hash = blx__mix64(kept->seq + UINT64_C(0x9e3779b97f4a7c15));

	hash = blx__mix64(hash ^ kept->command);
	hash = blx__mix64(hash ^ kept->revision);
	return blx__mix64(
		hash ^ (uint64_t)(uint32_t)kept->code << 32 ^ crc ^ (uint64_t)kept->len << 16);
}

void blx__caller_hash_replies(struct blx__caller *caller)
{
	INVARIANT(caller->unhashed <= caller->replies_count);

	for (; caller->unhashed > 0; caller->unhashed--) {
		struct blx__kept_reply *kept =
			kept_at(caller, caller->replies_count - caller->unhashed);

		kept->hash = kept_hash(kept);
		caller->replies_hash += kept->hash;
	}
}

uint64_t blx__caller_hash(const struct blx__caller *caller)
{
	uint64_t hash = blx__mix64(caller->id);

	PRE(caller->unhashed == 0);

	hash = blx__mix64(hash ^ (uint64_t)caller->born_ms);
	hash = blx__mix64(hash ^ (uint64_t)caller->used_ms);
	hash = blx__mix64(hash ^ caller->used_index ^ (uint64_t)caller->used_position << 48);
	hash = blx__mix64(hash ^ caller->acked);
	/* Members of the previous version have no subject here, and the hash must be the same. */
	return (caller->subject != 0 ? blx__mix64(hash ^ caller->subject) : hash) +
	       caller->replies_hash;
}

static void forget_first(struct blx__caller *caller)
{
	struct blx__kept_reply *kept = kept_at(caller, 0);

	INVARIANT(caller->replies_count > 0);
	if (caller->unhashed == caller->replies_count) {
		caller->unhashed--;
	} else {
		caller->replies_hash -= kept->hash;
	}
	if (kept->len > BLX__CALLER_INLINE) {
		INVARIANT(caller->bodies >= kept->len);
		caller->bodies -= kept->len;
	}
	kept_free(kept);
	caller->replies_first++;
	caller->replies_count--;
	if (caller->replies_count == 0) {
		INVARIANT(caller->bodies == 0);
		INVARIANT(caller->replies_hash == 0);
		caller->replies_first = 0;
	}
}

void blx__caller_ack(struct blx__caller *caller, uint64_t acked)
{
	if (acked <= caller->acked) {
		return;
	}
	while (caller->replies_count > 0 && kept_at(caller, 0)->seq < acked) {
		forget_first(caller);
	}
	caller->acked = acked;
	if (caller->replies_count > 0) {
		POST(kept_at(caller, 0)->seq >= acked);
	}
}

void blx__caller_forget(struct blx__caller *caller)
{
	if (caller->replies_count > 0) {
		blx__caller_ack(caller, kept_at(caller, caller->replies_count - 1)->seq + 1);
	}
}

/* Returns the number of replies with lower numbers. */
static inline uint32_t count_below(const struct blx__caller *caller, uint64_t seq)
{
	uint32_t low = 0;
	uint32_t high = caller->replies_count;

	while (low < high) {
		uint32_t mid = (low + high) / 2;

		if (kept_at(caller, mid)->seq < seq) {
			low = mid + 1;
		} else {
			high = mid;
		}
	}
	return low;
}

const struct blx__kept_reply *blx__caller_search(const struct blx__caller *caller, uint64_t seq)
{
	uint32_t i = count_below(caller, seq);

	return i < caller->replies_count && kept_at(caller, i)->seq == seq ? kept_at(caller, i)
									   : NULL;
}

/* Makes room for one reply after the last. At least half of the array stays in use. */
__attribute__((noinline)) static int make_room(struct blx__caller *caller)
{
	uint32_t room = caller->replies_room;
	struct blx__kept_reply *grown;

	if (caller->replies_first > room / 2) {
		memmove(caller->replies, kept_at(caller, 0),
			caller->replies_count * sizeof *caller->replies);
		caller->replies_first = 0;
		return 0;
	}
	room = room < REPLIES_MIN ? REPLIES_MIN : 2 * room;
	grown = blx__realloc(caller->replies, room * sizeof *grown);
	if (grown == NULL) {
		return BLX_ENOMEM;
	}
	caller->replies = grown;
	caller->replies_room = room;
	return 0;
}

/* Moves the last reply, which others have overtaken, to its place. */
__attribute__((noinline)) static void sort_last(struct blx__caller *caller)
{
	struct blx__kept_reply *place;
	struct blx__kept_reply last;
	uint32_t at;

	blx__caller_hash_replies(caller); /* the unhashed ones must be the last ones */
	last = *kept_at(caller, --caller->replies_count);
	at = count_below(caller, last.seq);
	place = kept_at(caller, at);
	INVARIANT(at < caller->replies_count && last.seq < place->seq);
	if (at > 0) {
		INVARIANT(kept_at(caller, at - 1)->seq < last.seq);
	}
	memmove(place + 1, place, (caller->replies_count++ - at) * sizeof *place);
	*place = last;
}

int blx__caller_keep_unhashed(
	struct blx__caller *caller, uint64_t seq, uint64_t command, const struct blx__reply *reply)
{
	uint32_t len = reply->body_len <= BLX__REPLY_KEPT_MAX ? (uint32_t)reply->body_len : 0;
	struct blx__kept_reply *kept;

	PRE(seq >= caller->acked && seq - caller->acked < BLX__SESSION_REPLIES_MAX);

	if (caller->replies_first + caller->replies_count == caller->replies_room &&
		make_room(caller) != 0) {
		return BLX_ENOMEM;
	}
	INVARIANT(caller->replies_first + caller->replies_count < caller->replies_room);
	kept = kept_at(caller, caller->replies_count);
	*kept = (struct blx__kept_reply){.seq = seq,
		.command = command,
		.revision = reply->revision,
		.code = reply->code,
		.len = len};
	if (len > BLX__CALLER_INLINE) {
		kept->body = blx__memdup(reply->body, len);
		if (kept->body == NULL) {
			return BLX_ENOMEM;
		}
		caller->bodies += len;
	} else if (len > 0) {
		memcpy(kept->inside, reply->body, len);
	}
	caller->unhashed++;
	if (caller->replies_count++ > 0 && kept[-1].seq >= seq) {
		sort_last(caller);
	}
	while (caller->bodies > BLX__SESSION_REPLIES_BYTES) {
		blx__caller_ack(caller, kept_at(caller, 0)->seq + 1);
	}
	POST(caller->replies_count <= BLX__SESSION_REPLIES_MAX);
	return 0;
}

int blx__caller_keep(
	struct blx__caller *caller, uint64_t seq, uint64_t command, const struct blx__reply *reply)
{
	int rv = blx__caller_keep_unhashed(caller, seq, command, reply);

	blx__caller_hash_replies(caller);
	return rv;
}

int blx__caller_merge(struct blx__caller *caller, const struct blx__caller *from)
{
	uint32_t i;
	int rv = 0;

	PRE(caller->id == from->id);

	blx__caller_ack(caller, from->acked);
	for (i = 0; rv == 0 && i < from->replies_count; i++) {
		const struct blx__kept_reply *kept = kept_at(from, i);
		struct blx__reply reply = {.code = kept->code,
			.revision = kept->revision,
			.body = blx__kept_reply_body(kept),
			.body_len = kept->len};

		if (kept->seq >= caller->acked && blx__caller_find(caller, kept->seq) == NULL) {
			rv = blx__caller_keep(caller, kept->seq, kept->command, &reply);
		}
	}
	return rv;
}

/* ---- as bytes ---------------------------------------------------------------------- */

static void put_items(const struct blx__caller *caller, struct blx__buf *buf)
{
	uint8_t items[2 + sizeof caller->subject] = {
		2 * BLX__CALLER_SUBJECT + 1, sizeof caller->subject};
	struct blx__ext ext = {.data = items, .len = caller->subject != 0 ? sizeof items : 0};

	blx__store_u64(items + 2, caller->subject);
	blx__ext_put(buf, BLX__FORMAT_SESSION, &ext);
}

void blx__caller_encode(const struct blx__caller *caller, struct blx__buf *buf)
{
	uint32_t i;

	blx__put_u64(buf, (uint64_t)caller->born_ms);
	blx__put_u64(buf, (uint64_t)caller->used_ms);
	blx__put_u64(buf, caller->used_index);
	blx__put_u32(buf, caller->used_position);
	blx__put_u64(buf, caller->acked);
	put_items(caller, buf);
	for (i = 0; i < caller->replies_count; i++) {
		const struct blx__kept_reply *kept = kept_at(caller, i);

		blx__put_varint(buf, kept->seq);
		blx__put_u64(buf, kept->command);
		blx__put_u32(buf, (uint32_t)kept->code);
		blx__put_varint(buf, kept->revision);
		blx__put_bytes(buf, blx__kept_reply_body(kept), kept->len);
	}
}

static int subject_decode(const struct blx__ext *ext, uint64_t *ret_subject)
{
	struct blx__ext_item item;

	if (!blx__ext_find(ext, BLX__CALLER_SUBJECT, &item)) {
		return 0;
	}
	if (item.len != sizeof *ret_subject || blx__load_u64(item.data) == 0) {
		return BLX_ECORRUPT;
	}
	*ret_subject = blx__load_u64(item.data);
	return 0;
}

static int reply_decode(struct blx__reader *reader, struct blx__caller *caller, uint64_t *last)
{
	struct blx__reply reply;
	uint64_t seq = blx__get_varint(reader);
	uint64_t command = blx__get_u64(reader);

	reply.code = (int32_t)blx__get_u32(reader);
	reply.revision = blx__get_varint(reader);
	reply.body = blx__get_bytes(reader, BLX__REPLY_KEPT_MAX, &reply.body_len);
	if (!blx__reader_ok(reader) || seq <= *last || seq == UINT64_MAX || seq < caller->acked ||
		seq - caller->acked >= BLX__SESSION_REPLIES_MAX ||
		(reply.body_len > BLX__CALLER_INLINE &&
			caller->bodies + reply.body_len > BLX__SESSION_REPLIES_BYTES)) {
		return BLX_ECORRUPT;
	}
	*last = seq;
	return blx__caller_keep(caller, seq, command, &reply);
}

int blx__caller_decode(uint64_t id, const void *state, size_t len, struct blx__caller **ret_caller)
{
	struct blx__reader reader = blx__reader_of(state, len);
	struct blx__caller *caller = blx__caller_create(id, 0);
	struct blx__ext ext;
	uint64_t last = 0;
	int rv;

	if (caller == NULL) {
		return BLX_ENOMEM;
	}
	caller->born_ms = (int64_t)blx__get_u64(&reader);
	caller->used_ms = (int64_t)blx__get_u64(&reader);
	caller->used_index = blx__get_u64(&reader);
	caller->used_position = blx__get_u32(&reader);
	caller->acked = blx__get_u64(&reader);
	rv = blx__ext_get(&reader, BLX__FORMAT_SESSION, &ext);
	if (rv == BLX_EPROTO || caller->born_ms < 0 || caller->used_ms < 0 || caller->acked == 0) {
		rv = BLX_ECORRUPT;
	}
	if (rv == 0) {
		rv = subject_decode(&ext, &caller->subject);
	}
	while (rv == 0 && blx__reader_left(&reader) > 0) {
		rv = reply_decode(&reader, caller, &last);
	}
	if (rv != 0) {
		blx__caller_unref(caller);
		return rv;
	}
	POST(caller->bodies <= BLX__SESSION_REPLIES_BYTES);
	*ret_caller = caller;
	return 0;
}
