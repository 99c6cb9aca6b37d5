/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An extension: optional items at a fixed place in a format, so that later versions can add to
 * the format. Each item has a number and says whether a reader must understand it. A reader
 * skips an unknown item, unless it must understand it; then it refuses the whole. Pure.
 *
 * The bytes are a varint length, which is 0 without items, and the items in ascending order:
 * varint (2 * number + required), varint length, bytes.
 */
#ifndef BLX_BASE_EXT_H
#define BLX_BASE_EXT_H

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/format.h"

#include <blixard/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum length of all items together. */
#define BLX__EXT_LEN_MAX 65536

/* Items, without the length before them. Zeroed: none. */
struct blx__ext {
	const uint8_t *data; /* borrowed */
	size_t len;
};

struct blx__ext_item {
	uint64_t number;
	bool required;       /* a reader that does not know the item must refuse the whole */
	const uint8_t *data; /* borrowed */
	size_t len;
};

/* Appends an item to a buffer that becomes an extension. Add items in ascending order. */
void blx__ext_add(struct blx__buf *items, const struct blx__ext_item *item);

/* Appends the extension, including unknown items from an earlier blx__ext_get(). */
void blx__ext_put(struct blx__buf *buf, enum blx__format_place place, const struct blx__ext *ext);

/* BLX_EPROTO: malformed. BLX_EVERSION: has a required item that this member does not know. */
int blx__ext_validate(struct blx__ext ext, enum blx__format_place place);

/* Reads and validates an extension. The result borrows from the reader's bytes. Inline, because
 * most extensions are empty. */
static inline int blx__ext_get(
	struct blx__reader *reader, enum blx__format_place place, struct blx__ext *ret_ext)
{
	size_t len;
	const uint8_t *data = blx__get_bytes(reader, BLX__EXT_LEN_MAX, &len);
	struct blx__ext ext = {.data = data, .len = len};
	int rv = len > 0 ? blx__ext_validate(ext, place) : 0;

	if (!blx__reader_ok(reader) || rv == BLX_EPROTO) {
		reader->failed = true;
		return BLX_EPROTO;
	}
	if (rv == 0) {
		*ret_ext = ext;
	}
	return rv;
}

/* Returns BLX_EVERSION if a required item is not in the set of known ones (bit n: item n). */
int blx__ext_check(const struct blx__ext *ext, uint64_t known);

/* Returns whether the extension has this item, and the item. */
bool blx__ext_find(const struct blx__ext *ext, uint64_t number, struct blx__ext_item *ret_item);

#endif
