/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/cargo.h"

#include "core/base/codec.h"
#include "store/machine/session/caller.h"

#include <blixard/txn.h>

void blx__cargo_put_item(struct blx__buf *buf, const struct blx__item *item)
{
	blx__put_u8(buf, BLX__CARGO_ITEM);
	blx__put_bytes(buf, blx__item_key(item), item->key_len);
	blx__put_bytes(buf, blx__item_value(item), item->value_len);
	blx__put_bytes(buf, blx__item_keep(item), item->keep_len);
	blx__put_varint(buf, item->create_revision);
	blx__put_varint(buf, item->mod_revision);
	blx__put_varint(buf, item->version);
}

void blx__cargo_put_gone(struct blx__buf *buf, const uint8_t *key, size_t key_len)
{
	blx__put_u8(buf, BLX__CARGO_GONE);
	blx__put_bytes(buf, key, key_len);
}

void blx__cargo_put_session(struct blx__buf *buf, const struct blx__caller *caller, bool is_timed)
{
	struct blx__buf state;

	blx__buf_init(&state);
	blx__caller_encode(caller, &state);
	blx__put_u8(buf, is_timed ? BLX__CARGO_TIMED_SESSION : BLX__CARGO_SESSION);
	blx__put_u64(buf, caller->id);
	blx__put_bytes(buf, state.data, state.len);
	buf->failed = buf->failed || !blx__buf_ok(&state);
	blx__buf_finish(&state);
}

bool blx__cargo_get(struct blx__reader *reader, struct blx__cargo *ret_cargo)
{
	struct blx__image_item *item = &ret_cargo->item;

	if (!blx__reader_ok(reader) || blx__reader_left(reader) == 0) {
		return false;
	}
	*ret_cargo = (struct blx__cargo){.kind = blx__get_u8(reader)};
	ret_cargo->is_timed = ret_cargo->kind == BLX__CARGO_TIMED_SESSION;
	if (ret_cargo->kind == BLX__CARGO_SESSION || ret_cargo->is_timed) {
		ret_cargo->kind = BLX__CARGO_SESSION;
		ret_cargo->session = blx__get_u64(reader);
		item->value = blx__get_bytes(reader, reader->len, &item->value_len);
		reader->failed = reader->failed || ret_cargo->session == 0;
		return blx__reader_ok(reader);
	}
	item->key = blx__get_bytes(reader, BLX__KEY_LEN_MAX, &item->key_len);
	if (ret_cargo->kind == BLX__CARGO_ITEM) {
		item->value = blx__get_bytes(reader, BLX_VALUE_LEN_MAX, &item->value_len);
		item->keep = blx__get_bytes(reader, BLX_KEEP_BYTES_MAX, &item->keep_len);
		item->create_revision = blx__get_varint(reader);
		item->mod_revision = blx__get_varint(reader);
		item->version = blx__get_varint(reader);
	} else if (ret_cargo->kind != BLX__CARGO_GONE) {
		reader->failed = true;
	}
	return blx__reader_ok(reader);
}
