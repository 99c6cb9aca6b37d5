/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "core/base/base64.h"

#include <string.h>

/* The examples of RFC 4648, 10, without their padding. */
static const char *const texts[] = {"", "Zg", "Zm8", "Zm9v", "Zm9vYg", "Zm9vYmE", "Zm9vYmFy"};

Test(base64, the_examples_of_the_standard_come_out)
{
	char text[16];
	char bytes[8];
	size_t len;

	for (len = 0; len <= 6; len++) {
		blx__base64_put("foobar", len, text);
		cr_assert_str_eq(text, texts[len]);
		cr_assert_eq(strlen(text), BLX__BASE64_LEN(len));
		cr_assert(blx__base64_get(text, len, bytes));
		cr_assert_eq(memcmp(bytes, "foobar", len), 0);
	}
}

Test(base64, it_is_that_for_addresses_and_file_names)
{
	char text[8];

	blx__base64_put("\xfb\xff\xff", 3, text);
	cr_assert_str_eq(text, "-___");
}

Test(base64, a_text_that_is_cut_off_or_has_other_characters_is_refused)
{
	char bytes[8];

	cr_assert_not(blx__base64_get("Zm9", 3, bytes));
	cr_assert_not(blx__base64_get("Zm=v", 3, bytes));
	cr_assert_not(blx__base64_get("Zm+v", 3, bytes));
	cr_assert_not(blx__base64_get("Zh", 1, bytes), "bits behind the end");
}
