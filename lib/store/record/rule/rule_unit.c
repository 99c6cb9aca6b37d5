/* SPDX-License-Identifier: Apache-2.0 */
/* No service and no other deployment may have the unit of a deployment. */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "store/record/cluster/settings.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/unit_of.h"
#include "store/record/service/unit_user.h"

#include <stdio.h>
#include <string.h>

static int refuse(const struct change *change, const struct blx__unit_user *own,
	const struct blx__unit_user *rival)
{
	char why[BLX_ERROR_MESSAGE_SIZE];
	char family[BLX_UNIT_NAME_SIZE];

	(void)snprintf(why, sizeof why,
		"its unit %.80s belongs to %s %s: give this one another, or remove that",
		blx__unit_family(rival->unit, family) > 0 ? rival->unit : own->unit,
		rival->is_deployment ? "deployment" : "service", rival->name);
	return blx__rule_refuse(change, BLX_ECONFLICT, why);
}

static int check_rivals(const struct change *change, const struct blx__unit_user *own)
{
	struct blx__unit_filter *units = change->units;
	struct blx__unit_user rival;
	int rv = BLX_ENOENT;

	if (units == NULL || blx__unit_filter_deployments_may_have(units, own->unit)) {
		rv = blx__unit_rival_find(change->tree, BLX__DEPLOYMENTS_DIR, own, &rival);
	}
	if (own->is_deployment && units != NULL) {
		blx__unit_filter_note_deployment(units, own->unit);
	}
	if (rv == BLX_ENOENT && own->is_deployment &&
		(units == NULL || blx__unit_filter_services_may_have(units, own->unit))) {
		rv = blx__unit_rival_find(change->tree, BLX__UNIT_USERS_SERVICES, own, &rival);
	}
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	return refuse(change, own, &rival);
}

int blx__rule_check_deployment_units(const struct blx__tree *tree, struct blx__unit_filter *units,
	const struct blx__item *old_item, const struct blx__item *new_item, blx_error *error)
{
	struct blx__unit_user own;
	struct blx__unit_user was;
	int rv;

	if (new_item == NULL || !blx__unit_user_identify(new_item, &own) ||
		blx__tree_count_at(tree, (const uint8_t *)BLX__DEPLOYMENTS_DIR,
			strlen(BLX__DEPLOYMENTS_DIR)) == 0 ||
		blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_COPY_UNITS) {
		return 0;
	}
	rv = blx__unit_user_read(new_item, &own);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	/* Records that collide from before this rule can still be changed and stopped. */
	was = own;
	rv = old_item != NULL ? blx__unit_user_read(old_item, &was) : BLX_ENOENT;
	if (rv == BLX_ENOMEM || (rv == 0 && strcmp(was.unit, own.unit) == 0 &&
					blx__manager_is(was.manager, own.manager))) {
		return rv;
	}
	return check_rivals(
		&(struct change){.tree = tree, .units = units, .item = new_item, .error = error},
		&own);
}
