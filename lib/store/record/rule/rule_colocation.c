/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of rule/rule.h for the field "colocation". */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "store/record/rule/scan.h"
#include "store/record/cluster/settings.h"

#include <stdio.h>
#include <string.h>

struct census {
	const char *colocation;
	size_t count;
};

static bool fills_colocation(const struct blx__service *service, void *data)
{
	struct census *census = data;

	census->count += strcmp(service->colocation, census->colocation) == 0;
	return census->count == BLX__COLOCATION_MAX;
}

/* As for addresses, only the check across groups has these rules, from the version on. */
int blx__rule_check_colocation(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	struct census census = {.colocation = after != NULL ? after->colocation : ""};
	char why[BLX__DETAIL_MAX];
	char last[BLX_NAME_SIZE];
	struct blx__key key;
	int rv;

	if (after == NULL || after->colocation[0] == '\0' || change->scope == WITHIN ||
		(before != NULL && strcmp(before->colocation, after->colocation) == 0) ||
		blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_COLOCATION) {
		return 0;
	}
	if (after->vm || blx__service_is_job(after)) {
		return blx__rule_refuse(
			change, BLX_EINVAL, "a job or a VM cannot have a colocation");
	}
	if (blx__key_child("a colocation", BLX__COLOCATIONS_DIR, after->colocation, &key, NULL) !=
		0) {
		return blx__rule_refuse(change, BLX_EINVAL,
			"the name of a colocation must be valid as one component of a path");
	}
	rv = blx__services_scan(change->tree, after->colocation, strlen(after->colocation),
		change->item, fills_colocation, &census, last);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	(void)snprintf(why, sizeof why, "the colocation %s may have at most %d services",
		after->colocation, BLX__COLOCATION_MAX);
	return blx__rule_refuse(change, BLX_ECONFLICT, why);
}
