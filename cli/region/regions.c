/* SPDX-License-Identifier: Apache-2.0 */
/* region follow, status, pause, resume, promote, demote, accept. */
#include "cli.h"

/* How long --wait waits without --timeout. */
#define SETTLE_MS 600000

/* "cluster status" works without a quorum, so it waits no longer for the leader. */
#define SUMMARY_MS 1000

/* NULL: the leader does not answer in time. */
static json_t *read_briefly(const struct ctx *ctx)
{
	char *text = NULL;

	(void)blx_region_status(ctx->client, SUMMARY_MS, &text, NULL);
	return KEEP(ctx, status_take(text));
}

static int await_settled(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	return blx_region_wait(client, timeout_ms, *(const uint32_t *)wait->data, error);
}

/* With --wait, waits until the region has nothing left to do. */
static void settle(struct ctx *ctx)
{
	struct wait wait = {await_settled, .data = &ctx->timeout_ms, .limit_ms = SETTLE_MS,
		.only_waits = true, .ends_by_itself = true};

	if (opt_flag(&ctx->args, OPT_WAIT)) {
		must(ctx, wait_run(ctx, &wait, ctx->error));
		ctx_restart(ctx);
	}
}

/* ---- orders ----------------------------------------------------------------------- */

/* Ends a verb whose order had this result. */
static int finish(struct ctx *ctx, int code)
{
	must(ctx, code);
	settle(ctx);
	return out_done(ctx);
}

typedef int (*order_call)(blx_client *client, uint32_t timeout_ms, blx_error *error);

static int order(struct ctx *ctx)
{
	const order_call *call = ctx->verb->code->data;

	return finish(ctx, TRY(ctx, *call, ctx_left_ms(ctx)));
}

VERB_BY(region_resume, order, VERB_MEMBER, .data = VERB_DATA(order_call, blx_region_resume));
VERB_BY(region_accept, order, VERB_MEMBER, .data = VERB_DATA(order_call, blx_region_accept));

VERB(region_pause, VERB_MEMBER)
{
	CALL(ctx, blx_region_pause, ctx_left_ms(ctx));
	return out_done(ctx);
}

static bool has_state(struct ctx *ctx, const char *states)
{
	return is_among(status_text(read_briefly(ctx), "state"), states);
}

/* Slots take as long to move back as the store is large, so only --timeout limits that. */
VERB(region_demote, VERB_CONNECTED)
{
	int64_t until_ms =
		ctx_now_ms() + (opt_text(&ctx->args, OPT_TIMEOUT) != NULL ? 0 : SETTLE_MS);
	int rv;

	progress_begin(ctx);
	while ((rv = TRY(ctx, blx_region_demote, ctx_left_ms(ctx))) == BLX_ETIMEOUT &&
		ctx_now_ms() < until_ms && has_state(ctx, "folding read-only")) {
		ctx_restart(ctx);
	}
	progress_end();
	return finish(ctx, rv);
}

VERB(region_follow, VERB_MEMBER)
{
	regions_follow_source(ctx, opt_flag(&ctx->args, OPT_DISCARD) ? BLX_REGION_DISCARD : 0);
	return finish(ctx, 0);
}

VERB(region_promote, VERB_CONNECTED)
{
	uint32_t flags = opt_flag(&ctx->args, OPT_FORCE) ? BLX_REGION_FORCE : 0;

	CALL_SLOW(ctx, blx_region_promote, flags, ctx_left_ms(ctx));
	if (flags != 0 && !opt_flag(&ctx->args, OPT_WAIT) && has_state(ctx, "fencing")) {
		hint(ctx, "blixard: the old primary may take writes until it is fenced; \"blixard "
			  "region status --wait\" waits for that");
	}
	return finish(ctx, 0);
}

/* ---- status ----------------------------------------------------------------------- */

static void add_position(struct out_table *table, const json_t *position)
{
	if (!status_has(position, "revision")) {
		out_table_add(table, "-");
		return;
	}
	out_table_addf(table, "%srevision %.0f of cluster %s, epoch %.0f",
		status_flag(position, "cut") ? "a cut at " : "",
		status_number(position, "revision"), status_text(position, "cluster"),
		status_number(position, "epoch"));
}

/* The objects are positions. The error names the unfenced groups, which are a list. */
static void print_status(const struct ctx *ctx, const json_t *status)
{
	status_print_fields(status, add_position);
}

VERB(region_status, VERB_CONNECTED)
{
	settle(ctx);
	return out_show(ctx, CALL_JSON(ctx, blx_region_status, ctx_left_ms(ctx)), print_status);
}

void regions_print_summary(const struct ctx *ctx, const json_t *status)
{
	const json_t *region;

	if (json_object_get(status, "region") == NULL) {
		return;
	}
	out_fill(status, "\nregion: {region.role}, epoch {region.epoch:f0}, ");
	region = read_briefly(ctx);
	out_text(stdout,
		region != NULL ? status_text(region, "state") : "the leader does not answer");
	if (status_has(region, "lag_ms")) {
		out_fill(region, ", lag {lag_ms} ms");
	}
	out_labelled(": ", status_text(region, "error"));
	printf("\n");
}
