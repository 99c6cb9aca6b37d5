/* SPDX-License-Identifier: Apache-2.0 */
#include "opt.h"

#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct opt own[] = {
	{"recursive", 'r', NULL, ""},
	{"limit", 0, "N", ""},
	{0},
};

static const struct opt common[] = {
	{"output", 'o', "FORM", ""},
	{0},
};

static const struct opt *const tables[] = {own, common, NULL};

/* Takes one option from the words given; returns how many words it took, or -1. */
static int take(struct opt_args *args, char **words, int count, char *fault)
{
	int i = 0;

	return opt_take(args, count, words, &i, tables, fault) == 0 ? i : -1;
}

Test(opt, a_value_is_taken_from_the_same_word_or_from_the_next)
{
	char *joined[] = {(char[]){"--limit=5"}, NULL};
	char *apart[] = {(char[]){"--limit"}, (char[]){"6"}, NULL};
	char *letter[] = {(char[]){"-ojson"}, NULL};
	char fault[OPT_FAULT_SIZE];
	struct opt_args args;

	cr_assert_eq(opt_args_init(&args, 4), 0);

	cr_assert_eq(take(&args, joined, 1, fault), 1);
	cr_assert_str_eq(opt_text(&args, "limit"), "5");
	cr_assert_eq(take(&args, apart, 2, fault), 2);
	cr_assert_str_eq(opt_text(&args, "limit"), "6", "the last one counts");
	cr_assert_eq(take(&args, letter, 1, fault), 1);
	cr_assert_str_eq(opt_text(&args, "output"), "json");

	opt_args_finish(&args);
}

Test(opt, an_empty_value_is_a_value)
{
	char *words[] = {(char[]){"--limit="}, NULL};
	char fault[OPT_FAULT_SIZE];
	struct opt_args args;

	cr_assert_eq(opt_args_init(&args, 1), 0);

	cr_assert_eq(take(&args, words, 1, fault), 1);
	cr_assert_str_eq(opt_text(&args, "limit"), "");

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
		cr_assert_eq(opt_args_init(&args, 1), 0);
		cr_assert_eq(take(&args, words, 1, fault), -1);
		cr_assert_not_null(strstr(fault, cases[i].fault), "%s", fault);
		cr_assert_eq(args.given_count, 0);
		opt_args_finish(&args);
	}
}
