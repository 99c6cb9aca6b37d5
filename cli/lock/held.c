/* SPDX-License-Identifier: Apache-2.0 */
/* lock, elect: hold a lock or an election while a command runs, or until a signal. */
#include "cli.h"

#include <poll.h>

static int run(const struct ctx *ctx, blx_lock *lock, uint32_t ttl_ms, const char *const *argv)
{
	int status = 0;

	(void)fflush(stdout);
	(void)signal(SIGCHLD, SIG_DFL); /* it may be ignored by inheritance */
	must_locally(ctx, blx_command_run_locked(lock, ttl_ms, argv, BLX_COMMAND_SUBREAPER,
				  stopper_fd(), &status, ctx->error));
	return status;
}

/* Stays elected, without a command, until a signal or until the election is lost. */
static int stay(const struct ctx *ctx, blx_lock *lock)
{
	struct pollfd fds[] = {{.fd = blx_lock_fd(lock), .events = POLLIN},
		{.fd = stopper_fd(), .events = POLLIN}};

	if (fds[0].fd < 0) {
		return fail_with(
			ctx, fds[0].fd, "%s: out of file descriptors", blx_lock_path(lock));
	}
	(void)out_say(
		ctx, json_pack("{s:I}", "fence", (json_int_t)blx_lock_fence(lock)), "{fence}\n");
	(void)fflush(stdout); /* out_finish() reports a failure */
	while (poll(fds, 2, -1) < 0 && errno == EINTR) {
	}
	if (fds[0].revents == 0) {
		return EXIT_OK;
	}
	return fail_with(ctx, BLX_ECANCELED,
		"%s: the lease was lost, or the value was deleted or overwritten",
		blx_lock_path(lock));
}

/* Reads the options, and connects. */
static blx_lease_opts begin(struct ctx *ctx)
{
	blx_lease_opts opts = lease_options(ctx);

	opts.flags = opt_flag(&ctx->args, OPT_FAIR) ? BLX_LOCK_FAIR : 0;
	opts.timeout_ms = arg_duration_or_ms(ctx, OPT_WAIT, 1, BLX_FOREVER);
	ctx_connect(ctx);
	return opts;
}

/* A signal ends the attempt, and leaves no lease behind. argv may be empty. */
static int hold(struct ctx *ctx, const char *value, const char *const *argv)
{
	const char *name = ctx->args.words[0];
	blx_lease_opts opts = begin(ctx);
	blx_lock *lock = NULL;
	int code;

	stopper_start(ctx);
	opts.stop_fd = stopper_fd();
	code = value == NULL ? TRY(ctx, blx_lock_acquire, name, &opts, &lock)
			     : TRY(ctx, blx_elect, name, value, strlen(value), &opts, &lock);
	KEEP(ctx, lock);
	if (stopper_signal() != 0) {
		return EXIT_BY_SIGNAL + stopper_signal();
	}
	must(ctx, code);
	return argv[0] != NULL ? run(ctx, lock, opts.ttl_ms, argv) : stay(ctx, lock);
}

VERB(lock, VERB_MEMBER | VERB_LONG)
{
	return hold(ctx, NULL, ctx->args.words + 1);
}

VERB(elect, VERB_MEMBER | VERB_LONG)
{
	blx_value *value;
	json_t *root;

	if (ctx->args.words_count > 1) {
		return hold(ctx, ctx->args.words[1], ctx->args.words + 2);
	}
	(void)begin(ctx);
	CALL(ctx, blx_elected, ctx->args.words[0], READ_OPTS(ctx), &value);
	KEEP(ctx, value);
	root = json_pack("{s:I}", "fence", (json_int_t)blx_value_create_revision(value));
	return out_say(ctx, out_add_value(ctx, root, blx_value_data(value), blx_value_len(value)),
		"{value}\n");
}
