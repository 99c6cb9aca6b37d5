/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that define, run and show jobs. */
#include "cli.h"
#include "definition.h"

/* ---- runs ----------------------------------------------------------------------- */

/* Without --timeout a wait takes as long as the run. */
static int wait_for(struct ctx *ctx, uint64_t run)
{
	bool has_timeout = opt_flag(&ctx->args, "timeout");
	int code;

	progress_begin(ctx);
	do {
		code = blx_job_wait(ctx->client, ctx->args.words[0], run,
			ctx_left_or(ctx, CTX_DAY_MS), ctx->error);
	} while (code == BLX_ETIMEOUT && !has_timeout);
	progress_end();
	return code;
}

static int job_wait(struct ctx *ctx)
{
	uint64_t run = arg_number(ctx, "run", 1, INT64_MAX, 0);

	ctx_connect(ctx);
	must(ctx, wait_for(ctx, run));
	return out_done(ctx);
}

static const struct opt opts_one_run[] = {
	{"run", 0, "N", "the number of the run (the latest)"}, {0}};

const struct verb verb_job_wait = {"job", "wait", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "wait for the end of a run (for ever without --timeout)",
	.notes = "Exit 1: the run has not succeeded.\n", .opts = opts_one_run, .run = job_wait};

static int job_run(struct ctx *ctx)
{
	uint64_t run = 0;

	must(ctx, blx_job_run(ctx->client, ctx->args.words[0], ctx_left_ms(ctx), &run, ctx->error));
	if (opt_flag(&ctx->args, "wait")) {
		must(ctx, wait_for(ctx, run));
	}
	return out_result(ctx, json_pack("{s:I}", "run", (json_int_t)run), "%" PRIu64 "\n", run);
}

static const struct opt opts_run[] = {{"wait", 0, NULL, "wait for the end of the run"}, {0}};

const struct verb verb_job_run = {"job", "run", "NAME", 1, 1, VERB_CONNECTED | VERB_LONG,
	.summary = "run a job now, or after its active run, and print the number of the run",
	.notes = "Exit 1, with --wait: the run has not succeeded.\n", .opts = opts_run,
	.run = job_run};

static int wait_stopped(struct ctx *ctx)
{
	int code = opt_flag(&ctx->args, "wait") ? wait_for(ctx, 0) : 0;

	must(ctx, code == BLX_EFAILED || code == BLX_ENOENT ? 0 : code);
	return out_done(ctx);
}

const struct verb verb_job_stop = {"job", "stop", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "stop the active and the queued run of a job", .opts = opts_run,
	.call = blx_job_stop, .run = wait_stopped};

const struct verb verb_job_suspend = {"job", "suspend", "NAME", 1, 1, VERB_MEMBER,
	.summary = "let the calendar start no runs until \"job resume\"", .call = blx_job_suspend};

const struct verb verb_job_resume = {"job", "resume", "NAME", 1, 1, VERB_MEMBER,
	.summary = "follow the calendar again, from now on", .call = blx_job_resume};

/* ---- definitions ---------------------------------------------------------------- */

/* The library parses the values. */
static const char *definition_of(const struct ctx *ctx, const blx_record *service)
{
	static const char *const options[][2] = {{"calendar", "calendar"},
		{"run-timeout", "timeout"}, {"overlap", "overlap"}, {"missed", "missed"},
		{"history", "history"}};
	json_t *fields = json_incref(definition_fields(ctx, service));

	for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
		fields = out_json_add_text(
			fields, options[i][1], opt_text(&ctx->args, options[i][0]));
	}
	if (opt_flag(&ctx->args, "suspended")) {
		fields = out_json_add(fields, "suspended", json_true());
	}
	return ctx_dump(ctx, KEEP(ctx, fields));
}

static int job_define(struct ctx *ctx)
{
	const blx_record *service = definition_of_service(ctx);
	int code;

	ctx_connect(ctx);
	unknown_warn(ctx, service);
	code = blx_job_define(ctx->client, ctx->args.words[0], definition_of(ctx, service),
		ctx_left_ms(ctx), ctx->answer, ctx->error);
	return diff_done(ctx, "replaced the whole definition", must_answer(ctx, code));
}

static const struct opt opts_define[] = {
	{"calendar", 0, "EVENT",
		"when it runs, as in systemd.time(7); in UTC unless it names a zone"},
	{"run-timeout", 0, "DURATION", "a run is stopped after this long (never)"},
	{"overlap", 0, "skip|queue|replace", "what a due time does during a run (skip)"},
	{"missed", 0, "run|skip", "what follows from due times that were missed (one run)"},
	{"history", 0, "N", "ended runs that are kept (10)"},
	{"suspended", 0, NULL, "only \"job run\" starts it"},
	{"unit", 0, "UNIT", "the unit of the service manager (NAME.service)"},
	{"manager", 0, "user|user:UID", "the unit's service manager (the system's)"},
	OPTS_SERVICE,
	{0},
};

