/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The images that this member has pinned for cuts (shard/read/cut.h), until their coordinators have
 * fetched them. A pin outlives its replica. Loop thread only.
 *
 * BLX__OP_CUT_PIN, in a group: base/fresh.h, and u8 whether to pin. The answer to a pin is a struct
 * blx__pinned. Each request makes a pin of its own, so a late copy never replaces one.
 *
 * BLX__OP_CUT_PIECE, at a member: its name, u64 token, and a struct blx__image_place. The answer is
 * a piece (machine/image_piece.h). The last piece ends the pin, and so does a request for the end.
 */
#ifndef BLX_SHARD_CUT_PINS_H
#define BLX_SHARD_CUT_PINS_H

#include "cluster/net/identity.h"
#include "core/base/groups.h"
#include "store/machine/image_piece.h"
#include "store/request/request.h"

struct blx__group;

/* Enough for several members that cut all groups at once. */
#define BLX__CUT_PINS_MAX (8 * BLX__GROUPS_MAX)

/* A pin ends when it was not used for this long. Its coordinator is gone. */
#define BLX__CUT_PIN_MS 30000

struct blx__cut_pins {
	struct blx__group *system; /* borrowed */
	struct blx__list all;      /* the least recently used one first */
	unsigned count;
};

struct blx__pinned {
	char member[BLX__NAME_LEN_MAX + 1];
	uint64_t token;              /* never 0 */
	struct blx__image_meta meta; /* without the id of the cluster */
};

void blx__pinned_put(struct blx__buf *buf, const struct blx__pinned *pinned);
bool blx__pinned_get(const void *data, size_t len, struct blx__pinned *ret_pinned);

void blx__cut_pins_init(struct blx__cut_pins *pins, struct blx__group *system);
void blx__cut_pins_tick(struct blx__cut_pins *pins);

/* Ends all pins. */
void blx__cut_pins_stop(struct blx__cut_pins *pins);

/* These answer the two requests. The replica of the group is confirmed. */
void blx__cut_pins_add(
	struct blx__cut_pins *pins, struct blx__group *group, struct blx__request *request);
void blx__cut_pins_read(struct blx__cut_pins *pins, struct blx__request *request);

/* Ends a pin, and gives its image to the caller. NULL: no such pin. */
struct blx__image *blx__cut_pins_take(struct blx__cut_pins *pins, uint64_t token);

#endif
