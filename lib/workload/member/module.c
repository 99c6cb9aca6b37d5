/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/member/module.h"

#include "client/kit/leave.h"
#include "cluster/group/group.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/json.h"
#include "workload/host/run/sources_file.h"
#include "workload/leader/loop/explain.h"
#include "workload/member/measures.h"
#include "workload/member/host.h"
#include "store/request/op.h"

#include <blixard/stay.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

static struct blx__migration_module *migration_of(struct blx__module *module)
{
	return blx__container_of(module, struct blx__migration_module, module);
}

static void lead_renewal(struct blx__module *module, struct blx__request *request)
{
	blx__hosts_hear(&migration_of(module)->hosts, request);
}

static void answer_renewal(struct blx__module *module, struct blx__request *request)
{
	blx__hosts_answer(&migration_of(module)->hosts, request);
}

static void answer_can_run(struct blx__module *module, struct blx__request *request)
{
	blx__steward_can_run(&migration_of(module)->steward, request);
}

static void answer_allow_list(struct blx__module *module, struct blx__request *request)
{
	blx__steward_tell_list(&migration_of(module)->steward, request);
}

static void answer_preflight(struct blx__module *module, struct blx__request *request)
{
	blx__steward_preflight(&migration_of(module)->steward, request);
}

static void lead_service_wait(struct blx__module *module, struct blx__request *request)
{
	blx__group_read(migration_of(module)->overseer.group, request);
}

