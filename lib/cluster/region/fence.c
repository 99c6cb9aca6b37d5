/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/fence.h"

#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "store/machine/region/region.h"

#include <stdio.h>

/* A message names this many groups. The status has all. */
#define NAMED_MAX 8

bool blx__fence_is_complete(const struct blx__replica *system)
{
	return !blx__machine_is_primary(blx__group_machine(system->group)) &&
	       blx__group_inside(system->group).holdings->count == 0;
}

struct blx__group_set blx__fence_open_groups(const struct blx__replica *system)
{
	const struct blx__shard_map *map = system->shards->map;
	struct blx__group_set groups = {{0}};
	unsigned i;

	if (map == NULL || blx__machine_is_primary(blx__group_machine(system->group)) ||
		blx__fence_is_complete(system)) {
		return groups;
	}
	for (i = 0; i < map->count; i++) {
		unsigned slot;

		for (slot = 0; slot < map->shards[i].prefix.slots; slot++) {
			if (map->shards[i].owners[slot] != BLX__SYSTEM_GROUP) {
				blx__group_set_add(&groups, map->shards[i].owners[slot]);
			}
		}
	}
	if (map->move.id != 0 && map->move.to != BLX__SYSTEM_GROUP) {
		blx__group_set_add(&groups, map->move.to);
	}
	return groups;
}

int blx__fence_explain(const struct blx__replica *system, blx_error *error)
{
	struct blx__group_set groups = blx__fence_open_groups(system);
	char names[NAMED_MAX * sizeof ", 127" + sizeof ", ..."] = "";
	unsigned leaderless = 0;
	unsigned count = 0;
	unsigned group;

	PRE(!blx__machine_is_primary(blx__group_machine(system->group)));

	for (group = 1; group < BLX__GROUPS_MAX; group++) {
		size_t len = strlen(names);

		if (!blx__group_set_has(&groups, group)) {
			continue;
		}
		if (leaderless == 0 && blx__shards_is_leaderless(system->shards, group)) {
			leaderless = group;
		}
		if (count++ < NAMED_MAX) {
			(void)snprintf(
				names + len, sizeof names - len, len > 0 ? ", %u" : "%u", group);
		} else if (count == NAMED_MAX + 1) {
			(void)snprintf(names + len, sizeof names - len, ", ...");
		}
	}
	if (count == 0) {
		return blx__error_set(
			error, BLX_ETIMEOUT, "the demoted cluster is still giving up its shards");
	}
	if (leaderless != 0) {
		return blx__error_set(error, BLX_ENOQUORUM,
			"group%s %s of the demoted cluster may still take writes; start or "
			"reconnect the voters of group %u, which has no known leader",
			count > 1 ? "s" : "", names, leaderless);
	}
	return blx__error_set(error, BLX_ETIMEOUT,
		"group%s %s of the demoted cluster may still take writes, until all slots have "
		"moved back to group 0",
		count > 1 ? "s" : "", names);
}
