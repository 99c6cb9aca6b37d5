/* SPDX-License-Identifier: Apache-2.0 */
/* The answer to BLX__OP_LOCATE. Pure. */
#ifndef BLX_REQUEST_LOCATE_H
#define BLX_REQUEST_LOCATE_H

#include "core/base/buf.h"

#include <blixard/client.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__location {
	uint64_t map_version;
	uint16_t slots; /* of its prefix; 0: the key is in no slot */
	uint16_t slot;
	uint8_t group;
	uint8_t next_group;         /* after the move that is under way */
	char leader[BLX_NAME_SIZE]; /* empty: none is known */
};

void blx__location_put(struct blx__buf *buf, const struct blx__location *location);

/* Returns false if the bytes are malformed. A later version may append fields. */
bool blx__location_get(const void *data, size_t len, struct blx__location *ret_location);

#endif
