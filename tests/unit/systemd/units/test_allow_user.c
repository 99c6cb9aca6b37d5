/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_user.h"

#include "store/record/service/run_user.h"
#include "support/test.h"
#include "systemd/units/account.h"

#include <string.h>

static struct blx__allow_rules rules;
static blx_error told;

static void on_problem(void *data, size_t line, bool is_error, const char *message)
{
}

static int parse(const char *text)
{
	blx__allow_rules_finish(&rules);
	return blx__allow_rules_parse(text, strlen(text), "list", on_problem, NULL, &rules, &told);
}

static void end(void)
{
	blx__allow_rules_finish(&rules);
}

static bool may_run(const char *program, const char *unit, const char *user)
{
	const struct blx__allow_rule *rule =
		blx__allow_rules_find(&rules, BLX__ALLOW_COMMAND, program, unit);

	return rule != NULL && blx__allow_rule_allows_user(rule, user);
}

static enum blx__grant grant(const char *unit, const char *user)
{
	return blx__allow_rules_grant(&rules, BLX__ALLOW_PROGRAM, unit, user);
}

Test(allow_user, the_first_line_of_a_command_decides_its_users, .fini = end)
{
	char user[BLX__USER_NAME_SIZE];

	cr_assert_eq(parse("trust cluster\ncommand /py user=b,c unit=b-*\ncommand /py user=a\n"
			   "command /py\ncommand /sh\ncommand /zero user=0\n"),
		0, "%s", told.message);
	cr_assert(may_run("/py", "b-x.service", "b") && may_run("/py", "b-x.service", "c"));
	cr_assert_not(may_run("/py", "b-x.service", "a"), "team b must not become team a");
	cr_assert_not(may_run("/py", "a-x.service", "root"), "by a later line, or by trust");
	cr_assert(may_run("/sh", "a-x.service", "root") && may_run("/sh", "a-x.service", "a"));
	cr_assert(may_run("/zero", "a-x.service", "root") && may_run("/other", "a-x.service", "a"));
	blx__allow_rule_default_user(&rules.list[1], user);
	cr_assert_str_eq(user, "b");
}

Test(allow_user, a_delivered_program_is_root_only_by_name, .fini = end)
{
	cr_assert_eq(parse("unit *\ncommand /**\nprogram a-*\nprogram b-* user=b-*,*t\n"
			   "program b-db.service user=postgres\nprogram lb.service user=root\n"),
		0, "%s", told.message);
	cr_assert_eq(grant("a-x.service", "app"), BLX__GRANT_PATTERN);
	cr_assert_eq(grant("a-x.service", "root"), BLX__GRANT_NONE);
	cr_assert_eq(grant("b-x.service", "root"), BLX__GRANT_NONE);
	cr_assert_eq(grant("b-x.service", "app"), BLX__GRANT_NONE);
	cr_assert_eq(grant("b-db.service", "b-web"), BLX__GRANT_PATTERN);
	cr_assert_eq(grant("b-db.service", "postgres"), BLX__GRANT_NAMED);
	cr_assert_eq(grant("lb.service", "root"), BLX__GRANT_NAMED);
	cr_assert_eq(grant("other.service", "app"), BLX__GRANT_NONE);
	cr_assert_eq(blx__allow_rules_grant(&rules, BLX__ALLOW_EXEC, "a-x.service", "app"),
		BLX__GRANT_NONE);
}

Test(allow_user, a_line_restricts_a_list_that_trusts_the_cluster, .fini = end)
{
	cr_assert_eq(parse("trust cluster\nprogram a-* user=a\n"), 0);
	cr_assert_eq(grant("a-x.service", "root"), BLX__GRANT_NONE);
	cr_assert_eq(grant("b-x.service", "root"), BLX__GRANT_NAMED);
}

