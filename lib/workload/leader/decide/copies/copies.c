/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/copies/copies.h"

#include "store/record/deployment/copy.h"

#include <stdio.h>

void blx__copies_wait_for_minimum(
	struct blx__copies *copies, const struct blx__copy *copy, size_t minimum)
{
	copies->waits_for = BLX__WAITS_FOR_MINIMUM;
	if (copy->service->is_suspended) {
		(void)snprintf(copies->why.text, sizeof copies->why.text,
			"%s on %s stops only after its maintenance", copy->service->name,
			copy->service->copy_node);
		return;
	}
	(void)snprintf(copies->why.text, sizeof copies->why.text,
		"%s on %s stops only when %zu other %s healthy", copy->service->name,
		copy->service->copy_node, minimum, minimum == 1 ? "copy is" : "copies are");
}

static size_t minimum_of(const struct blx__copies *copies)
{
	const struct blx__update *update = &copies->record.update;
	int64_t all = copies->record.is_on_each_node
			      ? (int64_t)(copies->staying + copies->leaving + copies->ending)
			      : copies->record.copies;
	int64_t minimum = update->min_healthy >= 0 ? update->min_healthy : all - update->parallel;

	return minimum < 0 ? 0 : (size_t)(minimum < all ? minimum : all);
}

/* ---- too few -------------------------------------------------------------------- */

static bool create_one(struct blx__copies *copies)
{
	int roles[BLX__TEMPLATE_ROLES];
	size_t count = blx__rollout_roles(copies, roles);

	for (size_t i = 0; i < count; i++) {
		size_t node = blx__copies_find_node(copies, roles[i], NULL);

		if (node != BLX__NO_NODE) {
			return blx__copies_create(copies, roles[i], node);
		}
	}
	if (count > 0 &&
		(!copies->record.is_on_each_node || copies->staying + copies->ending == 0)) {
		blx__copies_wait_for_capacity(copies, roles[count - 1]);
	}
	return false;
}

static bool lacks_copy(const struct blx__copies *copies)
{
	return copies->record.is_on_each_node ||
	       copies->staying + copies->ending < blx__rollout_size(copies);
}

/* ---- too many ------------------------------------------------------------------- */

/* True if a is the one to lose. */
static bool is_worse(
	const struct blx__copies *copies, const struct blx__copy *a, const struct blx__copy *b)
{
	int order = blx__rollout_rank(copies, b) - blx__rollout_rank(copies, a);

	if (order == 0) {
		order = b->is_healthy - a->is_healthy;
	}
	if (order == 0) {
		order = blx__copies_compare_nodes(copies, a->node, b->node);
	}
	if (order == 0) {
		order = blx__copies_has_vip(copies, b) - blx__copies_has_vip(copies, a);
	}
	return order != 0 ? order > 0
			  : blx__copy_number(a->service->name) > blx__copy_number(b->service->name);
}

/* Returns the new copy that is tried beside the wanted ones, or NULL. That is the copy of a surge,
 * or the first one of a version on trial: without it, a ready copy would stop for another try. */
static const struct blx__copy *find_trial(const struct blx__copies *copies)
{
	bool is_first = blx__rollout_is_on_trial(copies) && copies->proven == 0;
	bool is_surge = copies->minimum == (size_t)copies->record.copies;
	const struct blx__copy *best = NULL;

	if (!blx__rollout_is_on(copies) || !(is_first || is_surge)) {
		return NULL;
	}
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->phase == BLX__COPY_STAYING && copy->role == BLX__TARGET &&
			!copy->is_healthy && (best == NULL || is_worse(copies, best, copy))) {
			best = copy;
		}
	}
	return best;
}

/* Returns the copy that is one too many, or NULL. */
static struct blx__copy *find_surplus(struct blx__copies *copies)
{
	size_t wanted = (size_t)copies->record.copies;
	bool is_too_large = copies->staying > blx__rollout_size(copies);
	const struct blx__copy *trial;
	struct blx__copy *worst = NULL;

