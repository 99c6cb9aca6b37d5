/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/file_form.h"

#include "support/test.h"

#include <string.h>

#define LONGEST "a123456789b123456789c123456789d1"

Test(file_form, a_form_is_written_in_one_way)
{
	static const char *const cases[][2] = {{"", ""}, {"mode=440", "mode=0440"},
		{"mode=0644,owner=www-data", "owner=www-data,mode=0644"},
		{"owner=0:33,template", "template,owner=0:33"},
		{"owner=" LONGEST ":" LONGEST, "owner=" LONGEST ":" LONGEST}};
	struct blx__file_form form;
	char text[BLX__FILE_FORM_SIZE];

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_null(blx__file_form_parse(cases[i][0], &form), "%s", cases[i][0]);
		blx__file_form_format(&form, text);
		cr_assert_str_eq(text, cases[i][1]);
	}
	cr_assert_eq(blx__file_form_mode(&form), 0400);
}

Test(file_form, no_mode_lets_anybody_execute_or_others_write)
{
	static const char *const modes[] = {"4755", "2640", "1644", "0700", "0410", "0660", "0602",
		"0040", "0000", "00644", "44", "0x1a0", "-644", " 644", "644 ", "0648", "u+r", ""};
	struct blx__file_form form = {.mode = 0};

	for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
		cr_assert_not_null(blx__file_form_set_mode(&form, modes[i]), "%s", modes[i]);
	}
	cr_assert_eq(form.mode, 0);
}

Test(file_form, mistakes_are_refused)
{
	static const char *const texts[] = {",", "owner", "owner=", "owner=a,", "owner=a,owner=b",
		"mode=0400,mode=0400", "owner=a:", "owner=:a", "owner=a:b:c", "owner=-1",
		"owner=4294967295", "owner=../a", "owner=a b", ("owner=" LONGEST "x"), "group=a",
		("owner=a:" LONGEST LONGEST LONGEST LONGEST)};
	struct blx__file_form form;

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_not_null(blx__file_form_parse(texts[i], &form), "%s", texts[i]);
	}
}
