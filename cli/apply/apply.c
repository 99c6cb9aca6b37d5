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

static int apply_run(struct ctx *ctx)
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

static const struct opt opts_apply[] = {
	{"file", 'f', "FILE|-", "the same as an argument; may be repeated"},
	{"check", 0, NULL, "only check the files, without a cluster"},
	{"dry-run", 0, NULL,
		"change nothing; check, and print the difference and the id of this plan"},
	{"strict", 0, NULL, "with --check or --dry-run: fail on warnings, and on missing rights"},
	{"plan", 0, "ID", "apply only if the difference is still that of this --dry-run"},
	{"prune", 0, NULL, "in each section of the files, remove what they do not name"},
	{"atomic", 0, NULL, "fail if one transaction cannot hold the difference"},
	{0},
};

const struct verb verb_apply = {"apply", NULL, "[FILE ...]", 0, VERB_WORDS_ANY,
	VERB_MEMBER | VERB_LONG, .summary = "apply the services, VMs and settings in files",
	.notes = "A FILE is YAML or JSON, a directory of such files, or - for standard input:\n"
		 "  services:\n"
		 "    web: {wanted: running, command: [/usr/bin/web], cpu: 0.5, memory: 512MiB}\n"
		 "  settings:\n"
		 "    host.lease: 8s\n"
		 "A field that the file lacks returns to its default. Up to some 400 changes are\n"
		 "one transaction; beyond that, only each service changes atomically. Exit 5: the\n"
		 "difference is no longer that of the plan, or something must be stopped first.\n",
	.opts = opts_apply, .run = apply_run};

/* ---- dump ---- */

static int dump_run(struct ctx *ctx)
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

const struct verb verb_dump = {"dump", NULL, "", 0, 0, VERB_CONNECTED,
	.summary = "print the services, VMs and settings as a file for apply",
	.notes = "The file is YAML, or JSON with -o json. Applying it changes nothing.\n",
	.run = dump_run};
