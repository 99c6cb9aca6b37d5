/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/service/situation.h"

#include "core/base/assert.h"
#include "store/record/service/clearance.h"
#include "store/record/table/owned.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/gates.h"
#include "workload/leader/decide/heal.h"
#include "workload/leader/decide/place/assign.h"
#include "workload/leader/decide/place/data.h"
#include "workload/leader/decide/place/program.h"
#include "workload/leader/decide/place/vip.h"
#include "workload/leader/decide/probation.h"
#include "workload/leader/decide/scene/scene_index.h"
#include "workload/leader/decide/stay.h"
#include "workload/leader/decide/stop_order.h"
#include "workload/leader/decide/recovery.h"

#include <stdio.h>
#include <string.h>

/* The value of a column that the first step leaves to the second. */
#define OPEN (-1)

struct query {
	const struct blx__scene *scene;
	const struct blx__scene_service *service;
	const struct blx__scene_node *owner; /* NULL: there is none, or it has no record */
	bool is_final;                       /* this is the second step */
	int elsewhere;                       /* enum blx__elsewhere, or OPEN */
	char *detail;                        /* of the second step */
};

static bool is_owned(const struct query *query)
{
	return query->service->owner[0] != '\0';
}

/* ---- the columns ------------------------------------------------------------------ */

static int classify_record(struct query *query)
{
	const struct blx__scene_service *service = query->service;

	if (service->has_replaced_host) {
		return BLX__RECORD_IS_NAMESAKE;
	}
	if (blx__heal_is_adopted(service)) {
		if (!query->is_final) {
			return OPEN;
		}
		return blx__gates_judge_adoption(query->scene, service) == BLX__ADOPTION_PENDING
			       ? BLX__RECORD_IS_ADOPTING
			       : BLX__RECORD_IS_ADOPTED;
	}
	if (blx__heal_is_stray(query->scene, service)) {
		return BLX__RECORD_IS_STRAY;
	}
	if (blx__heal_has_returned(service, query->owner)) {
		return BLX__RECORD_IS_RETURNED;
	}
	return service->migration[0] != '\0' ? BLX__RECORD_IS_MIGRATING : BLX__RECORD_IS_SOUND;
}

static int classify_wanted(struct query *query)
{
	if (!blx__scene_is_managed(query->service)) {
		return BLX__WANTED_NOTHING;
	}
	return query->service->wanted == BLX_SERVICE_RUNNING ? BLX__WANTED_RUN : BLX__WANTED_STOP;
}

/* A host keeps the order among the services that it has lost, so it must lose the dependents first.
 */
static bool leaves_at_deadline(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node)
{
	return strcmp(service->owner, node) == 0 && !service->is_suspended &&
	       service->migration[0] == '\0' && blx__scene_is_managed(service);
}

static int classify_owner(struct query *query)
{
	const struct blx__scene_service *service = query->service;
	const struct blx__scene_node *node = query->owner;

	if (node == NULL) {
		return is_owned(query) ? BLX__OWNER_IS_UNSTEADY : BLX__OWNER_IS_NONE;
	}
	if (node->shutting_down) {
		return BLX__OWNER_IS_SHUTDOWN;
	}
	if (blx__probation_wants_move(query->scene, node, service)) {
		if (!query->is_final) {
			return OPEN;
		}
		if (blx__probation_has_target(query->scene, service)) {
			return BLX__OWNER_IS_FLAPPING;
		}
	}
	if (!node->draining) {
		return node->is_steady && strcmp(service->seen_node, service->owner) == 0
			       ? BLX__OWNER_IS_STEADY
			       : BLX__OWNER_IS_UNSTEADY;
	}
	if (node->drain_deadline == 0 || query->scene->time_ns < node->drain_deadline) {
		return BLX__OWNER_IS_DRAINING;
	}
	if (!query->is_final) {
		return OPEN;
	}
	return blx__awaits_dependent(query->scene, service, leaves_at_deadline)
		       ? BLX__OWNER_IS_DRAINING
		       : BLX__OWNER_IS_OVERDUE;
}

