/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/told.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/cluster/probation.h"
#include "store/record/service/data.h"
#include "store/record/deployment/deployment.h"
#include "store/record/table/fields.h"
#include "store/record/job/job.h"
#include "store/record/service/ports.h"
#include "store/record/service/ready.h"
#include "store/record/table/structs.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* A record before and after the change. A missing record is all zeros. */
struct pair {
	const char *name;
	bool was;
	bool is;
	char *text; /* BLX__TOLD_SIZE */
};

__attribute__((format(printf, 2, 3))) static bool tell(
	const struct pair *pair, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(pair->text, BLX__TOLD_SIZE, format, args);
	va_end(args);
	return true;
}

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* ---- nodes ---------------------------------------------------------------------- */

static const char *health_text(int health)
{
	static const char *const texts[] = {"Healthy", "Degraded", "Failed"};

	return health >= 0 && health <= BLX_HEALTH_FAILED ? texts[health] : "of unknown health";
}

static bool tell_health(const struct pair *pair, int before, const struct blx__host *now)
{
	char heard[BLX__TIME_SIZE] = "it began to lead";

	if (now->health == BLX_HEALTH_HEALTHY) {
		return tell(pair, "node %s is Healthy again: it was %s", pair->name,
			health_text(before));
	}
	if (now->lease_fault[0] != '\0') {
		return tell(pair, "node %s is %s, it was %s: %s", pair->name,
			health_text(now->health), health_text(before), now->lease_fault);
	}
	if (now->last_heartbeat > 0) {
		blx__time_format(now->last_heartbeat * BLX__NS_PER_S, heard);
	}
	return tell(pair, "node %s is %s, it was %s: the leader has not heard it since %s",
		pair->name, health_text(now->health), health_text(before), heard);
}

/* A test that passes again and again is no news. */
static bool tell_fencing(
	const struct pair *pair, const struct blx__fencing *before, const struct blx__fencing *now)
{
	if (now->order == BLX__FENCE_ORDER_OFF && now->claimed && !before->claimed) {
		return tell(pair, "node %s is silent: %s runs its fence agent to power it off",
			pair->name, now->by);
	}
	if (now->state == before->state &&
		(now->state == BLX__FENCING_READY || is(before->detail, now->detail))) {
		return false;
	}
	switch (now->state) {
	case BLX__FENCING_UNTESTED:
		return before->state == BLX__FENCING_OFF &&
		       tell(pair, "node %s no longer counts as powered off", pair->name);
	case BLX__FENCING_READY:
		return tell(pair, "the fence agent of node %s has passed its test on %s",
			pair->name, now->by);
	case BLX__FENCING_OFF:
		return tell(pair, "node %s is off, as its fence agent has confirmed", pair->name);
	default:
		return tell(pair, "the fence agent of node %s %s: %s", pair->name,
			now->state == BLX__FENCING_OFF_FAILED ? "has not powered it off"
							      : "is not used",
			now->detail);
	}
}

static bool tell_node(
	const struct pair *pair, const struct blx__host *before, const struct blx__host *now)
{
	if (!pair->is) {
		return tell(pair, "node %s was removed", pair->name);
	}
	if (!pair->was) {
		return tell(pair, "node %s is new", pair->name);
	}
	if (blx__is_on_probation(before->probation) != blx__is_on_probation(now->probation)) {
		return blx__is_on_probation(now->probation)
			       ? tell(pair,
					 "node %s is on probation, as it has lost its lease again: "
					 "%s",
					 pair->name, now->probation_cause)
			       : tell(pair, "node %s is no longer on probation", pair->name);
	}
	if (before->health != now->health) {
		return tell_health(pair, before->health, now);
	}
	if (now->lease_fault[0] != '\0' && !is(before->lease_fault, now->lease_fault)) {
		return tell(pair, "node %s has no lease: %s", pair->name, now->lease_fault);
	}
	if (before->lagging_group != now->lagging_group) {
		return now->lagging_group != 0 ? tell(pair, "node %s lags in group %lld",
							 pair->name, (long long)now->lagging_group)
					       : tell(pair, "node %s no longer lags", pair->name);
	}
	if (before->unconfirmed != now->unconfirmed && now->health == BLX_HEALTH_HEALTHY) {
		return tell(pair, "node %s %s its reports", pair->name,
			now->unconfirmed ? "does not confirm" : "confirms");
	}
	if (before->maintenance != now->maintenance) {
		return tell(pair, "node %s %s maintenance", pair->name,
			now->maintenance ? "enters" : "leaves");
	}
	if (before->draining != now->draining) {
		return tell(pair,
			now->draining ? "node %s is being drained, as an operator requested"
				      : "node %s accepts services again",
			pair->name);
	}
	return tell_fencing(pair, &before->fencing, &now->fencing);
}

/* ---- services ------------------------------------------------------------------- */

