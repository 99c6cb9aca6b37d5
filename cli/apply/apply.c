/* SPDX-License-Identifier: Apache-2.0 */
/* apply: applies the services, VMs and settings in files. dump: prints such a file. */
#include "cli.h"
#include "plan_print.h"

/* Keeps the first error in *first, and goes on to find those of the other files. */
static void add_file(const struct ctx *ctx, blx_apply *apply, const char *name, blx_error *first)
{
	blx_error *error = first->code == 0 ? first : NULL;

	if (strcmp(name, "-") == 0) {
		struct input input = input_text(ctx, name, BLX_APPLY_FILE_MAX);

		(void)blx_apply_add_text(apply, input_name(name), input.bytes, input.len, error);
	} else {
		(void)blx_apply_add_path(apply, name, error);
	}
}

struct job {
	blx_apply *apply;
	blx_apply_opts opts;
};

static int job_run(blx_client *client, void *data, blx_error *error)
{
	struct job *job = data;

	return blx_apply_run(client, job->apply, &job->opts, error);
}

/* A signal cancels the run, so that the command can still say which changes are applied. */
static void run_stoppable(struct ctx *ctx, blx_apply *apply, blx_error *error)
{
	struct job job = {apply, BLX_APPLY_OPTS_INIT};

	ctx_restart(ctx);
	ctx_connect_stoppable(ctx);
	job.opts.timeout_ms = ctx_left_ms(ctx);
	job.opts.dry_run = opt_flag(&ctx->args, "dry-run");
	job.opts.prune = opt_flag(&ctx->args, "prune");
	job.opts.plan = opt_text(&ctx->args, "plan");
	job.opts.atomic = opt_flag(&ctx->args, "atomic");
	(void)stopper_run(ctx->client, job_run, &job, error);
}

static void check_usage(const struct ctx *ctx)
{
	const char *plan = opt_text(&ctx->args, "plan");
	bool is_check = opt_flag(&ctx->args, "check");

	REFUSE_IF(ctx, !opt_flag(&ctx->args, "file") && ctx->args.words_count == 0,
		"needs a FILE or a directory, or - for standard input");
	REFUSE_IF(ctx, plan != NULL && is_check,
		"--plan needs the cluster, and --check does not ask it");
	REFUSE_IF(ctx,
		opt_flag(&ctx->args, "strict") && !is_check && !opt_flag(&ctx->args, "dry-run"),
		"--strict needs --check or --dry-run");
	REFUSE_IF(ctx, plan != NULL && strlen(plan) != BLX_APPLY_PLAN_SIZE - 1,
		"--plan \"%.40s\": must be an id that --dry-run prints", plan);
}

VERB(apply, VERB_MEMBER | VERB_LONG)
{
	blx_error error = BLX_ERROR_INIT;
	blx_apply *apply = NULL;
	int rv;

	check_usage(ctx);
	must(ctx, blx_apply_create("{}", 2, &apply, ctx->error));
	KEEP(ctx, apply);
	FOREACH_VALUE (name, ctx, "file") {
		add_file(ctx, apply, name, &error);
	}
	for (size_t i = 0; i < ctx->args.words_count; i++) {
		add_file(ctx, apply, ctx->args.words[i], &error);
	}
	if (opt_flag(&ctx->args, "check")) {
		(void)blx_apply_check(apply, &error);
	} else if (error.code == 0) {
		run_stoppable(ctx, apply, &error);
	}
	rv = plan_print(ctx, apply, &error);
	return error.code == BLX_ECANCELED && stopper_signal() != 0
		       ? EXIT_BY_SIGNAL + stopper_signal()
		       : rv;
}

/* ---- dump ---- */

VERB(dump, VERB_CONNECTED)
{
	blx_apply *apply = NULL;
	const char *text = NULL;

	must(ctx, blx_apply_create("{}", 2, &apply, ctx->error));
	must(ctx,
		blx_apply_add_cluster(KEEP(ctx, apply), ctx->client, ctx_left_ms(ctx), ctx->error));
	must(ctx, blx_apply_format(
			  apply, ctx->json ? BLX_APPLY_JSON : BLX_APPLY_YAML, &text, ctx->error));
	plan_print_problems(ctx, apply);
	return ctx->json ? out_json(ctx, json_loads(text, 0, NULL)) : fputs(text, stdout) < 0;
}
