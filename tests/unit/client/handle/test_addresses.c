/* SPDX-License-Identifier: Apache-2.0 */
/* Where a handle connects to, and what it says if it cannot. */
#include "client/handle/addresses.h"
#include "client/handle/reasons.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct blx__addresses addresses;

static int take(const char *text)
{
	return blx__addresses_init(&addresses, text, NULL);
}

/* All addresses from the current one on, with spaces between them. */
static const char *one_round(void)
{
	static char text[256];
	unsigned i;

	text[0] = '\0';
	for (i = 0; i < addresses.count; i++) {
		(void)strcat(strcat(text, i > 0 ? " " : ""), blx__addresses_current(&addresses));
		blx__addresses_next(&addresses);
	}
	return text;
}

static struct blx__hosts hosts_of(const char *first, const char *second)
{
	struct blx__hosts hosts = {.count = 2};

	(void)strcpy(hosts.list[0].address, first);
	(void)strcpy(hosts.list[1].address, second);
	return hosts;
}

static void end(void)
{
	blx__addresses_finish(&addresses);
}

Test(addresses, are_of_one_kind, .fini = end)
{
	cr_assert_eq(take("unix:/a,tls://h:1"), BLX_EINVAL);
	cr_assert_eq(take("tls://h:1,unix:/a"), BLX_EINVAL);
	cr_assert_eq(take("tls://h"), BLX_EINVAL);
	cr_assert_eq(take("tls://h:1,"), BLX_EINVAL);
	cr_assert_eq(take("tls://unix:/a"), BLX_EINVAL);
	cr_assert_eq(take(""), BLX_EINVAL);
	cr_assert_eq(take("tls://h:1,tls://[::1]:2"), 0);
	cr_assert(addresses.is_encrypted);
	cr_assert_str_eq(one_round(), "h:1 [::1]:2");
}

Test(addresses, known_members_follow_those_that_were_given, .fini = end)
{
	struct blx__hosts hosts = hosts_of("a:1", "h:1");

	cr_assert_eq(take("tls://h:1"), 0);
	cr_assert_eq(blx__addresses_know(&addresses, &hosts), 0);
	cr_assert_str_eq(one_round(), "h:1 a:1");

	hosts = hosts_of("b:1", "c:1");
	cr_assert_eq(blx__addresses_know(&addresses, &hosts), 0);
	cr_assert_str_eq(one_round(), "h:1 b:1 c:1");
}

Test(addresses, the_current_one_stays_when_members_change, .fini = end)
{
	struct blx__hosts hosts = hosts_of("a:1", "b:1");

	cr_assert_eq(take(NULL), 0);
	cr_assert_eq(addresses.count, 0);
	cr_assert_eq(blx__addresses_know(&addresses, &hosts), 0);
	blx__addresses_next(&addresses);
	hosts = hosts_of("c:1", "d:1");
	cr_assert_eq(blx__addresses_know(&addresses, &hosts), 0);
	cr_assert_str_eq(one_round(), "b:1 c:1 d:1");

	blx__addresses_next(&addresses);
	cr_assert_eq(blx__addresses_know(&addresses, &hosts), 0);
	cr_assert_str_eq(one_round(), "c:1 d:1", "nobody is connected to it any more");
}

/* ---- reasons ---------------------------------------------------------------------------- */

static blx_error why_of(const blx_error *reasons, unsigned count)
{
	blx_error why = BLX_ERROR_INIT;
	unsigned i;

	for (i = 0; i < count; i++) {
		blx__reasons_add(&why, &reasons[i], i, count);
	}
	return why;
}

static blx_error reason(int code, char fill, size_t len)
{
	blx_error error = BLX_ERROR_INIT;

	error.code = code;
	memset(error.message, fill, len);
	return error;
}

Test(reasons, each_of_the_first_addresses_has_a_part)
{
	blx_error reasons[6];
	blx_error why;
	unsigned i;

	for (i = 0; i < 6; i++) {
		reasons[i] = reason(BLX_ECONNECT, (char)('a' + i), 200);
	}
	why = why_of(reasons, 6);
	cr_assert_eq(why.code, BLX_ECONNECT);
	cr_assert_not_null(strstr(why.message, "a; b"));
	cr_assert_not_null(strstr(why.message, "c; d"));
	cr_assert_null(strchr(why.message, 'e'));
}

Test(reasons, a_refusal_is_whole_and_says_more_than_silence)
{
	blx_error reasons[] = {reason(BLX_ECONNECT, 'a', 100), reason(BLX_EPERM, 'b', 200),
		reason(BLX_EPERM, 'c', 200), reason(BLX_ECONNECT, 'd', 100)};
	blx_error why = why_of(reasons, 4);

	cr_assert_eq(why.code, BLX_EPERM);
	cr_assert_str_eq(why.message, reasons[1].message);
}
