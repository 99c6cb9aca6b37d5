/* SPDX-License-Identifier: Apache-2.0 */
/* place plan, explain, why-not, what-if: they change nothing. */
#include "cli.h"
#include "definition.h"
#include "vms.h"

/* ---- the request ---------------------------------------------------------------- */

static int strategy_of(const struct ctx *ctx)
{
	static const char *const strategies[] = {"least-allocated", "bin-pack", "first-fit", NULL};

	return arg_name(ctx, "--strategy", opt_text(&ctx->args, "strategy"), strategies);
}

static blx_place_request request_of(const struct ctx *ctx)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;

	request.cpu = (int64_t)arg_quantity(ctx, "cpu", BLX_QUANTITY_MILLICPUS, 0, INT32_MAX, 0);
	request.memory = (int64_t)arg_quantity(ctx, "memory", BLX_QUANTITY_MIB, 0, INT32_MAX, 0);
	request.strategy = strategy_of(ctx);
	request.name = opt_text(&ctx->args, "name");
	request.group = opt_text(&ctx->args, "group");
	request.constraints = ctx_dump(ctx, constraints_of(ctx));
	return request;
}

/* ---- the plan ------------------------------------------------------------------- */

static blx_place_model *read_model(struct ctx *ctx)
{
	blx_place_model *model = NULL;

	ctx_connect(ctx);
	must(ctx, blx_place_model_read(ctx->client, READ_LATEST(ctx), &model, ctx->error));
	return KEEP(ctx, model);
}

/* The plan follows the options. If the stored definition of --name cannot be placed at all, that
 * plan must not look like an answer for it. */
static void hint_definition(struct ctx *ctx, const char *name)
{
	const blx_record *service =
		name != NULL ? ctx_record(ctx, BLX_RECORD_SERVICE, name, READ_OPTS(ctx)) : NULL;

	if (service != NULL && blx_definition_check(service, name, ctx->error) == BLX_EINVAL) {
		hint(ctx, "blixard: this plan is for the options only; no node fits the stored %s",
			ctx->error->message);
	}
}

static void remove_nodes(const struct ctx *ctx, blx_place_model *model, const char *text)
{
	FOREACH_ITEM (name, arg_items(ctx, "--without", text)) {
		if (blx_place_model_remove_node(model, json_string_value(name)) != 0) {
			quit(ctx, fail_with(ctx, BLX_ENOENT, "there is no node %s",
					  json_string_value(name)));
		}
	}
}

/* Reads the model, removes the nodes of --without, and plans. If no node fits, ctx->error has the
 * reason. */
static const blx_place_plan *plan_of(struct ctx *ctx)
{
	blx_place_request request = request_of(ctx);
	blx_place_model *model = read_model(ctx);
	blx_place_plan *plan = NULL;
	int code;

	FOREACH_VALUE (text, ctx, "without") {
		remove_nodes(ctx, model, text);
	}
	hint_definition(ctx, request.name);
	code = blx_place(model, &request, &plan, ctx->error);
	must(ctx, code == BLX_ENOPLACE ? 0 : code);
	return KEEP(ctx, plan);
}

static json_t *verdict_json(const blx_place_plan *plan, size_t i)
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	char text[BLX_PLACE_REASON_SIZE];
	json_t *reasons = json_array();
	size_t k;

	(void)blx_place_plan_at(plan, i, &verdict);
	for (k = 0; k < verdict.reasons; k++) {
		(void)blx_place_plan_reason(plan, i, k, text);
		(void)json_array_append_new(reasons, json_string(text));
	}
	return json_pack("{s:s, s:b, s:I, s:o}", "node", verdict.node, "fits", verdict.fits,
		"score", (json_int_t)verdict.score, "reasons", reasons);
}

static void print_reasons(const blx_place_plan *plan, size_t i)
{
	char text[BLX_PLACE_REASON_SIZE];
	size_t k;

	for (k = 0; blx_place_plan_reason(plan, i, k, text) == 0; k++) {
		out_printf("    %s\n", text);
	}
}

static void print_verdict(const blx_place_plan *plan, size_t i)
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	const char *chosen = blx_place_plan_node(plan);

	(void)blx_place_plan_at(plan, i, &verdict);
	if (!verdict.fits) {
		out_printf("%s: does not fit\n", verdict.node);
	} else {
		out_printf("%s: fits, score %" PRId64 "%s\n", verdict.node, verdict.score,
			chosen != NULL && strcmp(chosen, verdict.node) == 0 ? ", chosen" : "");
	}
	print_reasons(plan, i);
}

/* Prints the node with the fewest reasons against it. */
static void print_nearest(const blx_place_plan *plan)
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	int64_t nearest = blx_place_plan_nearest(plan);

	if (nearest >= 0) {
		(void)blx_place_plan_at(plan, (size_t)nearest, &verdict);
		out_printf("fewest reasons against %s:\n", verdict.node);
		print_reasons(plan, (size_t)nearest);
	}
}

static int show_plan(struct ctx *ctx, bool explain)
{
	const blx_place_plan *plan = plan_of(ctx);
	const char *node = blx_place_plan_node(plan);
	size_t i;

	if (ctx->json) {
		json_t *nodes = json_array();

		for (i = 0; explain && i < blx_place_plan_count(plan); i++) {
			nodes = out_json_append(nodes, verdict_json(plan, i));
		}
		(void)out_json(ctx, json_pack("{s:s?, s:o}", "node", node, "nodes", nodes));
		return node != NULL ? EXIT_OK : EXIT_CONFLICT;
	}
	for (i = 0; explain && i < blx_place_plan_count(plan); i++) {
		print_verdict(plan, i);
	}
	if (node == NULL) {
		print_nearest(plan);
		return fail(ctx, ctx->error);
	}
	if (!explain) {
		out_printf("%s\n", node);
	}
	return EXIT_OK;
}

