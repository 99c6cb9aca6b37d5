/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/shard_map.h"

#include "core/base/assert.h"

#include <string.h>

void blx__slot_move_put(struct blx__buf *buf, const struct blx__slot_move *move)
{
	blx__put_varint(buf, move->id);
	if (move->id != 0) {
		blx__put_u8(buf, move->from);
		blx__put_u8(buf, move->to);
		blx__slice_put(buf, &move->slice);
	}
}

void blx__slot_move_get(struct blx__reader *reader, struct blx__slot_move *ret_move)
{
	*ret_move = (struct blx__slot_move){.id = blx__get_varint(reader)};
	if (ret_move->id == 0) {
		return;
	}
	ret_move->from = blx__get_u8(reader);
	ret_move->to = blx__get_u8(reader);
	blx__slice_get(reader, &ret_move->slice);
	if (ret_move->from >= BLX__GROUPS_MAX || ret_move->to >= BLX__GROUPS_MAX ||
		ret_move->from == ret_move->to) {
		reader->failed = true;
	}
}

/* ---- sets of members ------------------------------------------------------------ */

bool blx__replicas_have(const struct blx__replicas *replicas, uint64_t id)
{
	unsigned i;

	for (i = 0; i < replicas->count; i++) {
		if (replicas->ids[i] == id) {
			return true;
		}
	}
	return false;
}

void blx__replicas_add(struct blx__replicas *replicas, uint64_t id)
{
	PRE(id != 0);

	if (replicas->count <= BLX__REPLICAS_MAX && !blx__replicas_have(replicas, id)) {
		replicas->ids[replicas->count++] = id;
	}
}

void blx__replicas_remove(struct blx__replicas *replicas, uint64_t id)
{
	struct blx__replicas rest = {0};
	unsigned i;

	for (i = 0; i < replicas->count; i++) {
		if (replicas->ids[i] != id) {
			rest.ids[rest.count++] = replicas->ids[i];
		}
	}
	*replicas = rest;
}

bool blx__replicas_equal(const struct blx__replicas *a, const struct blx__replicas *b)
{
	unsigned i;

	for (i = 0; i < a->count; i++) {
		if (!blx__replicas_have(b, a->ids[i])) {
			return false;
		}
	}
	return a->count == b->count;
}

void blx__replicas_put(struct blx__buf *buf, const struct blx__replicas *replicas)
{
	unsigned i;

	blx__put_u8(buf, replicas->count);
	for (i = 0; i < replicas->count; i++) {
		blx__put_varint(buf, replicas->ids[i]);
	}
}

struct blx__replicas blx__replicas_get(struct blx__reader *reader)
{
	struct blx__replicas replicas = {0};
	unsigned count = blx__get_u8(reader);
	unsigned i;

	for (i = 0; i < count; i++) {
		uint64_t id = blx__get_varint(reader);

		if (id != 0) {
			blx__replicas_add(&replicas, id);
		}
	}
	reader->failed = reader->failed || replicas.count != count;
	return replicas;
}

/* ---- the map as bytes ----------------------------------------------------------- */

/* The tail has what cluster version 6 has added. It takes no bytes while all of that is zero. */
static bool has_tail(const struct blx__shard_map *map)
{
	for (unsigned i = 1; i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(map, i) && map->groups[i].wanted_since != 0) {
			return true;
		}
	}
	return map->leavers_count > 0;
}

static void tail_put(struct blx__buf *buf, const struct blx__shard_map *map)
{
	for (unsigned i = 1; i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(map, i)) {
			blx__put_varint(buf, map->groups[i].wanted_since);
		}
	}
	blx__put_u8(buf, (uint8_t)map->leavers_count);
	for (unsigned i = 0; i < map->leavers_count; i++) {
		blx__put_varint(buf, map->leavers[i].id);
		blx__put_varint(buf, (uint64_t)map->leavers[i].until_ms);
	}
}

static bool tail_get(struct blx__reader *reader, struct blx__shard_map *map)
{
	unsigned count;

	for (unsigned i = 1; i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(map, i)) {
			map->groups[i].wanted_since = blx__get_varint(reader);
		}
		if (map->groups[i].wanted_since > map->version) {
			return false;
		}
	}
	count = blx__get_u8(reader);
	while (map->leavers_count < count) {
		uint64_t id = blx__get_varint(reader);
		uint64_t until_ms = blx__get_varint(reader);

		if (count > BLX__LEAVERS_MAX || id == 0 || until_ms > INT64_MAX ||
			blx__shard_map_leaver(map, id) != NULL) {
			return false;
		}
		map->leavers[map->leavers_count++] = (struct blx__leaver){id, (int64_t)until_ms};
	}
	return has_tail(map);
}

void blx__shard_map_put(struct blx__buf *buf, const struct blx__shard_map *map)
{
	unsigned i;

	blx__put_varint(buf, map->version);
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(map, i)) {
			blx__put_u8(buf, (uint8_t)i);
			blx__replicas_put(buf, &map->groups[i].wanted);
			blx__put_u8(buf, map->groups[i].is_founded);
			blx__put_varint(buf, map->groups[i].leader);
		}
	}
	blx__put_u8(buf, 0);
	blx__put_u8(buf, (uint8_t)map->count);
	for (i = 0; i < map->count; i++) {
		blx__prefix_put(buf, &map->shards[i].prefix);
		blx__buf_append(buf, map->shards[i].owners, map->shards[i].prefix.slots);
	}
	blx__slot_move_put(buf, &map->move);
	if (has_tail(map)) {
		tail_put(buf, map);
	}
}

