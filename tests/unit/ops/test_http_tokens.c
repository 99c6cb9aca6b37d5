/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_tokens.h"

#include "support/test.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define A "0123456789abcdef"
#define B "fedcba9876543210"

static struct http_visitor visitor;
static blx_error error = BLX_ERROR_INIT;

Test(http_tokens, a_token_is_known_only_as_a_whole_and_has_the_credentials_of_its_line)
{
	static const char text[] = "#" A "\n\n" A "\r\n \t" B "  /etc/b.cred \n" B "\n";
	static const char *const others[] = {"", "0123456789abcde", A "0", "#" A, "/etc/b.cred"};
	size_t i;

	cr_assert_eq(blx__http_token_find(text, "f", A, &visitor, &error), 0);
	cr_assert(visitor.is_known);
	cr_assert_str_eq(visitor.credentials, "");
	cr_assert_eq(blx__http_token_find(text, "f", B, &visitor, &error), 0);
	cr_assert(visitor.is_known);
	cr_assert_str_eq(visitor.credentials, "/etc/b.cred");
	for (i = 0; i < sizeof others / sizeof others[0]; i++) {
		cr_assert_eq(blx__http_token_find(text, "f", others[i], &visitor, &error), 0);
		cr_assert(!visitor.is_known, "%s", others[i]);
	}
}

Test(http_tokens, a_token_has_a_role_only_if_the_last_word_of_its_line_names_it)
{
	static const struct {
		const char *text;
		enum http_role role;
		const char *credentials;
	} cases[] = {
		{A " operate\n", HTTP_ROLE_OPERATE, ""},
		{A " # operate\n" B " operate\n", HTTP_ROLE_VIEW, ""},
		{A " /a inspect\n", HTTP_ROLE_INSPECT, "/a"},
		{A " /operate\n", HTTP_ROLE_VIEW, "/operate"},
		{A " /a operate\n", HTTP_ROLE_OPERATE, "/a"},
		{A "\n" A " operate\n", HTTP_ROLE_VIEW, ""},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(blx__http_token_find(cases[i].text, "f", A, &visitor, &error), 0);
		cr_assert(visitor.is_known && visitor.role == cases[i].role, "%s", cases[i].text);
		cr_assert_str_eq(visitor.credentials, cases[i].credentials);
	}
}

Test(http_tokens, a_malformed_line_makes_all_tokens_unknown)
{
	static const char *const texts[] = {A "\nshort\n", A "\n" B " b.cred\n",
		A "\n" B " /a /b\n", A "\n /etc/the-token-is-missing.cred\n",
		A "\n" B " operate /b\n", A "\n" B " /b operate /c\n",
		A "\n" B " inspect operate\n", A "\n" B " oper\n"};
	size_t i;

	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_eq(blx__http_token_find(texts[i], "f", A, &visitor, &error), BLX_EINVAL,
			"%s", texts[i]);
		cr_assert_eq(strncmp(error.message, "f:2: ", 5), 0, "%s", error.message);
		cr_assert_null(strstr(error.message, B));
		cr_assert(!visitor.is_known);
	}
}

Test(http_tokens, marks_quotes_and_comments_are_no_part_of_a_token)
{
	static const char text[] = "\xef\xbb\xbf\"" A "\" # all\r" B " '/my b.cred' # some";

	cr_assert_eq(blx__http_token_find(text, "f", A, &visitor, &error), 0);
	cr_assert(visitor.is_known && !visitor.is_unfinished && visitor.credentials[0] == '\0');
	cr_assert_eq(blx__http_token_find(text, "f", B, &visitor, &error), 0);
	cr_assert(visitor.is_known && visitor.is_unfinished);
	cr_assert_str_eq(visitor.credentials, "/my b.cred");
}

static int unfinished_fd = -1;

/* Stands in for the wait, during which the writer finishes the line. */
int __wrap_poll(struct pollfd *fds, nfds_t count, int timeout_ms); /* NOLINT: the linker's name */
int __real_poll(struct pollfd *fds, nfds_t count, int timeout_ms); /* NOLINT: likewise */
int __wrap_poll(struct pollfd *fds, nfds_t count, int timeout_ms)  /* NOLINT: likewise */
{
	if (count > 0 || unfinished_fd < 0) {
		return __real_poll(fds, count, timeout_ms);
	}
	cr_assert_eq(write(unfinished_fd, " /b.cred\n", 9), 9);
	return 0;
}

Test(http_tokens, a_last_line_without_its_end_counts_only_when_it_is_complete)
{
	char path[] = "/tmp/blx-tokens-XXXXXX";
	int fd = mkstemp(path);
	int rv;

	cr_assert_eq(write(fd, B, strlen(B)), (ssize_t)strlen(B));
	unfinished_fd = fd;
	rv = blx__http_token_check(path, "f", B, &visitor, &error);
	(void)unlink(path);
	(void)close(fd);

	cr_assert_eq(rv, 0, "%s", error.message);
	cr_assert(visitor.is_known);
	cr_assert_str_eq(visitor.credentials, "/b.cred");
}
