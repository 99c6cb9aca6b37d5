/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The shape of a pattern says where its literal bytes are. All patterns of one shape can be found
 * with one look-up in a hash table: the bytes of a key at these places, its extract, must equal
 * those of the pattern. Packet filters call this a tuple space search (Srinivasan, Suri and
 * Varghese, 1999).
 *
 * Bytes between two stars of a component have no fixed place, nor have components between two "**".
 * A shape leaves them out, so a key with the extract of a pattern may still not match it. Pure.
 */
#ifndef BLX_WATCH_SHAPE_H
#define BLX_WATCH_SHAPE_H

#include "store/kv/pattern.h"

/* The components of a key or pattern. */
struct blx__components {
	const uint8_t *key; /* borrowed */
	unsigned count;
	uint16_t starts[BLX_PATH_DEPTH_MAX + 1]; /* the last one is as if a separator followed */
};

struct blx__shape {
	bool has_any_depth;
	uint8_t head; /* components before the first "**", or all */
	uint8_t tail; /* components after the last one */
	struct blx__pattern_part parts[BLX_PATH_DEPTH_MAX]; /* of the head, then of the tail */
};

#define BLX__EXTRACT_LEN_MAX (BLX__PATTERN_LEN_MAX + 1)

void blx__components_of(const uint8_t *key, size_t key_len, struct blx__components *ret_components);

void blx__shape_of(const struct blx__components *pattern, struct blx__shape *ret_shape);
bool blx__shape_equal(const struct blx__shape *a, const struct blx__shape *b);

/* Writes the extract of a key, or of a pattern of this shape. Returns false if no pattern of this
 * shape can match the key. */
bool blx__shape_extract(const struct blx__shape *shape, const struct blx__components *key,
	uint8_t ret_extract[BLX__EXTRACT_LEN_MAX], size_t *ret_len);

#endif
