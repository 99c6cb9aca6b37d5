/* SPDX-License-Identifier: Apache-2.0 */
/* place plan, explain, why-not, what-if: they change nothing. */
#include "cli.h"
#include "definition.h"

/* ---- the request ---------------------------------------------------------------- */

static int strategy_of(const struct ctx *ctx)
{
	static const char *const strategies[] = {"least-allocated", "bin-pack", "first-fit", NULL};

	return arg_name(ctx, "--strategy", opt_text(&ctx->args, OPT_STRATEGY), strategies);
}

static blx_place_request request_of(const struct ctx *ctx)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;

	request.cpu = (int64_t)arg_quantity(ctx, OPT_CPU, BLX_QUANTITY_MILLICPUS, 0, INT32_MAX, 0);
	request.memory = (int64_t)arg_quantity(ctx, OPT_MEMORY, BLX_QUANTITY_MIB, 0, INT32_MAX, 0);
	request.strategy = strategy_of(ctx);
	request.name = opt_text(&ctx->args, OPT_NAME);
	request.group = opt_text(&ctx->args, OPT_GROUP);
	request.constraints = ctx_dump(ctx, constraints_of(ctx));
	if (opt_flag(&ctx->args, OPT_PORTS)) {
		request.ports = ctx_dump(ctx, arg_field(ctx, "--ports", BLX_RECORD_SERVICE, "ports",
						      opt_text(&ctx->args, OPT_PORTS)));
	}
	return request;
}

/* ---- the plan ------------------------------------------------------------------- */

static blx_place_model *read_model(struct ctx *ctx)
{
	blx_place_model *model = NULL;

	CALL(ctx, blx_place_model_read, READ_LATEST(ctx), &model);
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

	FOREACH_VALUE (text, ctx, OPT_WITHOUT) {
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

	(void)blx_place_plan_at(plan, i, &verdict);
	for (size_t k = 0; k < verdict.reasons; k++) {
		(void)blx_place_plan_reason(plan, i, k, text);
		(void)json_array_append_new(reasons, out_json_text(text));
	}
	return json_pack("{s:s, s:b, s:I, s:o}", "node", verdict.node, "fits", verdict.fits,
		"score", (json_int_t)verdict.score, "reasons", reasons);
}

/* Returns the verdict on each node. The run owns them. */
static json_t *verdicts_of(const struct ctx *ctx, const blx_place_plan *plan)
{
	json_t *verdicts = KEEP(ctx, json_array());

	for (size_t i = 0; i < blx_place_plan_count(plan); i++) {
		ctx_append_new(ctx, verdicts, verdict_json(plan, i));
	}
	return verdicts;
}

static void print_verdict(const json_t *verdict, const char *chosen)
{
	out_fill(verdict, status_flag(verdict, "fits") ? "{node}: fits, score {score:json}"
						       : "{node}: does not fit");
	printf("%s\n", chosen != NULL && status_is(verdict, "node", chosen) ? ", chosen" : "");
	out_fill_each(json_object_get(verdict, "reasons"), "    {}\n");
}

VERB(place_plan, VERB_MEMBER)
{
	bool explains = strcmp(ctx->verb->name, "explain") == 0;
	const blx_place_plan *plan = plan_of(ctx);
	const char *node = blx_place_plan_node(plan);
	json_t *verdicts = verdicts_of(ctx, plan);
	json_t *shown = explains ? verdicts : KEEP(ctx, json_array());
	const json_t *nearest = json_array_get(verdicts, (size_t)blx_place_plan_nearest(plan));

	if (ctx->json) {
		(void)out_json(ctx, json_pack("{s:s?, s:O}", "node", node, "nodes", shown));
		return node != NULL ? EXIT_OK : EXIT_CONFLICT;
	}
	FOREACH_ITEM (verdict, shown) {
		print_verdict(verdict, node);
	}
	if (node == NULL && nearest != NULL) {
		out_printf("fewest reasons against %s:\n", status_text(nearest, "node"));
		out_fill_each(json_object_get(nearest, "reasons"), "    {}\n");
	} else if (node != NULL && !explains) {
		out_printf("%s\n", node);
	}
	return node != NULL ? EXIT_OK : fail(ctx, ctx->error);
}

VERB_BY(place_explain, place_plan, VERB_MEMBER);

VERB(place_why_not, VERB_MEMBER)
{
	const blx_place_plan *plan = plan_of(ctx);

	FOREACH_ITEM (verdict, verdicts_of(ctx, plan)) {
		if (!status_is(verdict, "node", ctx->args.words[0])) {
			continue;
		}
		if (ctx->json) {
			(void)out_json(ctx, json_incref(verdict));
		} else {
			print_verdict(verdict, blx_place_plan_node(plan));
		}
		return status_flag(verdict, "fits") ? EXIT_OK : EXIT_CONFLICT;
	}
	return fail_with(ctx, BLX_ENOENT, "there is no node %s", ctx->args.words[0]);
}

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

	for (size_t i = 0; blx_place_moves_at(moves, i, &move) == 0; i++) {
		if (is_shown(&move, all)) {
			(void)json_array_append_new(list,
				json_pack("{s:s, s:s, s:s?, s:b, s:s?, s:s?}", "name", move.name,
					"from", move.from, "to", move.to, "moves", move.moves,
					"nearest", move.nearest, "why", move.why));
		}
	}
	return list;
}

static void add_why(struct out_table *table, const json_t *move)
{
	const char *nearest = status_text(move, "nearest");
	const char *why = status_text(move, "why");

	if (why[0] == '\0' && status_has_text(move, "to") && !status_flag(move, "moves")) {
		why = "fits, but the cluster does not move it";
	}
	out_table_addf(table, "%s%s%s", nearest, nearest[0] != '\0' ? " " : "", why);
}

int place_without(struct ctx *ctx, int strategy, bool all)
{
	static const struct status_column columns[] = {{"NAME", "name"}, {"FROM", "from"},
		{"TO", "{to}", .if_empty = "nowhere"}, {"WHY", .add = add_why}, {0}};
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

VERB(place_what_if, VERB_MEMBER | VERB_SAME)
{
	return place_without(ctx, strategy_of(ctx), true);
}

VERB_BY(place_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_PLACEMENT);
VERB_BY(place_show, record_verb_show, VERB_MEMBER, .record = BLX_RECORD_PLACEMENT);
