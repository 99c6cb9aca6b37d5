/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/intent.h"

#include "store/kv/path.h"

/* An age is a floating-point number with this many steps for each doubling. */
#define AGE_STEPS 16U

void blx__intent_encode(struct blx__buf *buf, const struct blx__intent *intent)
{
	blx__put_u64(buf, intent->id);
	blx__put_u8(buf, intent->age);
	blx__put_u8(buf, intent->may_wait);
	blx__put_u8(buf, intent->is_home);
	blx__put_bytes(buf, intent->lines.data, intent->lines.len);
}

void blx__intent_add_line(struct blx__buf *lines, const struct blx__txn_line *line)
{
	blx__put_u8(lines, blx__txn_writes(line->kind));
	blx__put_bytes(lines, line->key, line->key_len);
}

int blx__intent_each_line(const struct blx__intent *intent,
	int (*cb)(void *data, const struct blx__txn_line *line), void *data)
{
	struct blx__reader reader = blx__reader_of(intent->lines.data, intent->lines.len);
	int rv = 0;

	while (rv == 0 && blx__reader_left(&reader) > 0) {
		struct blx__txn_line line = {
			.kind = blx__get_bool(&reader) ? BLX__TXN_PUT : BLX__TXN_GET};

		line.key = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &line.key_len);
		rv = blx__reader_ok(&reader) ? cb(data, &line) : BLX_EPROTO;
	}
	return rv;
}

static int check_line(void *data, const struct blx__txn_line *line)
{
	unsigned *count = data;

	return ++*count <= BLX_TXN_OPS_MAX && blx__key_valid(line->key, line->key_len) ? 0
										       : BLX_EPROTO;
}

bool blx__intent_decode(const void *data, size_t len, struct blx__intent *ret_intent)
{
	struct blx__reader reader = blx__reader_of(data, len);
	unsigned count = 0;

	ret_intent->id = blx__get_u64(&reader);
	ret_intent->age = blx__get_u8(&reader);
	ret_intent->may_wait = blx__get_bool(&reader);
	ret_intent->is_home = blx__get_bool(&reader);
	ret_intent->lines.data = blx__get_bytes(&reader, len, &ret_intent->lines.len);
	return blx__reader_done(&reader) && ret_intent->id != 0 &&
	       blx__intent_each_line(ret_intent, check_line, &count) == 0;
}

uint8_t blx__age_encode(uint64_t ms)
{
	uint64_t age = 0;

	for (; ms / AGE_STEPS >= 2; ms /= 2) {
		age += AGE_STEPS;
	}
	return age + ms < UINT8_MAX ? (uint8_t)(age + ms) : UINT8_MAX;
}

uint64_t blx__age_decode(uint8_t age)
{
	return age < AGE_STEPS ? age
			       : (uint64_t)(AGE_STEPS + age % AGE_STEPS) << (age / AGE_STEPS - 1);
}
