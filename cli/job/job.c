/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that define, run and show jobs. */
#include "cli.h"
#include "svc/obstacles.h"
#include "quote.h"
#include "svc/failed_nodes.h"
#include "definition.h"

#include <poll.h>

/* ---- runs ----------------------------------------------------------------------- */

/* The pause before a wait without a limit begins again. */
#define RETRY_MS 200

static int await_run(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	for (;;) {
		int code = blx_job_wait(client, wait->name, *(const uint64_t *)wait->data,
			timeout_ms == BLX_FOREVER ? CTX_DAY_MS : timeout_ms, error);

		if (timeout_ms != BLX_FOREVER || !blx_err_is_temporary(code)) {
			return code;
		}
		(void)poll(NULL, 0, RETRY_MS);
	}
}

/* Without --timeout a wait takes as long as the run, which may queue for a node behind others. */
static int wait_for(struct ctx *ctx, uint64_t run)
{
	struct wait wait = {await_run, ctx->args.words[0], &run, BLX_FOREVER, .only_waits = true,
		.ends_by_itself = true};

	return wait_run(ctx, &wait, ctx->error);
}

/* The author of an installed unit may count on its Restart=, which the cluster turns off. */
static void hint_retries(const struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	blx_record *service = NULL;
	char *text = NULL;

	if (ctx->json ||
		blx_record_get(ctx->client, BLX_RECORD_SERVICE, name, NULL, &service, NULL) != 0 ||
		status_count(record_get(ctx, KEEP(ctx, service), NULL), "command") > 0 ||
		blx_job_status(ctx->client, name, NULL, &text, NULL) != 0) {
		return;
	}
	if (status_integer(KEEP(ctx, status_take(text)), "retries") == 0) {
		hint(ctx, "blixard: a run starts its unit once, also with Restart=; for further "
			  "attempts, define the job with --retries");
	}
}

static void wait_for_success(struct ctx *ctx, uint64_t run)
{
	int code = wait_for(ctx, run);

	if (!opt_flag(&ctx->args, IF_DECLARED(OPT_RUN))) { /* the last lines are of the last run */
		(void)quote_after_wait(ctx, ctx->args.words[0], code);
	}
	if (code == BLX_EFAILED) {
		blx_error failure = *ctx->error;

		hint_retries(ctx);
		*ctx->error = failure;
	}
	must(ctx, code);
}

VERB(job_wait, VERB_MEMBER | VERB_LONG)
{
	wait_for_success(ctx, arg_number(ctx, OPT_RUN, 1, INT64_MAX, 0));
	return out_done(ctx);
}

VERB(job_run, VERB_CONNECTED | VERB_LONG)
{
	uint64_t run = 0;

	CALL(ctx, blx_job_run_args, ctx->args.words[0], ctx->args.words + 1, ctx_left_ms(ctx),
		&run);
	if (opt_flag(&ctx->args, OPT_WAIT)) {
		wait_for_success(ctx, run);
	}
	return out_say(ctx, json_pack("{s:I}", "run", (json_int_t)run), "{run}\n");
}

VERB(job_stop, VERB_MEMBER | VERB_LONG, .call = blx_job_stop)
{
	int code = opt_flag(&ctx->args, OPT_WAIT) ? wait_for(ctx, 0) : 0;

	must(ctx, code == BLX_EFAILED || code == BLX_ENOENT ? 0 : code);
	return out_done(ctx);
}

VERB_CALLS(job_suspend, blx_job_suspend);
VERB_CALLS(job_resume, blx_job_resume);

/* ---- definitions ---------------------------------------------------------------- */

VERB(job_define, VERB_MEMBER)
{
	const blx_record *service = definition_of_service(ctx);
	json_t *fields =
		definition_add_own(ctx, BLX_DEFINITION_JOB, definition_fields(ctx, service));
	int rv;

	ctx_connect(ctx);
	rv = diff_done(ctx, "replaced the whole definition",
		CALL_JSON(ctx, blx_job_define, ctx->args.words[0], ctx_dump(ctx, fields),
			ctx_left_ms(ctx)));
	obstacles_warn(ctx);
	return rv;
}

VERB_CALLS(job_rm, blx_job_remove);

