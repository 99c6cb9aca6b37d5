/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes of a session in a snapshot of format 2:
 *
 *	u64 born_ms, u64 used_ms, u64 used_index, u32 used_position, u64 acked,
 *	and for each reply: varint seq, u32 code, varint revision, bytes
 */
#include "store/machine/session/caller_v1.h"

#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/mix.h"
#include "store/machine/session/caller.h"

static uint64_t head_hash(const struct blx__caller *caller)
{
	uint64_t hash = blx__mix64(caller->id);

	hash = blx__mix64(hash ^ (uint64_t)caller->born_ms);
	hash = blx__mix64(hash ^ (uint64_t)caller->used_ms);
	hash = blx__mix64(hash ^ caller->used_index ^ (uint64_t)caller->used_position << 48);
	return blx__mix64(hash ^ caller->acked);
}

/* Reads a reply, stores its number, and adds its hash. */
static int reply_take(struct blx__reader *reader, struct blx__caller *caller, uint64_t *hash)
{
	static const struct blx__reply none;
	uint64_t seq = blx__get_varint(reader);
	uint64_t code = blx__get_u32(reader);
	uint64_t revision = blx__get_varint(reader);
	size_t len;
	const uint8_t *body = blx__get_bytes(reader, BLX__REPLY_KEPT_MAX, &len);

	if (!blx__reader_ok(reader) || seq == UINT64_MAX || seq < caller->acked ||
		seq - caller->acked >= BLX__SESSION_REPLIES_MAX ||
		blx__caller_find(caller, seq) != NULL) {
		return BLX_ECORRUPT;
	}
	*hash += blx__mix64(blx__mix64(blx__mix64(seq + UINT64_C(0x9e3779b97f4a7c15)) ^ revision) ^
			    code << 32 ^ blx__crc32c(0, body, len) ^ (uint64_t)len << 16);
	return blx__caller_keep(caller, seq, BLX__CALLER_V1_DIGEST, &none);
}

int blx__caller_convert_v1(
	uint64_t id, const void *state, size_t len, struct blx__buf *buf, uint64_t *hash_offset)
{
	struct blx__reader reader = blx__reader_of(state, len);
	struct blx__caller *caller = blx__caller_create(id, 0);
	uint64_t hash;
	int rv;

	if (caller == NULL) {
		return BLX_ENOMEM;
	}
	caller->subject = BLX__CALLER_V1_SUBJECT;
	caller->born_ms = (int64_t)blx__get_u64(&reader);
	caller->used_ms = (int64_t)blx__get_u64(&reader);
	caller->used_index = blx__get_u64(&reader);
	caller->used_position = blx__get_u32(&reader);
	caller->acked = blx__get_u64(&reader);
	hash = head_hash(caller);
	rv = blx__reader_ok(&reader) && caller->acked != 0 ? 0 : BLX_ECORRUPT;
	while (rv == 0 && blx__reader_left(&reader) > 0) {
		rv = reply_take(&reader, caller, &hash);
	}
	if (rv == 0) {
		*hash_offset += hash - blx__caller_hash(caller);
		blx__caller_encode(caller, buf);
		rv = blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
	}
	blx__caller_unref(caller);
	return rv;
}
