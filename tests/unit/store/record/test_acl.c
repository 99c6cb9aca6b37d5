/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/acl.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct blx__acl_rule rule;
static blx_error error;

static int parse(const char *text)
{
	blx_error_init(&error);
	return blx__acl_parse(text, strlen(text), &rule, &error);
}

Test(acl, rule_says_who_may_do_what_where)
{
	cr_assert_eq(parse("{\"subject\":\"client:alice\",\"pattern\":\"/app/**\","
			   "\"rights\":[\"read\",\"write\"]}"),
		0, "%s", error.message);
	cr_assert_str_eq(rule.subject, "client:alice");
	cr_assert_eq(rule.rights, BLX__RIGHT_READ | BLX__RIGHT_WRITE);
	cr_assert_not(rule.deny);
	cr_assert(blx__pattern_matches(&rule.pattern, (const uint8_t *)"app\0x", 5));

	cr_assert_eq(parse("{\"subject\":\"*\",\"pattern\":\"/s\",\"rights\":[\"admin\"],"
			   "\"deny\":true}"),
		0);
	cr_assert(rule.deny);
}

Test(acl, rule_is_about_one_subject_or_all_of_a_kind)
{
	static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
	static const struct blx__subject user = {.kind = BLX__SUBJECT_USER, .uid = 10};

	cr_assert(blx__acl_is_about("client:alice", &alice));
	cr_assert(blx__acl_is_about("client:*", &alice));
	cr_assert(blx__acl_is_about("*", &alice));
	cr_assert_not(blx__acl_is_about("client:alic", &alice));
	cr_assert_not(blx__acl_is_about("uid:*", &alice));
	cr_assert_not(blx__acl_is_about("uid:1", &user));
}

Test(acl, every_right_has_a_name)
{
	unsigned right;

	for (right = 1; right <= BLX__RIGHT_ADMIN; right *= 2) {
		cr_assert_eq(blx__right_of_name(blx__right_name((enum blx__right)right)), right);
	}
	cr_assert_eq(blx__right_of_name("none"), 0);
}

/* A rule that is not understood would leave a hole, or lock somebody out. */
Test(acl, mistakes_are_refused_and_named)
{
	static const struct {
		const char *text;
		const char *why;
	} bad[] = {
		{"{\"subject\":\"alice\",\"pattern\":\"/a\",\"rights\":[\"read\"]}", "subject"},
		{"{\"subject\":\"uid:01\",\"pattern\":\"/a\",\"rights\":[\"read\"]}", "subject"},
		{"{\"subject\":\"uid:4294967295\",\"pattern\":\"/a\",\"rights\":[\"read\"]}",
			"subject"},
		{"{\"subject\":\"uid:\",\"pattern\":\"/a\",\"rights\":[\"read\"]}", "subject"},
		{"{\"subject\":\"client:a*\",\"pattern\":\"/a\",\"rights\":[\"read\"]}", "subject"},
		{"{\"subject\":\"system\",\"pattern\":\"/a\",\"rights\":[\"read\"]}", "subject"},
		{"{\"pattern\":\"/a\",\"rights\":[\"read\"]}", "subject"},
		{"{\"subject\":\"*\",\"rights\":[\"read\"]}", "pattern"},
		{"{\"subject\":\"*\",\"pattern\":\"a\",\"rights\":[\"read\"]}", "a:"},
		{"{\"subject\":\"*\",\"pattern\":\"/a\",\"rights\":[]}", "rights"},
		{"{\"subject\":\"*\",\"pattern\":\"/a\"}", "rights"},
		{"{\"subject\":\"*\",\"pattern\":\"/a\",\"rights\":[\"reed\"]}", "reed"},
		{"{\"subject\":\"*\",\"pattern\":\"/a\",\"rights\":[\"read\"],\"denny\":true}",
			"denny"},
		{"none", "JSON"},
	};
	size_t i;

	for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		cr_assert_eq(parse(bad[i].text), BLX_EINVAL, "%s", bad[i].text);
		cr_assert_not_null(strstr(error.message, bad[i].why), "%s", error.message);
	}
}

static int put(const char *key, size_t len, const char *value)
{
	struct blx__txn_line line = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = len,
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};

	blx_error_init(&error);
	return blx__acl_put_check(&line, &error);
}

Test(acl, put_below_the_directory_must_be_a_rule)
{
	static const char good[] = "{\"subject\":\"*\",\"pattern\":\"/a\",\"rights\":[\"read\"]}";

	cr_assert_eq(put(":acl\0a", 6, good), 0);
	cr_assert_eq(put(":acl\0a", 6, "{}"), BLX_EINVAL);
	cr_assert_eq(put(":acl\0a\0b", 8, good), BLX_EINVAL);
	cr_assert_eq(put(":aclx", 5, "{}"), 0);
	cr_assert_eq(put(":acl", 4, "{}"), 0, "a directory may have a value");
}
