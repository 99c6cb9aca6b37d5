/* SPDX-License-Identifier: Apache-2.0 */
/* The health of the members, as the leader sees it: the answer to BLX__OP_HEALTH. */
#include "cluster/group/contact.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/silences.h"
#include "cluster/member/impl.h"
#include "cluster/member/successor.h"
#include "core/base/assert.h"
#include "core/base/margin.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/json.h"
#include "store/record/cluster/health_limits.h"

#include <jansson.h>
#include <string.h>

/* A voter that stores no writes makes no majority for them, however well it is heard. */
static bool stores_writes(const struct blx__node *node, uint64_t id)
{
	return !blx__disk_is_full(node->group, id) &&
	       !blx__disk_speed_of(node->group, id).is_hung &&
	       !blx__lagging_has(&node->lagging, node->group, id);
}

static const char *health_text(int health)
{
	static const char *const texts[] = {"Healthy", "Degraded", "Failed"};

	PRE((size_t)health < sizeof texts / sizeof texts[0]);

	return texts[health];
}

/* A slow disk still makes a majority. */
static bool counts_for_majority(
	const struct blx__node *node, const struct blx__health_limits *limits, uint64_t id)
{
	return blx__health_of(limits, (int64_t)blx__silence_ns(node->group, id)) ==
		       BLX_HEALTH_HEALTHY &&
	       stores_writes(node, id);
}

static int health_of(
	const struct blx__node *node, const struct blx__health_limits *limits, uint64_t id)
{
	int health = blx__health_of(limits, (int64_t)blx__silence_ns(node->group, id));
	bool is_sound = stores_writes(node, id) && !blx__disk_is_impaired(node->group, id);

	return health == BLX_HEALTH_HEALTHY && !is_sound ? BLX_HEALTH_DEGRADED : health;
}

/* Returns whether a group cannot commit, as far as this member's replicas show. */
static bool has_stalled_group(const struct blx__node *node)
{
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica = blx__shards_replica(&node->shards, i);

		if (replica != NULL &&
			blx__currency_is_stalled(blx__group_currency(replica->group))) {
			return true;
		}
	}
	return false;
}

/* ---- the margin ------------------------------------------------------------------ */

/* The voters of one group. */
struct voters {
	struct blx__node *node;
	const struct blx__health_limits *limits;
	unsigned group;
	const uint64_t *ids;
};

static bool runs_replica(struct blx__node *node, unsigned group, uint64_t id)
{
	if (group == BLX__SYSTEM_GROUP) {
		return true;
	}
	return id == node->identity.id ? blx__shards_replica(&node->shards, group) != NULL
				       : blx__shards_is_open_at(&node->shards, id, group);
}

static bool has_link(unsigned a, unsigned b, const void *data)
{
	const struct voters *voters = data;
	struct blx__node *node = voters->node;
	uint64_t id = voters->ids[a];

	if (a != b) {
		return blx__links_have(&node->links, node->group, id, voters->ids[b]);
	}
	return blx__group_member(node->group, id) != NULL &&
	       counts_for_majority(node, voters->limits, id) &&
	       runs_replica(node, voters->group, id);
}

static int system_margin(struct blx__node *node, const struct blx__health_limits *limits)
{
	const struct blx__members *members = blx__group_members(node->group);
	uint64_t ids[BLX__MEMBERS_MAX];
	unsigned count = 0;

	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER) {
			ids[count++] = members->list[i].id;
		}
	}
	return blx__margin(count, has_link, &(struct voters){node, limits, BLX__SYSTEM_GROUP, ids});
}

/* Until a leader of the group has reported, the voters are taken from the map. */
static int shard_margin(
	struct blx__node *node, const struct blx__health_limits *limits, unsigned group)
{
	const struct blx__shards *shards = &node->shards;
	const struct blx__replicas *voters = shards->reports[group].voters.count > 0
						     ? &shards->reports[group].voters
						     : &shards->map->groups[group].wanted;
	int margin = blx__margin(
		voters->count, has_link, &(struct voters){node, limits, group, voters->ids});

	return margin >= 0 && blx__shards_is_leaderless(shards, group) ? -1 : margin;
}

/* Returns the least margin of all groups. A group that has never had a leader holds no keys. */
static int cluster_margin(struct blx__node *node, const struct blx__health_limits *limits)
{
	const struct blx__shard_map *map = node->shards.map;
	int least = system_margin(node, limits);

	for (unsigned group = 1; map != NULL && group < BLX__GROUPS_MAX; group++) {
		if (blx__shard_map_has(map, group) && map->groups[group].is_founded) {
			int margin = shard_margin(node, limits, group);

			least = margin < least ? margin : least;
		}
	}
	return least;
}

/* ---- the answer ------------------------------------------------------------------ */

static json_t *member_json(struct blx__node *node, const struct blx__member *member, int health)
{
	char name[BLX__NAME_LEN_MAX + 32];

	(void)blx__group_member_name(node->group, member->id, name, sizeof name);
	return json_pack("{s:s, s:s, s:b, s:I, s:b, s:s}", "name", name, "health",
		health_text(health), "voter", member->role == BLX__VOTER, "heard_ms_ago",
		(json_int_t)(blx__silence_ns(node->group, member->id) / BLX__NS_PER_MS),
		"can_leave",
		member->role != BLX__VOTER || blx__successor_find(node, member->id) != 0,
		"disk_speed", blx__disk_speed_name(node->group, member->id));
}

/* The members, the worst health among the voters, and how many more voters may fail. */
static json_t *health_json(struct blx__node *node, const struct blx__health_limits *limits)
{
	const struct blx__members *members = blx__group_members(node->group);
	json_t *list = json_array();
	bool is_stalled = has_stalled_group(node);
	int worst = is_stalled ? BLX_HEALTH_DEGRADED : BLX_HEALTH_HEALTHY;
	int margin = cluster_margin(node, limits);

	for (unsigned i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		int health = health_of(node, limits, member->id);

		(void)json_array_append_new(list, member_json(node, member, health));
		if (member->role == BLX__VOTER && health > worst) {
			worst = health;
		}
	}
	return json_pack("{s:s, s:s, s:i, s:o}", "leader", node->identity.name, "health",
		health_text(worst), "quorum_margin", is_stalled && margin >= 0 ? -1 : margin,
		"members", list);
}

void blx__node_answer_health(struct blx__node *node, struct blx__request *request)
{
	struct blx__image *image = blx__machine_pin(blx__group_machine(node->group));
	struct blx__health_limits limits;
	json_t *root = NULL;
	char *text;

	if (image != NULL) {
		limits = blx__health_limits_of(blx__image_tree(image));
		blx__image_unref(image);
		root = health_json(node, &limits);
	}
	text = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	blx__request_finish_text(request, text);
	blx__free(text);
}
