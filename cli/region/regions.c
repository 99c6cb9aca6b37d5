/* SPDX-License-Identifier: Apache-2.0 */
/* region follow, status, pause, resume, promote, demote, accept. */
#include "cli.h"
#include "regions.h"

/* How long --wait waits without --timeout. */
#define WAIT_MS 600000

/* "cluster status" works without a quorum, so it waits no longer for the leader. */
#define SUMMARY_MS 1000

/* NULL: the leader does not answer in time. */
static json_t *read_briefly(const struct ctx *ctx)
{
	char *text = NULL;

	(void)blx_region_status(ctx->client, SUMMARY_MS, &text, NULL);
	return KEEP(ctx, status_take(text));
}

/* With --wait, waits until the region has nothing left to do. */
static void settle(struct ctx *ctx)
{
	if (opt_flag(&ctx->args, "wait")) {
		progress_begin(ctx);
		must(ctx, blx_region_wait(ctx->client, ctx_left_or(ctx, WAIT_MS), ctx->timeout_ms,
				  ctx->error));
		progress_end();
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

VERB(region_pause, VERB_CONNECTED)
{
	return finish(ctx, blx_region_pause(ctx->client, ctx_left_ms(ctx), ctx->error));
}

VERB(region_resume, VERB_CONNECTED)
{
	return finish(ctx, blx_region_resume(ctx->client, ctx_left_ms(ctx), ctx->error));
}

static bool has_state(struct ctx *ctx, const char *state)
{
	return status_is(read_briefly(ctx), "state", state);
}

/* Slots take as long to move back as the store is large, so only --timeout limits that. */
VERB(region_demote, VERB_CONNECTED)
{
	int64_t until_ms = ctx_now_ms() + (opt_text(&ctx->args, "timeout") != NULL ? 0 : WAIT_MS);
	int rv;

	progress_begin(ctx);
	while ((rv = blx_region_demote(ctx->client, ctx_left_ms(ctx), ctx->error)) ==
			BLX_ETIMEOUT &&
		ctx_now_ms() < until_ms &&
		(has_state(ctx, "folding") || has_state(ctx, "read-only"))) {
		ctx_restart(ctx);
	}
	progress_end();
	return finish(ctx, rv);
}

VERB(region_accept, VERB_CONNECTED)
{
	return finish(ctx, blx_region_accept(ctx->client, ctx_left_ms(ctx), ctx->error));
}

VERB(region_follow, VERB_MEMBER)
{
	regions_follow_source(ctx, opt_flag(&ctx->args, "discard") ? BLX_REGION_DISCARD : 0);
	return finish(ctx, 0);
}

VERB(region_promote, VERB_CONNECTED)
{
	uint32_t flags = opt_flag(&ctx->args, "force") ? BLX_REGION_FORCE : 0;
	int rv;

	progress_begin(ctx);
	rv = blx_region_promote(ctx->client, flags, ctx_left_ms(ctx), ctx->error);
	progress_end();
	if (rv == 0 && flags != 0 && !opt_flag(&ctx->args, "wait") && has_state(ctx, "fencing")) {
		hint(ctx, "blixard: the old primary may take writes until it is fenced; \"blixard "
			  "region status --wait\" waits for that");
	}
	return finish(ctx, rv);
}

/* ---- status ----------------------------------------------------------------------- */

static void add_position(struct out_table *table, const json_t *position)
{
	out_table_addf(table, "%s %.0f of cluster %s, epoch %.0f",
		status_flag(position, "cut") ? "a cut at revision" : "revision",
		status_number(position, "revision"), status_text(position, "cluster"),
		status_number(position, "epoch"));
}

static void print_status(const struct ctx *ctx, const json_t *status)
{
	struct out_table table = {.columns = 2};

	FOREACH_FIELD (key, value, status) {
		if (json_is_array(value)) {
			continue; /* the error names the unfenced groups */
		}
		out_table_add(&table, key);
		if (json_object_get(value, "revision") != NULL) {
			add_position(&table, value);
		} else {
			status_add_cell(&table, value);
		}
	}
	out_table_print(&table);
}

VERB(region_status, VERB_CONNECTED)
{
	settle(ctx);
	return out_show(ctx,
		must_answer(ctx,
			blx_region_status(ctx->client, ctx_left_ms(ctx), ctx->answer, ctx->error)),
		print_status);
}

void regions_print_summary(const struct ctx *ctx, const json_t *status)
{
	const json_t *own = json_object_get(status, "region");
	json_t *region;

	if (own == NULL) {
		return;
	}
	region = read_briefly(ctx);
	printf("\nregion: %s, epoch %.0f, %s", status_text(own, "role"),
		status_number(own, "epoch"),
		region != NULL ? status_text(region, "state") : "the leader does not answer");
	if (json_is_integer(json_object_get(region, "lag_ms"))) {
		printf(", lag %.0f ms", status_number(region, "lag_ms"));
	}
	if (status_text(region, "error")[0] != '\0') {
		out_printf(": %s", status_text(region, "error"));
	}
	printf("\n");
}
