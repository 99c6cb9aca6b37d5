/* SPDX-License-Identifier: Apache-2.0 */
#include "support/seeded.h"
#include "support/test.h"

#include <blixard/parse.h>
#include <ctype.h>
#include <string.h>

static const char *const states[] = {
	"Running", "Stopped", "Stopping", "RollingBack", "bin-pack", NULL};

static blx_error error = BLX_ERROR_INIT;

/* Returns the word in random case, with blanks around it. */
static const char *respell(struct blx__rng *rng, const char *word, char ret_text[32])
{
	static const char *const blanks[] = {"", " ", "\t", "\r\n", "\xc2\xa0"};

	(void)snprintf(
		ret_text, 32, "%s%s%s", SEEDED_PICK(rng, blanks), word, SEEDED_PICK(rng, blanks));
	for (char *at = ret_text; *at != '\0'; at++) {
		if (*at >= 'A' && *at <= 'z') {
			*at = (char)(blx__rng_below(rng, 2) == 0 ? toupper(*at) : tolower(*at));
		}
	}
	return ret_text;
}

Test(typed, case_and_blanks_change_no_boolean_and_no_name)
{
	static const char *const words[][2] = {
		{"false", "true"}, {"no", "yes"}, {"off", "on"}, {"0", "1"}};
	struct blx__rng rng = seeded_rng();
	char text[32];

	for (size_t i = 0; i < 2000; i++) {
		size_t index = SIZE_MAX;
		int value = -1;

		cr_assert_eq(blx_parse_bool(respell(&rng, SEEDED_PICK(&rng, words)[i % 2], text),
				     &value, NULL),
			0);
		cr_assert_eq(value, (int)(i % 2), "%s", text);
		cr_assert_eq(
			blx_parse_name(respell(&rng, states[i % 5], text), states, &index, NULL),
			0);
		cr_assert_eq(index, i % 5, "%s", text);
	}
}

Test(typed, separators_do_not_count_and_an_exact_name_wins)
{
	static const char *const alike[] = {"a-b", "ab", NULL};
	size_t index = 0;

	cr_assert(blx_parse_name("rolling-back", states, &index, NULL) == 0 && index == 3);
	cr_assert(blx_parse_name("BIN_PACK", states, &index, NULL) == 0 && index == 4);
	cr_assert(blx_parse_name("ab", alike, &index, NULL) == 0 && index == 1);
}

Test(typed, another_word_is_refused_with_advice)
{
	char long_word[400];
	size_t index = 7;
	int value = 7;

	cr_assert_eq(blx_parse_name("runing", states, &index, &error), BLX_EINVAL);
	cr_assert_str_eq(error.message, "\"runing\": unknown name; did you mean Running?");
	cr_assert_eq(blx_parse_name("", states, &index, &error), BLX_EINVAL);
	cr_assert_str_eq(
		error.message, "\"\": must be Running, Stopped, Stopping, RollingBack or bin-pack");
	cr_assert_eq(blx_parse_bool("2", &value, &error), BLX_EINVAL);
	cr_assert_eq(blx_parse_bool("", &value, &error), BLX_EINVAL);
	memset(long_word, 'x', sizeof long_word);
	long_word[sizeof long_word - 1] = '\0';
	cr_assert_eq(blx_parse_name(long_word, states, &index, &error), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "...\": must be Running"), "%s", error.message);
	cr_assert(index == 7 && value == 7);
}
