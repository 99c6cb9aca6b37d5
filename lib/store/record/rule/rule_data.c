/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of rule/rule.h for the data and the parts of a service (service/data_define.h). */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/record/cluster/settings.h"
#include "store/record/rule/scan.h"
#include "store/record/service/data_define.h"
#include "store/record/service/data_dir.h"
#include "store/record/service/unit_of.h"
#include "store/record/table/same.h"

#include <stdio.h>
#include <string.h>

#define WHY_SIZE (2 * BLX__DETAIL_MAX)

static bool has_version(const struct change *change)
{
	return blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_DATA;
}

static bool is_concerned(const struct blx__service *service)
{
	static const struct blx__service none;

	return service->parts_count > 0 || service->data_nodes_count > 0 ||
	       service->data_accepted[0] != '\0' || service->data.allow_late_writes ||
	       service->data.shared || service->data.replicated ||
	       !blx__data_is_same(&service->data, &none.data) ||
	       !blx__data_stamp_is_same(&service->data_stamp, &none.data_stamp);
}

/* ---- the state of the data ------------------------------------------------------- */

static bool has_distinct_nodes(const struct blx__service *service)
{
	for (size_t i = 0; i < service->data_nodes_count; i++) {
		for (size_t k = 0; k < i; k++) {
			if (strcmp(service->data_nodes[i], service->data_nodes[k]) == 0) {
				return false;
			}
		}
	}
	return !blx__data_is_current(service, "");
}

/* due is the record with the state that follows from its declaration. */
static const char *state_fault(const struct blx__service *due, const struct blx__service *after)
{
	static const char *const nodes[] = {"data_nodes", NULL};
	enum blx__data_kind kind = blx__data_kind(&after->data);
	bool is_unused = after->data_stamp.id == 0 && after->data_nodes_count == 0;

	if (!blx__data_stamp_is_same(&due->data_stamp, &after->data_stamp)) {
		return "only its host writes the stamp of its data; it ends with \"--data none\"";
	}
	if (kind == BLX__DATA_NONE && after->data_accepted[0] != '\0') {
		return "data_accepted needs a directory in \"data\"";
	}
	if (kind == BLX__DATA_DRBD || kind == BLX__DATA_REPLICATED ||
		(blx__data_lacks_node(due) && after->data_nodes_count == 1)) {
		return has_distinct_nodes(after) ? NULL : "data_nodes must name each node once";
	}
	return is_unused || blx__record_same_in(
				    blx__record_of(BLX_RECORD_SERVICE), due, after, nodes)
		       ? NULL
		       : "data_nodes can only be set for replicated data: use \"blixard svc data "
			 "NAME --accept NODE\"";
}

static int check_state(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	BLX__CLEANUP_FREE struct blx__service *due = blx__memdup(before, sizeof *before);
	const char *fault;

	if (due == NULL) {
		return BLX_ENOMEM;
	}
	if (blx__data_needs_stop(before, after)) {
		return blx__rule_refuse(change, BLX_EPERM,
			"data and parts can only be changed while the service is stopped: stop it "
			"first");
	}
	due->data = after->data;
	blx__data_carry_over(before, due);
	fault = state_fault(due, after);
	return fault != NULL ? blx__rule_refuse(change, BLX_EPERM, fault) : 0;
}

/* ---- other services -------------------------------------------------------------- */

static bool has_part(const struct blx__service *service, void *data)
{
	const char *const *unit = data;

	for (size_t i = 0; i < service->parts_count; i++) {
		if (strcmp(service->parts[i], *unit) == 0) {
			return true;
		}
	}
	return false;
}

int blx__rule_check_not_part(const struct change *change, const char *unit)
{
	char holder[BLX_NAME_SIZE];
	char why[WHY_SIZE];
	int rv = has_version(change) ? blx__services_scan(change->tree, unit, strlen(unit),
					       change->item, has_part, (void *)&unit, holder)
				     : BLX_ENOENT;

	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	(void)snprintf(why, sizeof why, "%.80s is a part of service %s", unit, holder);
	return blx__rule_refuse(change, BLX_ECONFLICT, why);
}

static int check_part(const struct change *change, const char *part)
{
	char holder[BLX_NAME_SIZE];
	char why[WHY_SIZE];
	int rv;

	if (change->units != NULL && !blx__unit_filter_claim(change->units, part)) {
		return 0;
	}
	rv = blx__unit_holder(change->tree, "", part, blx__manager_is, change->item, holder);
	if (rv != 0) {
		return rv == BLX_ENOENT ? blx__rule_check_not_part(change, part) : rv;
	}
	(void)snprintf(why, sizeof why, "its part %.80s is the unit of service %s", part, holder);
	return blx__rule_refuse(change, BLX_ECONFLICT, why);
}

struct rivalry {
	const struct blx__service *own;
	char claimed[BLX__DETAIL_MAX];
};

static bool clashes(const struct blx__service *service, void *data)
{
	struct rivalry *rivalry = data;
	const char *claimed = blx__data_clash(rivalry->own, service);

	if (claimed != NULL) {
		(void)snprintf(rivalry->claimed, sizeof rivalry->claimed, "%s", claimed);
	}
	return claimed != NULL;
}

static int check_directory(const struct change *change, const struct blx__service *after)
{
	struct rivalry rivalry = {.own = after};
	char holder[BLX_NAME_SIZE];
	char why[WHY_SIZE];
	int rv;

	if (change->units != NULL &&
		!blx__unit_filter_claim_data(change->units, change->name, after)) {
		return 0;
	}
	rv = blx__services_scan(change->tree, "\"path\"", strlen("\"path\""), change->item, clashes,
		&rivalry, holder);
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	(void)snprintf(why, sizeof why,
		"data: service %s has %s%.80s: give this one another, or keep the two on different "
		"nodes with --on",
		holder, rivalry.claimed[0] == '/' ? "" : "the DRBD resource ", rivalry.claimed);
	return blx__rule_refuse(change, BLX_ECONFLICT, why);
}

/* Checks only what changes, so that two services that clash already can still be stopped. */
static int check_rivals(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	static const char *const fields[] = {"data", "constraints", NULL};
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < after->parts_count; i++) {
		const char *part = after->parts[i];

		rv = has_part(before, (void *)&part) ? 0 : check_part(change, part);
	}
	if (rv != 0 || after->data.path[0] == '\0' ||
		blx__record_same_in(blx__record_of(BLX_RECORD_SERVICE), before, after, fields)) {
		return rv;
	}
	return check_directory(change, after);
}

/* ---- all ------------------------------------------------------------------------- */

/* The group of a sharded service does not know the version. But the leader lets these fields into
 * no record until all members have the rules (table/added.h). The check across groups may see an
 * older record, so it leaves the state alone. */
int blx__rule_check_data(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	static const struct blx__service none;
	const struct blx__service *was = before != NULL ? before : &none;
	char why[BLX__DETAIL_MAX];
	int rv;

	if (after == NULL || !(is_concerned(was) || is_concerned(after)) ||
		(change->scope != WITHIN && !has_version(change))) {
		return 0;
	}
	if (blx__data_is_valid(change->name, was, why) &&
		!blx__data_is_valid(change->name, after, why)) {
		return blx__rule_refuse(change, BLX_EINVAL, why);
	}
	rv = change->scope != ACROSS ? check_state(change, was, after) : 0;
	return rv != 0 || change->scope == WITHIN ? rv : check_rivals(change, was, after);
}
