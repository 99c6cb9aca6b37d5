/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_stops.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/start_order.h"
#include "workload/host/run/agent_record.h"
#include "workload/host/run/shutdown_delay.h"
#include "workload/host/run/stop_plans.h"

#include <string.h>

enum visit { UNVISITED, VISITING, VISITED };

struct search {
	struct blx__agent *agent; /* borrowed, like the next */
	const struct blx__tree *tree;
	struct blx__agent_entry **copies; /* owned; those that may run here. NULL: not listed yet */
	size_t copies_count;
};

/* ---- one service ------------------------------------------------------------------ */

/* Returns whether the unit may run for the service, and this host may stop it. A new watch has no
 * status for a moment, so the last one counts. */
static bool may_run(const struct blx__agent_entry *entry)
{
	return (entry->wish.here || entry->wish.left) && entry->wish.job_state == BLX__JOB_NONE &&
	       entry->watching && entry->refused.code == 0 && !entry->is_doubted &&
	       !entry->has_no_manager && !blx__agent_was_down(entry);
}

/* Returns whether the unit runs, and neither a stop nor a restart of it has begun. An order would
 * keep systemd from unloading the unit of a command. */
static bool is_steady(const struct blx__agent_entry *entry)
{
	return blx__unit_is_up(&entry->status) && entry->wish.restart <= entry->wish.restarted &&
	       !entry->wish.is_workload && !entry->stop.busy &&
	       !(entry->start.busy && entry->start.unit.verb == BLX_UNIT_RESTART);
}

/* Returns whether the unit stops, or is about to, and is still within its time. */
static bool is_leaving(const struct blx__agent_entry *entry)
{
	const struct blx__agent *agent = entry->agent;
	const struct blx__agent_wish *wish = &entry->wish;
	bool is_stopping = entry->status.active == BLX_UNIT_DEACTIVATING;

	if (entry->status.active == BLX_UNIT_LOST || entry->state.stop_failed ||
		(is_stopping &&
			agent->ops->mono_ns(agent->data) - entry->state.stopping_ns >=
				(uint64_t)blx__agent_stop_limit_ms(wish) * BLX__NS_PER_MS)) {
		return false;
	}
	if (!wish->owned) {
		return wish->epoch > 0 && !agent->lacks_lease;
	}
	return wish->wanted == BLX_SERVICE_STOPPED ||
	       (agent->shuts_down && (!wish->is_suspended || is_stopping || entry->status.job));
}

/* A rollout does not change the records of the copies that it replaces. */
static void take_template(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent_stop *stop = &entry->next_stop;
	struct blx__service *service;

	if (!entry->wish.is_copy || blx__agent_wish_is_to_run(&entry->wish)) {
		stop->template_ms = 0;
		return;
	}
	service = stop->template_ms == 0 ? blx__agent_read(entry, tree) : NULL;
	if (service != NULL) {
		stop->template_ms = blx__deployment_stop_ms(service, tree);
		blx__agent_record_destroy(service);
	}
	if (stop->template_ms > entry->wish.raised_stop_ms) {
		entry->wish.raised_stop_ms = stop->template_ms;
	}
}

/* Returns the timeout that systemd lacks; 0: none. A shared installed unit keeps its own. A guard
 * without a floor relies on systemd's timeout for the fence. */
static uint32_t raised_timeout_ms(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;
	int64_t planned_ms = blx__agent_planned_stop_ms(wish);
	bool may_raise = wish->shared ? wish->transient || wish->vm : entry->fence.floor_ms != 0;

	return may_raise && !wish->is_workload && planned_ms > entry->next_stop.run_ms
		       ? (uint32_t)planned_ms
		       : 0;
}

/* ---- its dependencies on this host ------------------------------------------------- */

static void search_visit(struct search *search, struct blx__agent_entry *entry, unsigned depth);