	if (!is_too_large && copies->updated <= wanted) {
		return NULL;
	}
	trial = find_trial(copies);
	for (size_t i = 0; i < copies->count; i++) {
		struct blx__copy *copy = &copies->list[i];

		if (copy->phase == BLX__COPY_STAYING && copy != trial &&
			(is_too_large || copy->role == BLX__TARGET) &&
			(worst == NULL || is_worse(copies, copy, worst))) {
			worst = copy;
		}
	}
	if (worst != NULL && worst->is_ready && trial != NULL && copies->staying == wanted + 1) {
		return NULL;
	}
	return worst;
}

static void scale_down(struct blx__copies *copies)
{
	for (size_t left = BLX__MOVES_MAX; left > 0; left--) {
		struct blx__copy *copy = find_surplus(copies);

		if (copy == NULL) {
			return;
		}
		if (!blx__copies_can_spare(copies, copy, copies->minimum)) {
			if (copies->starting == 0) {
				blx__copies_wait_for_minimum(copies, copy, copies->minimum);
			}
			return;
		}
		blx__copies_choose(copies, copy);
	}
}

/* ---- in the wrong place --------------------------------------------------------- */

/* A copy whose node only lacks its lease goes when a replacement is healthy. Without one, it goes
 * only for a drain, or as the last step of a rollout. */
static bool awaits_replacement(const struct blx__copies *copies, const struct blx__copy *copy)
{
	bool ends_rollout = copy->role != BLX__TARGET && blx__rollout_is_on(copies) &&
			    copies->updated == copies->staying;
	bool is_replaced =
		!copies->record.is_on_each_node && copies->healthy >= blx__rollout_size(copies);

	return copy->lacks_lease && !copies->model->nodes[copy->node].draining && !ends_rollout &&
	       !is_replaced;
}

static bool awaits_dependent(const struct blx__copies *copies, const struct blx__copy *copy)
{
	const struct blx__scene_node *node = blx__scene_owner_of(copies->scene, copy->service);

	return node != NULL && node->draining && !node->is_lost &&
	       !blx__scene_has_ended(copy->service) &&
	       blx__awaits_dependent(copies->scene, copy->service, copies->will_leave);
}

/* A leaving copy waits for the services on its node that are "after" it, and for its replacement.
 * If none is coming, it goes as far as the minimum lets it, but never as the last one. */
static void evacuate(struct blx__copies *copies)
{
	size_t minimum = copies->minimum > 0 ? copies->minimum : 1;
	bool is_awaiting = !copies->record.is_on_each_node && copies->starting + copies->ending > 0;

	for (size_t i = 0; copies->leaving > 0 && i < copies->count; i++) {
		struct blx__copy *copy = &copies->list[i];

		if (copy->phase != BLX__COPY_LEAVING || awaits_replacement(copies, copy)) {
			continue;
		}
		if (!blx__copies_can_spare(
			    copies, copy, is_awaiting ? blx__rollout_size(copies) : minimum)) {
			if (copies->starting + copies->ending == 0) {
				blx__copies_wait_for_minimum(copies, copy, minimum);
			}
		} else if (awaits_dependent(copies, copy)) {
			copies->awaits_dependent = true;
		} else {
			blx__copies_choose(copies, copy);
		}
	}
}

static struct blx__copy *find_most_crowded(struct blx__copies *copies)
{
	struct blx__copy *found = NULL;

	for (size_t i = 0; i < copies->count; i++) {
		struct blx__copy *copy = &copies->list[i];
		int order;

		if (copy->phase != BLX__COPY_STAYING) {
			continue;
		}
		order = found == NULL ? 1
				      : blx__copies_compare_nodes(copies, copy->node, found->node);
		if (order > 0 || (order == 0 && is_worse(copies, copy, found))) {
			found = copy;
		}
	}
	return found;
}

/* Moves one copy if that spreads the copies better, as after the return of a node. Each move makes
 * the spread strictly better, so the moves end. */
