/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the changes of deployments, for decide/told.h. */
#include "workload/leader/decide/told.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/deployment/deployment.h"

#include <inttypes.h>
#include <stdio.h>

static bool decode(const struct blx__item *item, struct blx__deployment *ret_record)
{
	return blx__deployment_decode(blx__item_value(item), item->value_len, ret_record, NULL) ==
	       0;
}

/* One write fails a version and adds its revert. */
static void tell_version(const struct blx__deployment *now, struct blx__told *told)
{
	const struct blx__version *target = blx__deployment_target(now);

	if (target->state != BLX__VERSION_PENDING) {
		(void)snprintf(told->text, sizeof told->text,
			"deployment %s: version %" PRId64 " is %s%s%s", told->name, target->version,
			blx__version_states[target->state], target->detail[0] != '\0' ? ": " : "",
			target->detail);
	} else if (target->cause == BLX__CAUSE_REVERT && now->versions_count > 1) {
		(void)snprintf(told->text, sizeof told->text,
			"deployment %s: version %" PRId64
			" is Failed: %s; reverting to version %" PRId64,
			told->name, target[-1].version, target[-1].detail, target->from);
	} else {
		(void)snprintf(told->text, sizeof told->text,
			"deployment %s: version %" PRId64 " is new (%s)", told->name,
			target->version, blx__version_causes[target->cause]);
	}
}

static bool tell(const struct blx__deployment *before, const struct blx__deployment *now,
	struct blx__told *told)
{
	const struct blx__version *was = blx__deployment_target(before);
	const struct blx__version *target = blx__deployment_target(now);

	if (was->version != target->version || was->state != target->state) {
		tell_version(now, told);
	} else if (before->paused != now->paused) {
		(void)snprintf(told->text, sizeof told->text, "deployment %s is %s", told->name,
			now->paused ? "paused" : "resumed");
	} else if (before->waits_for != now->waits_for &&
		   now->waits_for != BLX__WAITS_FOR_NOTHING) {
		(void)snprintf(told->text, sizeof told->text, "deployment %s waits: %s", told->name,
			now->detail);
	} else {
		return false;
	}
	return true;
}

bool blx__told_deployment_change(const struct blx__item *old_item, const struct blx__item *new_item,
	struct blx__told *ret_told)
{
	BLX__CLEANUP_FREE struct blx__deployment *both = blx__calloc(2, sizeof *both);
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	size_t at = sizeof BLX__DEPLOYMENTS_DIR;
	char name[BLX__PATH_TEXT_SIZE];
	bool is_told;

	if (both == NULL || item->key_len <= at) {
		return false;
	}
	(void)blx__path_format_name(blx__item_key(item) + at, item->key_len - at, name);
	(void)snprintf(ret_told->name, sizeof ret_told->name, "%.*s", BLX_NAME_SIZE - 1, name);
	ret_told->is_of_node = false;
	if (old_item == NULL || new_item == NULL) {
		(void)snprintf(ret_told->text, sizeof ret_told->text, "deployment %s is %s",
			ret_told->name, new_item != NULL ? "defined" : "removed");
		return true;
	}
	is_told = decode(old_item, &both[0]) && decode(new_item, &both[1]) &&
		  tell(&both[0], &both[1], ret_told);
	blx__deployment_finish(&both[0]);
	blx__deployment_finish(&both[1]);
	return is_told;
}
