/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/deployment/revert.h"

#include "store/record/deployment/binding.h"
#include "store/record/deployment/serial.h"

#define ACCEPTED "accepted"

static bool has_fields_of(const struct blx__version *version, const struct blx__version *other)
{
	const char *field;
	json_t *value;

	json_object_foreach(other->template, field, value)
	{
		if (!blx__template_field_is_serial(field) &&
			!json_equal(value, json_object_get(version->template, field))) {
			return false;
		}
	}
	return true;
}

static bool is_revert(const struct blx__deployment *deployment)
{
	return blx__deployment_target(deployment)->cause == BLX__CAUSE_REVERT &&
	       deployment->versions_count > 1;
}

/* A version that has only changed contents had the operator's definition too. */
static bool has_wanted_definition(const struct blx__version *revert)
{
	const struct blx__version *failed = revert - 1;

	return json_is_true(json_object_get(revert->json, ACCEPTED)) ||
	       (failed->cause == BLX__CAUSE_INPUTS && has_fields_of(revert, failed) &&
		       has_fields_of(failed, revert));
}

const struct blx__version *blx__revert_failed_version(const struct blx__deployment *deployment)
{
	const struct blx__version *target = blx__deployment_target(deployment);

	if (!is_revert(deployment) ||
		(target->state == BLX__VERSION_COMPLETE && has_wanted_definition(target) &&
			blx__deployment_input_with(deployment, BLX__SOURCE_OUTDATED) == NULL)) {
		return NULL;
	}
	return target - 1;
}

bool blx__revert_awaits_acceptance(const struct blx__deployment *deployment)
{
	const struct blx__version *target = blx__deployment_target(deployment);

	return is_revert(deployment) && target->state != BLX__VERSION_FAILED &&
	       !has_wanted_definition(target);
}

int blx__revert_accept(json_t *root)
{
	json_t *list = json_object_get(root, "versions");
	json_t *last = json_array_get(list, json_array_size(list) - 1);

	return json_object_set_new(last, ACCEPTED, json_true()) == 0 ? 0 : BLX_ENOMEM;
}
