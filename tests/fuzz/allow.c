/* SPDX-License-Identifier: Apache-2.0 */
/* A host's list of allowed units: the bytes of the file. */
#include "targets.h"

#include "systemd/units/allow_user.h"

#include <string.h>

static void on_problem(void *data, size_t line, bool is_error, const char *message)
{
	size_t *errors = data;

	FUZZ_HOLDS(strncmp(message, "list:", 5) == 0);
	*errors += is_error;
}

/* Only the length of a pattern is limited, and fnmatch() may take long for many stars. */
static bool is_cheap(const struct blx__allow_rules *rules)
{
	bool is = rules->count <= 16;

	for (size_t i = 0; is && i < rules->count; i++) {
		is = strlen(rules->list[i].pattern) + strlen(rules->list[i].scope) +
			     strlen(rules->list[i].user) <=
		     64;
	}
	return is;
}

static void check_rules(const struct blx__allow_rules *rules)
{
	static const char *const names[] = {
		"a.service", "/opt/a/run", "1000", "10.0.0.50/24", "PATH", "pw", "/srv/a"};

	for (size_t i = 0; i < rules->count; i++) {
		const struct blx__allow_rule *rule = &rules->list[i];
		struct blx__file_form form;

		FUZZ_ALWAYS(rule->pattern[0] != '\0');
		FUZZ_ALWAYS(rule->kind == BLX__ALLOW_CREDENTIAL
				    ? blx__file_form_parse(rule->user, &form) == NULL
				    : strcspn(rule->user, ",") < BLX__USER_NAME_SIZE);
		FUZZ_ALWAYS(rule->user[0] == '\0' || rule->kind == BLX__ALLOW_COMMAND ||
			    rule->kind == BLX__ALLOW_CREDENTIAL || rule->kind == BLX__ALLOW_DATA ||
			    rule->kind >= BLX__ALLOW_PROGRAM);
		FUZZ_ALWAYS(!rule->may_copy ||
			    (rule->kind == BLX__ALLOW_DATA && rule->user[0] == '\0'));
	}
	FUZZ_ALWAYS(blx__allow_rules_extend(rules, rules));
	for (int kind = 0; is_cheap(rules) && kind <= BLX__ALLOW_DATA; kind++) {
		const struct blx__allow_rule *rule =
			blx__allow_rules_find(rules, kind, names[kind], "a.service");

		FUZZ_ALWAYS(rule == NULL || rule->scope[0] == '\0' ||
			    blx__allow_matches(rule->scope, "a.service", 0));
		FUZZ_ALWAYS(rule == NULL || kind != BLX__ALLOW_ENV ||
			    strcmp(rule->pattern, "PATH") == 0);
		FUZZ_ALWAYS(blx__allow_rules_find(rules, BLX__ALLOW_COMMAND, "/opt/../bin/sh",
				    "a.service") == NULL);
		rule = blx__allow_rules_find_data(rules, "/srv/a", "r0", "a.service");
		FUZZ_ALWAYS(rule == NULL || strcmp(rule->user, "r0") == 0);
		rule = blx__allow_rules_find_copy(rules, "/srv/a", "a.service");
		FUZZ_ALWAYS(rule == NULL || rule->may_copy);
		FUZZ_ALWAYS(
			blx__allow_rules_find_data(rules, "/srv/..", NULL, "a.service") == NULL);
	}
}

static void check_users(const struct blx__allow_rules *rules)
{
	for (size_t i = 0; i < rules->count; i++) {
		const struct blx__allow_rule *hider = blx__allow_rules_find_hider(rules, i);

		FUZZ_ALWAYS(hider == NULL || hider->line < rules->list[i].line);
	}
	FUZZ_ALWAYS(blx__allow_rules_grant(rules, BLX__ALLOW_PROGRAM, "a.service", "root") !=
		    BLX__GRANT_PATTERN);
}

static void run(const uint8_t *data, size_t len)
{
	struct blx__allow_rules rules = {.count = 0};
	size_t errors = 0;
	int rv = blx__allow_rules_parse(data, len, "list", on_problem, &errors, &rules, NULL);

	FUZZ_HOLDS(rv == (errors > 0 ? BLX_EINVAL : 0));
	FUZZ_ALWAYS(rv == 0 || rules.count == 0);
	check_rules(&rules);
	if (is_cheap(&rules)) {
		check_users(&rules);
	}
	blx__allow_rules_finish(&rules);
}

static void seed(void)
{
	fuzz_seed_text("plain",
		"# ours\nunit a*.service\nb.service\ncommand /opt/a/* user=a\nuser 1000\n"
		"address 10.0.0.48/28\nenv *\nenv PATH\ncredential pw\n");
	fuzz_seed_text("scopes",
		"unit a* service=a*\r\ncommand '/opt/a/*' unit=a* user=a\r\nuser 1000 unit=b*\r\n"
		"address fd00::5 unit=a.service\r\nenv PATH unit=a\r\ncredential * unit=a*");
	fuzz_seed_text("data", "data /srv/*\ndata /srv/a drbd=r0 unit=a*\ndata /srv/\ndata srv\n");
	fuzz_seed_text(
		"copy", "data /srv/* copy=no\ndata /srv/a drbd=r0\ndata /srv/a copy=yes unit=a*\n");
	fuzz_seed_text(
		"users", "command /a\ncommand /* user=a,b\nprogram a* user=a-*,root\nexec *\n");
	fuzz_seed_text("readers", "credential pw owner=a:b mode=0440\ncredential * mode=0444\n");
	fuzz_seed_text("mistakes",
		"credentials pw\ncommand sh\nuser root\naddress 10.*\nunit\n"
		"env A units=a\nenv A unit=\nenv A b\ncommand /a user=-\nunit \"a\n");
}

const struct fuzz_target fuzz_allow = {.name = "allow", .run = run, .seed = seed, .len_max = 2048};
