/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A host of the former cluster may run any exclusive service until the longest lease has expired.
 * After a restore, it may also run units that no lease ends, because the backup does not know what
 * was defined later. Only that host's report or an operator's word ends the wait for it. A
 * failover, a removal, a join and any length of time do not.
 */
#include "workload/leader/decide/recovery.h"

#include "core/base/assert.h"
#include "store/record/cluster/recover.h"
#include "store/record/service/host_id.h"
#include "store/record/service/leftovers.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/heal.h"

#include <stdio.h>
#include <string.h>

/* ---- hosts ------------------------------------------------------------------------ */

#define IF_OFF     "if that host is off:", "confirm-off"
#define IF_STOPPED "if you have stopped the old cluster's units there:", "confirm-off"

/* For a host that may have units of the former cluster, and has not reported that it has none. */
static const struct blx__host_rule host_rules[BLX__FORMER_COUNT] = {
	[BLX__FORMER_ABSENT] = {"Absent", true, false, " to join", IF_OFF},
	[BLX__FORMER_GIVEN_UP] = {"GivenUp", true, false, ", which is given up",
		"if that host is off, confirm that; if it runs:", "undrain"},
	[BLX__FORMER_JOINING] = {"Joining", true, true, ", whose member does not run services yet",
		IF_STOPPED},
	[BLX__FORMER_BARE] = {"Bare", true, false, ", whose member no longer runs units",
		IF_STOPPED},
	[BLX__FORMER_LEASELESS] = {"Leaseless", true, true, ", which has no host lease",
		"for the cause:", "show"},
	[BLX__FORMER_SILENT] = {"Silent", true, true, ", which does not answer", IF_OFF},
	[BLX__FORMER_LIVE] = {"Live", false, true, " to stop the old cluster's units",
		"if that lasts, look at its units, and at:", "show"},
};

static bool has_member(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return (node->claimed && !node->gone) ||
	       (scene->has_member != NULL && scene->has_member(node->name, scene->data));
}

static bool runs_units(const struct blx__scene_node *node)
{
	return node->claimed && node->lease_ms > 0 && !node->power.lacks_units;
}

static enum blx__former_member classify_member(
	const struct blx__scene *scene, const struct blx__scene_node *node)
{
	if (!has_member(scene, node)) {
		return BLX__FORMER_ABSENT;
	}
	if (node->evicted && !node->gone) {
		return BLX__FORMER_GIVEN_UP;
	}
	if (node->gone || !node->claimed) {
		return BLX__FORMER_JOINING;
	}
	if (!runs_units(node)) {
		return BLX__FORMER_BARE;
	}
	if (node->facts.lease_fault_sum != 0) {
		return BLX__FORMER_LEASELESS;
	}
	return node->health == BLX_HEALTH_HEALTHY ? BLX__FORMER_LIVE : BLX__FORMER_SILENT;
}

/* What the member is now can only add a host: a unit that stays outlives its member. */
static bool may_have_units(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return node->facts.member == BLX__MEMBER_RECOVERED || runs_units(node) ||
	       blx__recovery_may_have_host(scene->tree, node->name);
}

/* Returns the rule of a host that has not reported that it is clean; NULL: none is needed. */
static const struct blx__host_rule *rule_of(
	const struct blx__scene *scene, const struct blx__scene_node *node)
{
	enum blx__former_member member = classify_member(scene, node);
	/* A host that has joined is not off, whatever was said of its predecessor. */
	bool has_word = node->former_units_off && (node->facts.member != BLX__MEMBER_RECOVERED ||
							  member == BLX__FORMER_ABSENT);

	return (has_word && host_rules[member].takes_word) || !may_have_units(scene, node)
		       ? NULL
		       : &host_rules[member];
}

/* The report of a former member stays until its node is handed over. */
bool blx__recovery_read_report(const struct blx__scene *scene, const struct blx__scene_node *node,
	struct blx__leftovers *ret_leftovers)
{
	PRE(scene->recovery.revision != 0);

	return !node->gone && blx__leftovers_read(scene->tree, node->name, ret_leftovers) == 0 &&
	       (uint64_t)ret_leftovers->recovery == scene->recovery.revision;
}

bool blx__recovery_expects_report(
	const struct blx__scene *scene, const struct blx__scene_node *node)
{
	const struct blx__host_rule *rule = rule_of(scene, node);

	return rule != NULL && rule->owes_data;
}

const struct blx__host_rule *blx__recovery_awaits_host(
	const struct blx__scene *scene, const struct blx__scene_node *node)
{
	struct blx__leftovers leftovers;

	if (!scene->recovery.is_restore ||
		(blx__recovery_read_report(scene, node, &leftovers) && !leftovers.has_units)) {
		return NULL;
	}
	return rule_of(scene, node);
}

/* The hosts join one by one, and their records have the labels. The wait for a host also needs its
 * record. */
bool blx__recovery_keeps_node(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	PRE(node->gone);

	return blx__recovery_is_open(scene) && !has_member(scene, node) &&
	       (node->facts.member == BLX__MEMBER_RECOVERED ||
		       blx__recovery_awaits_host(scene, node) != NULL);
}

/* ---- the stage -------------------------------------------------------------------- */