/* NULL: out of memory. */
static json_t *wait_json(const struct blx__service_wait *wait)
{
	json_t *root = wait->name == NULL ? json_object()
					  : json_pack("{s:s, s:s, s:s}", "for", wait->name, "node",
						    wait->node, "text", wait->text);

	if (wait->name != NULL && wait->left_ns != BLX__NO_DEADLINE &&
		json_object_set_new(
			root, "left_ms", json_integer(wait->left_ns / BLX__NS_PER_MS)) != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

static int explain_wait(struct blx__reconcile *reconcile, const char *name, json_t **ret_root)
{
	struct blx__service_wait wait;
	int rv = blx__reconcile_explain(reconcile, name, &wait);

	if (rv == BLX_ENOENT && strcmp(name, BLX_FORMER_HOSTS) == 0) {
		return blx__reconcile_explain_recovery(reconcile, ret_root);
	}
	*ret_root = rv == 0 ? wait_json(&wait) : NULL;
	return rv;
}

static void answer_service_wait(struct blx__module *module, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	BLX__CLEANUP_FREE char *name = blx__get_text(&reader, BLX_NAME_SIZE - 1);
	BLX__CLEANUP_FREE char *text = NULL;
	json_t *root = NULL;
	int rv = name != NULL && blx__reader_done(&reader)
			 ? explain_wait(&migration_of(module)->overseer.reconcile, name, &root)
			 : BLX_EINVAL;

	if (rv != 0) {
		blx__request_fail(
			request, rv, "ask what a service waits for: %s", blx_strerror(rv));
		return;
	}
	text = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	blx__request_finish_text(request, text);
}

static void migration_tick(struct blx__module *module)
{
	blx__overseer_tick(&migration_of(module)->overseer);
	blx__steward_tick(&migration_of(module)->steward);
	blx__fencer_poll(&migration_of(module)->fencer);
}

/* Runs several times for each write, so it makes no call that has nothing to do. */
static void migration_poll(struct blx__module *module)
{
	struct blx__migration_module *migration = migration_of(module);

	if (migration->chronicle.count > 0) {
		blx__chronicle_poll(&migration->chronicle);
	}
	if (migration->steward.units != NULL) {
		blx__steward_poll(&migration->steward);
	}
	if (migration->steward.nodes_due) {
		blx__fencer_poll(&migration->fencer);
	}
	if (migration->overseer.is_registering) {
		blx__overseer_register(&migration->overseer);
	}
	if (migration->overseer.long_waits.leadership.term != 0 &&
		blx__group_info(migration->overseer.group)->leader !=
			blx__group_own_id(migration->overseer.group)) {
		blx__long_waits_hand_over(&migration->overseer.long_waits);
	}
	if (migration->steward.leader_due) {
		blx__overseer_poll(&migration->overseer);
	}
}

static void migration_inherit(struct blx__module *module, uint64_t from, struct blx__reader *reader)
{
	blx__long_waits_inherit(&migration_of(module)->overseer.long_waits, from, reader);
}

/* Every client reads the status, so it stays small. */
#define UNFENCEABLE_MAX 8

static void unfenceable_add(void *rows, const char *service, const char *cause)
{
	if (json_array_size(rows) < UNFENCEABLE_MAX) {
		(void)json_array_append_new(
			rows, json_pack("{s:s, s:s}", "service", service, "unfenceable", cause));
	}
}

static void migration_status(struct blx__module *module, json_t *root)
{
	struct blx__steward *steward = &migration_of(module)->steward;
	bool has_lapsed = blx__steward_has_lapsed(steward);

	(void)json_object_set_new(root, "host_lease_expired", json_boolean(has_lapsed));
	if (has_lapsed && steward->units != NULL) {
		json_t *rows = json_array();

		blx__agent_each_unfenceable(&steward->agent, unfenceable_add, rows);
		(void)json_object_set_new(root, "unfenceable", rows);
	}
}

static void migration_metrics(struct blx__module *module, struct blx__metrics *out)
{
	blx__host_metrics(&migration_of(module)->overseer, out);
}

static bool migration_is_halted(struct blx__module *module)
{
	return blx__hosts_are_halted(&migration_of(module)->hosts);
}

static void migration_each_running(
	struct blx__module *module, void (*cb)(void *data, const char *name), void *data)
{
	struct blx__steward *steward = &migration_of(module)->steward;

	if (steward->units != NULL) {
		blx__agent_each_running(&steward->agent, cb, data);
	}
}

static const char *migration_lack(struct blx__module *module)
{
	struct blx__migration_module *migration = migration_of(module);

	return migration->overseer.is_registering ? "its node is not registered yet"
						  : blx__steward_lack(&migration->steward);
}

static bool migration_stop_hands_over(struct blx__module *module)
{
	return migration_of(module)->steward.shutdown.workloads != NULL;
}

static bool migration_delays_stop(struct blx__module *module, uint64_t now_ns)
{
	return blx__shutdown_delays_stop(&migration_of(module)->steward.shutdown, now_ns);
}

static int migration_hand_over_result(struct blx__module *module, blx_error *error)
{
	const struct blx__steward *steward = &migration_of(module)->steward;

	return !steward->shutdown.is_unsaved
		       ? 0
		       : blx__error_set(error, BLX_ENOQUORUM,
				 "stop %s: it has stopped, but its workloads could not save their "
				 "state in the store, because it had no leader",
				 steward->agent.node);
}

static bool migration_stop(struct blx__module *module, void (*cb)(void *data), void *data)
{
	struct blx__steward *steward = &migration_of(module)->steward;

	blx__overseer_stop(&migration_of(module)->overseer);
	if (steward->units == NULL) {
		return false;
	}
	blx__steward_end(steward, cb, data);
	return true;
}

static bool migration_is_idle(struct blx__module *module)
{
	const struct blx__steward *steward = &migration_of(module)->steward;

	return steward->boot.state != BLX__BOOT_ENDING &&
	       blx__sources_file_is_idle(steward->sources);
}

static void migration_release_program(struct blx__module *module)
{
	blx__steward_release(&migration_of(module)->steward);
}

static void migration_free(struct blx__module *module)
{
	struct blx__migration_module *migration = migration_of(module);

	blx__overseer_finish(&migration->overseer);
	blx__fencer_finish(&migration->fencer);
	blx__steward_finish(&migration->steward);
	blx__chronicle_finish(&migration->chronicle);
	blx__free(migration);
}

static const struct blx__module_operation operations[] = {
	{.op = BLX__OP_HOST_KEEP, .lead = lead_renewal, .answer = answer_renewal},
	{.op = BLX__OP_CAN_RUN, .answer = answer_can_run},
	{.op = BLX__OP_ALLOW_LIST, .answer = answer_allow_list},
	{.op = BLX__OP_PREFLIGHT, .answer = answer_preflight},
	{.op = BLX__OP_SERVICE_WAIT, .lead = lead_service_wait, .answer = answer_service_wait},
};

static const struct blx__drain_calls drain_calls = {blx_host_drain, blx_host_drain_wait};

static const struct blx__module_ops module_ops = {
	.name = "migration",
	.has_scheduler = true,
	.operations = operations,
	.operations_count = sizeof operations / sizeof operations[0],
	.drain_calls = &drain_calls,
	.tick = migration_tick,
	.poll = migration_poll,
	.inherit = migration_inherit,
	.status = migration_status,
	.metrics = migration_metrics,
	.is_halted = migration_is_halted,
	.each_running = migration_each_running,
	.lack = migration_lack,
	.stop_hands_over = migration_stop_hands_over,
	.delays_stop = migration_delays_stop,
	.hand_over_result = migration_hand_over_result,
	.stop = migration_stop,
	.is_idle = migration_is_idle,
	.release_program = migration_release_program,
	.free = migration_free,
};

struct blx__migration_module *blx__migration_add(struct blx__node *node)
{
	struct blx__module *module = blx__node_find_module(node, &module_ops);
	struct blx__group *group = blx__node_group(node);
	struct blx__migration_module *migration;

	if (module != NULL) {
		return migration_of(module);
	}
	migration = blx__calloc(1, sizeof *migration);
	if (migration == NULL) {
		return NULL;
	}
	migration->module.ops = &module_ops;
	blx__hosts_init(&migration->hosts, group);
	blx__steward_init(&migration->steward, group);
	blx__overseer_init(&migration->overseer, group, &migration->hosts, &migration->steward);
	blx__fencer_init(&migration->fencer, &migration->steward);
	blx__chronicle_init(&migration->chronicle, group);
	blx__steward_begin(&migration->steward);
	blx__chronicle_begin(&migration->chronicle);
	blx__node_add_module(node, &migration->module);
	return migration;
}

int blx__migration_detect_host(struct blx__migration_module *migration, const char *zone)
{
	BLX__CLEANUP_FREE struct blx__host *host = NULL;

	if (migration->overseer.host != NULL) {
		return 0;
	}
	host = blx__malloc(sizeof *host);
	if (host == NULL) {
		return BLX_ENOMEM;
	}
	blx__host_detect(host);
	(void)snprintf(host->zone, sizeof host->zone, "%s", zone != NULL ? zone : "");
	return blx__overseer_host(&migration->overseer, host);
}