static bool groups_get(struct blx__reader *reader, struct blx__shard_map *map)
{
	unsigned last = 0;
	unsigned number;

	while ((number = blx__get_u8(reader)) > last && number < BLX__GROUPS_MAX) {
		map->groups[number].wanted = blx__replicas_get(reader);
		map->groups[number].is_founded = blx__get_bool(reader);
		map->groups[number].leader = blx__get_varint(reader);
		last = number;
	}
	return number == 0;
}

static bool shard_get(struct blx__reader *reader, struct blx__shard_map *map)
{
	struct blx__map_shard *shard = &map->shards[map->count];
	const uint8_t *owners;
	unsigned i;

	blx__prefix_get(reader, &shard->prefix);
	owners = blx__get_raw(reader, shard->prefix.slots);
	if (owners == NULL) {
		return false;
	}
	for (i = 0; i < shard->prefix.slots; i++) {
		if (!blx__shard_map_has(map, owners[i])) {
			return false;
		}
		shard->owners[i] = owners[i];
	}
	for (i = 0; i < map->count; i++) {
		if (blx__prefix_overlaps(&map->shards[i].prefix, &shard->prefix)) {
			return false;
		}
	}
	map->count++;
	return true;
}

static bool is_move_valid(const struct blx__shard_map *map)
{
	const struct blx__slot_move *move = &map->move;
	const struct blx__map_shard *shard = map->shards;
	unsigned slot;

	while (shard < map->shards + map->count &&
		!blx__prefix_equal(&shard->prefix, &move->slice.prefix)) {
		shard++;
	}
	if (shard == map->shards + map->count || !blx__shard_map_has(map, move->to)) {
		return false;
	}
	for (slot = 0; slot < shard->prefix.slots; slot++) {
		if (blx__slots_have(&move->slice.slots, slot) &&
			shard->owners[slot] != move->from) {
			return false;
		}
	}
	return move->id <= map->version;
}

bool blx__shard_map_get(const void *data, size_t len, struct blx__shard_map *ret_map)
{
	struct blx__reader reader = blx__reader_of(data, len);
	unsigned count;

	memset(ret_map, 0, sizeof *ret_map);
	ret_map->version = blx__get_varint(&reader);
	if (!groups_get(&reader, ret_map)) {
		return false;
	}
	count = blx__get_u8(&reader);
	while (ret_map->count < count) {
		if (ret_map->count == BLX__SHARDS_MAX || !shard_get(&reader, ret_map)) {
			return false;
		}
	}
	blx__slot_move_get(&reader, &ret_map->move);
	if (blx__reader_left(&reader) > 0 && !tail_get(&reader, ret_map)) {
		return false;
	}
	return blx__reader_done(&reader) && (ret_map->move.id == 0 || is_move_valid(ret_map));
}

const struct blx__leaver *blx__shard_map_leaver(const struct blx__shard_map *map, uint64_t id)
{
	for (unsigned i = 0; i < map->leavers_count; i++) {
		if (map->leavers[i].id == id) {
			return &map->leavers[i];
		}
	}
	return NULL;
}

/* ---- keys ----------------------------------------------------------------------- */

const struct blx__map_shard *blx__shard_map_find(
	const struct blx__shard_map *map, const uint8_t *key, size_t len)
{
	unsigned i;

	for (i = 0; i < map->count; i++) {
		if (blx__prefix_dir_len(&map->shards[i].prefix, key, len) != 0) {
			return &map->shards[i];
		}
	}
	return NULL;
}

unsigned blx__shard_map_group(
	const struct blx__shard_map *map, const uint8_t *key, size_t len, bool is_ahead)
{
	const struct blx__map_shard *shard = blx__shard_map_find(map, key, len);

	if (shard == NULL) {
		return BLX__SYSTEM_GROUP;
	}
	if (is_ahead && map->move.id != 0 && blx__slice_has(&map->move.slice, key, len)) {
		return map->move.to;
	}
	return shard->owners[blx__prefix_slot(&shard->prefix, key, len)];
}

bool blx__shard_map_spans(const struct blx__shard_map *map, const uint8_t *key, size_t len)
{
	unsigned i;

	for (i = 0; i < map->count; i++) {
		if (blx__prefix_is_within(&map->shards[i].prefix, key, len)) {
			return true;
		}
	}
	return false;
}

void blx__shard_map_groups(const struct blx__shard_map *map, const uint8_t *key, size_t len,
	struct blx__group_set *groups)
{
	unsigned slot;
	unsigned i;

	blx__group_set_add(groups, blx__shard_map_group(map, key, len, false));
	blx__group_set_add(groups, blx__shard_map_group(map, key, len, true));
	if (map->move.id != 0 && blx__prefix_is_within(&map->move.slice.prefix, key, len)) {
		blx__group_set_add(groups, map->move.to);
	}
	for (i = 0; i < map->count; i++) {
		const struct blx__map_shard *shard = &map->shards[i];
		bool is_below = blx__prefix_is_within(&shard->prefix, key, len);

		for (slot = 0; is_below && slot < shard->prefix.slots; slot++) {
			blx__group_set_add(groups, shard->owners[slot]);
		}
	}
}

bool blx__shard_map_has_services(const struct blx__shard_map *map, unsigned group)
{
	unsigned i;

	for (i = 0; i < map->count; i++) {
		const struct blx__map_shard *shard = &map->shards[i];

		if (blx__prefix_is_of_services(&shard->prefix)) {
			return memchr(shard->owners, (int)group, shard->prefix.slots) != NULL ||
			       (map->move.id != 0 && map->move.to == group &&
				       blx__prefix_is_of_services(&map->move.slice.prefix));
		}
	}
	return false;
}
