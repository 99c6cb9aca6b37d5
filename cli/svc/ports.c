/* SPDX-License-Identifier: Apache-2.0 */
/* Warns of a definition whose ports are in use on too many of the nodes that it can have. */
#include "definition.h"

#include "cli.h"

/* Copies take the ports of their nodes, also if their deployment has a floating address. */
static bool has_own_address(const json_t *fields, const char *copies)
{
	bool has = status_text(fields, "address")[0] != '\0' && copies == NULL;

	FOREACH_ITEM (network, json_object_get(fields, "networks")) {
		has = has || status_text(network, "address")[0] != '\0' ||
		      status_text(network, "address_pool")[0] != '\0';
	}
	return has;
}

/* NULL: the request is invalid. */
static const blx_place_plan *plan_of(
	const struct ctx *ctx, const blx_place_model *model, const json_t *fields, bool has_ports)
{
	const json_t *constraints = json_object_get(fields, "constraints");
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	blx_place_plan *plan = NULL;

	request.name = ctx->args.words[0];
	request.constraints = constraints != NULL ? ctx_dump(ctx, constraints) : NULL;
	request.ports = has_ports ? ctx_dump(ctx, json_object_get(fields, "ports")) : NULL;
	(void)blx_place(model, &request, &plan, NULL);
	return plan != NULL ? KEEP(ctx, plan) : NULL;
}

/* NULL: there is no such deployment. */
static const json_t *deployment_status(const struct ctx *ctx)
{
	char *text = NULL;

	if (blx_deployment_status(ctx->client, ctx->args.words[0], READ_LATEST(ctx), &text, NULL) !=
		0) {
		return NULL;
	}
	return KEEP(ctx, status_take(text));
}

static bool has_copy_on(const json_t *copies, const char *node)
{
	FOREACH_ITEM (copy, copies) {
		if (status_is(copy, "node", node)) {
			return true;
		}
	}
	return false;
}

/* copies is the value of that option; NULL: it is one service. */
static void compare_plans(const struct ctx *ctx, const blx_place_plan *without,
	const blx_place_plan *with, const char *copies)
{
	/* The copies that the deployment has now hand their ports over. */
	const json_t *own =
		copies != NULL ? json_object_get(deployment_status(ctx), "copies") : NULL;
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	char reason[BLX_PLACE_REASON_SIZE] = "";
	const char *taken = NULL;
	uint64_t needed = 1;
	uint64_t free_count = 0;

	if (copies != NULL && blx_parse_quantity(copies, BLX_QUANTITY_COUNT, 0, UINT32_MAX, &needed,
				      NULL, NULL) != 0) {
		needed = UINT64_MAX; /* each node */
	}
	for (size_t i = 0; blx_place_plan_at(without, i, &verdict) == 0; i++) {
		if (!verdict.fits) {
			continue;
		}
		if (blx_place_plan_reason(with, i, 0, reason) != 0 ||
			has_copy_on(own, verdict.node)) {
			free_count++;
		} else if (taken == NULL) {
			taken = ctx_format(ctx, "%s %s", verdict.node, reason);
		}
	}
	if (taken != NULL && free_count < needed) {
		hint(ctx,
			"blixard: warning: --ports: %s, so %s; change the port, allow more nodes, "
			"or do not declare a port that the services share on purpose",
			taken, free_count == 0 ? "no node fits" : "not all copies get a node");
	}
}

static void warn_of_fields(const struct ctx *ctx, const json_t *fields, const char *copies)
{
	const blx_place_plan *without;
	const blx_place_plan *with;
	blx_place_model *model = NULL;

	if (ctx->json || json_object_size(json_object_get(fields, "ports")) == 0 ||
		has_own_address(fields, copies) ||
		blx_place_model_read(ctx->client, READ_LATEST(ctx), &model, NULL) != 0) {
		return;
	}
	(void)KEEP(ctx, model);
	without = plan_of(ctx, model, fields, false);
	with = plan_of(ctx, model, fields, true);
	if (without != NULL && with != NULL) {
		compare_plans(ctx, without, with, copies);
	}
}

void ports_warn(const struct ctx *ctx, const blx_record *record, const char *copies)
{
	warn_of_fields(ctx, record_get(ctx, record, NULL), copies);
}

void ports_warn_of_service(const struct ctx *ctx)
{
	blx_record *record = NULL;

	if (blx_record_get(ctx->client, BLX_RECORD_SERVICE, ctx->args.words[0], READ_LATEST(ctx),
		    &record, NULL) == 0) {
		ports_warn(ctx, KEEP(ctx, record), NULL);
	}
}

void ports_warn_of_deployment(const struct ctx *ctx)
{
	const json_t *fields = json_object_get(deployment_status(ctx), "definition");
	const json_t *copies = json_object_get(fields, "copies");

	warn_of_fields(ctx, fields,
		json_is_integer(copies)
			? ctx_format(ctx, "%lld", (long long)json_integer_value(copies))
			: "each-node");
}