Test(allow_user, a_mistake_in_the_users_is_an_error, .fini = end)
{
	static const char *const lines[] = {"program", "program * user=", "program * user=a,",
		"program * user=,a", "program * user=a user=b", "program * unit=a*", "program * =a",
		"exec * user=[a]", "exec * app", "command /a user=a*", "data /a drbd=a,b"};

	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		cr_assert_eq(parse(lines[i]), BLX_EINVAL, "%s", lines[i]);
	}
	cr_assert_eq(parse("command /a user=a user=a"), BLX_EINVAL);
	cr_assert_not_null(strstr(told.message, "twice"), "%s", told.message);
	cr_assert_eq(parse("command /a unit=a* user=a unit=a*"), BLX_EINVAL);
	cr_assert_not_null(strstr(told.message, "twice"), "%s", told.message);
}

/* Returns the number of the line that hides the last one; 0: none. */
static size_t hider_of_last(const char *text)
{
	const struct blx__allow_rule *hider;

	cr_assert_eq(parse(text), 0, "%s", told.message);
	hider = blx__allow_rules_find_hider(&rules, rules.count - 1);
	return hider != NULL ? hider->line : 0;
}

Test(allow_user, a_line_whose_user_has_no_effect_is_found, .fini = end)
{
	cr_assert_eq(
		hider_of_last("# of node allow\ncommand /app/v1/serve unit=app.[0-9]*.service\n"
			      "command /app/*/serve user=app unit=app.[0-9]*.service\n"),
		2);
	cr_assert_eq(hider_of_last("command /app/*\ncommand /app/a user=a unit=a.service\n"), 1);
	cr_assert_eq(hider_of_last("command /a user=a\ncommand /a user=b\n"), 1);
	cr_assert_eq(
		hider_of_last("command /a user=a unit=a*\ncommand /a unit=a.[0-9]*.service\n"), 1);

	cr_assert_eq(hider_of_last("command /a user=b unit=b-*\ncommand /a user=a\n"), 0);
	cr_assert_eq(hider_of_last("command /app/a user=root\ncommand /app/* user=a\n"), 0);
	cr_assert_eq(
		hider_of_last("command /a unit=a.service\ncommand /a user=b unit=b.service\n"), 0);
	cr_assert_eq(hider_of_last("command /app/*\ncommand /app/*/a user=a\n"), 0);
	cr_assert_eq(hider_of_last("command /a user=a\ncommand /a user=a\n"), 0);
	cr_assert_eq(hider_of_last("trust cluster\ncommand /a user=a\n"), 0);
}

/* Files on disks have these names and ids. */
Test(allow_user, the_name_and_the_id_of_a_user_never_change)
{
	char user[BLX__RUN_USER_SIZE];

	cr_assert_eq(blx__user_id("123456789"), 2001000000 + 0xe3069283 % 146000000);
	blx__user_of_program("app", user);
	cr_assert_str_eq(user, "blx-app");
	blx__user_of_program("a-name-that-has-27-bytes-ok", user);
	cr_assert_str_eq(user, "blx-a-name-that-has-27-bytes-ok");
	blx__user_of_program("a-name-that-has-28-bytes-too", user);
	cr_assert_str_eq(user, "blx-a-name-that-has-28-8f27e26e");
	blx__user_of_program("shop.eu", user);
	cr_assert_str_eq(user, "blx-shop-760cbb2a");
}

Test(allow_user, a_definition_names_no_id_and_no_local_group)
{
	static const char *const names[] = {"0", "1000", "-a", "a b", "a:b", "a.b", "a,b", "*",
		"a-name-that-has-thirty-two-bytes"};
	struct blx__account account;

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		cr_assert_not(blx__rule_user.ok(names[i]), "%s", names[i]);
	}
	blx__account_find("root", &account);
	cr_assert_eq(account.state, BLX__ACCOUNT_LOCAL);
	blx__account_find("disk", &account);
	cr_assert_eq(account.state, BLX__ACCOUNT_GROUP_TAKEN);
	cr_assert(blx__uid_map_has("         0          0 4294967295\n", blx__user_id("app")));
	cr_assert_not(blx__uid_map_has("0 100000 1000\n1000 1000 64536\n", blx__user_id("app")));
	cr_assert(blx__uid_map_has("0 100000 1000\n1000 1000 64536\n", 65535));
}
