/* SPDX-License-Identifier: Apache-2.0 */
/* completion bash, zsh, fish, line. The scripts know no verbs: they ask "completion line". */
#include "shell.h"

#include <sys/time.h>

#include "completion.inc"

/* The limit of the whole answer. It leaves the shell time to start and to read this process. */
#define ANSWER_MS 160

static int print_script(struct ctx *ctx)
{
	const char *script = ctx->verb->code->data;

	return ctx->json ? out_json(ctx, json_pack("{s:s}", "script", script))
			 : fputs(script, stdout) < 0;
}

VERB_BY(completion_bash, print_script, 0, .data = file_blixard_bash);
VERB_BY(completion_zsh, print_script, 0, .data = file_blixard_zsh);
VERB_BY(completion_fish, print_script, 0, .data = file_blixard_fish);

/* Timeouts do not cover everything: the lookup of a host's name may block. */
static void on_late(int number)
{
	_exit(EXIT_UNKNOWN);
}

static void limit_time(suseconds_t ms)
{
	struct itimerval timer = {.it_value.tv_usec = ms * 1000};

	(void)setitimer(ITIMER_REAL, &timer, NULL);
}

static void print_answer(const struct ctx *ctx, const json_t *answer)
{
	puts(status_flag(answer, "files") ? "files" : "words");
	out_fill_each(json_object_get(answer, "words"), "{word}\t{rest}\t{summary}\n");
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
