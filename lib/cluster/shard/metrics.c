/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of shards. Each member has those of all groups, from their reports. */
#include "cluster/shard/status.h"

#include "cluster/group/group.h"

#include <stdio.h>

static uint64_t has_leader(const struct blx__shards *shards, unsigned group)
{
	return shards->reports[group].leader != 0;
}

static uint64_t is_leader(const struct blx__shards *shards, unsigned group)
{
	return shards->reports[group].leader == blx__group_own_id(shards->system);
}

static uint64_t voters(const struct blx__shards *shards, unsigned group)
{
	return shards->reports[group].voters.count;
}

static uint64_t slots(const struct blx__shards *shards, unsigned group)
{
	return blx__shards_slots_of(shards, group);
}

static uint64_t keys(const struct blx__shards *shards, unsigned group)
{
	return shards->reports[group].keys;
}

static uint64_t bytes(const struct blx__shards *shards, unsigned group)
{
	return shards->reports[group].bytes;
}

static uint64_t load(const struct blx__shards *shards, unsigned group)
{
	return shards->reports[group].load;
}

static uint64_t prepared(const struct blx__shards *shards, unsigned group)
{
	return shards->reports[group].prepared;
}

static const struct {
	const char *name;
	uint64_t (*value)(const struct blx__shards *shards, unsigned group);
	const char *help;
} gauges[] = {
	{"group_has_leader", has_leader,
		"1 if this member knows a leader of the group. By group, except for group 0."},
	{"group_is_leader", is_leader, "1 if this member leads the group."},
	{"group_voters", voters, "Voters of the group."},
	{"group_slots", slots, "Slots of the group."},
	{"group_keys", keys, "Keys of the group, as its leader last reported."},
	{"group_bytes", bytes, "Bytes of its keys and values."},
	{"group_load", load, "Commands that the group applies in a second."},
	{"group_prepared", prepared, "Parts of transactions that hold locks in the group."},
};

static bool exists(const struct blx__shards *shards, unsigned group)
{
	return shards->map != NULL && blx__shard_map_has(shards->map, group);
}

static void add_groups(const struct blx__shards *shards, struct blx__metrics *out)
{
	char number[8];
	unsigned group;
	size_t i;

	for (i = 0; i < sizeof gauges / sizeof gauges[0]; i++) {
		blx__metric_begin(out, BLX__GAUGE, gauges[i].name, gauges[i].help);
		for (group = 1; group < BLX__GROUPS_MAX; group++) {
			if (exists(shards, group)) {
				(void)snprintf(number, sizeof number, "%u", group);
				blx__metric_value(out, BLX__LABELS("group", number),
					(int64_t)gauges[i].value(shards, group));
			}
		}
	}
}

void blx__shards_metrics(const struct blx__shards *shards, struct blx__metrics *out)
{
	const struct blx__shard_map *map = shards->map;
	unsigned leaderless = 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		leaderless += exists(shards, i) && blx__shards_is_leaderless(shards, i);
	}
	blx__metric_gauge(out, "groups", blx__shards_count(shards), "Raft groups of this member.");
	blx__metric_gauge(out, "groups_without_leader", leaderless,
		"Groups besides group 0 that have had no leader for two election timeouts.");
	add_groups(shards, out);
	blx__metric_gauge(out, "shard_map_version", map != NULL ? map->version : 0,
		"Version of this member's map of slots and groups; 0: there is none.");
	blx__metric_gauge(out, "shard_slots_moving",
		map != NULL && map->move.id != 0 ? blx__slots_count(&map->move.slice.slots) : 0,
		"Slots of the move that is under way.");
	blx__metric_counter(out, "shard_moves_total", shards->counters.moves,
		"Moves of slots that this member completed as the leader of their source.");
	blx__metric_counter(out, "shard_commits_total", shards->counters.commits,
		"Transactions over several groups that this member coordinated to their commit.");
	blx__metric_counter(out, "shard_aborts_total", shards->counters.aborts,
		"Attempts at such transactions that were aborted.");
	blx__metric_counter(out, "shard_resolved_total", shards->counters.resolved,
		"Parts of such transactions that this member ended in place of their coordinator.");
	blx__metric_counter(out, "shard_retries_total", shards->counters.retries,
		"Requests that were repeated because a slot was moving or a key was locked.");
	blx__metric_counter(out, "shard_beats_total", shards->counters.beats,
		"Frames with reports of groups that this member sent.");
}
