/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/locate.h"

#include "core/base/codec.h"

void blx__location_put(struct blx__buf *buf, const struct blx__location *location)
{
	blx__put_varint(buf, location->map_version);
	blx__put_u16(buf, location->slots);
	blx__put_u16(buf, location->slot);
	blx__put_u8(buf, location->group);
	blx__put_u8(buf, location->next_group);
	blx__put_text(buf, location->leader);
}

bool blx__location_get(const void *data, size_t len, struct blx__location *ret_location)
{
	struct blx__reader reader = blx__reader_of(data, len);

	ret_location->map_version = blx__get_varint(&reader);
	ret_location->slots = blx__get_u16(&reader);
	ret_location->slot = blx__get_u16(&reader);
	ret_location->group = blx__get_u8(&reader);
	ret_location->next_group = blx__get_u8(&reader);
	blx__get_text_into(&reader, ret_location->leader, sizeof ret_location->leader);
	return blx__reader_ok(&reader);
}
