/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/power.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/cluster/fence_agent.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/scene/scene_index.h"
#include "workload/leader/decide/stay.h"

#include <stdio.h>

/* The pauses after a test that has passed, a test that has failed, and a failed power-off. */
#define RETEST_NS      (3600 * (int64_t)BLX__NS_PER_S)
#define RETEST_SOON_NS (60 * (int64_t)BLX__NS_PER_S)
#define RETRY_NS       (10 * (int64_t)BLX__NS_PER_S)

/* One node with an agent, in one pass. */
struct target {
	const struct blx__scene *scene;
	const struct blx__power_view *view;
	const struct blx__power_member *member;
	const struct blx__scene_node *node;
};

static int64_t lease_left_ns(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return node->lease_ms * (int64_t)BLX__NS_PER_MS - scene->kept_ago(node->name, scene->data);
}

/* ---- whether to cut the power ---------------------------------------------------- */

/* A member that has stopped or restarts, or that only lacks its lease, is on a host whose guard
 * works. So is one that has announced a shutdown. */
static bool is_silent(const struct target *target)
{
	const struct blx__scene_node *node = target->node;

	return lease_left_ns(target->scene, node) <= 0 && !target->member->has_stopped &&
	       target->member->heard_ago_ns >= node->lease_ms * (int64_t)BLX__NS_PER_MS / 2 &&
	       !node->shutting_down && !node->maintenance;
}

/* A voter whose power may be cut at any moment does not count, even if it is the leader. Otherwise
 * two leaders in a row could power off each other's hosts. */
static bool keeps_quorum(const struct target *target)
{
	size_t voters = 0;
	size_t left = 0;

	for (size_t i = 0; i < target->view->count; i++) {
		const struct blx__power_member *member = &target->view->members[i];
		const struct blx__scene_node *node =
			blx__scene_node_of(target->scene, member->name);

		voters += member->is_voter;
		left += member->is_voter && member->is_reached && member != target->member &&
			(node == NULL || !(node->power.order == BLX__FENCE_ORDER_OFF ||
						 node->power.is_off || node->shutting_down));
	}
	return left > voters / 2;
}

/* What a power-off would do to the services of the node. */
struct effect {
	bool helps; /* one could start elsewhere sooner */
	bool harms; /* one is to be left alone, or stays and could start nowhere else */
};

static void effect_add(const struct target *target, const struct blx__scene_service *service,
	struct effect *effect)
{
	bool stays = blx__stay_awaits_host(service);
	char other[BLX_NAME_SIZE];

	if (service->is_suspended) {
		effect->harms = true;
	} else if (!service->shared && service->wanted == BLX_SERVICE_RUNNING &&
		   (stays || !effect->helps) && !effect->harms && !blx__stay_is_untraced(service) &&
		   !blx__scene_is_fenced(target->scene, service, target->node->name)) {
		bool can_move = blx__choose_other(target->scene, service, other) &&
				strcmp(other, target->node->name) != 0;

		effect->helps = effect->helps || can_move;
		effect->harms = stays && !can_move;
	}
}

static bool is_worth_it(const struct target *target)
{
	const char *name = target->node->name;
	const struct blx__scene_service *service;
	struct effect effect = {.helps = false};

	BLX__FOREACH_INDEXED (
		service, target->scene, BLX__SERVICES_BY_OWNER, blx__index_key(name)) {
		if (strcmp(service->owner, name) == 0) {
			effect_add(target, service, &effect);
		}
	}
	BLX__FOREACH_DUE (service, target->scene, BLX__SCENE_SERVICES, true) {
		if (service->owner[0] == '\0' && strcmp(service->seen_node, name) == 0 &&
			blx__scene_is_managed(service) && !blx__scene_has_ended(service)) {
			effect_add(target, service, &effect);
		}
	}
	return effect.helps && !effect.harms && !target->scene->share.has_gaps;
}

