/* SPDX-License-Identifier: Apache-2.0 */
/* exec: runs a command as a process of a service, with the standard streams of this one. */
#include "cli.h"

#include <fcntl.h>
#include <poll.h>
#include <termios.h>

/* For the handler; signals are per process. The pipe stays open until the process ends. */
static int signal_pipe[2];
static volatile sig_atomic_t interrupted_by; /* the last signal that asked the command to end */

/* The command gets the first such signal, and may clean up. A further one kills it. */
static void on_signal(int number)
{
	bool ends = number != SIGWINCH && number != SIGUSR1 && number != SIGUSR2;
	unsigned char byte =
		(unsigned char)(ends && (interrupted_by != 0 || number == SIGHUP) ? SIGKILL
										  : number);
	int before = errno;

	interrupted_by = ends ? number : interrupted_by;
	(void)!write(signal_pipe[1], &byte, 1);
	errno = before;
}

/* A signal that is ignored, as under nohup, stays so. */
static int catch_signals(const struct ctx *ctx)
{
	static const int numbers[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH};
	struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};

	if (pipe2(signal_pipe, O_CLOEXEC | O_NONBLOCK) != 0) {
		quit(ctx, fail_with(ctx, BLX_EBUSY, "wait for signals: %s", strerror(errno)));
	}
	(void)sigfillset(&action.sa_mask);
	for (size_t i = 0; i < COUNT(numbers); i++) {
		struct sigaction former;

		if (sigaction(numbers[i], NULL, &former) == 0 && former.sa_handler != SIG_IGN) {
			(void)sigaction(numbers[i], &action, NULL);
		}
	}
	return signal_pipe[0];
}

static bool wants_terminal(const struct ctx *ctx)
{
	arg_exclude(ctx, OPT_TERMINAL, OPT_NO_TERMINAL);
	return opt_flag(&ctx->args, OPT_TERMINAL) ||
	       (!opt_flag(&ctx->args, OPT_NO_TERMINAL) && isatty(STDIN_FILENO) &&
		       isatty(STDOUT_FILENO));
}

/* nohup, "blixard shell" and "<&-" say by a descriptor for writing that there is no input. */
static int input_fd(void)
{
	return (fcntl(STDIN_FILENO, F_GETFL) & O_ACCMODE) == O_WRONLY ? -1 : STDIN_FILENO;
}

static bool has_lost_reader(void)
{
	struct pollfd out = {STDOUT_FILENO, POLLOUT, 0};

	return poll(&out, 1, 0) == 1 && (out.revents & POLLERR) != 0;
}

VERB(exec, VERB_MEMBER | VERB_LONG)
{
	static const char *const shell[] = {"/bin/sh", NULL};
	const char *const *argv = ctx->args.words_count > 1 ? ctx->args.words + 1 : shell;
	blx_exec_opts opts = {sizeof opts, wants_terminal(ctx) ? BLX_EXEC_TERMINAL : 0,
		.input_fd = input_fd(), .output_fd = STDOUT_FILENO, .error_fd = STDERR_FILENO};
	struct termios before;
	bool is_raw = opts.flags != 0 && tcgetattr(STDIN_FILENO, &before) == 0;
	int status = 0;
	int code;

	ctx_connect(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	opts.signal_fd = catch_signals(ctx);
	if (is_raw) {
		struct termios raw = before;

		cfmakeraw(&raw);
		(void)tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
	}
	code = blx_service_exec(ctx->client, ctx->args.words[0], argv, &opts, &status, ctx->error);
	if (is_raw) {
		(void)tcsetattr(STDIN_FILENO, TCSADRAIN, &before);
	}
	if (code == BLX_ECANCELED && interrupted_by != 0) {
		return EXIT_BY_SIGNAL + interrupted_by;
	}
	if (code == BLX_EIO && has_lost_reader()) {
		return EXIT_BY_SIGNAL + SIGPIPE;
	}
	must(ctx, code);
	return status;
}
