/* SPDX-License-Identifier: Apache-2.0 */
#include "opt.h"

#include "support/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct opt own[] = {
	{"recursive", 'r', NULL, ""},
	{"limit", 0, "N", ""},
	{0},
};

static const struct opt common[] = {
	{"output", 'o', "FORM", ""},
	{0},
};

static const struct opt_name limit = {"limit"};
static const struct opt_name output = {"output"};
static const struct opt_name undeclared = {"fair"};

static void args_init(struct opt_args *args, int argc)
{
	cr_assert_eq(opt_args_init(args, argc), 0);
	args->tables[0] = own;
	args->tables[1] = common;
}

/* Takes one option from the words given; returns how many words it took, or -1. */
static int take(struct opt_args *args, char **words, int count, char *fault)
{
	int i = 0;

	return opt_take(args, count, words, &i, fault) == 0 ? i : -1;
}

Test(opt, a_value_is_taken_from_the_same_word_or_from_the_next)
{
	char *joined[] = {(char[]){"--limit=5"}, NULL};
	char *apart[] = {(char[]){"--limit"}, (char[]){"6"}, NULL};
	char *letter[] = {(char[]){"-ojson"}, NULL};
	char fault[OPT_FAULT_SIZE];
	struct opt_args args;

	args_init(&args, 4);

	cr_assert_eq(take(&args, joined, 1, fault), 1);
	cr_assert_str_eq(opt_text(&args, &limit), "5");
	cr_assert_eq(take(&args, apart, 2, fault), 2);
	cr_assert_str_eq(opt_text(&args, &limit), "6", "the last one counts");
	cr_assert_eq(take(&args, letter, 1, fault), 1);
	cr_assert_str_eq(opt_text(&args, &output), "json");

	opt_args_finish(&args);
}

Test(opt, an_empty_value_is_a_value)
{
	char *words[] = {(char[]){"--limit="}, NULL};
	char fault[OPT_FAULT_SIZE];
	struct opt_args args;

	args_init(&args, 1);

	cr_assert_eq(take(&args, words, 1, fault), 1);
	cr_assert_str_eq(opt_text(&args, &limit), "");

	opt_args_finish(&args);
}

Test(opt, an_undeclared_option_is_false_only_if_the_code_expects_that)
{
	struct opt_args args;
	int status = 0;
	pid_t child;

	args_init(&args, 1);
	cr_assert(!opt_flag(&args, &limit));
	cr_assert(!opt_flag(&args, IF_DECLARED(&undeclared)));

	child = fork();
	if (child == 0) {
		(void)signal(SIGABRT, SIG_DFL);
		(void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
		_exit(opt_flag(&args, &undeclared));
	}
	cr_assert_eq(waitpid(child, &status, 0), child);
	cr_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	opt_args_finish(&args);
}

Test(opt, a_fault_names_the_option)
{
	static const struct {
		const char *word;
		const char *fault;
	} cases[] = {
		{"--nope", "unknown option --nope"},
		{"--limi", "unknown option --limi; did you mean --limit?"},
		{"--outptu=json", "unknown option --outptu; did you mean --output?"},
		{"--recursive=yes", "--recursive takes no value"},
		{"--limit", "--limit needs N"},
		{"-o", "-o needs FORM"},
		{"-rf", "unknown option -rf"},
		{"-5", "write -- before"},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char word[32];
		char *words[] = {word, NULL};
		char fault[OPT_FAULT_SIZE] = "";
		struct opt_args args;

		(void)snprintf(word, sizeof word, "%s", cases[i].word);
		args_init(&args, 1);
		cr_assert_eq(take(&args, words, 1, fault), -1);
		cr_assert_not_null(strstr(fault, cases[i].fault), "%s", fault);
		cr_assert_eq(args.given_count, 0);
		opt_args_finish(&args);
	}
}