/* The service is neither clear nor fenced. */
static int classify_doubt(const struct query *query)
{
	const struct blx__scene_service *service = query->service;
	const struct blx__scene *scene = query->scene;
	bool is_silent =
		is_owned(query) ||
		(!blx__scene_is_down(service) &&
			blx__scene_node_is_lost(scene, blx__scene_last_node_of(scene, service)));

	if (blx__stay_is_untraced(service) || (is_silent && service->awaits_host)) {
		return BLX__HOLDER_WAIVED;
	}
	if (blx__recovery_holds(scene, service)) {
		return BLX__HOLDER_FORMER;
	}
	return is_silent ? BLX__HOLDER_SILENT : BLX__HOLDER_STOPPING;
}

static int classify_holder(struct query *query)
{
	const struct blx__scene_service *service = query->service;
	const struct blx__scene *scene = query->scene;
	bool is_fenced;

	if (!is_owned(query)) {
		if (!blx__scene_is_clear(scene, service)) {
			return classify_doubt(query);
		}
		return blx__scene_has_stopped(scene, service) ? BLX__HOLDER_NONE
							      : BLX__HOLDER_DETACHED;
	}
	if (query->owner != NULL && !query->owner->is_lost) {
		return BLX__HOLDER_LIVE;
	}
	is_fenced = blx__scene_is_fenced(scene, service, service->owner);
	if (is_fenced && service->shared && service->seen == BLX_SERVICE_RUNNING &&
		blx__scene_node_only_lacks_lease(scene, query->owner)) {
		return BLX__HOLDER_LEASELESS;
	}
	if (service->is_unfenced) {
		return BLX__HOLDER_UNGUARDED;
	}
	return is_fenced ? BLX__HOLDER_FENCED : classify_doubt(query);
}

static int classify_stay(struct query *query)
{
	return (int)blx__stay_state_of(query->scene, query->service, query->owner);
}

static int classify_bar(struct query *query)
{
	const struct blx__scene_service *service = query->service;

	if (is_owned(query)) {
		return service->owner_is_barred && query->owner != NULL && !query->owner->is_lost
			       ? BLX__BAR_DATA
			       : BLX__BAR_NONE;
	}
	if (service->node_maintenance) {
		return BLX__BAR_MAINTENANCE;
	}
	if (service->vm && service->reason == BLX_REASON_NO_ADDRESS) { /* deployment/copy.c */
		return BLX__BAR_ADDRESS;
	}
	if (!query->is_final) {
		return OPEN;
	}
	if (!blx__gates_are_confirmed(query->scene, service)) {
		return BLX__BAR_GATES;
	}
	return blx__data_is_located(query->scene, service, NULL) ? BLX__BAR_NONE : BLX__BAR_DATA;
}

static int classify_reported(struct query *query)
{
	const struct blx__scene_service *service = query->service;

	if (blx__scene_is_down(service)) {
		return blx__scene_is_retired(service) && !blx__scene_is_stranded(service)
			       ? BLX__REPORTED_RETIRED
			       : BLX__REPORTED_DOWN;
	}
	return service->state == BLX_SERVICE_RUNNING ? BLX__REPORTED_RUNNING
						     : BLX__REPORTED_STARTING;
}

static int classify_origin(struct query *query)
{
	if (query->service->is_job) {
		return BLX__ORIGIN_JOB;
	}
	return (query->service->obstacles & BLX__OBSTACLE_COPY) != 0 ? BLX__ORIGIN_DEPLOYMENT
								     : BLX__ORIGIN_SINGLE;
}

/* Its next start would get the former definition. The owner may not have reported that yet, so
 * only a clearance tells the opposite. */
static bool awaits_job(const struct query *query)
{
	const struct blx__tree *tree = query->scene->tree;
	const struct blx__item *item = blx__tree_child(tree, ":services", query->service->name);
	BLX__CLEANUP_RECORD struct blx__service *record = NULL;

	return item == NULL ||
	       blx__record_create(blx__record_of(BLX_RECORD_SERVICE), item, &record) != 0 ||
	       blx__service_lacks_clearance(tree, record);
}

static int classify_demand(struct query *query)
{
	const struct blx__scene_service *service = query->service;
	const struct blx__scene_service *partner =
		service->partner[0] != '\0' ? blx__scene_service_of(query->scene, service->partner)
					    : NULL;
	bool is_apart = partner != NULL && strcmp(partner->owner, service->owner) != 0;

	if (service->needs_agreement && !query->is_final) {
		return OPEN;
	}
	if (service->needs_agreement && !awaits_job(query) &&
		blx__program_on_owner(query->scene, service) == BLX__DELIVERY_PRESENT) {
		return BLX__DEMAND_TIMEOUT;
	}
	if (is_apart && partner->owner[0] != '\0' && partner->migration[0] == '\0' &&
		classify_origin(query) == BLX__ORIGIN_SINGLE) {
		return BLX__DEMAND_PARTNER;
	}
	if (service->needs_agreement) {
		return BLX__DEMAND_PROGRAM;
	}
	return is_apart ? BLX__DEMAND_UNCERTAIN : BLX__DEMAND_NONE;
}

