/* SPDX-License-Identifier: Apache-2.0 */
/* completion bash, zsh, fish, line. The scripts know no verbs: they ask "completion line". */
#include "complete.h"
#include "out.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "completion.inc"

/* The limit of the whole answer. It leaves the shell time to start and to read this process. */
#define ANSWER_MS 160

static int print_script(const struct ctx *ctx, const unsigned char *script)
{
	if (ctx->json) {
		return out_json(ctx, json_pack("{s:s}", "script", (const char *)script));
	}
	(void)fputs((const char *)script, stdout);
	return EXIT_OK;
}

int completion_bash(struct ctx *ctx)
{
	return print_script(ctx, file_blixard_bash);
}

int completion_zsh(struct ctx *ctx)
{
	return print_script(ctx, file_blixard_zsh);
}

int completion_fish(struct ctx *ctx)
{
	return print_script(ctx, file_blixard_fish);
}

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

static void print_answer(const json_t *answer)
{
	json_t *one;
	size_t i;

	printf("%s\n", json_is_true(json_object_get(answer, "files")) ? "files" : "words");
	json_array_foreach(json_object_get(answer, "words"), i, one)
	{
		printf("%s\t%s\t%s\n", json_string_value(json_object_get(one, "word")),
			json_string_value(json_object_get(one, "rest")),
			json_string_value(json_object_get(one, "summary")));
	}
}

int completion_line(struct ctx *ctx)
{
	json_t *answer;

	(void)signal(SIGALRM, on_late);
	limit_time(ANSWER_MS);
	answer = complete_line(ctx->args.words[0], NULL);
	limit_time(0);
	if (ctx->json || answer == NULL) {
		return out_json(ctx, answer);
	}
	print_answer(answer);
	json_decref(answer);
	return EXIT_OK;
}
