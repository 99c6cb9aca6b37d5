/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the "after" of the target, and keeps its clearances (store/record/service/clearance.h).
 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/assert.h"
#include "store/record/job/job.h"
#include "store/record/service/clearance.h"

/* With shards, this leader may still see the success of a job's former definition. So a success
 * counts only by its clearance, whose write depends on the job. */
static enum blx__dependency certain(const struct blx__copies *copies, enum blx__dependency state)
{
	return state == BLX__DEPENDENCY_JOB_SUCCEEDED && copies->scene->share.is_sharded &&
			       blx__clearances_are_allowed(copies->scene->tree)
		       ? BLX__DEPENDENCY_JOB_PENDING
		       : state;
}

static enum blx__dependency state_of(const struct blx__copies *copies, const char *name)
{
	return certain(copies, blx__dependency_state(copies->scene->tree, name));
}

static bool passes(const struct blx__copies *copies, const char *name, enum blx__dependency state)
{
	return blx__version_passes(&copies->record, copies->versions[BLX__TARGET], name, state);
}

bool blx__rollout_awaits_after(const struct blx__copies *copies, struct blx__why *ret_why)
{
	const struct blx__service *template = &copies->templates[BLX__TARGET];

	for (size_t i = 0; i < template->after_count; i++) {
		const char *name = template->after[i];
		enum blx__dependency state = state_of(copies, name);

		if (!passes(copies, name, state)) {
			if (ret_why != NULL) {
				blx__dependency_explain(
					name, state, ret_why->text, sizeof ret_why->text);
			}
			return true;
		}
	}
	return false;
}

/* Returns READY for a name that is no job, or for which the target has its clearance. */
static enum blx__dependency state_of_job(const struct blx__copies *copies, const char *name)
{
	const struct blx__tree *tree = copies->scene->tree;

	if (blx__tree_child(tree, BLX__JOBS_DIR, name) == NULL ||
		blx__clearances_have(&copies->record.clearances,
			copies->versions[BLX__TARGET]->definition, name)) {
		return BLX__DEPENDENCY_READY;
	}
	return blx__dependency_state(tree, name);
}

enum blx__job_bar blx__rollout_bar_of(const struct blx__copies *copies)
{
	const struct blx__service *template = &copies->templates[BLX__TARGET];
	enum blx__job_bar bar = BLX__JOB_BAR_NONE;

	for (size_t i = 0; blx__rollout_is_on_trial(copies) && i < template->after_count; i++) {
		const char *name = template->after[i];
		enum blx__dependency state = certain(copies, state_of_job(copies, name));

		if (blx__dependency_is_barring(state) && !passes(copies, name, state)) {
			if (blx__dependency_is_hopeless(state)) {
				return BLX__JOB_BAR_STANDING;
			}
			bar = BLX__JOB_BAR_PENDING;
		}
	}
	return bar;
}

/* A host may have seen a success that the next run has hidden from the leader. */
static bool has_ready_copy(const struct blx__copies *copies)
{
	for (size_t i = 0; i < copies->count; i++) {
		if (copies->list[i].role == BLX__TARGET && copies->list[i].is_ready) {
			return true;
		}
	}
	return false;
}

bool blx__rollout_note_clearances(struct blx__copies *copies)
{
	const struct blx__service *template = &copies->templates[BLX__TARGET];
	bool is_changed = false;

	if (template->after_count == 0 || !blx__clearances_are_allowed(copies->scene->tree)) {
		return false;
	}
	for (size_t i = 0; i < template->after_count; i++) {
		const char *name = template->after[i];
		enum blx__dependency state = state_of_job(copies, name);

		if (state == BLX__DEPENDENCY_JOB_SUCCEEDED ||
			(blx__dependency_is_barring(state) &&
				(passes(copies, name, state) || has_ready_copy(copies)))) {
			blx__clearances_add(&copies->record.clearances,
				copies->versions[BLX__TARGET]->definition, name);
			copies->has_new_success[i] = state == BLX__DEPENDENCY_JOB_SUCCEEDED;
			is_changed = true;
		}
	}
	return is_changed && blx__deployment_write_clearances(&copies->record) == 0;
}

void blx__rollout_rely_on_jobs(struct blx__hand *hand, const struct blx__copies *copies)
{
	const struct blx__service *template = &copies->templates[BLX__TARGET];

	for (size_t i = 0; copies->scene->share.is_sharded && i < template->after_count; i++) {
		if (copies->has_new_success[i]) {
			const struct blx__item *item = blx__tree_child(
				copies->scene->tree, ":services", template->after[i]);

			INVARIANT(item != NULL); /* a success is that of its definition */
			blx__name_set(hand->name, template->after[i]); /* so the step is routed */
			blx__hand_rely_on_record(
				hand, BLX_RECORD_SERVICE, template->after[i], item->mod_revision);
		}
	}
}