static int place_plan(struct ctx *ctx)
{
	return show_plan(ctx, false);
}

static const struct opt opts_place[] = {
	{"cpu", 0, "CPUS", "CPU: 0.5, 2.0 or 500m; a whole number counts millicores"},
	{"memory", 0, "SIZE", "memory: 512M or 1.5GiB; a bare number counts MiB"},
	{"name", 0, "NAME", "service or machine to place; its current use does not count"},
	{"group", 0, "NAME", "group, for --spread and --max-per-node"},
	{"strategy", 0, "least-allocated|bin-pack|first-fit",
		"how to choose among nodes that fit (least-allocated)"},
	OPTS_CONSTRAINTS,
	{"without", 0, "NODE[,NODE ...]", "plan as if these nodes did not exist"},
	{0},
};

const struct verb verb_place_plan = {"place", "plan", "", 0, 0, VERB_MEMBER,
	.summary = "show which node would be chosen",
	.notes = "Changes nothing. Exit 5: no node fits.\n", .opts = opts_place, .run = place_plan};

static int place_explain(struct ctx *ctx)
{
	return show_plan(ctx, true);
}

const struct verb verb_place_explain = {"place", "explain", "", 0, 0, VERB_MEMBER,
	.summary = "show which node would be chosen, and why not the others",
	.notes = "Changes nothing. Exit 5: no node fits.\n", .opts = opts_place,
	.run = place_explain};

static int place_why_not(struct ctx *ctx)
{
	const blx_place_plan *plan = plan_of(ctx);
	blx_place_verdict verdict = {.size = sizeof verdict};

	for (size_t i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (strcmp(verdict.node, ctx->args.words[0]) != 0) {
			continue;
		}
		if (ctx->json) {
			(void)out_json(ctx, verdict_json(plan, i));
		} else {
			print_verdict(plan, i);
		}
		return verdict.fits ? EXIT_OK : EXIT_CONFLICT;
	}
	return fail_with(ctx, BLX_ENOENT, "there is no node %s", ctx->args.words[0]);
}

const struct verb verb_place_why_not = {"place", "why-not", "NODE", 1, 1, VERB_MEMBER,
	.summary = "show every reason against one node",
	.notes = "Changes nothing. Exit 5: the node does not fit.\n", .opts = opts_place,
	.run = place_why_not};

/* ---- what if -------------------------------------------------------------------- */

/* A failover also shows the services that would wait for their host. */
static bool is_shown(const blx_place_move *move, bool all)
{
	return all || move->moves || (move->nearest == NULL && move->why != NULL);
}

static json_t *moves_json(const blx_place_moves *moves, bool all)
{
	blx_place_move move = {.size = sizeof move};
	json_t *list = json_array();
	size_t i;

	for (i = 0; blx_place_moves_at(moves, i, &move) == 0; i++) {
		if (is_shown(&move, all)) {
			(void)json_array_append_new(list,
				json_pack("{s:s, s:s, s:s?, s:b, s:s?, s:s?}", "name", move.name,
					"from", move.from, "to", move.to, "moves", move.moves,
					"nearest", move.nearest, "why", move.why));
		}
	}
	return list;
}

static void add_target(struct out_table *table, const json_t *to)
{
	out_table_add(table, json_string_length(to) > 0 ? json_string_value(to) : "nowhere");
}

static void add_why(struct out_table *table, const json_t *move)
{
	const char *nearest = status_text(move, "nearest");
	const char *why = status_text(move, "why");

	if (why[0] == '\0' && !status_is(move, "to", "") && !status_flag(move, "moves")) {
		why = "fits, but the cluster does not move it";
	}
	out_table_addf(table, "%s%s%s", nearest, nearest[0] != '\0' ? " " : "", why);
}

int place_without(struct ctx *ctx, int strategy, bool all)
{
	static const struct status_column columns[] = {{"NAME", "name"}, {"FROM", "from"},
		{"TO", "to", add_target}, {"WHY", NULL, add_why}, {0}};
	blx_place_model *model = read_model(ctx);
	blx_place_moves *found = NULL;
	json_t *moves;
	int rv;

	must(ctx, blx_place_what_if(model, ctx->args.words, ctx->args.words_count, strategy, &found,
			  ctx->error));
	moves = moves_json(found, all);
	blx_place_moves_free(found);
	vm_check_moves(ctx, model, moves);
	rv = status_show_rows(ctx, moves, NULL, columns);
	FOREACH_ITEM (move, moves) {
		rv = rv == EXIT_OK && status_is(move, "to", "") ? EXIT_CONFLICT : rv;
	}
	return rv;
}

static int place_what_if(struct ctx *ctx)
{
	return place_without(ctx, strategy_of(ctx), true);
}

static const struct opt opts_what_if[] = {
	{"strategy", 0, "least-allocated|bin-pack|first-fit",
		"how to choose among nodes that fit (least-allocated)"},
	{0},
};

const struct verb verb_place_what_if = {"place", "what-if", "NODE ...", 1, VERB_WORDS_ANY,
	VERB_MEMBER | VERB_SAME, .summary = "show where the workloads of these nodes would move",
	.notes = "Changes nothing. Exit 5: something fits on no node.\n", .opts = opts_what_if,
	.run = place_what_if};

const struct verb verb_place_ls = {"place", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the placements", .opts = opts_consistent, .run = record_verb_ls,
	.record = BLX_RECORD_PLACEMENT};

const struct verb verb_place_show = {"place", "show", "NAME", 1, 1, VERB_MEMBER,
	.summary = "show the placement of a service", .opts = opts_consistent,
	.run = record_verb_show, .record = BLX_RECORD_PLACEMENT};
