/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Carries a group's image to another member, in pieces and without a file. The copy has what
 * machine/shard/merge.h needs: the keys that the group holds, and the ledger. Pure.
 */
#ifndef BLX_MACHINE_IMAGE_PIECE_H
#define BLX_MACHINE_IMAGE_PIECE_H

#include "core/base/codec.h"
#include "store/machine/image.h"

/* A piece ends after the item that reaches one of these. */
#define BLX__IMAGE_PIECE_BYTES (512 * 1024)
#define BLX__IMAGE_PIECE_KEYS  2048

/* These numbers go over the wire. */
enum blx__image_stage { BLX__IMAGE_ITEMS = 0, BLX__IMAGE_LEDGER = 1, BLX__IMAGE_END = 2 };

/* Where a piece begins. Zeroed: the first one. */
struct blx__image_place {
	uint8_t stage;
	struct blx__key key;
};

void blx__image_place_put(struct blx__buf *buf, const struct blx__image_place *place);
void blx__image_place_get(struct blx__reader *reader, struct blx__image_place *ret_place);

/* Appends the piece at the place, and moves the place to the next one. */
void blx__image_piece_put(struct blx__buf *buf, const struct blx__image *image, unsigned group,
	struct blx__image_place *place);

/* Adds a piece to the builder, and moves the place to the next one. BLX_EPROTO, BLX_ENOMEM. */
int blx__image_piece_take(struct blx__image_builder *builder, const void *data, size_t len,
	struct blx__image_place *place);

#endif
