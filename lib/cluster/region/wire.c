/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/wire.h"

#include "core/base/fresh.h"
#include "store/machine/machine.h"

void blx__feed_ask_put(struct blx__buf *buf, const struct blx__feed_ask *ask)
{
	blx__fresh_put(buf, &(struct blx__fresh){.mode = BLX__FRESH_CONFIRMED});
	blx__region_id_put(buf, ask->follower);
	blx__region_claim_put(buf, &ask->claim);
	blx__put_u8(buf, ask->is_urgent);
	blx__region_position_put(buf, &ask->cursor.position);
	blx__region_points_put(buf, &ask->cursor.position, &ask->cursor.points);
	blx__put_varint(buf, ask->cursor.run);
	blx__put_varint(buf, ask->cursor.run != 0 ? ask->cursor.piece : ask->stamp);
	blx__put_bytes(buf, ask->cursor.next.bytes, ask->cursor.next.len);
	if (ask->chain != 0) {
		blx__put_u64(buf, ask->chain);
		blx__put_varint(buf, ask->number);
	}
}

bool blx__feed_ask_get(const void *data, size_t len, struct blx__feed_ask *ret_ask)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__fresh fresh = blx__fresh_get(&reader);
	uint64_t number;

	ret_ask->follower = blx__region_id_get(&reader);
	ret_ask->claim = blx__region_claim_get(&reader);
	ret_ask->is_urgent = blx__get_bool(&reader);
	ret_ask->cursor.position = blx__region_position_get(&reader);
	blx__region_points_get(&reader, &ret_ask->cursor.position, &ret_ask->cursor.points);
	ret_ask->cursor.run = blx__get_varint(&reader);
	number = blx__get_varint(&reader);
	ret_ask->cursor.piece = ret_ask->cursor.run != 0 ? number : 0;
	ret_ask->stamp = ret_ask->cursor.run != 0 ? 0 : number;
	(void)blx__key_get(&reader, &ret_ask->cursor.next);
	ret_ask->chain = blx__reader_left(&reader) > 0 ? blx__get_u64(&reader) : 0;
	ret_ask->number = ret_ask->chain != 0 ? blx__get_varint(&reader) : 0;
	return blx__reader_done(&reader) && fresh.mode == BLX__FRESH_CONFIRMED;
}

/* A cluster that has given way may get the order to follow before its successor has taken over. Its
 * data stay its own until it installs an image, and the successor still needs them. */
static uint8_t role_of(const struct blx__region *region, struct blx__region_id own)
{
	bool has_given_way = blx__region_id_equal(region->position.cluster, own) &&
			     blx__region_id_equal(region->family, region->claim.family) &&
			     region->claim.epoch > region->position.epoch;

	return has_given_way ? BLX__REGION_DEMOTED : region->role;
}

struct blx__feed_head blx__feed_head_of(const struct blx__machine *machine)
{
	const struct blx__image_meta *meta = blx__machine_inside(machine).meta;
	const struct blx__region *region = blx__machine_region(machine);

	return (struct blx__feed_head){.cluster = blx__region_id_of(meta->cluster_id),
		.role = role_of(region, blx__region_id_of(meta->cluster_id)),
		.claim = region->claim,
		.data = {.family = region->family,
			.primary = region->position.cluster,
			.epoch = region->position.epoch},
		.revision = meta->revision};
}

void blx__feed_head_put(struct blx__buf *buf, const struct blx__feed_head *head)
{
	blx__region_id_put(buf, head->cluster);
	blx__put_u8(buf, head->role);
	blx__region_claim_put(buf, &head->claim);
	blx__region_claim_put(buf, &head->data);
	blx__put_varint(buf, head->revision);
	blx__put_varint(buf, head->waited_ms);
	blx__put_varint(buf, head->early_ms);
	blx__put_u8(buf, head->is_end);
	blx__put_u8(buf, head->is_halted);
	blx__put_bytes(buf, head->next.bytes, head->next.len);
}

void blx__feed_head_get(struct blx__reader *reader, struct blx__feed_head *ret_head)
{
	ret_head->cluster = blx__region_id_get(reader);
	ret_head->role = blx__get_u8(reader);
	ret_head->claim = blx__region_claim_get(reader);
	ret_head->data = blx__region_claim_get(reader);
	ret_head->revision = blx__get_varint(reader);
	ret_head->waited_ms = blx__get_varint(reader);
	ret_head->early_ms = blx__get_varint(reader);
	ret_head->is_end = blx__get_bool(reader);
	ret_head->is_halted = blx__get_bool(reader);
	(void)blx__key_get(reader, &ret_head->next);
	reader->failed = reader->failed || ret_head->role > BLX__REGION_FOLLOWER ||
			 ret_head->revision > INT64_MAX || ret_head->waited_ms > UINT32_MAX ||
			 ret_head->early_ms > UINT32_MAX;
}
