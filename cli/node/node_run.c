/* SPDX-License-Identifier: Apache-2.0 */
/* node run: runs a member until a signal stops it or it fails. */
#include "cli.h"
#include "dev.h"

#include <limits.h>
#include <unistd.h>

/* For a key and a value of each option, the log level of a development member, and NULL. */
#define SETTINGS_SIZE (2 * OPTS_MAX + 3)

/* Appends the options that are keys of the configuration. */
static void add_settings(const struct ctx *ctx, const char **settings)
{
	while (*settings != NULL) {
		settings++;
	}
	for (const struct opt *opt = ctx->verb->opts; opt->name != NULL; opt++) {
		if (opt_flag(&ctx->args, opt->name) && strcmp(opt->name, "dev") != 0 &&
			strcmp(opt->name, "config") != 0) {
			*settings++ = opt->name;
			*settings++ = opt->arg != NULL ? opt_text(&ctx->args, opt->name) : "yes";
		}
	}
}

/* settings may begin with defaults. */
static int run(const struct ctx *ctx, blx_daemon_opts opts, const char *settings[SETTINGS_SIZE])
{
	char own_path[PATH_MAX] = ""; /* this command is also the guard and the gate */
	blx_daemon *daemon = NULL;
	int code;

	add_settings(ctx, settings);
	opts.settings = settings;
	opts.guard_command =
		readlink("/proc/self/exe", own_path, sizeof own_path - 1) > 0 ? own_path : NULL;
	opts.flags |= BLX_DAEMON_TRIM;
	if (blx_daemon_create(&opts, &daemon, ctx->error) != 0) {
		REFUSE_IF(ctx, ctx->error->code == BLX_EINVAL, "%s", ctx->error->message);
		return fail_with(ctx, ctx->error->code, "%s%s", ctx->error->message,
			opts.temporary_dir != NULL ? ", or set another TMPDIR" : "");
	}
	KEEP(ctx, daemon);
	stopper_start(ctx);
	code = blx_daemon_run(daemon, stopper_fd(), ctx->error);
	run_release(ctx); /* while the options of the daemon exist */
	/* BLX_ENOSYS: an option needs a feature that this build lacks. */
	return code == BLX_ENOSYS ? EXIT_USAGE : exit_code_of(code, ctx->error->outcome);
}

static void on_ready(blx_node *node, void *data)
{
	dev_greet(data);
}

/* The file and the environment describe the host's own member. */
static int run_dev(struct ctx *ctx)
{
	const char *settings[SETTINGS_SIZE] = {"log-level", "warn"};
	char dir[DEV_PATH_SIZE];
	blx_daemon_opts opts = {.size = sizeof opts,
		.flags = BLX_DAEMON_NO_ENVIRONMENT,
		.on_ready = on_ready,
		.data = ctx,
		.temporary_dir = dir};

	dev_prepare(ctx, dir);
	return run(ctx, opts, settings);
}

VERB(node_run, 0)
{
	blx_daemon_opts opts = {.size = sizeof opts, .config_file = opt_text(&ctx->args, "config")};
	const char *settings[SETTINGS_SIZE] = {NULL};

	return opt_flag(&ctx->args, "dev") ? run_dev(ctx) : run(ctx, opts, settings);
}
