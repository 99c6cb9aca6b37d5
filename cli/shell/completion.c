/* SPDX-License-Identifier: Apache-2.0 */
/* completion bash, zsh, fish, line. The scripts know no verbs: they ask "completion line". */
#include "complete.h"
#include "cli.h"

#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

#include "completion.inc"

/* The limit of the whole answer. It leaves the shell time to start and to read this process. */
#define ANSWER_MS 160

static int print_script(struct ctx *ctx)
{
	const char *script = ctx->verb->code->data;

	if (ctx->json) {
		return out_json(ctx, json_pack("{s:s}", "script", script));
	}
	(void)fputs(script, stdout);
	return EXIT_OK;
}

VERB_BY(completion_bash, print_script, 0, .data = file_blixard_bash);
VERB_BY(completion_zsh, print_script, 0, .data = file_blixard_zsh);
VERB_BY(completion_fish, print_script, 0, .data = file_blixard_fish);

/* Timeouts do not cover everything: the lookup of a host's name may block. */
static void on_late(int number)
{
	(void)number;
	_exit(EXIT_UNKNOWN);
}

static void limit_time(suseconds_t ms)
{
	struct itimerval timer = {.it_value.tv_usec = ms * 1000};

	(void)setitimer(ITIMER_REAL, &timer, NULL);
}

static void print_answer(const struct ctx *ctx, const json_t *answer)
{
	printf("%s\n", status_flag(answer, "files") ? "files" : "words");
	FOREACH_ITEM (one, json_object_get(answer, "words")) {
		printf("%s\t%s\t%s\n", status_text(one, "word"), status_text(one, "rest"),
			status_text(one, "summary"));
	}
}

VERB(completion_line, 0)
{
	json_t *answer;

	(void)signal(SIGALRM, on_late);
	limit_time(ANSWER_MS);
	answer = complete_line(ctx->args.words[0], NULL);
	limit_time(0);
	return out_show(ctx, answer, print_answer);
}
