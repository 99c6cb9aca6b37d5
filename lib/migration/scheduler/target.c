/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/scheduler/target.h"

#include "core/base/time.h"
#include "placement/model.h"
#include "store/record/service/data_move.h"
#include "store/record/table/names.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/hand.h"

#include <stdio.h>
#include <string.h>

/* How long a failed migration counts against its target. */
#define SHUN_NS (3600 * BLX__NS_PER_S)

/* Returns when a planned migration of the service to the node last failed. 0: not recently. */
static int64_t failed_at(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node)
{
	int64_t last = 0;

	for (size_t i = 0; i < scene->migrated_count; i++) {
		const struct blx__scene_migrated *migrated = scene->migrated[i];

		if (migrated->failed && migrated->ended_at > last &&
			scene->time_ns - migrated->ended_at < SHUN_NS &&
			strcmp(migrated->to, node) == 0 &&
			blx__colocation_has(scene, service, migrated->service)) {
			last = migrated->ended_at;
		}
	}
	return last;
}

/* For a drain that takes local data along. False also if the service has none. */
static bool choose_for_copy(const struct blx__scene *scene,
	const struct blx__scene_service *service, char ret_node[BLX_NAME_SIZE])
{
	const struct blx__scene_node *from = blx__scene_owner_of(scene, service);
	struct blx__hand hand;
	struct blx__why why;
	bool is_found;

	if (!service->has_data || !blx__scene_may_move(service, BLX__MOVE_PLANNED) ||
		from == NULL || !from->draining || !from->copies_data ||
		!blx__hand_begin(&hand, scene, service->name)) {
		return false;
	}
	hand.ignores_data = true;
	is_found = blx__data_may_move(hand.name, hand.service, service->owner, why.text) &&
		   blx__hand_choose(&hand, service->owner, ret_node, &why);
	for (size_t i = 0; is_found && i < scene->nodes_count; i++) {
		const char *node = scene->nodes[i]->name;

		if (failed_at(scene, service, node) < failed_at(scene, service, ret_node) &&
			strcmp(node, service->owner) != 0 && blx__hand_fits(&hand, node, &why)) {
			memcpy(ret_node, node, BLX_NAME_SIZE);
		}
	}
	blx__hand_drop(&hand);
	return is_found;
}

/* ---- the rules for VMs ---------------------------------------------------------- */

/* What a node may get. Lower is better. */
enum admission { ADMITS_ANY, ADMITS_LIVE, ADMITS_NONE };

/* A live attempt is of no use, or not harmless, if the last migration to the node was cold. */
static bool was_cold(const struct blx__scene *scene, const char *vm, const char *node)
{
	for (size_t i = scene->migrated_count; i-- > 0;) { /* the oldest comes first */
		const struct blx__scene_migrated *ended = scene->migrated[i];

		if (strcmp(ended->service, vm) == 0 && strcmp(ended->to, node) == 0) {
			return ended->was_cold;
		}
	}
	return false;
}

/* hand: of the VM. Sets the caveat unless the node admits any migration. */
static enum admission admission_of(
	const struct blx__hand *hand, const char *name, char ret_caveat[BLX__DETAIL_MAX])
{
	const struct blx__service *service = hand->service;
	const blx_place_model *model = blx__scene_model(hand->scene);
	const struct blx__plan_node *node = model != NULL ? blx__model_node(model, name) : NULL;
	enum admission without_boot =
		was_cold(hand->scene, hand->name, name) ? ADMITS_NONE : ADMITS_LIVE;

	if (node != NULL &&
		blx__vm_fit(blx__vm_needs_of(service), node->for_vms) == BLX__VM_LOSES_KVM) {
		(void)snprintf(ret_caveat, BLX__DETAIL_MAX,
			"keeps running, because %.63s %s; \"blixard vm migrate --to %.63s\" "
			"accepts that",
			name, blx__vm_fit_text(BLX__VM_LOSES_KVM), name);
		return ADMITS_NONE;
	}
	for (size_t i = 0; i < service->failed_nodes_count; i++) {
		if (strcmp(service->failed_nodes[i].node, name) == 0) {
			(void)snprintf(ret_caveat, BLX__DETAIL_MAX,
				"keeps running, because it has failed on %.20s; after a repair, "
				"run "
				"\"blixard vm migrate --to %.20s\". The failure: %.100s",
				name, name, service->failed_nodes[i].detail);
			blx__text_cut_whole(ret_caveat);
			return without_boot;
		}
	}
	if (service->awaits_job) {
		(void)snprintf(ret_caveat, BLX__DETAIL_MAX,
			"keeps running, because " BLX__TARGET_HELD_BACK);
		return without_boot;
	}
	return ADMITS_ANY;
}

/* ---- the choice ----------------------------------------------------------------- */

struct candidate {
	struct blx__target target;
	enum admission admission;
	int64_t failed_at;
};

/* vm NULL: the service is no VM. */
static struct candidate candidate_of(const struct blx__scene *scene,
	const struct blx__scene_service *service, const struct blx__hand *vm, const char *node)
{
	struct candidate candidate = {.failed_at = failed_at(scene, service, node)};

	blx__name_set(candidate.target.node, node);
	if (vm != NULL) {
		candidate.admission = admission_of(vm, node, candidate.target.caveat);
		candidate.target.is_live_only = candidate.admission == ADMITS_LIVE;
	}
	return candidate;
}

static bool is_better(const struct candidate *a, const struct candidate *b)
{
	return a->admission != b->admission ? a->admission < b->admission
					    : a->failed_at < b->failed_at;
}

/* Starts from the choice of placement, which is in the target. */
static bool improve(const struct blx__scene *scene, const struct blx__scene_service *service,
	const struct blx__hand *vm, struct blx__target *target)
{
	struct candidate best = candidate_of(scene, service, vm, target->node);

	for (size_t i = 0;
		(best.failed_at != 0 || best.admission != ADMITS_ANY) && i < scene->nodes_count;
		i++) {
		const char *node = scene->nodes[i]->name;
		struct candidate other = candidate_of(scene, service, vm, node);

		if (is_better(&other, &best) && strcmp(node, service->owner) != 0 &&
			blx__is_alternative(scene, service, node)) {
			best = other;
		}
	}
	*target = best.target;
	return best.admission != ADMITS_NONE;
}

bool blx__target_choose(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__target *ret_target)
{
	struct blx__hand hand;
	bool is_found;

	*ret_target = (struct blx__target){.copies_data = false};
	if (choose_for_copy(scene, service, ret_target->node)) {
		ret_target->copies_data = true;
		return true;
	}
	if (!blx__choose_other(scene, service, ret_target->node)) {
		return false;
	}
	if (!service->vm) {
		return improve(scene, service, NULL, ret_target);
	}
	if (!blx__hand_begin(&hand, scene, service->name)) {
		return false;
	}
	is_found = improve(scene, service, &hand, ret_target);
	blx__hand_drop(&hand);
	return is_found;
}
