/* SPDX-License-Identifier: Apache-2.0 */
/* place plan, explain, why-not, what-if: they change nothing. */
#include "cli.h"
#include "constraints.h"
#include "vms.h"

/* ---- the request ---------------------------------------------------------------- */

static int strategy_of(const struct ctx *ctx, int *ret_strategy)
{
	static const char *const strategies[] = {"least-allocated", "bin-pack", "first-fit", NULL};

	return ctx_name(ctx, "strategy", strategies, ret_strategy);
}

/* The request borrows *ret_constraints, which the caller frees with free(). */
static int request_of(const struct ctx *ctx, blx_place_request *request, char **ret_constraints)
{
	uint64_t cpu = 0;
	uint64_t memory = 0;
	int rv;

	if (ctx_quantity(ctx, "cpu", BLX_QUANTITY_MILLICPUS, 0, INT32_MAX, &cpu) != 0 ||
		ctx_quantity(ctx, "memory", BLX_QUANTITY_MIB, 0, INT32_MAX, &memory) != 0) {
		return EXIT_USAGE;
	}
	rv = strategy_of(ctx, &request->strategy);
	request->cpu = (int64_t)cpu;
	request->memory = (int64_t)memory;
	request->name = opt_text(&ctx->args, "name");
	request->group = opt_text(&ctx->args, "group");
	if (rv == 0) {
		rv = constraints_of(ctx, ret_constraints);
		request->constraints = *ret_constraints;
	}
	return rv;
}

/* ---- the plan ------------------------------------------------------------------- */

static int read_model(struct ctx *ctx, blx_place_model **ret_model, blx_error *error)
{
	blx_read_opts opts = ctx_read_opts(ctx);

	opts.consistency = BLX_READ_LINEARIZABLE;
	return blx_place_model_read(ctx->client, &opts, ret_model, error);
}

/* The plan follows the options. If the stored definition of --name cannot be placed at all, that
 * plan must not look like an answer for it. */
static void hint_definition(struct ctx *ctx, const char *name)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	blx_error error = BLX_ERROR_INIT;
	blx_record *service = NULL;

	if (name != NULL &&
		blx_record_get(ctx->client, BLX_RECORD_SERVICE, name, &opts, &service, NULL) == 0 &&
		blx_definition_check(service, name, &error) == BLX_EINVAL) {
		hint(ctx, "blixard: this plan is for the options only; no node fits the stored %s",
			error.message);
	}
	blx_record_free(service);
}

static int remove_nodes(const struct ctx *ctx, blx_place_model *model, const char *text)
{
	json_t *names = NULL;
	int rv = ctx_items(ctx, "--without", text, &names);

	for (size_t i = 0; rv == EXIT_OK && i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));

		if (blx_place_model_remove_node(model, name) != 0) {
			rv = fail_with(ctx, BLX_ENOENT, "there is no node %s", name);
		}
	}
	json_decref(names);
	return rv;
}

