/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/image_piece.h"

#include "store/machine/keeps.h"
#include "store/machine/shard/cargo.h"
#include "store/machine/shard/ledger.h"

#include <string.h>

/* A piece is a list of entries, each after one of these bytes. */
enum entry { ENTRY_ITEM = 1, ENTRY_LEDGER = 2, ENTRY_NEXT = 3 /* a place; the last entry */ };

void blx__image_place_put(struct blx__buf *buf, const struct blx__image_place *place)
{
	blx__put_u8(buf, place->stage);
	blx__put_bytes(buf, place->key.bytes, place->key.len);
}

void blx__image_place_get(struct blx__reader *reader, struct blx__image_place *ret_place)
{
	ret_place->stage = blx__get_u8(reader);
	(void)blx__key_get(reader, &ret_place->key);
	reader->failed = reader->failed || ret_place->stage > BLX__IMAGE_END;
}

void blx__image_piece_put(struct blx__buf *buf, const struct blx__image *image, unsigned group,
	struct blx__image_place *place)
{
	struct blx__holdings holdings;
	struct blx__cursor cursor;
	size_t end = buf->len + BLX__IMAGE_PIECE_BYTES;
	unsigned keys = 0;

	blx__ledger_holdings(blx__image_ledger(image), &holdings);
	for (; place->stage < BLX__IMAGE_END; place->stage++, place->key.len = 0) {
		bool is_ledger = place->stage == BLX__IMAGE_LEDGER;
		const struct blx__item *item = blx__cursor_seek(&cursor,
			is_ledger ? blx__image_ledger(image) : blx__image_tree(image),
			place->key.bytes, place->key.len);

		for (; item != NULL && buf->len < end && keys++ < BLX__IMAGE_PIECE_KEYS;
			item = blx__cursor_next(&cursor)) {
			if (is_ledger) {
				blx__put_u8(buf, ENTRY_LEDGER);
				blx__put_bytes(buf, blx__item_key(item), item->key_len);
				blx__put_bytes(buf, blx__item_value(item), item->value_len);
			} else if (blx__holdings_custody(&holdings, group, blx__item_key(item),
					   item->key_len) != BLX__CUSTODY_NONE) {
				blx__put_u8(buf, ENTRY_ITEM);
				blx__cargo_put_item(buf, item);
			}
		}
		if (item != NULL) {
			place->key.len = item->key_len;
			memcpy(place->key.bytes, blx__item_key(item), item->key_len);
			break;
		}
	}
	blx__put_u8(buf, ENTRY_NEXT);
	blx__image_place_put(buf, place);
}

static int take_item(struct blx__image_builder *builder, struct blx__reader *reader)
{
	struct blx__cargo cargo;

	return blx__cargo_get(reader, &cargo) && cargo.kind == BLX__CARGO_ITEM
		       ? blx__image_builder_add_item(builder, &cargo.item)
		       : BLX_EPROTO;
}

static int take_ledger(struct blx__image_builder *builder, struct blx__reader *reader)
{
	struct blx__key key;
	const uint8_t *value;
	size_t len;

	(void)blx__key_get(reader, &key);
	value = blx__get_bytes(reader, reader->len, &len);
	return blx__reader_ok(reader)
		       ? blx__image_builder_add_due(builder, BLX__KEEPS_MAPS, &key, value, len)
		       : BLX_EPROTO;
}

int blx__image_piece_take(struct blx__image_builder *builder, const void *data, size_t len,
	struct blx__image_place *place)
{
	struct blx__reader reader = blx__reader_of(data, len);
	uint8_t entry;
	int rv = 0;

	while (rv == 0 && (entry = blx__get_u8(&reader)) != ENTRY_NEXT) {
		rv = entry == ENTRY_ITEM     ? take_item(builder, &reader)
		     : entry == ENTRY_LEDGER ? take_ledger(builder, &reader)
					     : BLX_EPROTO;
	}
	if (rv != 0) {
		return rv == BLX_ENOMEM ? rv : BLX_EPROTO;
	}
	blx__image_place_get(&reader, place);
	return blx__reader_done(&reader) ? 0 : BLX_EPROTO;
}