/* ---- showing -------------------------------------------------------------------- */

static json_t *job_read(struct ctx *ctx)
{
	(void)stale_report(ctx, "/:jobs");
	return CALL_JSON(ctx, blx_job_status, arg_word(ctx, 0, NULL), READ_OPTS(ctx));
}

static const char *next_of(const json_t *job)
{
	return status_flag(job, "suspended") ? "suspended" : status_text(job, "next_at");
}

static void add_next(struct out_table *table, const json_t *job)
{
	out_table_add(table, next_of(job));
}

VERB(job_ls, VERB_CONNECTED)
{
	static const struct status_column columns[] = {{"NAME", "name"}, {"CALENDAR", "{calendar}"},
		{"NEXT", .add = add_next}, {"LAST RUN", "{runs.-1.state}"},
		{"LAST SUCCESS", "{succeeded_at}"}, {0}};

	return status_show_rows(ctx, json_pack("{s:o}", "jobs", job_read(ctx)), "jobs", columns);
}

static void add_attempt(struct out_table *table, const json_t *run)
{
	char number[24];

	(void)snprintf(
		number, sizeof number, "%lld", (long long)status_integer(run, "retried") + 1);
	out_table_add(table, status_has_text(run, "started_at") ? number : "");
}

/* As JSON, which shows where each argument ends. */
static void add_args(struct out_table *table, const json_t *run)
{
	char *text = status_count(run, "args") > 0
			     ? json_dumps(json_object_get(run, "args"), JSON_COMPACT)
			     : NULL;

	out_table_add(table, text != NULL ? text : "");
	free(text);
}

/* The columns for attempts and arguments appear only if a run has some. */
static void print_runs(const json_t *runs)
{
	struct status_column columns[9] = {{"RUN", "number"}, {"STATE", "state"},
		{"STARTED", "{started_at}"}, {"ENDED", "{ended_at}"}, {"NODE", "{node}"}};
	bool has_retries = false;
	bool has_args = false;
	size_t count = 5;

	FOREACH_ITEM (run, runs) {
		has_retries = has_retries || status_integer(run, "retried") > 0;
		has_args = has_args || status_count(run, "args") > 0;
	}
	if (has_retries) {
		columns[count++] = (struct status_column){"ATTEMPT", .add = add_attempt};
	}
	if (has_args) {
		columns[count++] = (struct status_column){"ARGUMENTS", .add = add_args};
	}
	columns[count] = (struct status_column){"DETAIL", "{detail}"};
	status_print_more(runs, columns);
}

static void print_job(const struct ctx *ctx, const json_t *job)
{
	char timeout[BLX_QUANTITY_SIZE] = "none";
	struct out_table table = {.columns = 2};

	if (status_integer(job, "timeout") > 0) {
		(void)blx_format_quantity(
			(uint64_t)status_integer(job, "timeout"), BLX_QUANTITY_DURATION, timeout);
	}
	out_table_add_field(&table, "release", release_line(ctx, job));
	out_table_add_field(&table, "calendar", status_text(job, "calendar"));
	out_table_add_field(&table, "next", next_of(job));
	out_table_add_field(&table, "timeout", timeout);
	out_table_add_field(&table, "overlap", status_text(job, "overlap"));
	out_table_add_field(&table, "missed", status_text(job, "missed"));
	if (status_integer(job, "retries") != 0) {
		out_table_add_field(&table, "retries", ctx_fill(ctx, job, "{retries}"));
	}
	out_table_add_field(&table, "last success", status_text(job, "succeeded_at"));
	if (status_integer(job, "skipped") != 0) {
		out_table_add_field(
			&table, "skipped", ctx_fill(ctx, job, "{skipped}, last at {skipped_at}"));
	}
	failed_nodes_add(ctx, &table, job);
	out_table_print(&table);
	print_runs(json_object_get(job, "runs"));
}

VERB(job_status, VERB_CONNECTED)
{
	json_t *job = KEEP(ctx, job_read(ctx));
	int rv;

	release_add_of(ctx, job, ctx->args.words[0]);
	rv = out_show(ctx, json_incref(job), print_job);
	quote_failure(ctx, ctx->args.words[0]);
	return rv;
}
