/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The map of a cluster with shards: which group holds each slot, which members hold each group, and
 * which slots are moving. The leader of the system group decides it (plan/shards.h), and each
 * member routes by the copy in its replica. A copy may be old. Each group therefore checks for
 * itself what it holds (machine/shard/holdings.h). Pure.
 */
#ifndef BLX_MACHINE_SHARD_MAP_H
#define BLX_MACHINE_SHARD_MAP_H

#include "core/base/groups.h"
#include "store/kv/slots.h"

/* Slots that change their group. A cluster has one move at a time. */
struct blx__slot_move {
	uint64_t id; /* the version of the map in which it began; 0: there is none */
	uint8_t from;
	uint8_t to;
	struct blx__slice slice;
};

void blx__slot_move_put(struct blx__buf *buf, const struct blx__slot_move *move);
void blx__slot_move_get(struct blx__reader *reader, struct blx__slot_move *ret_move);

/* A set of members. */
struct blx__replicas {
	uint8_t count;
	uint64_t ids[BLX__REPLICAS_MAX + 1];
};

bool blx__replicas_have(const struct blx__replicas *replicas, uint64_t id);
/* Does nothing if the set is full. */
void blx__replicas_add(struct blx__replicas *replicas, uint64_t id);
void blx__replicas_remove(struct blx__replicas *replicas, uint64_t id);
/* Ignores the order. */
bool blx__replicas_equal(const struct blx__replicas *a, const struct blx__replicas *b);
void blx__replicas_put(struct blx__buf *buf, const struct blx__replicas *replicas);
struct blx__replicas blx__replicas_get(struct blx__reader *reader);

struct blx__map_group {
	/* The members that are to be its voters. None: the group does not exist. */
	struct blx__replicas wanted;
	/* It has had a leader. Until then wanted is its first configuration, and does not change.
	 */
	bool is_founded;
	uint64_t leader; /* the member that is to lead; 0: any */
	/* The version of the map in which wanted has last changed. 0: below cluster version 6. */
	uint64_t wanted_since;
};

#define BLX__LEAVERS_MAX 32

/* A member that the groups are to give up, because it is to be removed (plan/leaving.h). */
struct blx__leaver {
	uint64_t id;
	int64_t until_ms; /* cluster time; it then stays, unless its removal was requested again */
};

struct blx__map_shard {
	struct blx__prefix prefix;
	uint8_t owners[BLX__SLOTS_MAX]; /* the group of each slot */
};

/* Zeroed: the map of a cluster that has never had shards. It is large: keep it on the heap. */
struct blx__shard_map {
	uint64_t version;
	unsigned count;
	struct blx__map_shard shards[BLX__SHARDS_MAX];
	struct blx__map_group groups[BLX__GROUPS_MAX]; /* that of the system group is unused */
	struct blx__slot_move move;
	unsigned leavers_count;
	struct blx__leaver leavers[BLX__LEAVERS_MAX];
};

void blx__shard_map_put(struct blx__buf *buf, const struct blx__shard_map *map);

/* Returns false if the bytes are malformed, or contradict themselves. */
bool blx__shard_map_get(const void *data, size_t len, struct blx__shard_map *ret_map);

/* Returns the shard that the key is below. NULL: none. */
const struct blx__map_shard *blx__shard_map_find(
	const struct blx__shard_map *map, const uint8_t *key, size_t len);

/* Returns the group that holds the key. is_ahead: as if the move had ended. */
unsigned blx__shard_map_group(
	const struct blx__shard_map *map, const uint8_t *key, size_t len, bool is_ahead);

/* Returns whether a prefix is at or below the key, so that its subtree is in several groups. */
bool blx__shard_map_spans(const struct blx__shard_map *map, const uint8_t *key, size_t len);

/* Adds the groups that hold the key or anything below it, before or after the move. */
void blx__shard_map_groups(const struct blx__shard_map *map, const uint8_t *key, size_t len,
	struct blx__group_set *groups);

/* Returns whether the group holds slots of services, or is getting some. Each member then has a
 * replica of it, because each host must know all services. */
bool blx__shard_map_has_services(const struct blx__shard_map *map, unsigned group);

/* Returns NULL if the member is not leaving. */
const struct blx__leaver *blx__shard_map_leaver(const struct blx__shard_map *map, uint64_t id);

/* Returns whether the group exists. */
static inline bool blx__shard_map_has(const struct blx__shard_map *map, unsigned group)
{
	return group == BLX__SYSTEM_GROUP ||
	       (group < BLX__GROUPS_MAX && map->groups[group].wanted.count > 0);
}

#endif
