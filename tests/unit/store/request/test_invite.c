/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "store/request/invite.h"

#include <blixard/error.h>
#include <stdio.h>
#include <string.h>

static struct blx__invite sample(void)
{
	struct blx__invite invite = {
		.cluster_id = "a cluster", .name = "n4", .role = 1, .hosts_count = 2};

	memcpy(invite.seed, "secret", 6);
	(void)strcpy(invite.hosts[0].address, "10.0.0.1:7400");
	invite.hosts[0].pins.count = 2;
	invite.hosts[0].pins.list[1].bytes[3] = 9;
	(void)strcpy(invite.hosts[1].address, "[::1]:7400");
	return invite;
}

Test(invite, the_text_has_everything)
{
	struct blx__invite invite = sample();
	struct blx__invite got;
	char text[BLX__INVITE_TEXT_SIZE];
	char spaced[BLX__INVITE_TEXT_SIZE + 32];

	cr_assert_eq(blx__invite_text(&invite, text), 0);
	cr_assert_eq(
		strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"),
		strlen(text), "it needs no quotes in a shell");
	(void)snprintf(spaced, sizeof spaced, " %s\r\n", text);
	cr_assert_eq(blx__invite_parse(spaced, &got), 0);
	(void)snprintf(spaced, sizeof spaced, "\xef\xbb\xbf# for n4\r'%s' # c", text);
	cr_assert_eq(blx__invite_parse(spaced, &got), 0);
	(void)snprintf(spaced, sizeof spaced, "%.60s\r\n  %s\xc2\xa0", text, text + 60);
	cr_assert(blx__invite_is_meant(spaced));
	cr_assert_eq(blx__invite_parse(spaced, &got), 0);
	cr_assert_arr_eq(got.cluster_id, invite.cluster_id, sizeof got.cluster_id);
	cr_assert_arr_eq(got.seed, invite.seed, sizeof got.seed);
	cr_assert_str_eq(got.name, "n4");
	cr_assert_eq(got.role, 1);
	cr_assert_eq(got.hosts_count, 2);
	cr_assert_str_eq(got.hosts[1].address, "[::1]:7400");
	cr_assert(blx__pins_equal(&got.hosts[0].pins, &invite.hosts[0].pins));
}

Test(invite, the_longest_has_space)
{
	struct blx__invite invite = sample();
	struct blx__invite got;
	char text[BLX__INVITE_TEXT_SIZE];
	unsigned i;

	invite.hosts_count = BLX__INVITE_HOSTS_MAX;
	memset(invite.name, 'n', sizeof invite.name - 1);
	for (i = 0; i < BLX__INVITE_HOSTS_MAX; i++) {
		memset(invite.hosts[i].address, 'a', sizeof invite.hosts[i].address - 1);
		invite.hosts[i].pins.count = BLX__PINS_MAX;
	}
	cr_assert_eq(blx__invite_text(&invite, text), 0);
	cr_assert_eq(blx__invite_parse(text, &got), 0);
}

Test(invite, a_text_that_was_cut_off_or_mistyped_is_no_token)
{
	struct blx__invite invite = sample();
	struct blx__invite got;
	char text[BLX__INVITE_TEXT_SIZE];
	size_t len;
	size_t i;

	cr_assert_eq(blx__invite_text(&invite, text), 0);
	len = strlen(text);
	for (i = 0; i < len; i++) {
		char kept = text[i];

		text[i] = '\0';
		cr_assert_eq(blx__invite_parse(text, &got), BLX_EINVAL, "%zu characters", i);
		text[i] = kept == 'x' ? 'y' : 'x';
		cr_assert_eq(blx__invite_parse(text, &got), BLX_EINVAL, "character %zu", i);
		text[i] = kept;
	}
	cr_assert_eq(blx__invite_parse("", &got), BLX_EINVAL);
	cr_assert_eq(blx__invite_parse("two words", &got), BLX_EINVAL);
}