/* The edge that would close a cycle is left out, or neither service could stop. */
/* NOLINTNEXTLINE(misc-no-recursion): at most BLX__START_ORDER_DEPTH_MAX deep */
static void search_follow(struct search *search, const struct blx__agent_entry *dependent,
	struct blx__agent_entry *entry, unsigned depth, struct blx__stop_plan *plan)
{
	if (!may_run(entry) || entry->next_stop.visit == VISITING ||
		depth == BLX__START_ORDER_DEPTH_MAX) {
		return;
	}
	search_visit(search, entry, depth + 1);
	if (entry->wish.here && is_leaving(dependent)) {
		entry->next_stop.awaits_dependents = true;
		entry->next_stop.queued_ns = search->agent->ops->mono_ns(search->agent->data);
	}
	if (is_steady(dependent) && is_steady(entry) &&
		strcmp(dependent->manager, entry->manager) == 0 &&
		plan->later_count < BLX__STOP_PLAN_UNITS_MAX) {
		plan->later[plan->later_count++] = entry->unit;
	}
}

/* Without memory, the copies have no order. */
static void search_list_copies(struct search *search)
{
	struct blx__agent_index *index = &search->agent->index;

	search->copies = blx__calloc(index->awake_count, sizeof *search->copies);
	for (size_t i = 0; search->copies != NULL && i < index->awake_count; i++) {
		if (index->awake[i]->wish.is_copy && may_run(index->awake[i])) {
			search->copies[search->copies_count++] = index->awake[i];
		}
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): at most BLX__START_ORDER_DEPTH_MAX deep */
static void search_follow_name(struct search *search, const struct blx__agent_entry *dependent,
	const char *name, unsigned depth, struct blx__stop_plan *plan)
{
	struct blx__key key;
	struct blx__agent_entry *entry =
		blx__path_parse_name(name, strlen(name), key.bytes, &key.len, NULL) == 0
			? blx__agent_find(search->agent, key.bytes, key.len)
			: NULL;

	if (entry != NULL) {
		search_follow(search, dependent, entry, depth, plan);
		return;
	}
	if (search->copies == NULL) {
		search_list_copies(search);
	}
	for (size_t i = 0; i < search->copies_count; i++) {
		if (blx__copy_name_is_of(search->copies[i]->service, name)) {
			search_follow(search, dependent, search->copies[i], depth, plan);
		}
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): at most BLX__START_ORDER_DEPTH_MAX deep */
static void search_visit(struct search *search, struct blx__agent_entry *entry, unsigned depth)
{
	const char(*names)[BLX_NAME_SIZE] = NULL;
	struct blx__stop_plan plan;
	size_t count = 0;

	if (entry->next_stop.visit != UNVISITED) {
		return;
	}
	entry->next_stop.visit = VISITING;
	plan.later_count = 0;
	plan.timeout_ms = raised_timeout_ms(entry);
	if (entry->wish.has_after) {
		names = blx__agent_after_names(entry, search->tree, &count);
	}
	for (size_t i = 0; names != NULL && i < count; i++) {
		search_follow_name(search, entry, names[i], depth, &plan);
	}
	entry->next_stop.visit = VISITED;
	if ((entry->wish.has_after && !entry->wish.is_workload) || plan.timeout_ms != 0) {
		entry->next_stop.awaits_timeout =
			!blx__stop_plans_want(entry, &plan) && entry->wish.here;
	}
}

/* ---- all services ------------------------------------------------------------------ */

/* Returns whether the unit needs a plan. */
static bool entry_reset(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent_stop *stop = &entry->next_stop;

	stop->awaits_dependents = stop->awaits_timeout = false;
	stop->visit = UNVISITED;
	if (!may_run(entry)) {
		stop->run_ms = stop->template_ms = 0;
		return false;
	}
	stop->run_ms = stop->run_ms != 0 ? stop->run_ms : entry->wish.stop_ms;
	take_template(entry, tree);
	return entry->wish.has_after || raised_timeout_ms(entry) != 0;
}

void blx__agent_stops_follow(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct search search = {.agent = agent, .tree = tree};
	struct blx__agent_entry *entry;
	bool has_plans = false;

	blx__agent_foreach_awake (entry, agent) {
		has_plans = entry_reset(entry, tree) || has_plans;
	}
	for (size_t i = 0; has_plans && i < agent->index.awake_count; i++) {
		if (may_run(agent->index.awake[i])) {
			search_visit(&search, agent->index.awake[i], 0);
		}
	}
	blx__free(search.copies);
	blx__stop_plans_send(agent);
}
