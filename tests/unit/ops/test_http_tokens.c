/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_tokens.h"

#include "support/test.h"

#include <string.h>

#define A "0123456789abcdef"
#define B "fedcba9876543210"

static struct http_visitor visitor;

Test(http_tokens, a_token_is_known_only_as_a_whole_and_has_the_credentials_of_its_line)
{
	static const char text[] = "#" A "\n\n" A "\r\n \t" B "  /etc/b.cred \n" B "\n";
	static const char *const others[] = {"", "0123456789abcde", A "0", "#" A, "/etc/b.cred"};
	size_t i;

	cr_assert_eq(blx__http_token_find(text, A, &visitor), 0);
	cr_assert(visitor.is_known);
	cr_assert_str_eq(visitor.credentials, "");
	cr_assert_eq(blx__http_token_find(text, B, &visitor), 0);
	cr_assert(visitor.is_known);
	cr_assert_str_eq(visitor.credentials, "/etc/b.cred");
	for (i = 0; i < sizeof others / sizeof others[0]; i++) {
		cr_assert_eq(blx__http_token_find(text, others[i], &visitor), 0);
		cr_assert(!visitor.is_known, "%s", others[i]);
	}
}

Test(http_tokens, a_malformed_line_makes_all_tokens_unknown)
{
	static const char *const texts[] = {A "\nshort\n", A "\n" B, A "\n" B " b.cred\n",
		A "\n" B " /a /b\n", A "\n /etc/the-token-is-missing.cred\n"};
	size_t i;

	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_eq(blx__http_token_find(texts[i], A, &visitor), 2, "%s", texts[i]);
		cr_assert(!visitor.is_known);
	}
}
