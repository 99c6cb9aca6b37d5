/* SPDX-License-Identifier: Apache-2.0 */
/* shell: runs lines of commands over one connection. */
#include "shell.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>

/* A value of the largest size, with each byte quoted. */
#define LINE_LEN_MAX (8U << 20)

struct shell {
	struct ctx *ctx;
	bool has_ended;
};

/* ---- one line ------------------------------------------------------------------- */

static bool names_member(const struct ctx *line)
{
	return opt_flag(&line->args, OPT_SOCKET) || opt_flag(&line->args, OPT_CREDENTIALS) ||
	       opt_flag(&line->args, OPT_DEV);
}

/* A process of its own is for a verb that handles signals, that Ctrl-C must be able to end, or that
 * needs another connection. */
static bool needs_process(const struct ctx *line)
{
	return line->verb != NULL &&
	       ((line->verb->code->flags & (VERB_MEMBER | VERB_HERE | VERB_LONG)) != VERB_MEMBER ||
		       names_member(line) || opt_flag(&line->args, OPT_OTHER_CREDENTIALS) ||
		       opt_flag(&line->args, OPT_ZONE) ||
		       opt_flag(&line->args, IF_DECLARED(OPT_WAIT)) ||
		       opt_flag(&line->args, OPT_WAIT_READY));
}

/* A line inherits each common option that its verb takes, unless it names another member. */
static bool inherits(const struct ctx *line, const struct opt *opt)
{
	unsigned flags = line->verb != NULL ? line->verb->code->flags : 0;

	if (opt != opt_find(verb_opts_common, opt->name, strlen(opt->name))) {
		return false;
	}
	if (opt->needs != VERB_MEMBER) { /* --output and --timeout */
		return opt->needs == 0 || (flags & opt->needs) != 0;
	}
	if (strcmp(opt->name, OPT_WAIT_READY->text) == 0 && !needs_process(line)) {
		return false; /* the connection of the shell has waited */
	}
	return (flags & VERB_MEMBER) != 0 && !names_member(line);
}

