/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/update.h"

#include "core/base/codec.h"
#include "store/request/invite.h"

#include <blixard/error.h>
#include <string.h>

void blx__update_put(struct blx__buf *buf, const struct blx__update *update)
{
	blx__put_text(buf, update->name);
	blx__put_text(buf, update->address);
	blx__pins_put(buf, &update->pins);
}

int blx__update_get(const void *data, size_t len, struct blx__update *ret_update)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__update update = {0};

	blx__get_text_into(&reader, update.name, sizeof update.name);
	blx__get_text_into(&reader, update.address, sizeof update.address);
	if (!blx__pins_get(&reader, &update.pins) || !blx__reader_done(&reader)) {
		return BLX_EPROTO;
	}
	*ret_update = update;
	return 0;
}
