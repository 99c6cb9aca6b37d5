/* SPDX-License-Identifier: Apache-2.0 */
/* The health of the members, as the leader sees it: the answer to BLX__OP_HEALTH. */
#include "cluster/group/io/disk.h"
#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/json.h"
#include "store/record/cluster/health_limits.h"

#include <jansson.h>
#include <string.h>

/* A new leader gives each member its full time. */
static int64_t silence_ns(const struct blx__node *node, uint64_t id)
{
	uint64_t now = blx__mono_ns(node->env);
	uint64_t heard_ns = blx__group_heard_ns(node->group, id, now);
	uint64_t since_ns = heard_ns > node->leads_since_ns ? heard_ns : node->leads_since_ns;

	return now > since_ns ? (int64_t)(now - since_ns) : 0;
}

/* A voter that stores no writes makes no majority for them, however well it is heard. */
static bool stores_writes(const struct blx__node *node, uint64_t id)
{
	return !blx__disk_is_full(node->group, id) &&
	       !blx__lagging_has(&node->lagging, node->group, id);
}

static const char *health_text(int health)
{
	static const char *const texts[] = {"Healthy", "Degraded", "Failed"};

	PRE((size_t)health < sizeof texts / sizeof texts[0]);

	return texts[health];
}

/* The health of a member, as this leader sees it. */
static json_t *member_json(struct blx__node *node, const struct blx__member *member,
	const struct blx__health_limits *limits, int *ret_health)
{
	struct blx__group *group = node->group;
	char name[BLX__NAME_LEN_MAX + 32];
	int64_t age_ns = silence_ns(node, member->id);

	(void)blx__group_member_name(group, member->id, name, sizeof name);
	*ret_health = blx__health_of(limits, age_ns);
	if (*ret_health == BLX_HEALTH_HEALTHY && !stores_writes(node, member->id)) {
		*ret_health = BLX_HEALTH_DEGRADED;
	}
	return json_pack("{s:s, s:s, s:b, s:I}", "name", name, "health", health_text(*ret_health),
		"voter", member->role == BLX__VOTER, "heard_ms_ago",
		(json_int_t)(age_ns / BLX__NS_PER_MS));
}

/* The members, the worst health among the voters, and how many more voters may fail. */
static json_t *health_json(struct blx__node *node, const struct blx__health_limits *limits)
{
	const struct blx__members *members = blx__group_members(node->group);
	json_t *list = json_array();
	int worst = BLX_HEALTH_HEALTHY;
	int voters = 0;
	int heard = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		int health;

		(void)json_array_append_new(
			list, member_json(node, &members->list[i], limits, &health));
		if (members->list[i].role == BLX__VOTER) {
			voters++;
			heard += health == BLX_HEALTH_HEALTHY;
			worst = health > worst ? health : worst;
		}
	}
	return json_pack("{s:s, s:s, s:i, s:o}", "leader", node->identity.name, "health",
		health_text(worst), "quorum_margin", heard - (voters / 2 + 1), "members", list);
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