const struct verb verb_job_define = {"job", "define", "NAME [-- PROGRAM [ARGUMENT ...]]", 1,
	VERB_WORDS_ANY, VERB_MEMBER, .summary = "define a job, or replace its whole definition",
	.notes =
		"Without --calendar it runs once, now. For example:\n"
		"job define backup --calendar \"Mon..Fri 03:00\" --run-timeout 1h -- /opt/backup\n",
	.opts = opts_define, .run = job_define};

const struct verb verb_job_rm = {"job", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a job between two runs, with its history",
	.notes = "An installed unit stays gated until \"svc release UNIT\".\n",
	.call = blx_job_remove};

/* ---- showing -------------------------------------------------------------------- */

static json_t *job_read(struct ctx *ctx)
{
	(void)stale_report(ctx, "/:jobs");
	return must_answer(ctx, blx_job_status(ctx->client, arg_word(ctx, 0, NULL), READ_OPTS(ctx),
					ctx->answer, ctx->error));
}

static const char *next_of(const json_t *job)
{
	return json_is_true(json_object_get(job, "suspended")) ? "suspended"
							       : status_text(job, "next_at");
}

static void add_next(struct out_table *table, const json_t *job)
{
	out_table_add(table, next_of(job));
}

static void add_last_run(struct out_table *table, const json_t *runs)
{
	out_table_add(table, status_text(json_array_get(runs, json_array_size(runs) - 1), "state"));
}

static int job_ls(struct ctx *ctx)
{
	static const struct status_column columns[] = {{"NAME", "name"},
		{"CALENDAR", "calendar", status_add_text}, {"NEXT", NULL, add_next},
		{"LAST RUN", "runs", add_last_run},
		{"LAST SUCCESS", "succeeded_at", status_add_text}, {0}};

	return status_show_rows(ctx, json_pack("{s:o}", "jobs", job_read(ctx)), "jobs", columns);
}

const struct verb verb_job_ls = {"job", "ls", "", 0, 0, VERB_CONNECTED, .summary = "list the jobs",
	.opts = opts_consistent, .run = job_ls};

static const struct status_column run_columns[] = {{"RUN", "number"}, {"STATE", "state"},
	{"STARTED", "started_at", status_add_text}, {"ENDED", "ended_at", status_add_text},
	{"NODE", "node", status_add_text}, {"DETAIL", "detail", status_add_text}, {0}};

static void print_job(const struct ctx *ctx, const json_t *job)
{
	long long timeout = status_integer(job, "timeout");
	long long skipped = status_integer(job, "skipped");
	char duration[BLX_QUANTITY_SIZE] = "none";
	const json_t *runs = json_object_get(job, "runs");
	struct out_table table = {.columns = 2};

	if (timeout > 0) {
		(void)blx_format_quantity((uint64_t)timeout, BLX_QUANTITY_DURATION, duration);
	}
	out_table_add_field(&table, "calendar", status_text(job, "calendar"));
	out_table_add_field(&table, "next", next_of(job));
	out_table_add_field(&table, "timeout", duration);
	out_table_add_field(&table, "overlap", status_text(job, "overlap"));
	out_table_add_field(&table, "missed", status_text(job, "missed"));
	out_table_add_field(&table, "last success", status_text(job, "succeeded_at"));
	if (skipped > 0) {
		out_table_add(&table, "skipped");
		out_table_addf(&table, "%lld, last at %s", skipped, status_text(job, "skipped_at"));
	}
	out_table_print(&table);
	if (json_array_size(runs) > 0) {
		printf("\n");
		status_print_rows(runs, run_columns);
	}
}

static int job_status(struct ctx *ctx)
{
	return out_show(ctx, job_read(ctx), print_job);
}

const struct verb verb_job_status = {"job", "status", "NAME", 1, 1, VERB_CONNECTED,
	.summary = "show the calendar and the last runs of a job",
	.notes = "\"svc show NAME\" shows what it runs.\n", .opts = opts_consistent,
	.run = job_status};

/* ---- logs ----------------------------------------------------------------------- */

/* An entry has one or more whole lines. */
static int print_entry(const void *bytes, size_t len, int is_note, void *data)
{
	const struct ctx *ctx = data;
	const char *text = bytes;
	const char *end;

	if (ctx->json) {
		return fwrite(bytes, 1, len, stdout) != len;
	}
	for (; (end = memchr(text, '\n', len)) != NULL; text = end + 1) {
		out_printable(stdout, text, (size_t)(end - text));
		printf("\n");
		len -= (size_t)(end + 1 - text);
	}
	return ferror(stdout) != 0;
}

static int job_logs(struct ctx *ctx)
{
	uint64_t run = arg_number(ctx, "run", 1, INT64_MAX, 0);
	int rv;

	ctx_connect_stoppable(ctx);
	(void)stale_report(ctx, "/:jobs");
	rv = blx_job_logs_read(ctx->client, ctx->args.words[0], run, ctx->json ? BLX_LOGS_JSON : 0,
		ctx->timeout_ms, stopper_fd(), print_entry, ctx, ctx->error);
	return rv == 0 ? EXIT_OK : fail(ctx, ctx->error);
}

const struct verb verb_job_logs = {"job", "logs", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "print the journal of one run, from its node",
	.notes = "\"svc logs NAME --follow\" follows the runs from node to node.\n",
	.opts = opts_one_run, .run = job_logs};
