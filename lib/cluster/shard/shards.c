/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/shards.h"

#include "cluster/shard/replica.h"
#include "core/base/time.h"

uint64_t blx__shards_revisions(struct blx__shards *shards)
{
	struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&shards->lock);
	uint64_t sum = 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = shards->replicas[i];

		if (replica != NULL && atomic_load(&replica->is_readable)) {
			sum += blx__machine_revision(blx__group_machine(replica->group));
		}
	}
	blx__rwlock_read_end(slot);
	return sum;
}

uint64_t blx__shards_timeout_ns(const struct blx__shards *shards)
{
	return blx__group_timeout_ns(shards->system);
}

const struct blx__beat_heard *blx__shards_heard(const struct blx__shards *shards, uint64_t id)
{
	for (size_t i = 0; i < BLX__MEMBERS_MAX && shards->heard[i].id != 0; i++) {
		if (shards->heard[i].id == id) {
			return &shards->heard[i];
		}
	}
	return NULL;
}

bool blx__shards_is_open_at(const struct blx__shards *shards, uint64_t id, unsigned group)
{
	const struct blx__beat_heard *heard = blx__shards_heard(shards, id);

	return heard != NULL && (heard->open[group / 8] >> group % 8 & 1) != 0 &&
	       blx__group_now_ns(shards->system) - heard->heard_ns < blx__shards_timeout_ns(shards);
}

bool blx__shards_is_listener(const struct blx__shards *shards, uint64_t id, unsigned group)
{
	const struct blx__shard_map *map = shards->map;

	return map != NULL && map->groups[group].is_founded &&
	       !blx__replicas_have(&map->groups[group].wanted, id) &&
	       blx__shard_map_has_services(map, group) &&
	       blx__group_member(shards->system, id) != NULL;
}

bool blx__shards_is_leaderless(const struct blx__shards *shards, unsigned group)
{
	return shards->reports[group].leader == 0 && shards->reported_ns[group] != 0 &&
	       blx__group_now_ns(shards->system) - shards->reported_ns[group] >
		       2 * blx__shards_timeout_ns(shards);
}

bool blx__shards_map_is_current(const struct blx__shards *shards)
{
	return shards->map != NULL && shards->map->version >= shards->newest_version &&
	       blx__group_info(shards->system)->caught_up;
}

unsigned blx__shards_count(const struct blx__shards *shards)
{
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		count += shards->replicas[i] != NULL;
	}
	return count;
}
