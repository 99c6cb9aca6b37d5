/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts check a pending version before it has a copy (store/record/service/preflight.h). So no
 * ready copy stops for one that its node could not start. */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/format.h"
#include "store/record/service/preflight.h"

/* What the version is after may bring its program or its user to the hosts. */
static bool is_due(const struct blx__copies *copies)
{
	return blx__rollout_is_on_trial(copies) &&
	       copies->versions[BLX__TARGET]->state == BLX__VERSION_PENDING &&
	       blx__setting_of(copies->scene->tree, BLX__SETTING_VERSION) >=
		       BLX__FORMAT_PREFLIGHT &&
	       blx__preflight_is_due(
		       &copies->templates[BLX__TARGET], &copies->templates[BLX__STABLE]) &&
	       !blx__rollout_awaits_after(copies, NULL);
}

/* A silent host cannot answer, and a full report may have had no space for the row. */
static void read_node(struct blx__copies *copies, size_t index, const char *name)
{
	const struct blx__plan_node *node = &copies->model->nodes[index];
	const struct blx__plan_units *units = blx__model_units(copies->model, node);
	const struct blx__unit_row *row =
		units != NULL ? blx__unit_rows_find(units->rows, units->count, name) : NULL;
	struct blx__copies_node *at = &copies->nodes[index];

	if (row == NULL || row->gate != copies->versions[BLX__TARGET]->digest) {
		at->is_unchecked = node->health == BLX_HEALTH_HEALTHY &&
				   (units == NULL || units->count < BLX__PREFLIGHTS_MAX);
		copies->has_unchecked = copies->has_unchecked || at->is_unchecked;
	} else if (row->fault != BLX__UNIT_FAULT_NONE) {
		at->lacks_unit[BLX__TARGET] = row->fault;
		at->cause = row;
		copies->has_refusal = true;
	}
}

void blx__preflights_read(struct blx__copies *copies)
{
	char name[BLX_NAME_SIZE];

	if (!is_due(copies)) {
		return;
	}
	blx__preflight_row_name(copies->name, name);
	for (size_t i = 0; i < copies->model->nodes_count; i++) {
		read_node(copies, i, name);
	}
}

/* A host needs some seconds to notice what an "after" has brought. */
bool blx__rollout_is_refused(const struct blx__copies *copies)
{
	return copies->has_refusal && copies->is_blocked && copies->why_is_of_host &&
	       copies->updated == 0 && copies->templates[BLX__TARGET].after_count == 0;
}
