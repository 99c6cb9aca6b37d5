/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/structs.h"
#include "store/record/service/unit_strings.h"
#include "support/test.h"

#include <string.h>

static blx_error error = BLX_ERROR_INIT;

static const char *refusal(const char *string)
{
	return blx__unit_string_check("it", string, &error) == BLX_EINVAL ? error.message : "";
}

Test(unit_strings, noncharacters_are_refused_by_name)
{
	cr_assert_not_null(strstr(refusal("a\xef\xb7\x90"), "U+FDD0"));
	cr_assert_not_null(strstr(refusal("\xef\xb7\xaf"), "U+FDEF"));
	cr_assert_not_null(strstr(refusal("\xef\xbf\xbe"), "U+FFFE"));
	cr_assert_not_null(strstr(refusal("\xef\xbf\xbf"), "U+FFFF"));
	cr_assert_not_null(strstr(refusal("\xf0\x9f\xbf\xbe"), "U+1FFFE"));
	cr_assert_not_null(strstr(refusal("\xf4\x8f\xbf\xbf"), "U+10FFFF"));
}

Test(unit_strings, their_neighbours_are_accepted)
{
	cr_assert_str_eq(refusal(""), "");
	cr_assert_str_eq(
		refusal("\t\n$;\xc3\xa4\xef\xb7\x8f\xef\xb7\xb0\xef\xbf\xbd\xef\xbb\xbf"), "");
	cr_assert_str_eq(refusal("\xf0\x9f\x98\x80\xf4\x8f\xbf\xbd"), "");
}

Test(unit_strings, malformed_bytes_are_refused)
{
	static const char *const bad[] = {
		"\x80", "\xc3", "\xc0\x80", "\xe2\x82", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xff"};

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		cr_assert_not_null(strstr(refusal(bad[i]), "is not UTF-8"), "%zu", i);
	}
}

Test(unit_strings, the_message_names_the_field)
{
	static struct blx__service service = {.command_count = 2, .command = "/bin/x\0y"};

	cr_assert_eq(blx__unit_strings_check("web", &service, &error), 0);
	memcpy(service.env, "A\0b\0C\0\xef\xbf\xbe", 10);
	cr_assert_eq(blx__unit_strings_check("web", &service, &error), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "service web: env: C has"));
	service.check.command_count = 1;
	memcpy(service.check.command, "/\xef\xbf\xbe", 5);
	cr_assert_eq(blx__unit_strings_check("web", &service, &error), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "check: command: word 1 has"));
	memcpy(service.command + sizeof "/bin/x", "\xef\xbf\xbe", 4);
	cr_assert_eq(blx__unit_strings_check("web", &service, &error), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "web: command: word 2 has"));
}
