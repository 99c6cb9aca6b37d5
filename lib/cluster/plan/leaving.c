/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/leaving.h"

#include "core/base/assert.h"

/* A request that waits or is repeated writes a map at most this often. */
#define RENEW_MS (BLX__LEAVING_MS / 10)

void blx__group_ack_update(struct blx__group_ack *ack, const struct blx__group_report *report)
{
	/* A full set may lack a voter. */
	if (report->is_settled && report->voters.count <= BLX__REPLICAS_MAX) {
		*ack = (struct blx__group_ack){report->map_floor, report->voters};
	}
}

bool blx__group_has_released(
	const struct blx__map_group *group, const struct blx__group_ack *ack, uint64_t id)
{
	if (blx__replicas_have(&group->wanted, id)) {
		return false;
	}
	if (!group->is_founded) {
		return true; /* no map has wanted other voters */
	}
	return group->wanted_since != 0 && ack->map_floor >= group->wanted_since &&
	       !blx__replicas_have(&ack->voters, id);
}

bool blx__leaving_is_due(const struct blx__shard_map *map, uint64_t id, int64_t now_ms)
{
	const struct blx__leaver *leaver = blx__shard_map_leaver(map, id);

	return leaver != NULL ? leaver->until_ms <= now_ms + BLX__LEAVING_MS - RENEW_MS
			      : map->leavers_count < BLX__LEAVERS_MAX;
}

void blx__leaving_begin(struct blx__shard_map *map, uint64_t id, int64_t now_ms)
{
	PRE(blx__leaving_is_due(map, id, now_ms));

	blx__leaving_end(map, id);
	map->leavers[map->leavers_count++] = (struct blx__leaver){id, now_ms + BLX__LEAVING_MS};
}

void blx__leaving_end(struct blx__shard_map *map, uint64_t id)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < map->leavers_count; i++) {
		if (map->leavers[i].id != id) {
			map->leavers[kept++] = map->leavers[i];
		}
	}
	map->leavers_count = kept;
}