/* Only an agent that has seen the host on is believed when it says that the host is off. */
static bool is_off_due(const struct target *target)
{
	const struct blx__scene_power *power = &target->node->power;

	return (power->state == BLX__FENCING_READY ||
		       (power->state == BLX__FENCING_OFF_FAILED &&
			       target->scene->time_ns - power->at >= RETRY_NS)) &&
	       is_silent(target) && keeps_quorum(target) && is_worth_it(target);
}

/* ---- whether to test ------------------------------------------------------------- */

static bool is_working(const struct blx__scene *scene, const struct blx__power_member *member,
	const struct blx__scene_node *node)
{
	return node != NULL && member->is_reached && node->claimed && !node->shutting_down &&
	       node->power.order != BLX__FENCE_ORDER_OFF && lease_left_ns(scene, node) > 0 &&
	       !blx__scene_node_is_lost(scene, node);
}

static bool is_test_due(const struct target *target)
{
	const struct blx__scene_power *power = &target->node->power;
	int64_t pause_ns = power->state == BLX__FENCING_READY         ? RETEST_NS
			   : power->state == BLX__FENCING_TEST_FAILED ? RETEST_SOON_NS
								      : 0;

	return power->state != BLX__FENCING_OFF && power->state != BLX__FENCING_REFUTED &&
	       (pause_ns == 0 || target->scene->time_ns - power->at >= pause_ns) &&
	       is_working(target->scene, target->member, target->node);
}

/* ---- orders ---------------------------------------------------------------------- */

/* Takes the node that has run the agent last, or the next one after a failure. NULL: none works. */
static const char *choose_runner(const struct target *target, const struct blx__fencing *fencing)
{
	const struct blx__power_view *view = target->view;
	size_t first = (size_t)(target->member - view->members);

	for (size_t i = 0; i < view->count; i++) {
		if (strcmp(view->members[i].name, fencing->by) == 0) {
			first = i + (fencing->detail[0] != '\0');
		}
	}
	for (size_t i = 0; i < view->count; i++) {
		const struct blx__power_member *member = &view->members[(first + i) % view->count];
		const struct blx__scene_node *node =
			blx__scene_node_of(target->scene, member->name);

		if (member != target->member && is_working(target->scene, member, node) &&
			!node->power.lacks_units) {
			return member->name;
		}
	}
	return NULL;
}

/* Of two nodes with the same agent and options, one has the wrong plug. */
static const char *find_twin(const struct target *target)
{
	for (size_t i = 0; i < target->scene->nodes_count; i++) {
		const struct blx__scene_node *node = target->scene->nodes[i];

		if (node != target->node && !node->gone &&
			node->power.digest == target->node->power.digest) {
			return node->name;
		}
	}
	return NULL;
}

/* False: no node can run the agent. */
static bool order_give(const struct target *target, int order, struct blx__host *record)
{
	struct blx__fencing *fencing = &record->fencing;
	const char *runner = choose_runner(target, fencing);
	const char *flaw = blx__fence_agent_flaw(record);
	const char *twin = find_twin(target);
	char text[BLX__DETAIL_MAX];

	if (runner == NULL) {
		return false;
	}
	fencing->order = order;
	fencing->claimed = 0;
	fencing->id = (int64_t)target->scene->revision + 1;
	fencing->term = target->view->term;
	memset(fencing->by, 0, sizeof fencing->by);
	(void)snprintf(fencing->by, sizeof fencing->by, "%s", runner);
	if (flaw != NULL) {
		blx__fencing_end(fencing, flaw, target->scene->time_ns);
	} else if (twin != NULL) {
		(void)snprintf(text, sizeof text,
			"%s has the same agent and options, so one of the two plugs is wrong",
			twin);
		blx__fencing_end(fencing, text, target->scene->time_ns);
	}
	return true;
}

