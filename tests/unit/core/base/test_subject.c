/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/mem.h"
#include "core/base/subject.h"
#include "support/test.h"

#include <string.h>

static const struct blx__subject user = {
	.kind = BLX__SUBJECT_USER, .is_admin = true, .uid = 1000, .member = "n1", .pid = 4321};
static const struct blx__subject client = {.kind = BLX__SUBJECT_CLIENT,
	.needs_rules = true,
	.name = "alice",
	.member = "n2",
	.address = "192.0.2.7:40000"};

static struct blx__subject there_and_back(const struct blx__subject *subject)
{
	struct blx__buf buf;
	struct blx__reader reader;
	struct blx__subject back;

	blx__buf_init(&buf);
	blx__subject_put(&buf, subject);
	reader = blx__reader_of(buf.data, buf.len);
	back = blx__subject_get(&reader);
	cr_assert(blx__reader_done(&reader));
	blx__buf_finish(&buf);
	return back;
}

Test(subject, keeps_all_fields)
{
	struct blx__subject back = there_and_back(&user);

	cr_assert(blx__subject_identical(&back, &user));
	back = there_and_back(&client);
	cr_assert(blx__subject_identical(&back, &client));
	cr_assert_str_eq(back.name, "alice");
	cr_assert_str_eq(back.address, "192.0.2.7:40000");
}

Test(subject, has_a_text_for_rules_and_people)
{
	char text[BLX__SUBJECT_TEXT_SIZE];

	cr_assert_str_eq(blx__subject_text(&user, text), "uid:1000");
	cr_assert_str_eq(blx__subject_text(&client, text), "client:alice");
	cr_assert_str_eq(
		blx__subject_text(
			&(struct blx__subject){.kind = BLX__SUBJECT_MEMBER, .name = "n1"}, text),
		"member:n1");
	cr_assert_str_eq(
		blx__subject_text(&(struct blx__subject){.kind = BLX__SUBJECT_SYSTEM}, text),
		"system");
	cr_assert_str_eq(blx__subject_text(&(struct blx__subject){0}, text), "unknown");
}

Test(subject, text_can_be_read_again)
{
	static const char *const good[] = {"system", "uid:0", "uid:9", "uid:10", "uid:1000",
		"uid:4294967294", "client:alice", "client:a:b", "member:n1"};
	static const char *const bad[] = {"", "alice", "uid:", "uid:x", "uid:-1", "uid:1x",
		"uid:4294967295", "gid:1", "client:"};
	char text[BLX__SUBJECT_TEXT_SIZE];
	struct blx__subject subject;
	size_t i;

	for (i = 0; i < sizeof good / sizeof good[0]; i++) {
		cr_assert(blx__subject_parse(good[i], &subject), "%s", good[i]);
		cr_assert_str_eq(blx__subject_text(&subject, text), good[i]);
		cr_assert_eq(subject.is_admin, strcmp(good[i], "uid:0") == 0);
	}
	for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		cr_assert(!blx__subject_parse(bad[i], &subject), "%s", bad[i]);
	}
}

Test(subject, says_where_it_asks_from)
{
	char text[BLX__SUBJECT_ORIGIN_SIZE];

	cr_assert_str_eq(blx__subject_origin(&user, text), "n1 pid 4321");
	cr_assert_str_eq(blx__subject_origin(&client, text), "n2 192.0.2.7:40000");
	cr_assert_str_eq(blx__subject_origin(&(struct blx__subject){.member = "n3"}, text), "n3");
}

Test(subject, a_user_is_the_same_on_every_member)
{
	struct blx__subject elsewhere = user;

	strcpy(elsewhere.member, "n2");
	elsewhere.is_admin = false;
	cr_assert(blx__subject_equal(&user, &elsewhere));
	cr_assert(!blx__subject_identical(&user, &elsewhere));
	elsewhere.uid++;
	cr_assert(!blx__subject_equal(&user, &elsewhere));
	cr_assert(!blx__subject_equal(&user, &client));
}

Test(subject, malformed_bytes_are_refused)
{
	static const struct {
		const char *bytes;
		size_t len;
	} bad[] = {
		{"\5\0\0\0\0\0\0", 7},                      /* unknown kind */
		{"\2\20\0\0\0\0\0", 7},                     /* unknown flag */
		{"\2\0\xff\xff\xff\xff\xff\1\0\0\0\0", 12}, /* uid too great */
		{"\2\0\0\0\0\xff\xff\xff\xff\xff\1\0", 12}, /* pid too great */
		{"\3\0\0\3a\0b\0\0\0", 10},                 /* NUL in the name */
		{"\3\0\0\100", 4},                          /* name too long */
		{"\3\0\0\0\0\0\70", 7},                     /* address too long */
		{"\3\0", 2},
	};
	size_t i;

	for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		struct blx__reader reader = blx__reader_of(bad[i].bytes, bad[i].len);

		(void)blx__subject_get(&reader);
		cr_assert(!blx__reader_ok(&reader), "%zu", i);
	}
}
