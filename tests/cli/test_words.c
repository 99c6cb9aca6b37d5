/* SPDX-License-Identifier: Apache-2.0 */
#include "words.h"

#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

Test(words, quotes_and_backslashes_work_as_in_sh)
{
	static const char *const cases[][2] = {{"", ""}, {" a \t b\r", "<a><b>"},
		{"a'b c'd \"\" ''", "<ab cd><><>"}, {"a\\ b \\'", "<a b><'>"},
		{"'\\' \"\\\"\\n\\\\\"", "<\\><\"\\n\\>"}, {"a#b '#' #c d", "<a#b><#>"},
		{"$a * ~", "<$a><*><~>"}, {"a b c d e", "<a><b><c><d><e>"}};
	size_t i;
	size_t k;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct words words;
		char got[64] = "";

		cr_assert_eq(words_split(cases[i][0], &words), 0);
		for (k = 0; words.at[k] != NULL; k++) {
			(void)snprintf(
				got + strlen(got), sizeof got - strlen(got), "<%s>", words.at[k]);
		}
		cr_assert_str_eq(got, cases[i][1]);
		cr_assert(k == words.count && words.quote == 0 && !words.is_escaped);
		words_finish(&words);
	}
}

Test(words, an_escaped_text_is_one_word_again_in_each_quote)
{
	static const char text[] = "#a b'c\"d\\e$f!g`\\";
	static const char *const quotes[] = {"", "'", "\""};
	size_t i;

	for (i = 0; i < 3; i++) {
		char *escaped = words_escape(text, quotes[i][0]);
		struct words words;
		char line[128];

		(void)snprintf(line, sizeof line, "%s%s", quotes[i], escaped);
		cr_assert_eq(words_split(line, &words), 0);
		cr_assert(words.count == 1 && words.is_in_word && words.quote == quotes[i][0]);
		cr_assert_str_eq(words.at[0], text);
		words_finish(&words);
		free(escaped);
	}
}