static const struct blx__scene_node *first_awaited(const struct blx__scene *scene)
{
	for (size_t i = 0; scene->recovery.is_restore && i < scene->nodes_count; i++) {
		if (blx__recovery_awaits_host(scene, scene->nodes[i]) != NULL) {
			return scene->nodes[i];
		}
	}
	return NULL;
}

void blx__recovery_update(struct blx__scene *scene)
{
	struct blx__scene_recovery *recovery = &scene->recovery;
	const struct blx__item *fence = blx__recover_fence(scene->tree);

	*recovery = (struct blx__scene_recovery){.revision = blx__recovery_revision(scene->tree)};
	if (fence == NULL) {
		return;
	}
	recovery->is_restore = recovery->revision != 0 && blx__restore_is_waiting(scene->tree);
	recovery->is_confirmed = blx__fence_is_confirmed(blx__item_value(fence), fence->value_len);
	recovery->stage = first_awaited(scene) != NULL ? BLX__RECOVERY_HOSTS : BLX__RECOVERY_LEASES;
}

int64_t blx__recovery_left_ns(const struct blx__scene *scene, int64_t stop_ms)
{
	int64_t fence_ns;
	int64_t passed_ns;

	if (!blx__recovery_is_open(scene) || scene->recovery.is_confirmed) {
		return 0;
	}
	fence_ns = blx__fence_ns(BLX__LEASE_MAX_MS, stop_ms, scene->margin_ns);
	passed_ns = scene->kept_ago("", scene->data);
	return passed_ns < fence_ns ? fence_ns - passed_ns : 0;
}

int64_t blx__recovery_longest_left_ns(const struct blx__scene *scene)
{
	int64_t stop_ms = BLX__STOP_TIMEOUT_MS;

	for (size_t i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];

		if (!service->shared && service->stop_agreed > stop_ms) {
			stop_ms = service->stop_agreed;
		}
	}
	return blx__recovery_left_ns(scene, stop_ms);
}

/* ---- services --------------------------------------------------------------------- */

/* A shared service may have become exclusive after the backup, and a copy cannot. The record may
 * have an outdated promise, so the time counts with the stop timeout. */
bool blx__recovery_holds(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	bool lacks_token = service->owner[0] == '\0' || blx__heal_is_adopted(service);

	return (scene->recovery.stage == BLX__RECOVERY_HOSTS && lacks_token &&
		       service->copy_digest == 0) ||
	       (!service->shared && blx__recovery_left_ns(scene, service->stop_agreed) > 0);
}

bool blx__recovery_doubts_stop(const struct blx__scene *scene, int wanted, bool is_shared)
{
	return wanted == BLX_SERVICE_STOPPED &&
	       (is_shared ? scene->recovery.stage == BLX__RECOVERY_HOSTS
			  : blx__recovery_is_open(scene));
}

/* ---- the key ---------------------------------------------------------------------- */

/* For people who read the key. "blixard status" has the whole list. */
static void describe_wait(const struct blx__scene *scene, char ret_text[BLX__DETAIL_MAX])
{
	const struct blx__scene_node *node = first_awaited(scene);
	const struct blx__host_rule *rule =
		node != NULL ? blx__recovery_awaits_host(scene, node) : NULL;
	const char *head = scene->recovery.is_confirmed ? BLX__RESTORE_CONFIRMED_TEXT
							: BLX__RESTORE_FENCE_TEXT;

	if (rule == NULL) {
		(void)snprintf(ret_text, BLX__DETAIL_MAX, "%s; " BLX__RECOVER_FENCE_TEXT, head);
	} else {
		(void)snprintf(ret_text, BLX__DETAIL_MAX,
			"%s; services wait for %s%s; %s blixard node %s %s", head, node->name,
			rule->cause, rule->when, rule->verb, node->name);
	}
}

/* text NULL: removes the key. */
static void write_fence(const struct blx__scene *scene, const char *text, struct blx__moves *moves)
{
	const struct blx__item *fence = blx__recover_fence(scene->tree);
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = (const uint8_t *)BLX__RECOVER_FENCE_KEY,
		.key_len = BLX__RECOVER_FENCE_LEN,
		.revision = fence->mod_revision};
	size_t len = text != NULL ? strlen(text) : 0;
	struct blx__hand hand;

	if (text != NULL && fence->value_len == len &&
		memcmp(blx__item_value(fence), text, len) == 0) {
		return;
	}
	blx__hand_begin_bare(&hand, scene);
	blx__hand_note(&hand, blx__txn_add(&hand.txn, &line));
	line.kind = text != NULL ? BLX__TXN_PUT : BLX__TXN_DELETE;
	line.revision = 0;
	line.value = (const uint8_t *)text;
	line.value_len = len;
	blx__hand_note(&hand, blx__txn_add(&hand.txn, &line));
	blx__hand_end(&hand, moves, NULL);
}

void blx__plan_recovered(const struct blx__scene *scene, struct blx__moves *moves)
{
	char text[BLX__DETAIL_MAX];

	if (!blx__recovery_is_open(scene) || scene->share.is_remote || blx__moves_full(moves)) {
		return;
	}
	if (scene->recovery.stage == BLX__RECOVERY_LEASES &&
		blx__recovery_longest_left_ns(scene) == 0) {
		write_fence(scene, NULL, moves);
	} else if (scene->recovery.is_restore) {
		describe_wait(scene, text);
		write_fence(scene, text, moves);
	}
}
