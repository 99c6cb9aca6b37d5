/* SPDX-License-Identifier: Apache-2.0 */
/* Below cluster version 6, a record has one reason, which its host and the leader share. */
#include "store/record/service/explanation.h"

#include "store/record/table/fields.h"
#include "store/record/table/same.h"

bool blx__explanation_is_hosts_v5(const struct blx__service *service)
{
	switch (service->reason) {
	case BLX_REASON_UNIT_FAILED:
	case BLX_REASON_UNIT_STOPPED:
	case BLX_REASON_START_FAILED:
	case BLX_REASON_STOP_FAILED:
	case BLX_REASON_MANAGER_SILENT:
	case BLX_REASON_CHECK_FAILED:
	case BLX_REASON_DEPENDENCY_PENDING:
	case BLX_REASON_GUEST_PAUSED:
		return true;
	case BLX_REASON_NODE_SILENT:
		return false;
	default:
		return service->owner[0] != '\0';
	}
}

bool blx__explanations_strip_v5(const struct blx__service *before, struct blx__service *after)
{
	static const char *const own[] = {
		"host_reason", "host_detail", "leader_reason", "leader_detail", NULL};
	static const char *const none[] = {NULL};
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);

	if (blx__record_same_in(record, before, after, own)) {
		return true;
	}
	for (const char *const *name = own; *name != NULL; name++) {
		blx__field_copy(blx__field_find(record, *name), after, before);
	}
	return !blx__record_same(record, before, after, none);
}
