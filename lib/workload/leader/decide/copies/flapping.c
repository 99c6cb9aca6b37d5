/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the copies on a node that keeps losing its lease (decide/probation.h). */
#include "workload/leader/decide/copies/copies.h"

#include "store/record/cluster/probation.h"

/* A shared copy runs during a lapse, too. So it has the protection that it has in a rollout. */
static bool is_protected(const struct blx__copies *copies, const struct blx__copy *copy)
{
	bool is_on_trial = blx__rollout_is_halted(copies) || copies->state == BLX__ROLLOUT_CANARY;

	return copy->service->shared &&
	       (!blx__copies_can_spare(copies, copy, copies->minimum) ||
		       (is_on_trial && copy->is_ready && blx__copies_is_last_good(copies, copy)));
}

/* A ready copy on a Healthy node serves its clients, so it stays until the next lapse. */
static bool must_leave(const struct blx__copies *copies, const struct blx__copy *copy)
{
	const struct blx__plan_node *node;

	if (copy->phase != BLX__COPY_STAYING || copy->role == BLX__TEMPLATE_ROLES ||
		copy->is_reloaded || copy->service->is_suspended || copy->service->awaits_host) {
		return false;
	}
	node = &copies->model->nodes[copy->node];
	return blx__is_flapping(node->probation) &&
	       (!copy->is_ready || node->health != BLX_HEALTH_HEALTHY) &&
	       !is_protected(copies, copy);
}

void blx__flapping_leave(struct blx__copies *copies)
{
	for (size_t i = 0; !copies->record.is_on_each_node && i < copies->count; i++) {
		struct blx__copy *copy = &copies->list[i];
		int role = blx__rollout_is_halted(copies) ? BLX__STABLE : copy->role;
		size_t node;

		if (!must_leave(copies, copy) || blx__rollout_lacks_inputs(copies, NULL)) {
			continue;
		}
		node = blx__copies_find_node(copies, role, NULL);
		if (node == BLX__NO_NODE || copies->nodes[node].has_failed[role] ||
			!blx__copies_create(copies, role, node)) {
			return;
		}
		blx__copies_choose(copies, copy);
		/* The guard has stopped an exclusive one, whatever its record says. */
		copy->is_ready = copy->is_ready && copy->service->shared;
	}
}
