/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_rules.h"

#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct blx__allow_rules rules;
static blx_error told;
static char problems[128]; /* a letter and the line of each */

static void on_problem(void *data, size_t line, bool is_error, const char *message)
{
	size_t len = strlen(problems);

	(void)snprintf(problems + len, sizeof problems - len, "%c%zu", is_error ? 'E' : 'W', line);
}

static int parse(const char *text)
{
	blx__allow_rules_finish(&rules);
	problems[0] = '\0';
	return blx__allow_rules_parse(text, strlen(text), "list", on_problem, NULL, &rules, &told);
}

static void end(void)
{
	blx__allow_rules_finish(&rules);
}

static bool allows(enum blx__allow_kind kind, const char *name, const char *wanted_by)
{
	return blx__allow_rules_find(&rules, kind, name, wanted_by) != NULL;
}

static const char *user_of(const char *program, const char *unit)
{
	const struct blx__allow_rule *rule =
		blx__allow_rules_find(&rules, BLX__ALLOW_COMMAND, program, unit);

	return rule != NULL ? rule->user : "(forbidden)";
}

Test(allow_rules, a_line_with_a_unit_counts_only_for_such_units, .fini = end)
{
	cr_assert_eq(parse("command /opt/tool user=a unit=a-*.service\n"
			   "command /opt/tool unit=b-*.service user=b\n"
			   "command /opt/b/* user=b unit=b-*.service\n"
			   "address 10.0.0.48/28 unit=b-lb.service\nuser 1000 unit=b-*\n"
			   "env B_* unit=b-*\nenv PATH unit=b-*\ncredential pw unit=b-*\n"),
		0, "%s", told.message);
	cr_assert_str_eq(user_of("/opt/tool", "a-x.service"), "a");
	cr_assert_str_eq(user_of("/opt/tool", "b-x.service"), "b");
	cr_assert_str_eq(user_of("/opt/tool", "c.service"), "(forbidden)");
	cr_assert_str_eq(user_of("/opt/b/serve", "a-x.service"), "(forbidden)");
	for (int is_b = 0; is_b <= 1; is_b++) {
		const char *unit = is_b ? "b-lb.service" : "a-lb.service";

		cr_assert_eq(allows(BLX__ALLOW_ADDRESS, "10.0.0.50/24", unit), is_b);
		cr_assert_eq(allows(BLX__ALLOW_USER, "1000", unit), is_b);
		cr_assert_eq(allows(BLX__ALLOW_ENV, "B_X", unit), is_b);
		cr_assert_eq(allows(BLX__ALLOW_ENV, "PATH", unit), is_b);
		cr_assert_eq(allows(BLX__ALLOW_CREDENTIAL, "pw", unit), is_b);
	}
}

Test(allow_rules, data_needs_a_line_with_its_path_and_its_resource, .fini = end)
{
	cr_assert_eq(parse("data /srv/* unit=a-*\ndata /srv/db drbd=r0\n"), 0, "%s", told.message);
	cr_assert_not_null(blx__allow_rules_find_data(&rules, "/srv/x", "", "a-x.service"));
	cr_assert_null(blx__allow_rules_find_data(&rules, "/srv/x", NULL, "b.service"));
	cr_assert_null(blx__allow_rules_find_data(&rules, "/srv/x/y", NULL, "a-x.service"));
	cr_assert_null(blx__allow_rules_find_data(&rules, "/srv/..", NULL, "a-x.service"));
	cr_assert_null(
		blx__allow_rules_find_data(&rules, "/srv/x\n\nhome.mount", NULL, "a-x.service"));
	cr_assert_not_null(blx__allow_rules_find_data(&rules, "/srv/db", "r0", "a-x.service"));
	cr_assert_null(blx__allow_rules_find_data(&rules, "/srv/db", "r1", "a-x.service"));
	cr_assert_null(blx__allow_rules_find_data(&rules, "/srv/db", NULL, "b.service"));
}

Test(allow_rules, a_copy_needs_a_line_that_says_so, .fini = end)
{
	cr_assert_eq(parse("data /srv/*\ndata /srv/a copy=yes unit=a*\ndata /srv/b copy=no\n"), 0);
	cr_assert_not_null(blx__allow_rules_find_copy(&rules, "/srv/a", "a.service"));
	cr_assert_null(blx__allow_rules_find_copy(&rules, "/srv/a", "b.service"));
	cr_assert_null(blx__allow_rules_find_copy(&rules, "/srv/b", "a.service"));
	cr_assert_null(blx__allow_rules_find_copy(&rules, "/srv/c", "a.service"));
	cr_assert_eq(parse("data /srv/a copy=yes"), 0);
	cr_assert_not_null(blx__allow_rules_find_data(&rules, "/srv/a", NULL, "a.service"));
}

