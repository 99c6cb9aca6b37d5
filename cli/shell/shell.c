/* SPDX-License-Identifier: Apache-2.0 */
/* shell: runs lines of commands over one connection. */
#include "command.h"
#include "editor.h"
#include "stopper.h"
#include "words.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The options of the shell that its lines inherit. */
static const char *const inherited[] = {
	"output", "timeout", "socket", "credentials", "other-credentials", "zone", "dev"};

#define INHERITED (sizeof inherited / sizeof inherited[0])

struct shell {
	struct ctx *ctx;
	bool has_ended;
};

/* ---- one line ------------------------------------------------------------------- */

static bool names_member(const struct ctx *line)
{
	return opt_flag(&line->args, "socket") || opt_flag(&line->args, "credentials") ||
	       opt_flag(&line->args, "dev");
}

/* A process of its own is for a verb that handles signals, that Ctrl-C must be able to end, or that
 * needs another connection. */
static bool needs_process(const struct ctx *line)
{
	return line->verb != NULL &&
	       ((line->verb->flags & (VERB_MEMBER | VERB_HERE | VERB_LONG)) != VERB_MEMBER ||
		       names_member(line) || opt_flag(&line->args, "other-credentials") ||
		       opt_flag(&line->args, "zone") || opt_flag(&line->args, "wait") ||
		       opt_flag(&line->args, "wait-ready"));
}

static bool inherits(const struct ctx *line, const char *name)
{
	unsigned flags = line->verb != NULL ? line->verb->flags : 0;

	if (strcmp(name, "output") == 0) {
		return true;
	}
	if (strcmp(name, "timeout") == 0) {
		return (flags & (VERB_MEMBER | VERB_TIMEOUT)) != 0;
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
	char **argv = calloc(words->count + 2 * INHERITED + 2, sizeof *argv);
	char names[INHERITED][sizeof "--other-credentials"];
	char program[] = "blixard";
	size_t argc = 0;
	size_t i;
	int rv;

	if (argv == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "read the line");
	}
	argv[argc++] = program;
	for (i = 0; i < INHERITED; i++) {
		const char *value = opt_text(&ctx->args, inherited[i]);

		if (opt_flag(&ctx->args, inherited[i]) && inherits(line, inherited[i])) {
			(void)snprintf(names[i], sizeof names[i], "--%s", inherited[i]);
			argv[argc++] = names[i];
			if (value != NULL) { /* argv is only read */
				memcpy(&argv[argc++], &value, sizeof value);
			}
		}
	}
	memcpy(argv + argc, words->at, words->count * sizeof *argv);
	argc += words->count;
	rv = needs_process(line) ? spawn(ctx, argv) : command_run((int)argc, argv, ctx->client);
	free(argv);
	return rv;
}

static int run_words(struct shell *shell, const struct words *words)
{
	struct glance glance;
	int rv;

	if (strcmp(words->at[0], "exit") == 0 || strcmp(words->at[0], "quit") == 0) {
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

static int run_line(struct shell *shell, const char *text, size_t len)
{
	char *line = strndup(text, len - (len > 0 && text[len - 1] == '\n'));
	struct words words = {0};
	int rv = EXIT_OK;

	if (line == NULL || words_split(line, &words) != 0) {
		rv = fail_with(shell->ctx, BLX_ENOMEM, "read the line");
	} else if (strlen(text) < len) {
		rv = fail_usage(shell->ctx, "the line has a NUL byte");
	} else if (words.quote != 0 || words.is_escaped) {
		rv = fail_usage(shell->ctx, "the line ends within a quote, or after a backslash");
	} else if (words.count > 0) {
		rv = run_words(shell, &words);
	}
	words_finish(&words);
	free(line);
	return rv;
}

/* ---- a terminal ----------------------------------------------------------------- */

static void on_interrupt(int number)
{
	(void)number;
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
		(void)run_line(shell, line, strlen(line));
	}
	editor_destroy(editor);
	return EXIT_OK;
}

/* ---- a script ------------------------------------------------------------------- */

/* Takes the script from standard input, which then cannot be read. Otherwise a command would take
 * the next lines for its value. */
static FILE *take_script(void)
{
	int fd = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
	int none = open("/dev/null", O_WRONLY | O_CLOEXEC);
	FILE *script =
		fd >= 0 && none >= 0 && dup2(none, STDIN_FILENO) >= 0 ? fdopen(fd, "r") : NULL;

	if (none >= 0) {
		(void)close(none);
	}
	if (script == NULL && fd >= 0) {
		(void)close(fd);
	}
	return script;
}

static int run_script(struct shell *shell, FILE *script)
{
	bool goes_on = opt_flag(&shell->ctx->args, "keep-going");
	int first = EXIT_OK;
	size_t number = 0;
	char *line = NULL;
	size_t room = 0;
	ssize_t len;

	while (!shell->has_ended && (len = getline(&line, &room, script)) >= 0) {
		int rv = run_line(shell, line, (size_t)len);

		number++;
		if (rv != EXIT_OK) {
			hint(shell->ctx, "blixard: shell: line %zu has exit code %d%s", number, rv,
				goes_on ? "" : "; later lines were not run");
			first = first != EXIT_OK ? first : rv;
			shell->has_ended = !goes_on;
		}
	}
	if (!shell->has_ended && !feof(script)) {
		first = fail_with(shell->ctx, BLX_EIO, "read standard input: %s", strerror(errno));
	}
	free(line);
	return first;
}

static int shell_run(struct ctx *ctx)
{
	struct shell state = {.ctx = ctx};
	FILE *script;
	int rv;

	if (isatty(STDIN_FILENO)) {
		return run_terminal(&state);
	}
	script = take_script();
	if (script == NULL) {
		return fail_with(ctx, BLX_EIO, "read standard input: %s", strerror(errno));
	}
	rv = run_script(&state, script);
	(void)fclose(script);
	return rv;
}

static const struct opt opts_shell[] = {
	{"keep-going", 0, NULL, "from a pipe: also run the lines after one that fails"},
	{0},
};

const struct verb verb_shell = {"shell", NULL, "", 0, 0, VERB_CONNECTED,
	.summary = "run many commands over one connection",
	.notes = "Each line is a command without \"blixard\", quoted as in sh; nothing is "
		 "expanded.\n"
		 "The options of the shell are the defaults of each line. From a pipe it stops at\n"
		 "the first line that fails, with the exit code of that line.\n",
	.opts = opts_shell, .run = shell_run};