static int classify_elsewhere(struct query *query)
{
	char node[BLX_NAME_SIZE];

	if (query->is_final && query->elsewhere == OPEN) {
		query->elsewhere =
			query->service->copy_digest == 0 &&
					blx__choose_other(query->scene, query->service, node)
				? BLX__ELSEWHERE_YES
				: BLX__ELSEWHERE_NO;
	}
	return query->elsewhere;
}

static bool is_unreachable(const struct blx__scene_service *service)
{
	return (service->has_address || service->has_ports) && !service->passes_check;
}

/* A host reports each trouble in the service's record, too. */
static bool shows_trouble(const struct query *query)
{
	const struct blx__scene_service *service = query->service;

	return service->seen == BLX_SERVICE_FAILED || service->state == BLX_SERVICE_FAILED ||
	       service->facts.cause == BLX__BECAUSE_FETCHING || is_unreachable(service) ||
	       (service->is_vip && (query->owner == NULL || query->owner->draining ||
					   !blx__vip_has_ready_copy(query->scene, service)));
}

/* Returns a trouble that another node would end; BLX__TROUBLE_OTHER: there is none. */
static int find_local_trouble(struct query *query)
{
	const struct blx__scene_service *service = query->service;

	if (service->seen == BLX_SERVICE_FAILED && blx__scene_fails_too_often(service)) {
		return BLX__TROUBLE_FAILURES;
	}
	if (blx__gates_owner_lacks_port(query->scene, service, query->detail)) {
		return BLX__TROUBLE_NO_PORT;
	}
	if (blx__gates_owner_lacks_unit(query->scene, service)) {
		return BLX__TROUBLE_NO_UNIT;
	}
	return blx__program_keeps_down(query->scene, service) ? BLX__TROUBLE_NO_PROGRAM
							      : BLX__TROUBLE_OTHER;
}

static bool lacks_carrier(const struct query *query)
{
	const struct blx__scene_service *service = query->service;
	const blx_place_model *model = blx__scene_model(query->scene);
	const struct blx__plan_node *node =
		model != NULL ? blx__model_node(model, service->owner) : NULL;

	return node != NULL &&
	       blx__model_unit_row(model, node, service->name).fault == BLX__UNIT_FAULT_NO_CARRIER;
}

static int classify_trouble(struct query *query)
{
	const struct blx__scene_service *service = query->service;
	const char *why_leave;
	int trouble;

	if (!shows_trouble(query)) {
		return BLX__TROUBLE_NONE;
	}
	if (!query->is_final) {
		return OPEN;
	}
	why_leave = service->is_vip ? blx__vip_why_leave(query->scene, service) : NULL;
	if (why_leave != NULL) {
		(void)snprintf(query->detail, BLX__DETAIL_MAX, "%s", why_leave);
		return BLX__TROUBLE_OUTRANKED;
	}
	trouble = find_local_trouble(query);
	if (trouble != BLX__TROUBLE_OTHER && classify_elsewhere(query) == BLX__ELSEWHERE_YES) {
		return trouble;
	}
	query->detail[0] = '\0';
	return is_unreachable(service) && blx__scene_may_move(service, BLX__MOVE_PLANNED) &&
			       lacks_carrier(query)
		       ? BLX__TROUBLE_NO_CARRIER
		       : BLX__TROUBLE_OTHER;
}

/* ---- the rule --------------------------------------------------------------------- */

static int classify(struct query *query, enum blx__column column)
{
	static int (*const classifiers[BLX__COLUMNS])(struct query *) = {
		[BLX__COLUMN_RECORD] = classify_record,
		[BLX__COLUMN_WANTED] = classify_wanted,
		[BLX__COLUMN_OWNER] = classify_owner,
		[BLX__COLUMN_HOLDER] = classify_holder,
		[BLX__COLUMN_STAY] = classify_stay,
		[BLX__COLUMN_BAR] = classify_bar,
		[BLX__COLUMN_REPORTED] = classify_reported,
		[BLX__COLUMN_ORIGIN] = classify_origin,
		[BLX__COLUMN_DEMAND] = classify_demand,
		[BLX__COLUMN_TROUBLE] = classify_trouble,
		[BLX__COLUMN_ELSEWHERE] = classify_elsewhere,
	};

	return classifiers[column](query);
}