/* An order without a result says nothing about the agent, unless that may have cut the power. */
static void order_drop(const struct target *target, bool is_late, struct blx__fencing *fencing)
{
	char text[BLX__DETAIL_MAX] = "";

	if (is_late) {
		(void)snprintf(text, sizeof text, "%s has not answered", fencing->by);
	}
	if (fencing->order == BLX__FENCE_ORDER_OFF && fencing->claimed) {
		INVARIANT(is_late);
		blx__fencing_end(fencing, text, target->scene->time_ns);
	} else {
		fencing->order = BLX__FENCE_ORDER_NONE;
		fencing->claimed = 0;
		if (is_late) {
			memcpy(fencing->detail, text, sizeof text);
		}
	}
}

/* A host gets no lease during an order, so no other change of its record may restart the wait. */
static bool order_is_late(const struct target *target)
{
	const struct blx__scene_power *power = &target->node->power;
	const int64_t order[] = {
		power->id, power->order, power->is_claimed, power->term, power->at};
	int64_t limit_ms = BLX__FENCE_CLAIM_MS +
			   (power->is_claimed ? BLX__FENCE_RUN_MS + BLX__FENCE_SLACK_MS : 0);

	return power->order != BLX__FENCE_ORDER_NONE &&
	       blx__waits_is_over(target->scene->waits, BLX__WAIT_FENCE_ORDER, target->node->name,
		       blx__table_hash(order, sizeof order), limit_ms * (int64_t)BLX__NS_PER_MS);
}

/* Returns the order that the record should have. */
static int order_due(const struct target *target, bool is_late)
{
	const struct blx__scene_power *power = &target->node->power;

	if (power->order != BLX__FENCE_ORDER_NONE &&
		(is_late || (!power->is_claimed && power->term != target->view->term))) {
		return BLX__FENCE_ORDER_NONE;
	}
	if (power->order == BLX__FENCE_ORDER_OFF) {
		return power->is_claimed || is_off_due(target) ? BLX__FENCE_ORDER_OFF
							       : BLX__FENCE_ORDER_NONE;
	}
	if (is_off_due(target)) {
		return BLX__FENCE_ORDER_OFF;
	}
	return is_test_due(target) ? BLX__FENCE_ORDER_STATUS : power->order;
}

/* Returns whether it has added a move. */
static bool target_decide(const struct target *target, struct blx__moves *moves)
{
	bool is_late = order_is_late(target);
	int order = order_due(target, is_late);
	BLX__CLEANUP_FREE struct blx__host *info = NULL;
	struct blx__hand hand;
	uint64_t revision;
	bool has_changed;

	if (order == target->node->power.order) {
		return false;
	}
	info = blx__malloc(sizeof *info);
	if (info == NULL || blx__scene_read(target->scene, BLX_RECORD_HOST, target->node->name,
				    info, &revision) != 0) {
		return false;
	}
	if (order == BLX__FENCE_ORDER_NONE) {
		order_drop(target, is_late, &info->fencing);
	}
	has_changed = order == BLX__FENCE_ORDER_NONE || order_give(target, order, info);
	if (has_changed) {
		blx__hand_begin_bare(&hand, target->scene);
		blx__hand_put(&hand, BLX_RECORD_HOST, target->node->name, info, revision);
		blx__hand_end(&hand, moves, NULL);
	}
	blx__free(info->extra);
	return has_changed;
}

int64_t blx__plan_power(const struct blx__scene *scene, const struct blx__power_view *view,
	struct blx__moves *moves)
{
	int64_t next_ns = INT64_MAX;
	bool has_moved = false;

	PRE(!scene->share.is_remote);

	for (size_t i = 0; i < view->count; i++) {
		struct target target = {.scene = scene,
			.view = view,
			.member = &view->members[i],
			.node = blx__scene_node_of(scene, view->members[i].name)};
		int64_t left_ns;

		if (target.node == NULL || target.node->power.digest == 0 ||
			target.node->lease_ms == 0 || target.node->gone) {
			continue;
		}
		has_moved = has_moved || target_decide(&target, moves);
		left_ns = lease_left_ns(scene, target.node);
		next_ns = left_ns > 0 && left_ns < next_ns ? left_ns : next_ns;
	}
	return next_ns;
}
