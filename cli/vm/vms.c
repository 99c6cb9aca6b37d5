/* SPDX-License-Identifier: Apache-2.0 */
/* vm start, stop, restart, migrate, status and show. */
#include "cli.h"
#include "quote.h"

/* The record is shown also if its node does not answer. */
#define INSPECT_TIMEOUT_MS 2000

#define MIB                (UINT64_C(1) << 20)

/* ---- start, stop, restart ------------------------------------------------------- */

static void on_progress(const char *name, const blx_record *vm, void *data)
{
	const char *node = blx_record_text(vm, "host_node");

	if (strcmp(blx_record_text(vm, "phase"), "Idle") != 0) { /* the result follows */
		progress_line(data, "%s: %s%s%s", name, blx_record_text(vm, "state"),
			node[0] != '\0' ? " on " : "", node);
	}
}

typedef int (*vm_call)(
	blx_client *client, const char *name, const blx_vm_opts *opts, blx_error *error);

struct order {
	vm_call call;
	blx_vm_opts opts;
};

static int order_give(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	struct order *order = wait->data;

	order->opts.timeout_ms = timeout_ms;
	return order->call(client, wait->name, &order->opts, error);
}

static int perform(struct ctx *ctx)
{
	const vm_call *call = ctx->verb->code->data;
	struct order order = {
		*call, {sizeof order.opts, .wait = opt_flag(&ctx->args, OPT_WAIT),
			       .node = opt_text(&ctx->args, IF_DECLARED(OPT_NODE)),
			       .force = opt_flag(&ctx->args, IF_DECLARED(OPT_FORCE)),
			       .on_progress = on_progress, .data = ctx_for_callback(ctx)}};

	wait_if_wanted(ctx, &(struct wait){order_give, ctx->args.words[0], &order, WAIT_MS,
				    *call == blx_vm_stop ? wait_judge_stop : wait_judge_start});
	if (order.opts.wait && *call != blx_vm_start) {
		(void)warn_if_killed(ctx);
	}
	if (order.opts.wait && *call == blx_vm_stop) {
		progress_line(ctx, "%s: Stopped", ctx->args.words[0]);
	}
	return out_done(ctx);
}

VERB_BY(vm_start, perform, VERB_MEMBER, .data = VERB_DATA(vm_call, blx_vm_start));
VERB_BY(vm_stop, perform, VERB_MEMBER, .data = VERB_DATA(vm_call, blx_vm_stop));
VERB_BY(vm_restart, perform, VERB_MEMBER, .data = VERB_DATA(vm_call, blx_vm_restart));

/* ---- migrate -------------------------------------------------------------------- */

/* A number without a unit counts MiB a second. */
uint64_t take_bandwidth(const struct ctx *ctx)
{
	const char *text = opt_text(&ctx->args, OPT_BANDWIDTH);
	uint64_t count;

	if (text != NULL && blx_parse_quantity(text, BLX_QUANTITY_COUNT, 0, UINT64_MAX, &count,
				    NULL, NULL) == 0) {
		return arg_number(ctx, OPT_BANDWIDTH, 1, MIB, 0) * MIB;
	}
	return arg_quantity(ctx, OPT_BANDWIDTH, BLX_QUANTITY_RATE, MIB, MIB * MIB, 0);
}

VERB(vm_migrate, VERB_MEMBER)
{
	blx_vm_migrate_opts how = BLX_VM_MIGRATE_OPTS_INIT;

	arg_exclude(ctx, OPT_LIVE, OPT_COLD);
	how.bandwidth = take_bandwidth(ctx);
	how.mode = opt_flag(&ctx->args, OPT_LIVE)   ? BLX_MIGRATION_LIVE
		   : opt_flag(&ctx->args, OPT_COLD) ? BLX_MIGRATION_COLD
						    : BLX_MIGRATION_AUTO;
	how.copy_disks = opt_flag(&ctx->args, OPT_COPY_DISKS);
	how.replace_disks = opt_flag(&ctx->args, OPT_REPLACE);
	how.downtime_ms = arg_duration(ctx, OPT_DOWNTIME, 1, 0);
	how.copy_timeout_ms = arg_duration(ctx, OPT_COPY_TIMEOUT, 1, 0);
	return migrate_by(ctx, &how);
}

