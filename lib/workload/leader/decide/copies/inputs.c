/* SPDX-License-Identifier: Apache-2.0 */
/* Begins a rollout when a secret or a file of the copies has changed. */
#include "workload/leader/decide/copies/copies.h"

#include "store/record/input/inputs.h"

/* The owner's report may be older than the leader's replica, so the digests are compared too. */
static bool has_outdated_copy(const struct blx__copies *copies, int64_t *ret_digest)
{
	const struct blx__service *template = &copies->templates[BLX__TARGET];

	*ret_digest = 0;
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->phase != BLX__COPY_STAYING || copy->role != BLX__TARGET ||
			copy->service->outdated_inputs == 0) {
			continue;
		}
		if (*ret_digest == 0) {
			*ret_digest = blx__sources_digest(
				copies->scene->tree, template->secrets, template->files);
		}
		if (*ret_digest != 0 && *ret_digest != copy->service->outdated_inputs) {
			return true;
		}
	}
	return false;
}

/* The copies that a revert has spared keep their inputs. Another try would fail again. */
static bool was_reverted(const struct blx__deployment *record, int64_t digest)
{
	const struct blx__version *target = blx__deployment_target(record);

	return target->cause == BLX__CAUSE_REVERT && record->versions_count > 1 &&
	       target[-1].inputs_digest == digest;
}

bool blx__rollout_follow_inputs(struct blx__copies *copies)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];
	struct blx__version next = {.cause = BLX__CAUSE_INPUTS,
		.from = target->version,
		.created_at = copies->scene->time_ns};
	bool is_added;

	if (target->state != BLX__VERSION_COMPLETE ||
		!has_outdated_copy(copies, &next.inputs_digest) ||
		was_reverted(&copies->record, next.inputs_digest)) {
		return false;
	}
	next.template = json_copy(target->template);
	is_added = json_object_set_new(next.template, BLX__TEMPLATE_RESTART,
			   json_integer(target->version + 1)) == 0 &&
		   blx__deployment_add_version(copies->record.root, &next) == 0;
	json_decref(next.template);
	return is_added;
}