/* Reads the model, removes the nodes of --without, and plans. Returns 0 even if no node fits. */
static int plan_of(struct ctx *ctx, const blx_place_request *request, blx_place_model **ret_model,
	blx_place_plan **ret_plan, blx_error *error)
{
	int rv = read_model(ctx, ret_model, error) == 0 ? EXIT_OK : fail(ctx, error);

	for (size_t i = 0; rv == EXIT_OK && i < ctx->args.given_count; i++) {
		if (strcmp(ctx->args.given[i].opt->name, "without") == 0) {
			rv = remove_nodes(ctx, *ret_model, ctx->args.given[i].value);
		}
	}
	if (rv != EXIT_OK) {
		return rv;
	}
	hint_definition(ctx, request->name);
	rv = blx_place(*ret_model, request, ret_plan, error);
	return rv == 0 || rv == BLX_ENOPLACE ? 0 : fail(ctx, error);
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

static int print_plan_json(const struct ctx *ctx, const blx_place_plan *plan, bool explain)
{
	const char *node = blx_place_plan_node(plan);
	json_t *nodes = json_array();
	size_t i;

	for (i = 0; explain && i < blx_place_plan_count(plan); i++) {
		(void)json_array_append_new(nodes, verdict_json(plan, i));
	}
	return out_json(
		ctx, json_pack("{s:o, s:o}", "node", node != NULL ? json_string(node) : json_null(),
			     "nodes", nodes));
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

static int show_plan(
	const struct ctx *ctx, const blx_place_plan *plan, bool explain, const blx_error *error)
{
	const char *node = blx_place_plan_node(plan);
	size_t i;

	if (ctx->json) {
		(void)print_plan_json(ctx, plan, explain);
		return node != NULL ? EXIT_OK : EXIT_CONFLICT;
	}
	for (i = 0; explain && i < blx_place_plan_count(plan); i++) {
		print_verdict(plan, i);
	}
	if (node == NULL) {
		print_nearest(plan);
		return fail(ctx, error);
	}
	if (!explain) {
		out_printf("%s\n", node);
	}
	return EXIT_OK;
}

static int show_node(const struct ctx *ctx, const blx_place_plan *plan, const blx_error *error)
{
	return show_plan(ctx, plan, false, error);
}

static int show_all(const struct ctx *ctx, const blx_place_plan *plan, const blx_error *error)
{
	return show_plan(ctx, plan, true, error);
}

static int show_why_not(const struct ctx *ctx, const blx_place_plan *plan, const blx_error *error)
{
	const char *name = ctx->args.words[0];
	blx_place_verdict verdict = {.size = sizeof verdict};
	size_t i;

	(void)error;
	for (i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (strcmp(verdict.node, name) != 0) {
			continue;
		}
		if (ctx->json) {
			(void)out_json(ctx, verdict_json(plan, i));
		} else {
			print_verdict(plan, i);
		}
		return verdict.fits ? EXIT_OK : EXIT_CONFLICT;
	}
	return fail_with(ctx, BLX_ENOENT, "there is no node %s", name);
}

/* error: the reason if no node fits. */
typedef int (*plan_show)(const struct ctx *ctx, const blx_place_plan *plan, const blx_error *error);

static int plan(struct ctx *ctx, plan_show show)
{
	blx_error error = BLX_ERROR_INIT;
	blx_place_model *model = NULL;
	blx_place_plan *made = NULL;
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	char *constraints = NULL;
	int rv = request_of(ctx, &request, &constraints);

	if (rv == 0) {
		rv = ctx_connect(ctx);
	}
	if (rv == 0) {
		rv = plan_of(ctx, &request, &model, &made, &error);
	}
	if (rv == 0) {
		rv = show(ctx, made, &error);
	}
	blx_place_plan_free(made);
	blx_place_model_free(model);
	free(constraints);
	return rv;
}

static int place_plan(struct ctx *ctx)
{
	return plan(ctx, show_node);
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
	return plan(ctx, show_all);
}

const struct verb verb_place_explain = {"place", "explain", "", 0, 0, VERB_MEMBER,
	.summary = "show which node would be chosen, and why not the others",
	.notes = "Changes nothing. Exit 5: no node fits.\n", .opts = opts_place,
	.run = place_explain};

static int place_why_not(struct ctx *ctx)
{
	return plan(ctx, show_why_not);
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

static const char *why_text(const json_t *move)
{
	if (status_text(move, "why")[0] != '\0') {
		return status_text(move, "why");
	}
	return status_text(move, "to")[0] != '\0' && !status_flag(move, "moves")
		       ? "fits, but the cluster does not move it"
		       : "";
}

static int print_moves(const struct ctx *ctx, const json_t *moves)
{
	struct out_table table;
	char why[2 * BLX_PLACE_REASON_SIZE + BLX_NAME_SIZE];

	out_table_begin(&table, (const char *[]){"NAME", "FROM", "TO", "WHY"}, 4);
	for (size_t i = 0; i < json_array_size(moves); i++) {
		const json_t *move = json_array_get(moves, i);
		const char *nearest = status_text(move, "nearest");
		const char *to = status_text(move, "to");

		(void)snprintf(why, sizeof why, "%s%s%s", nearest, nearest[0] != '\0' ? " " : "",
			why_text(move));
		out_table_add(&table, status_text(move, "name"));
		out_table_add(&table, status_text(move, "from"));
		out_table_add(&table, to[0] != '\0' ? to : "nowhere");
		out_table_add(&table, why);
	}
	return out_table_finish(ctx, &table);
}

/* Takes ownership of moves. */
static int show_moves(struct ctx *ctx, const blx_place_model *model, json_t *moves)
{
	bool homeless = false;
	int rv;

	vm_check_moves(ctx, model, moves);
	rv = ctx->json ? out_json(ctx, json_incref(moves)) : print_moves(ctx, moves);
	for (size_t i = 0; i < json_array_size(moves); i++) {
		homeless = homeless || status_text(json_array_get(moves, i), "to")[0] == '\0';
	}
	json_decref(moves);
	return rv == EXIT_OK && homeless ? EXIT_CONFLICT : rv;
}

int place_without(struct ctx *ctx, int strategy, bool all)
{
	blx_error error = BLX_ERROR_INIT;
	blx_place_model *model = NULL;
	blx_place_moves *moves = NULL;
	int rv = ctx_connect(ctx);

	if (rv != 0) {
		return rv;
	}
	rv = read_model(ctx, &model, &error);
	if (rv == 0) {
		rv = blx_place_what_if(
			model, ctx->args.words, ctx->args.words_count, strategy, &moves, &error);
	}
	rv = rv == 0 ? show_moves(ctx, model, moves_json(moves, all)) : fail(ctx, &error);
	blx_place_moves_free(moves);
	blx_place_model_free(model);
	return rv;
}

static int place_what_if(struct ctx *ctx)
{
	int strategy;
	int rv = strategy_of(ctx, &strategy);

	return rv != 0 ? rv : place_without(ctx, strategy, true);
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