/* ---- status and show ------------------------------------------------------------ */

/* NULL: out of memory. */
static json_t *describe(const struct ctx *ctx, const char *name, const blx_record *record)
{
	uint32_t left_ms = ctx_left_ms(ctx);
	char *text = NULL;
	json_t *vm;

	(void)blx_vm_describe(ctx->client, name, record,
		left_ms < INSPECT_TIMEOUT_MS ? left_ms : INSPECT_TIMEOUT_MS, &text, NULL);
	vm = json_loads(text, 0, NULL);
	blx_free(text);
	if (json_object_get(vm, "runner_error") != NULL) {
		hint(ctx, "its runner is unknown: %s", status_text(vm, "runner_error"));
		(void)json_object_del(vm, "runner_error");
	}
	return vm;
}

static void add_runner(const struct ctx *ctx, const char *name, json_t *shown, const void *data)
{
	char *text = json_dumps(shown, JSON_COMPACT);
	blx_record *record = NULL;

	if (text != NULL &&
		blx_record_create(BLX_RECORD_VM, text, strlen(text), &record, NULL) == 0) {
		json_t *vm = describe(ctx, name, record);

		(void)json_object_set(
			shown, "restart_pending", json_object_get(vm, "restart_pending"));
		(void)json_object_set(shown, "runner", json_object_get(vm, "runner"));
		json_decref(vm);
	}
	blx_record_free(record);
	free(text);
}

VERB_BY(vm_show, record_verb_show, VERB_MEMBER, .record = BLX_RECORD_VM,
	.data = &(const struct record_more){.fill = add_runner});

/* Returns "" for a VM that moves only cold. */
static const char *moves_of(const json_t *vm, const json_t *runner)
{
	bool is_cold = status_has_text(runner, "cold");

	if (status_has_text(runner, "tie")) {
		return "not until its disks are declared";
	}
	if (status_has_text(vm, "home")) {
		return is_cold ? "only while stopped, by \"vm copy-disks\""
			       : "only with its disks, by \"vm migrate --copy-disks\"";
	}
	return is_cold ? "" : "live, if the target's KVM, hypervisor and processor allow it";
}

static bool moves_alike(const json_t *a, const json_t *b)
{
	return status_is(a, "moves", status_text(b, "moves")) &&
	       status_is(a, "why", status_text(b, "why"));
}

/* Returns the nodes to which the VM moves as to that target; NULL: an earlier one has named them.
 */
static const char *nodes_like(struct ctx *ctx, const json_t *targets, const json_t *first)
{
	const char *nodes = NULL;

	FOREACH_ITEM (target, targets) {
		if (!moves_alike(target, first)) {
			continue;
		}
		if (nodes == NULL && target != first) {
			return NULL;
		}
		nodes = nodes == NULL
				? status_text(target, "node")
				: ctx_format(ctx, "%s, %s", nodes, status_text(target, "node"));
	}
	return nodes;
}

static void add_target_lines(struct ctx *ctx, struct out_table *table, const json_t *targets)
{
	const char *name = "moves";

	if (json_array_size(targets) == 0) {
		out_table_add_field(
			table, name, "to no other node now; \"vm can-run --node\" says why");
	}
	FOREACH_ITEM (target, targets) {
		const char *nodes = nodes_like(ctx, targets, target);

		if (nodes != NULL) {
			out_table_add_field(table, name,
				ctx_format(ctx, "%s to %s%s%s",
					status_is(target, "moves", "unknown")
						? "live or cold"
						: status_text(target, "moves"),
					nodes, status_has_text(target, "why") ? ": " : "",
					status_text(target, "why")));
			name = "";
		}
	}
}

static const char *accelerator_of(const json_t *vm)
{
	if (status_is(vm, "kvm", "Lost")) {
		return "none: it has had KVM, and is emulated now";
	}
	if (status_is(vm, "kvm", "Unused")) {
		return "none: it is emulated";
	}
	return status_is(vm, "kvm", "Required") || status_is(vm, "kvm", "Used") ? "KVM" : "";
}

