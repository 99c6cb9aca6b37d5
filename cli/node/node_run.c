/* SPDX-License-Identifier: Apache-2.0 */
/* node run: runs a member until a signal stops it or it fails. */
#include "cli.h"

/* Returns the options that are keys of the configuration, as keys and values. */
static const char **config_of_options(const struct ctx *ctx, bool is_dev)
{
	const char **settings = ctx_alloc(ctx, (2 * ctx->args.given_count + 3) * sizeof *settings);
	const char **at = settings;

	if (is_dev) {
		*at++ = "log-level";
		*at++ = "warn";
	}
	for (const struct opt *opt = ctx->verb->opts; opt->name != NULL; opt++) {
		const struct opt_name name = {opt->name};

		if (opt_flag(&ctx->args, &name) && strcmp(opt->name, OPT_DEV->text) != 0 &&
			strcmp(opt->name, OPT_CONFIG->text) != 0) {
			*at++ = opt->name;
			*at++ = opt->arg != NULL ? opt_text(&ctx->args, &name) : "yes";
		}
	}
	return settings;
}

static void on_ready(blx_node *node, void *data)
{
	dev_greet(data);
}

VERB(node_run, 0)
{
	bool is_dev = opt_flag(&ctx->args, OPT_DEV);
	blx_daemon_opts opts = {sizeof opts, .config_file = opt_text(&ctx->args, OPT_CONFIG),
		.settings = config_of_options(ctx, is_dev), .flags = BLX_DAEMON_TRIM,
		.data = ctx_for_callback(ctx)};
	char own_path[PATH_MAX] = ""; /* this command is also the guard and the gate */
	char dir[DEV_PATH_SIZE];
	blx_daemon *daemon = NULL;
	int code;

	if (is_dev) {
		dev_prepare(ctx, dir);
		opts.flags |= BLX_DAEMON_NO_ENVIRONMENT; /* that describes the host's own member */
		opts.on_ready = on_ready;
		opts.temporary_dir = dir;
	}
	opts.guard_command =
		readlink("/proc/self/exe", own_path, sizeof own_path - 1) > 0 ? own_path : NULL;
	if (blx_daemon_create(&opts, &daemon, ctx->error) != 0) {
		REFUSE_IF(ctx, ctx->error->code == BLX_EINVAL, "%s", ctx->error->message);
		return fail_with(ctx, ctx->error->code, "%s%s", ctx->error->message,
			is_dev ? ", or set another TMPDIR" : "");
	}
	KEEP(ctx, daemon);
	stopper_start(ctx);
	code = blx_daemon_run(daemon, stopper_fd(), ctx->error);
	run_release(ctx); /* while the options of the daemon exist */
	/* BLX_ENOSYS: an option needs a feature that this build lacks. */
	return code == BLX_ENOSYS ? EXIT_USAGE : exit_code_of(code, ctx->error->outcome);
}