static int spawn(const struct ctx *ctx, char **argv)
{
	int status;
	pid_t pid;
	int rv = posix_spawn(&pid, "/proc/self/exe", NULL, NULL, argv, environ);

	if (rv != 0) {
		return fail_with(ctx, BLX_EIO, "start a process: %s", strerror(rv));
	}
	while (waitpid(pid, &status, 0) < 0) {
		if (errno != EINTR) {
			return fail_with(ctx, BLX_EIO, "wait for a process: %s", strerror(errno));
		}
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_BY_SIGNAL + WTERMSIG(status);
}

/* The inherited options come first, so that those of the line override them. */
static int run_command(const struct ctx *ctx, const struct ctx *line, const struct words *words)
{
	char **argv = ctx_alloc(ctx, (ctx->args.given_count + words->count + 2) * sizeof *argv);
	size_t argc = 0;
	int rv;

	argv[argc++] = ctx_format(ctx, "blixard");
	for (size_t i = 0; i < ctx->args.given_count; i++) {
		const struct opt_given *given = &ctx->args.given[i];

		if (inherits(line, given->opt)) {
			argv[argc++] = ctx_format(ctx, "--%s%s%s", given->opt->name,
				given->value != NULL ? "=" : "",
				given->value != NULL ? given->value : "");
		}
	}
	memcpy(argv + argc, words->at, words->count * sizeof *argv);
	argc += words->count;
	rv = needs_process(line) ? spawn(ctx, argv) : command_run((int)argc, argv, ctx->client);
	run_release(ctx); /* a shell may run for long */
	return rv;
}

static int run_words(struct shell *shell, const struct words *words)
{
	struct glance glance;
	int rv;

	if (is_among(words->at[0], "exit quit")) {
		shell->has_ended = words->count == 1;
		return shell->has_ended ? EXIT_OK
					: fail_usage(shell->ctx, "exit takes no argument");
	}
	if (command_glance(words->count, words->at, &glance) != 0) {
		return fail_with(shell->ctx, BLX_ENOMEM, "read the line");
	}
	if (glance.ctx.verb == shell->ctx->verb && !glance.asks_help) {
		rv = fail_usage(shell->ctx, "a shell cannot run another one");
	} else {
		rv = run_command(shell->ctx, &glance.ctx, words);
	}
	ctx_finish(&glance.ctx);
	return rv;
}

static int run_line(struct shell *shell, const char *line)
{
	struct words words = {0};
	int rv = EXIT_OK;

	if (words_split(line, &words) != 0) {
		rv = fail_with(shell->ctx, BLX_ENOMEM, "read the line");
	} else if (words.quote != 0 || words.is_escaped) {
		rv = fail_usage(shell->ctx, "the line ends within a quote, or after a backslash");
	} else if (words.count > 0) {
		rv = run_words(shell, &words);
	}
	words_finish(&words);
	return rv;
}

/* ---- a terminal ----------------------------------------------------------------- */

static void on_interrupt(int number)
{
}

static int run_terminal(struct shell *shell)
{
	/* A handler is not inherited, so Ctrl-C ends the process of a line, and not the shell. */
	struct sigaction action = {.sa_handler = on_interrupt};
	struct editor *editor = editor_create(shell->ctx->client);
	const char *line;

	if (editor == NULL) {
		return fail_with(shell->ctx, BLX_ENOMEM, "prepare the terminal");
	}
	(void)sigaction(SIGINT, &action, NULL);
	hint(shell->ctx, "\"help\" lists the commands; \"exit\" or Ctrl-D leaves.");
	while (!shell->has_ended && (line = editor_read(editor)) != NULL) {
		size_t len = strlen(line);
		char *typed = strndup(line, len - (len > 0 && line[len - 1] == '\n'));

		(void)run_line(shell, typed != NULL ? typed : line);
		free(typed);
	}
	editor_destroy(editor);
	return EXIT_OK;
}

/* ---- a script ------------------------------------------------------------------- */

/* Takes the script from standard input, which then cannot be read. Otherwise a command would take
 * the next lines for its value. */
static int take_script(void)
{
	int fd = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
	int none = open("/dev/null", O_WRONLY | O_CLOEXEC);

	if (fd >= 0 && (none < 0 || dup2(none, STDIN_FILENO) < 0)) {
		(void)close(fd);
		fd = -1;
	}
	if (none >= 0) {
		(void)close(none);
	}
	return fd;
}

static int run_script(struct shell *shell, blx_reader *script)
{
	bool goes_on = opt_flag(&shell->ctx->args, OPT_KEEP_GOING);
	blx_error error = BLX_ERROR_INIT;
	int first = EXIT_OK;
	const char *line = "";

	for (size_t number = 1; !shell->has_ended && line != NULL; number++) {
		int rv;

		if (blx_reader_line(script, &line, NULL, &error) != 0) {
			rv = fail_with(shell->ctx, error.code, "%s", error.message);
			goes_on = goes_on && error.code == BLX_EINVAL;
		} else {
			rv = line != NULL ? run_line(shell, line) : EXIT_OK;
		}
		if (rv != EXIT_OK) {
			hint(shell->ctx, "blixard: shell: line %zu has exit code %d%s", number, rv,
				goes_on ? "" : "; later lines were not run");
			first = first != EXIT_OK ? first : rv;
			shell->has_ended = !goes_on;
		}
	}
	return first;
}

VERB(shell, VERB_CONNECTED)
{
	struct shell state = {.ctx = ctx};
	blx_reader *script = NULL;
	int rv;
	int fd;

	if (isatty(STDIN_FILENO)) {
		return run_terminal(&state);
	}
	fd = take_script();
	if (fd < 0) {
		return fail_with(ctx, BLX_EIO, "read standard input: %s", strerror(errno));
	}
	rv = blx_reader_open(fd, "standard input", LINE_LEN_MAX, &script, ctx->error) == 0
		     ? run_script(&state, script)
		     : fail(ctx, ctx->error);
	blx_reader_free(script);
	(void)close(fd);
	return rv;
}
