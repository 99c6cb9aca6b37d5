/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/ext.h"

#include "core/base/assert.h"

#include <blixard/error.h>

static struct blx__ext_item item_get(struct blx__reader *reader)
{
	uint64_t head = blx__get_varint(reader);
	struct blx__ext_item item = {.number = head >> 1, .required = (head & 1) != 0};

	item.data = blx__get_bytes(reader, BLX__EXT_LEN_MAX, &item.len);
	return item;
}

/* Returns whether the bytes are items in ascending order. */
static bool is_sound(const struct blx__ext *ext)
{
	struct blx__reader reader = blx__reader_of(ext->data, ext->len);
	uint64_t next = 0;

	while (blx__reader_left(&reader) > 0) {
		struct blx__ext_item item = item_get(&reader);

		if (!blx__reader_ok(&reader) || item.number < next) {
			return false;
		}
		next = item.number + 1;
	}
	return true;
}

void blx__ext_add(struct blx__buf *items, const struct blx__ext_item *item)
{
	PRE(item->number <= UINT64_MAX / 2);
	PRE(item->len <= BLX__EXT_LEN_MAX);

	blx__put_varint(items, item->number << 1 | item->required);
	blx__put_bytes(items, item->data, item->len);
}

void blx__ext_put(struct blx__buf *buf, enum blx__format_place place, const struct blx__ext *ext)
{
	if (ext->len == 0) {
		blx__put_u8(buf, 0);
		return;
	}
	PRE(ext->len <= BLX__EXT_LEN_MAX);
	PRE(blx__ext_validate(*ext, place) == 0); /* readers refuse anything else */

	blx__put_bytes(buf, ext->data, ext->len);
}

int blx__ext_validate(struct blx__ext ext, enum blx__format_place place)
{
	return is_sound(&ext) ? blx__ext_check(&ext, blx__format_items(place, blx__format()))
			      : BLX_EPROTO;
}

int blx__ext_check(const struct blx__ext *ext, uint64_t known)
{
	struct blx__reader reader = blx__reader_of(ext->data, ext->len);

	while (blx__reader_left(&reader) > 0) {
		struct blx__ext_item item = item_get(&reader);

		INVARIANT(blx__reader_ok(&reader)); /* or the loop would not end */
		if (item.required && (item.number > 63 || (known >> item.number & 1) == 0)) {
			return BLX_EVERSION;
		}
	}
	return 0;
}

bool blx__ext_find(const struct blx__ext *ext, uint64_t number, struct blx__ext_item *ret_item)
{
	struct blx__reader reader = blx__reader_of(ext->data, ext->len);

	while (blx__reader_left(&reader) > 0) {
		struct blx__ext_item item = item_get(&reader);

		INVARIANT(blx__reader_ok(&reader));
		if (item.number == number) {
			*ret_item = item;
			return true;
		}
	}
	return false;
}