static void spread(struct blx__copies *copies)
{
	struct blx__copy *copy = find_most_crowded(copies);
	size_t node;
	bool is_better;

	if (copy == NULL ||
		!blx__copies_can_spare(copies, copy, copies->minimum > 0 ? copies->minimum : 1)) {
		return;
	}
	node = blx__copies_find_node(copies, BLX__TARGET, copy);
	blx__copies_count_on(copies, copy->node, -1);
	is_better = node != BLX__NO_NODE && !copies->nodes[node].has_failed[BLX__TARGET] &&
		    blx__copies_compare_nodes(copies, node, copy->node) < 0;
	blx__copies_count_on(copies, copy->node, 1);
	if (is_better && !blx__rollout_lacks_inputs(copies, NULL) &&
		!blx__rollout_awaits_after(copies, NULL)) {
		blx__copies_choose(copies, copy);
	}
}

/* ---- all of it ------------------------------------------------------------------ */

static void run_copies(struct blx__copies *copies)
{
	const struct blx__deployment *record = &copies->record;

	while (lacks_copy(copies) && create_one(copies)) {
	}
	if (blx__moves_full(copies->moves)) {
		return; /* the counts lack some copies */
	}
	copies->minimum = minimum_of(copies);
	if (!record->is_on_each_node) {
		scale_down(copies);
	}
	blx__failures_leave(copies);
	blx__flapping_leave(copies);
	evacuate(copies);
	blx__rollout_continue(copies);
	if (!record->is_on_each_node && copies->state == BLX__ROLLOUT_STEADY &&
		copies->staying == (size_t)record->copies &&
		copies->outdated + copies->leaving + copies->ending + copies->starting == 0) {
		spread(copies);
	}
}

/* The text may have figures that keep changing, so only a new reason is written, or what a host
 * reports now. A wait for "after" is only a text, because the rollout goes on by itself. Returns 0
 * or BLX_ENOMEM. */
static int note_wait(struct blx__copies *copies, bool *ret_is_changed)
{
	struct blx__deployment *record = &copies->record;
	bool is_new = copies->waits_for != record->waits_for;
	json_t *before = json_incref(json_object_get(record->root, "detail"));
	bool is_of_after =
		copies->waits_for == BLX__WAITS_FOR_NOTHING && (copies->is_held || before != NULL);
	int rv = 0;

	*ret_is_changed = false;
	if (is_new || is_of_after || copies->waits_for == BLX__WAITS_FOR_PROGRAM ||
		(copies->waits_for == BLX__WAITS_FOR_CAPACITY && copies->why_is_of_host)) {
		rv = blx__deployment_set_wait(record, copies->waits_for, copies->why.text);
		*ret_is_changed =
			is_new || !json_equal(before, json_object_get(record->root, "detail"));
	}
	json_decref(before);
	return rv;
}

void blx__copies_decide(struct blx__copies *copies)
{
	bool is_idle = copies->state == BLX__ROLLOUT_STOPPED;
	bool is_changed;

	for (size_t i = 0; is_idle && i < copies->count; i++) {
		if (blx__copy_is_active(&copies->list[i])) {
			blx__copies_choose(copies, &copies->list[i]);
		}
	}
	if (!is_idle) {
		run_copies(copies);
	}
	blx__copies_keep_vip(copies);
	blx__copies_end(copies);
	if (copies->entry == NULL || blx__moves_full(copies->moves)) {
		return;
	}
	if (note_wait(copies, &is_changed) != 0) {
		return;
	}
	is_changed = (!is_idle && blx__copies_note_reach(copies)) || is_changed;
	is_changed = (!is_idle && blx__rollout_note_clearances(copies)) || is_changed;
	is_changed = (!is_idle && blx__failures_note(copies)) || is_changed;
	if ((!is_idle && (blx__rollout_judge(copies) || blx__rollout_follow_inputs(copies))) ||
		is_changed) {
		blx__copies_write_record(copies); /* last, because the other moves depend on it */
	}
}