Test(allow_rules, a_unit_with_a_service_is_only_for_such_services, .fini = end)
{
	cr_assert_eq(parse("unit b-*.service service=b-*\nunit pg.service service=b-db\n"), 0);
	cr_assert(allows(BLX__ALLOW_UNIT, "b-web.1.service", "b-web.1"));
	cr_assert(allows(BLX__ALLOW_UNIT, "pg.service", "b-db"));
	cr_assert_not(allows(BLX__ALLOW_UNIT, "b-free.service", "a-peek"));
	cr_assert(allows(BLX__ALLOW_UNIT, "b-free.service", NULL), "as for a watch or a stop");
}

Test(allow_rules, a_line_without_a_scope_counts_for_all, .fini = end)
{
	cr_assert_eq(parse("unit=a.service\ncommand /opt/unit=x\nenv *\nenv LD_*\n"), 0);
	cr_assert_str_eq(user_of("/opt/unit=x", "any.service"), "");
	cr_assert(allows(BLX__ALLOW_ENV, "A", "any.service"));
	cr_assert_not(allows(BLX__ALLOW_ENV, "LD_PRELOAD", "any.service"));
}

/* A scope that were ignored would open the line to all units. */
Test(allow_rules, a_mistake_in_an_option_is_an_error, .fini = end)
{
	static const char *const lines[] = {"env A unit=", "env A unit", "env A unit=a* unit=b*",
		"env A unit = a*", "env A user=a", "env A service=a", "unit a* unit=a*",
		"a* service=a", "env A unit=\"a*\"", "env A unit=a*,b*", "command /a user=a user=b",
		"command /a copy=yes", "env A copy=yes", "data /a copy",
		"data /a copy=", "data /a copy=ye", "data /a copy=no copy=yes",
		"data /a copy=yes owners=", "data /a copy=yes owners=uids", "data /a owners=names",
		"data /a copy=yes owners=names owners=names", "data /a drbd=r0 owners=numbers",
		"data /a drbd=r0 copy=yes", "data /a copy=yes drbd=r0"};

	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		cr_assert_eq(parse(lines[i]), BLX_EINVAL, "%s", lines[i]);
		cr_assert_eq(rules.count, 0);
	}
	cr_assert_eq(parse("command /opt/a units=a*"), BLX_EINVAL);
	cr_assert_not_null(
		strstr(told.message, "\"units\"; did you mean unit?"), "%s", told.message);
}

Test(allow_rules, each_wrong_line_is_told, .fini = end)
{
	cr_assert_eq(
		parse("unit web\nunti a.service\n*\nenv A unit=web\ncommand sh\n"), BLX_EINVAL);
	cr_assert_str_eq(problems, "W1E2W4E5");
	cr_assert_not_null(strstr(told.message, "list:2: "), "%s", told.message);
}

Test(allow_rules, trust_allows_all_that_a_line_could, .fini = end)
{
	cr_assert_eq(parse("trust cluster\ncommand /opt/db user=db\n"), 0, "%s", told.message);
	cr_assert_str_eq(problems, "");
	cr_assert(allows(BLX__ALLOW_UNIT, "web.service", "web"));
	cr_assert(allows(BLX__ALLOW_USER, "1000", "web.service"));
	cr_assert(allows(BLX__ALLOW_ADDRESS, "fd00::5/64", "web.service"));
	cr_assert(allows(BLX__ALLOW_ENV, "LD_LIBRARY_PATH", "web.service"));
	cr_assert(allows(BLX__ALLOW_CREDENTIAL, "password", "web.service"));
	cr_assert_not_null(blx__allow_rules_find_data(&rules, "/srv/a/b", "r0", "web.service"));
	cr_assert_not_null(blx__allow_rules_find_copy(&rules, "/srv/a/b", "web.service"));
	cr_assert_str_eq(user_of("/opt/a/b/serve", "web.service"), "");
	cr_assert_str_eq(user_of("/opt/db", "db.service"), "db", "a line still decides the user");

	cr_assert_str_eq(user_of("/opt/x/../db", "db.service"), "(forbidden)");
	cr_assert_str_eq(user_of("db", "db.service"), "(forbidden)");
	cr_assert_null(blx__allow_rules_find_data(&rules, "/", NULL, "web.service"));
	cr_assert_null(blx__allow_rules_find_data(&rules, "/srv/a\nb", NULL, "web.service"));
}

Test(allow_rules, trust_has_one_spelling, .fini = end)
{
	cr_assert_eq(parse("trust\ntrust all\ntrust cluster unit=a.service\ntrust cluster no\n"
			   "trust *\n"),
		BLX_EINVAL);
	cr_assert_str_eq(problems, "E1E2E3E4E5");
	cr_assert_not_null(strstr(told.message, "\"trust cluster\""), "%s", told.message);
}