/* Describes a change of the owner. */
static bool tell_owner(
	const struct pair *pair, const struct blx__service *before, const struct blx__service *now)
{
	const char *why = now->detail[0] != '\0'               ? now->detail
			  : now->migration[0] != '\0'          ? "it is being migrated"
			  : now->wanted != BLX_SERVICE_RUNNING ? "it is being stopped"
							       : "";

	PRE(!is(before->owner, now->owner));

	if (now->owner[0] == '\0') {
		return tell(pair, "service %s is unassigned from %s%s%s", pair->name, before->owner,
			why[0] != '\0' ? ": " : "", why);
	}
	if (before->owner[0] == '\0') {
		return tell(pair, "service %s is given to %s, token %lld%s%s", pair->name,
			now->owner, (long long)now->epoch,
			now->migration[0] != '\0' ? ", by migration " : "", now->migration);
	}
	return tell(pair, "service %s goes from %s to %s, token %lld: %s was lost", pair->name,
		before->owner, now->owner, (long long)now->epoch, before->owner);
}

static bool tell_readiness(
	const struct pair *pair, const struct blx__service *before, const struct blx__service *now)
{
	if (now->seen != BLX_SERVICE_RUNNING) {
		return false;
	}
	if (blx__service_passes_check(now)) {
		return !blx__service_passes_check(before) &&
		       tell(pair, "service %s is ready on %s", pair->name, now->seen_node);
	}
	return tell(pair, "service %s is not ready on %s: %s", pair->name, now->seen_node,
		now->detail[0] != '\0' ? now->detail : "its process has ended or is new");
}

/* Describes a change of the copies that count, or of the wait for them. */
static bool tell_data(
	const struct pair *pair, const struct blx__service *before, const struct blx__service *now)
{
	if (now->data_accepted[0] != '\0' && !is(before->data_accepted, now->data_accepted)) {
		return tell(pair, "service %s: an operator accepted its data on %s as it is",
			pair->name, now->data_accepted);
	}
	for (size_t i = 0; i < now->data_nodes_count; i++) {
		if (!blx__data_is_current(before, now->data_nodes[i])) {
			return tell(pair, "service %s: %s has a current copy of its data",
				pair->name, now->data_nodes[i]);
		}
	}
	for (size_t i = 0; i < before->data_nodes_count; i++) {
		if (!blx__data_is_current(now, before->data_nodes[i])) {
			return tell(pair, "service %s: %s no longer has a current copy of its data",
				pair->name, before->data_nodes[i]);
		}
	}
	return before->reason != now->reason && now->reason == BLX_REASON_NO_DATA &&
	       tell(pair, "service %s does not start: %s", pair->name, now->detail);
}

static bool tell_service(
	const struct pair *pair, const struct blx__service *before, const struct blx__service *now)
{
	if (!pair->is) {
		return tell(pair, "service %s is removed", pair->name);
	}
	if (!pair->was) {
		return tell(pair, "service %s is defined", pair->name);
	}
	if (now->killed && !before->killed && now->seen != BLX_SERVICE_FAILED) {
		return tell(pair, "service %s was killed on %s, because it did not stop in time%s",
			pair->name, now->seen_node,
			now->seen == BLX_SERVICE_RUNNING ? "; it runs again" : "");
	}
	if (blx__service_is_job(now)) {
		return false; /* the record of the job tells of its runs */
	}
	if (now->withdrawn && !before->withdrawn) {
		return tell(pair, "service %s is withdrawn from its deployment", pair->name);
	}
	if (before->wanted != now->wanted && !now->withdrawn) {
		return tell(pair, "service %s: an operator requested its %s", pair->name,
			now->wanted == BLX_SERVICE_RUNNING ? "start" : "stop");
	}
	if (before->waiver != now->waiver && now->waiver == BLX_WAIVER_HOST_OFF) {
		return tell(pair,
			"service %s is confirmed to have stopped, without a report of its host",
			pair->name);
	}
	if (!is(before->owner, now->owner)) {
		return tell_owner(pair, before, now);
	}
	if (before->maintenance != now->maintenance) {
		return tell(pair, "service %s %s maintenance", pair->name,
			now->maintenance ? "enters" : "leaves");
	}
	if (before->reason != now->reason && now->reason == BLX_REASON_NODE_SILENT) {
		return tell(pair, "service %s does not fail over: %s", pair->name, now->detail);
	}
	if (before->seen != now->seen && now->seen == BLX_SERVICE_FAILED) {
		return tell(pair, "service %s has failed on %s, %lld times now: %s", pair->name,
			now->seen_node, (long long)now->failures,
			now->detail[0] != '\0' ? now->detail : "its host does not say why");
	}
	if (before->seen != now->seen && now->reason == BLX_REASON_UNIT_STOPPED) {
		return tell(pair, "service %s on %s %s", pair->name, now->seen_node, now->detail);
	}
	if (before->seen != now->seen && now->seen == BLX_SERVICE_RUNNING) {
		return tell(pair, "service %s runs on %s, token %lld", pair->name, now->seen_node,
			(long long)now->epoch);
	}
	if (before->reason != now->reason && now->reason == BLX_REASON_GUEST_PAUSED) {
		return tell_readiness(pair, before, now);
	}
	return tell_data(pair, before, now) ||
	       (before->readiness != now->readiness && tell_readiness(pair, before, now));
}