/* Keeps the rules that cover the values of those columns, which have the bit 1 << column. Returns
 * the columns that remain open. */
static unsigned narrow(struct query *query, unsigned columns, struct blx__rule_set *rules)
{
	const struct blx__rule_index *index = &query->scene->rule_index;
	struct blx__rule_set left = *rules;
	unsigned open = 0;

	for (; columns != 0; columns &= columns - 1) {
		enum blx__column column = (enum blx__column)__builtin_ctz(columns);
		int value;

		if (!blx__rule_sets_meet(left, index->asking[column])) {
			continue;
		}
		value = classify(query, column);
		if (value == OPEN) {
			open |= 1U << column;
		} else {
			left = blx__rule_set_and(left, index->covering[column][value]);
		}
	}
	*rules = left;
	return open;
}

static bool is_orphan(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return (service->vm && blx__scene_vm_of(scene, service->name) == NULL) ||
	       (blx__scene_has_deployment(service) &&
		       blx__scene_deployment_of(scene, service) == NULL);
}

/* scene/queue.c adds the services whose units a host runs unasked. */
static bool has_gates_upkeep(const struct blx__scene_service *service)
{
	bool has_old_reason = service->wanted == BLX_SERVICE_STOPPED &&
			      (service->reason == BLX_REASON_UNIT_ACTIVE ||
				      service->reason == BLX_REASON_GATE_PENDING);

	return service->gate_digest_due != 0 ||
	       (service->owner[0] == '\0' && (service->gate_token != 0 || has_old_reason));
}

static uint8_t upkeep_of(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	bool is_unreported =
		service->owner[0] == '\0' && !service->shared && !blx__scene_is_down(service);
	unsigned upkeep = 0;

	_Static_assert(BLX__UPKEEP_COUNT <= 8, "each has a bit");
	if (service->migration[0] == '\0') {
		upkeep |= (blx__scene_is_managed(service) && blx__heal_is_due(service))
			  << BLX__UPKEEP_STATE;
		upkeep |= is_unreported << BLX__UPKEEP_UNREPORTED;
		upkeep |= has_gates_upkeep(service) << BLX__UPKEEP_GATES;
	}
	upkeep |= (service->left_count > 0) << BLX__UPKEEP_LEFT;
	upkeep |= is_orphan(scene, service) << BLX__UPKEEP_ORPHAN;
	upkeep |= !blx__scene_use_is_right(scene, service) << BLX__UPKEEP_USE;
	upkeep |= ((service->has_outcome_due || service->blocks_reports) && scene->has_outcomes)
		  << BLX__UPKEEP_OUTCOME;
	return (uint8_t)upkeep;
}

static struct query query_of(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return (struct query){.scene = scene,
		.service = service,
		.owner = blx__scene_owner_of(scene, service),
		.elsewhere = OPEN};
}

void blx__service_classify(const struct blx__scene *scene, struct blx__scene_service *service)
{
	struct query query = query_of(scene, service);

	service->rules = scene->rule_index.all;
	service->open_columns = (uint16_t)narrow(&query, (1U << BLX__COLUMNS) - 1, &service->rules);
	service->upkeep = upkeep_of(scene, service);
	service->is_timeless = service->owner[0] == '\0' && service->seen_node[0] == '\0' &&
			       service->migration[0] == '\0' && !blx__recovery_is_open(scene);
}

const struct blx__service_rule *blx__service_rule_of(const struct blx__scene *scene,
	const struct blx__scene_service *service, char ret_detail[BLX__DETAIL_MAX])
{
	struct blx__rule_set rules = service->rules;
	const struct blx__service_rule *rule;

	ret_detail[0] = '\0';
	if (service->open_columns != 0) {
		struct query query = query_of(scene, service);

		query.is_final = true;
		query.detail = ret_detail;
		(void)narrow(&query, service->open_columns, &rules);
	}
	rule = blx__rule_set_only(rules);
	POST(rule != NULL && rule->act != BLX__ACT_IMPOSSIBLE);
	return rule;
}