static void add_runner_lines(
	struct ctx *ctx, struct out_table *table, const json_t *vm, const json_t *runner)
{
	static const struct status_column faults[] = {
		{"not understood", "{unknown}"}, {"cannot start", "{refusal}"}, {0}};
	const char *moves = moves_of(vm, runner);

	out_table_add_field(table, "hypervisor", status_text(runner, "hypervisor"));
	out_table_add_field(table, "runner", status_text(runner, "hash"));
	if (status_has_text(vm, "config_hash") &&
		!status_is(vm, "config_hash", status_text(runner, "hash"))) {
		out_table_add_field(table, "",
			"not the runner of its definition: it needs \"vm import\", or \"vm start "
			"--force\"");
	}
	if (status_flag(vm, "restart_pending")) {
		out_table_add_field(table, "", "restart pending: the guest runs on an older one");
	}
	out_table_add_field(
		table, "stops", status_flag(runner, "shutdown") ? "by a shutdown" : "by a kill");
	out_table_add_fields(table, runner, faults);
	if (status_has(vm, "targets")) {
		add_target_lines(ctx, table, json_object_get(vm, "targets"));
	} else if (moves[0] != '\0') {
		out_table_add_field(table, "moves", moves);
	} else {
		out_table_add_field(table, "moves cold", status_text(runner, "cold"));
	}
}

static int print_status(
	struct ctx *ctx, const json_t *vm, const blx_vm_site *tie, const struct stale *stale)
{
	static const struct status_column fields[] = {{"wanted", "{wanted}"},
		{"verdict", .add = record_add_verdict}, {"cause", "{cause}"},
		{"node", "{host_node}"}, {0}};
	const json_t *runner = json_object_get(vm, "runner");
	struct out_table table = {.columns = 2};
	const char *name = "runner ignores";

	out_table_add_field(&table, "state", record_is_paused(vm) ? "Paused" : record_state(vm));
	out_table_add_fields(&table, vm, fields);
	out_table_add_field(&table, "detail", record_detail(vm));
	out_table_add_field(&table, "started by", status_text(vm, "started_by"));
	if (tie->node[0] != '\0') {
		out_table_add_field(&table, "disks on", tie->node);
		out_table_add_field(&table, "tied because", tie->why);
		out_table_add_field(&table, "to free it", tie->hint);
	}
	FOREACH_ITEM (network, json_object_get(vm, "networks")) {
		out_table_add_field(&table, "address", status_text(network, "address"));
		out_table_add_field(&table, "mac", status_text(network, "mac"));
	}
	FOREACH_ITEM (ignored, json_object_get(vm, "ignored")) {
		out_table_add_field(&table, name, json_string_value(ignored));
		name = "";
	}
	if (status_has_text(vm, "host_node")) {
		out_table_add_field(&table, "accelerator", accelerator_of(vm));
	}
	if (runner != NULL) {
		add_runner_lines(ctx, &table, vm, runner);
	}
	out_table_add_field(&table, "stale", stale->text);
	out_table_print(&table);
	return EXIT_OK;
}

/* Returns exit code 1 if the VM is not in the wanted state, and 3 if the member cannot know. */
VERB(vm_status, VERB_CONNECTED)
{
	blx_vm_site tie = BLX_VM_SITE_INIT;
	blx_record *record = NULL;
	struct stale stale = stale_check(ctx, ctx_format(ctx, "/:vms/%s", ctx->args.words[0]));
	struct verdict verdict;
	bool is_well;
	json_t *vm;
	int rv;

	CALL(ctx, blx_record_get, BLX_RECORD_VM, ctx->args.words[0], READ_OPTS(ctx), &record);
	vm = describe(ctx, ctx->args.words[0], KEEP(ctx, record));
	must_have_memory(ctx, vm != NULL, "read the record");
	(void)blx_vm_find_tie(record, &tie, NULL);
	is_well = record_judge(ctx, record, &stale, &verdict);
	(void)blx__verdicts_put(vm, &verdict);
	rv = ctx->json ? out_json(ctx, json_incref(stale_add(ctx, &stale, vm)))
		       : print_status(ctx, vm, &tie, &stale);
	json_decref(vm);
	if (!is_well) {
		quote_failure(ctx, ctx->args.words[0]);
	}
	return stale_exit_code(&stale, rv, is_well);
}

VERB_BY(vm_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_VM);
