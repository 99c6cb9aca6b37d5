/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/update.h"

#include "core/base/assert.h"
#include "core/base/codec.h"

#include <blixard/error.h>
#include <string.h>

void blx__update_put(struct blx__buf *buf, const struct blx__update *update)
{
	unsigned i;

	PRE(update->pins.count <= BLX__PINS_MAX);

	blx__put_text(buf, update->name);
	blx__put_text(buf, update->address);
	blx__put_u8(buf, (uint8_t)update->pins.count);
	for (i = 0; i < update->pins.count; i++) {
		blx__buf_append(buf, update->pins.list[i].bytes, BLX__PIN_LEN);
	}
}

int blx__update_get(const void *data, size_t len, struct blx__update *ret_update)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__update update = {0};
	unsigned count;

	blx__get_text_into(&reader, update.name, sizeof update.name);
	blx__get_text_into(&reader, update.address, sizeof update.address);
	count = blx__get_u8(&reader);
	if (count > BLX__PINS_MAX) {
		return BLX_EPROTO;
	}
	for (; update.pins.count < count; update.pins.count++) {
		const uint8_t *pin = blx__get_raw(&reader, BLX__PIN_LEN);

		if (pin == NULL) {
			return BLX_EPROTO;
		}
		memcpy(update.pins.list[update.pins.count].bytes, pin, BLX__PIN_LEN);
	}
	if (!blx__reader_done(&reader)) {
		return BLX_EPROTO;
	}
	*ret_update = update;
	return 0;
}