/* Appends to the line of another change, if there is one. */
static bool tell_reach(const struct pair *pair, const struct blx__service *before,
	const struct blx__service *now, bool is_told)
{
	bool has_more = (blx__service_unreachable(now) & ~blx__service_unreachable(before)) != 0;
	size_t len;

	if (!pair->is || !(has_more || (now->loopback_only && !before->loopback_only))) {
		return is_told;
	}
	if (!is_told) {
		(void)tell(pair, "service %s runs on %s", pair->name, now->seen_node);
	}
	len = strlen(pair->text);
	if (now->unreachable_ports_count > 0) {
		(void)snprintf(pair->text + len, BLX__TOLD_SIZE - len,
			"; warning: it does not listen on its port %s%s at the published address, "
			"so "
			"discovery omits that",
			now->unreachable_ports[0],
			now->unreachable_ports_count > 1 ? " and others" : "");
	} else {
		(void)snprintf(pair->text + len, BLX__TOLD_SIZE - len,
			"; warning: its check passes only on loopback");
	}
	return true;
}

/* ---- migrations ----------------------------------------------------------------- */

static bool tell_migration(const struct pair *pair, const struct blx__migration *before,
	const struct blx__migration *now)
{
	if (!pair->was) {
		return tell(pair,
			"service %s migrates from %s to %s: migration %s, requested by %s",
			now->service, now->from, now->to, pair->name,
			is(now->reason, "operator") || now->reason[0] == '\0' ? "an operator"
									      : now->reason);
	}
	if (!pair->is) {
		return tell(pair, "migration %s of service %s from %s to %s has ended%s",
			pair->name, before->service, before->from, before->to,
			before->rebooted ? ", and has lost the guest" : "");
	}
	if (before->state != now->state && now->state == BLX_MIGRATION_ROLLING_BACK) {
		return tell(pair, "migration %s of service %s to %s is rolled back: %s", pair->name,
			now->service, now->to, now->error[0] != '\0' ? now->error : now->answer);
	}
	if (before->state != now->state && now->state == BLX_MIGRATION_FINALIZING &&
		now->error_reason != BLX_REASON_NONE) {
		return tell(pair, "migration %s of service %s has failed: %s", pair->name,
			now->service, now->error);
	}
	return false;
}

/* ---- any record ------------------------------------------------------------------ */

union any {
	struct blx__host node;
	struct blx__service service;
	struct blx__migration migration;
};

static char **extra_of(int kind, union any *any)
{
	return kind == BLX_RECORD_HOST      ? &any->node.extra
	       : kind == BLX_RECORD_SERVICE ? &any->service.extra
					    : &any->migration.extra;
}

/* False: the item is not a valid record, and the result is all zeros. */
static bool decode(int kind, const struct blx__item *item, union any *ret_any)
{
	const struct blx__record *record = blx__record_of(kind);

	if (item == NULL) {
		memset(ret_any, 0, record->size);
		return true;
	}
	return blx__record_decode(record, blx__item_value(item), item->value_len, ret_any, NULL) ==
	       0;
}

static bool tell_any(
	int kind, const struct pair *pair, const union any *before, const union any *now)
{
	return kind == BLX_RECORD_HOST ? tell_node(pair, &before->node, &now->node)
	       : kind == BLX_RECORD_SERVICE
		       ? tell_reach(pair, &before->service, &now->service,
				 tell_service(pair, &before->service, &now->service))
		       : tell_migration(pair, &before->migration, &now->migration);
}

bool blx__told_change(const struct blx__item *old_item, const struct blx__item *new_item,
	struct blx__told *ret_told)
{
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	BLX__CLEANUP_FREE union any *both = NULL;
	struct pair pair = {
		.was = old_item != NULL, .is = new_item != NULL, .text = ret_told->text};
	char name[BLX__PATH_TEXT_SIZE];
	const uint8_t *own;
	size_t own_len;
	int kind;
	bool told;

	PRE(item != NULL);
	if (blx__job_key_is(blx__item_key(item), item->key_len)) {
		return blx__told_job_change(old_item, new_item, ret_told);
	}
	if (blx__deployment_key_is(blx__item_key(item), item->key_len)) {
		return blx__told_deployment_change(old_item, new_item, ret_told);
	}
	kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &own, &own_len);
	if (kind != BLX_RECORD_HOST && kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_MIGRATION) {
		return false;
	}
	both = blx__malloc(2 * sizeof *both);
	if (both == NULL) {
		return false;
	}
	(void)blx__path_format_name(own, own_len, name);
	pair.name = name;
	told = decode(kind, old_item, &both[0]);
	if (decode(kind, new_item, &both[1]) && told) {
		told = tell_any(kind, &pair, &both[0], &both[1]);
		ret_told->is_of_node = kind == BLX_RECORD_HOST;
		(void)snprintf(ret_told->name, sizeof ret_told->name, "%.*s", BLX_NAME_SIZE - 1,
			kind == BLX_RECORD_MIGRATION ? both[pair.is ? 1 : 0].migration.service
						     : name);
	} else {
		told = false;
	}
	blx__free(*extra_of(kind, &both[0]));
	blx__free(*extra_of(kind, &both[1]));
	return told;
}
