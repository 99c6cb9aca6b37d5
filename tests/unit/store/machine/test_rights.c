/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/rights.h"

#include "store/machine/access/rights_log.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

static struct blx__tree *tree;
static struct blx__rights *rights;

static void put(const char *dir, const char *name, const char *value)
{
	uint8_t key[128];
	size_t len = strlen(dir) + 1 + strlen(name);

	memcpy(key, dir, strlen(dir) + 1);
	memcpy(key + strlen(dir) + 1, name, strlen(name));
	cr_assert_eq(blx__tree_put(&tree, blx__item_create(key, len, value, strlen(value))), 0);
}

static void compile(void)
{
	blx__rights_unref(rights);
	cr_assert_eq(blx__rights_of(tree, &rights), 0);
}

static void begin(void)
{
	rights = NULL;
	cr_assert_eq(blx__tree_create(&tree), 0);
	put(":config", "acl.enabled", "1");
}

static void end(void)
{
	blx__rights_unref(rights);
	blx__tree_unref(tree);
}

/* Adds a rule, as "client:alice /app/ ** read,list" with "-" before the rights to deny them. */
static void rule(const char *name, const char *subject, const char *pattern, const char *right)
{
	char value[256];

	(void)snprintf(value, sizeof value,
		"{\"subject\":\"%s\",\"pattern\":\"%s\",\"rights\":[\"%s\"]%s}", subject, pattern,
		right + (right[0] == '-'), right[0] == '-' ? ",\"deny\":true" : "");
	put(":acl", name, value);
}

static struct blx__subject client(const char *name)
{
	struct blx__subject subject = {.kind = BLX__SUBJECT_CLIENT};

	(void)snprintf(subject.name, sizeof subject.name, "%s", name);
	return subject;
}

static bool may(struct blx__subject subject, unsigned wanted, const char *path)
{
	struct blx__pass pass = blx__pass_of(rights, &subject);
	struct blx__key key = key_at(path);

	return blx__pass_allows(&pass, wanted, key.bytes, key.len);
}

static bool may_below(struct blx__subject subject, unsigned wanted, const char *path)
{
	struct blx__pass pass = blx__pass_of(rights, &subject);
	struct blx__key key = key_at(path);

	return blx__pass_allows_below(&pass, wanted, key.bytes, key.len);
}

Test(rights, do_not_matter_until_they_are_enabled, .init = begin, .fini = end)
{
	rule("a", "*", "/**", "-read");
	put(":config", "acl.enabled", "0");
	compile();

	cr_assert_null(rights);
	cr_assert(may(client("alice"), BLX__RIGHTS_ALL, "/app"));
}

Test(rights, are_none_without_rules_for_those_admitted_by_rules, .init = begin, .fini = end)
{
	struct blx__subject alice = client("alice");
	struct blx__pass pass;

	alice.needs_rules = true;
	rule("a", "*", "/**", "read");
	compile();
	cr_assert(may(alice, BLX__RIGHT_READ, "/app"));

	put(":config", "acl.enabled", "0");
	compile();
	pass = blx__pass_of(rights, &alice);
	cr_assert_not(may(alice, BLX__RIGHT_READ, "/app"));
	cr_assert_not(may_below(alice, BLX__RIGHT_READ, "/"));
	cr_assert_not(blx__pass_reaches(&pass, BLX__RIGHT_WATCH, NULL, 0));
}

Test(rights, nobody_may_do_what_no_rule_allows, .init = begin, .fini = end)
{
	struct blx__subject unknown = {.kind = BLX__SUBJECT_UNKNOWN};

	compile();
	cr_assert_not(may(client("alice"), BLX__RIGHT_READ, "/app"));

	rule("a", "*", "/**", "admin");
	compile();
	cr_assert(may(client("alice"), BLX__RIGHTS_ALL, "/app"));
	cr_assert_not(may(unknown, BLX__RIGHT_READ, "/app"), "not even everybody");
}

Test(rights, do_not_bind_administrators_and_the_system, .init = begin, .fini = end)
{
	struct blx__subject root = {.kind = BLX__SUBJECT_USER, .is_admin = true};
	struct blx__subject system = {.kind = BLX__SUBJECT_SYSTEM};

	rule("a", "*", "/**", "-admin");
	rule("b", "uid:0", "/**", "-read");
	compile();

	cr_assert(may(root, BLX__RIGHTS_ALL, "/:acl/a"));
	cr_assert(may(system, BLX__RIGHTS_ALL, "/:acl/a"));
	root.is_admin = false; /* as root on the host of a learner */
	cr_assert_not(may(root, BLX__RIGHT_READ, "/app"));
}

/*
 * Every combination of four rules, of which each may be absent, allow or deny: one for the client,
 * one for all clients, one for everybody, and one for another client. Against what the words say:
 * a denial wins, then a permission, and without either it is denied.
 */
Test(rights, agree_with_their_description_for_every_combination, .init = begin, .fini = end)
{
	static const char *const subjects[] = {"client:alice", "client:*", "*", "client:bob"};
	static const char *const kinds[] = {NULL, "write", "-write"};
	unsigned all;
	unsigned i;

	for (all = 0; all < 3 * 3 * 3 * 3; all++) {
		unsigned digits = all;
		bool allowed = false;
		bool denied = false;

		end();
		begin();
		for (i = 0; i < 4; i++) {
			const char *kind = kinds[digits % 3];

			digits /= 3;
			if (kind != NULL) {
				char name[] = {(char)('a' + i), '\0'};

				rule(name, subjects[i], "/app/*", kind);
				allowed = allowed || (i < 3 && kind[0] != '-');
				denied = denied || (i < 3 && kind[0] == '-');
			}
		}
		compile();
		cr_assert_eq(may(client("alice"), BLX__RIGHT_WRITE, "/app/x"), allowed && !denied,
			"%u", all);
		cr_assert_not(may(client("alice"), BLX__RIGHT_WRITE, "/app"), "%u", all);
		cr_assert_not(may(client("alice"), BLX__RIGHT_READ, "/app/x"), "%u", all);
	}
}

Test(rights, come_from_several_rules_together, .init = begin, .fini = end)
{
	unsigned both = BLX__RIGHT_READ | BLX__RIGHT_LIST;

	rule("a", "client:alice", "/app/**", "read");
	compile();
	cr_assert_not(may(client("alice"), both, "/app/x"));

	rule("b", "client:*", "/app/*", "list");
	compile();
	cr_assert(may(client("alice"), both, "/app/x"));
	cr_assert_not(may(client("alice"), both, "/app/x/y"));
}

Test(rights, of_an_administrator_are_all_and_a_denial_is_of_what_it_names, .init = begin,
	.fini = end)
{
	rule("a", "client:alice", "/**", "admin");
	rule("b", "client:alice", "/**", "-admin");
	compile();

	cr_assert(may(client("alice"), BLX__RIGHTS_ALL & ~BLX__RIGHT_ADMIN, "/x"));
	cr_assert_not(may(client("alice"), BLX__RIGHT_ADMIN, "/x"));
}

Test(rights, of_a_subtree_take_one_rule_for_all_and_no_denial_in_it, .init = begin, .fini = end)
{
	rule("a", "client:alice", "/app/**", "write");
	compile();
	cr_assert(may_below(client("alice"), BLX__RIGHT_WRITE, "/app"));
	cr_assert(may_below(client("alice"), BLX__RIGHT_WRITE, "/app/x/y"));
	cr_assert_not(may_below(client("alice"), BLX__RIGHT_WRITE, "/"));

	rule("b", "*", "/app/x/secret", "-write");
	compile();
	cr_assert_not(may_below(client("alice"), BLX__RIGHT_WRITE, "/app"));
	cr_assert_not(may_below(client("alice"), BLX__RIGHT_WRITE, "/app/x"));
	cr_assert(may_below(client("alice"), BLX__RIGHT_WRITE, "/app/y"));
	cr_assert(may_below(client("alice"), BLX__RIGHT_WRITE, "/app/x/public"));
}

static const char *decides(struct blx__subject subject, enum blx__right right, const char *path)
{
	struct blx__pass pass = blx__pass_of(rights, &subject);
	struct blx__key key = key_at(path);
	static char text[80];
	bool allows;
	const char *name = blx__pass_decides(&pass, right, key.bytes, key.len, &allows);

	(void)snprintf(text, sizeof text, "%s%s", allows ? "" : "-", name != NULL ? name : "none");
	return text;
}

Test(rights, can_be_explained, .init = begin, .fini = end)
{
	rule("a", "client:alice", "/app/**", "read");
	rule("b", "*", "/app/x", "-read");
	compile();

	cr_assert_str_eq(decides(client("alice"), BLX__RIGHT_READ, "/app/y"), "a");
	cr_assert_str_eq(decides(client("alice"), BLX__RIGHT_READ, "/app/x"), "-b");
	cr_assert_str_eq(decides(client("alice"), BLX__RIGHT_WRITE, "/app/y"), "-none");
	cr_assert_str_eq(decides(client("bob"), BLX__RIGHT_READ, "/app/y"), "-none");
}

/* A member of the previous version took any value there. */
Test(rights, ignore_records_that_are_no_rules, .init = begin, .fini = end)
{
	put(":acl", "a", "hello");
	rule("b", "client:alice", "/app", "read");
	compile();

	cr_assert(may(client("alice"), BLX__RIGHT_READ, "/app"));
}

Test(rights, find_their_subject_among_many, .init = begin, .fini = end)
{
	unsigned i;

	for (i = 0; i < 100; i++) {
		char name[16];
		char subject[32];

		(void)snprintf(name, sizeof name, "r%u", i);
		(void)snprintf(subject, sizeof subject, "client:c%u", i);
		rule(name, subject, "/app", "read");
	}
	compile();
	for (i = 0; i < 100; i++) {
		char name[16];
		struct blx__subject subject;
		struct blx__pass pass;

		(void)snprintf(name, sizeof name, "c%u", i);
		subject = client(name);
		pass = blx__pass_of(rights, &subject);
		cr_assert_eq(blx__pass_rules(&pass), 1, "%u", i);
		cr_assert(may(subject, BLX__RIGHT_READ, "/app"));
	}
	cr_assert_not(may(client("c"), BLX__RIGHT_READ, "/app"));
	cr_assert_not(may(client("c100"), BLX__RIGHT_READ, "/app"));
}

/* ---- changes --------------------------------------------------------------------------- */

static struct blx__rights_log log_;
static uint64_t revision;

static void begin_log(void)
{
	begin();
	log_ = (struct blx__rights_log){.count = 0};
	revision = 1;
}

/* Puts the value in the next revision, as a machine does with its rules. NULL: deletes it. */
static void change(const char *dir, const char *name, const char *value)
{
	uint8_t key[64];
	size_t len = strlen(dir) + 1 + strlen(name);
	struct blx__item *item = NULL;
	struct blx__item *old_item;
	struct blx__rights *previous = rights;
	bool found;

	memcpy(key, dir, strlen(dir) + 1);
	memcpy(key + strlen(dir) + 1, name, strlen(name));
	revision++;
	old_item = blx__tree_get(tree, key, len);
	if (value != NULL) {
		item = blx__item_create(key, len, value, strlen(value));
		item->mod_revision = revision;
	}
	blx__rights_log_note(&log_, old_item, item, revision);
	cr_assert_eq(item != NULL ? blx__tree_put(&tree, item)
				  : blx__tree_delete(&tree, key, len, &found),
		0);
	rights = NULL;
	compile();
	if (rights != NULL && previous != NULL) {
		blx__rights_continue(rights, previous);
	}
	blx__rights_unref(previous);
}

static void change_rule(
	const char *name, const char *subject, const char *pattern, const char *list)
{
	char value[256];

	(void)snprintf(value, sizeof value,
		"{\"subject\":\"%s\",\"pattern\":\"%s\",\"rights\":[%s]%s}", subject, pattern,
		list + (list[0] == '-'), list[0] == '-' ? ",\"deny\":true" : "");
	change(":acl", name, value);
}

/* Whether alice's watch of the pattern ends, which is to look at the changes from a revision on. */
static bool ends(const char *pattern, uint64_t from)
{
	struct blx__subject alice = client("alice");
	struct blx__pass pass = blx__pass_of(rights, &alice);
	struct blx__pattern parsed;
	struct blx__rights_look look = {.subject = &alice,
		.pass = &pass,
		.pattern = &parsed,
		.rights = BLX__RIGHTS_TO_SEE,
		.from = from};

	cr_assert_eq(blx__pattern_parse(pattern, strlen(pattern), &parsed, NULL), 0);
	return blx__rights_log_lost(&log_, &look) != 0;
}

#define SEES "\"read\",\"list\",\"watch\""

Test(rights_log, the_same_rule_again_takes_nothing, .init = begin_log, .fini = end)
{
	change_rule("a", "client:alice", "/app/**", SEES);
	change_rule("a", "client:alice", "/app/**", SEES);
	cr_assert_not(ends("/app/**", 3));
	change_rule("a", "client:alice", "/app/**", SEES ",\"write\"");
	cr_assert_not(ends("/app/**", 3), "what it may write does not matter");
	cr_assert_not(ends("/**", 3), "though it sees a part only");
}

Test(rights_log, another_permission_takes_nothing, .init = begin_log, .fini = end)
{
	change_rule("a", "client:alice", "/app/**", SEES);
	change_rule("b", "client:alice", "/app/x/**", SEES);
	change_rule("c", "*", "/**", SEES);
	cr_assert_not(ends("/app/**", 3));
	change(":acl", "b", NULL);
	cr_assert_not(ends("/app/**", 3), "the first rule still allows it");
}

Test(rights_log, what_is_about_other_paths_or_others_does_not_matter, .init = begin_log,
	.fini = end)
{
	change_rule("a", "client:alice", "/app/**", SEES);
	change_rule("b", "*", "/other/**", SEES);
	change_rule("c", "client:bob", "/app/**", SEES);
	change(":acl", "b", NULL);
	change_rule("b", "*", "/other/**", "-\"read\"");
	change(":acl", "c", NULL);
	change_rule("d", "*", "/app/**", "-\"write\"");

	cr_assert_not(ends("/app/**", 3));
	cr_assert_not(ends("/app/x", 3));
	cr_assert(ends("/**", 3));
	cr_assert_not(ends("/**", revision + 1), "that is past");
}

Test(rights_log, rules_that_allow_the_same_may_be_enabled, .init = begin_log, .fini = end)
{
	change(":config", "acl.enabled", "0");
	change_rule("a", "client:alice", "/app/**", SEES);
	change_rule("b", "client:alice", "/half/**", "\"read\"");
	change(":config", "acl.enabled", "1");

	cr_assert_not(ends("/app/**", revision));
	cr_assert_not(ends("/app/*/x", revision));
	cr_assert(ends("/**", revision));
	cr_assert(ends("/half/**", revision));
	cr_assert(ends("/app/**", 2), "it could see changes from before the rule, and now cannot");
}

Test(rights_log, a_lost_right_is_told, .init = begin_log, .fini = end)
{
	change_rule("a", "client:alice", "/app/**", SEES);
	change_rule("a", "client:alice", "/app/x/**", SEES);
	cr_assert(ends("/app/**", revision));
	cr_assert_not(ends("/app/x/**", revision));

	change_rule("b", "*", "/app/x/secret", "-\"read\"");
	cr_assert(ends("/app/x/**", revision));
	cr_assert_not(ends("/app/x/y", revision));
	change(":acl", "b", NULL);
	cr_assert_not(ends("/app/x/**", revision));
	cr_assert(ends("/app/x/**", revision - 1), "the changes until then were denied");

	change_rule("c", "client:*", "/all/**", "\"admin\"");
	change(":acl", "c", NULL);
	cr_assert(ends("/all/**", revision));
}

Test(rights_log, a_right_that_was_away_does_not_show_the_time_between, .init = begin_log,
	.fini = end)
{
	change_rule("a", "client:alice", "/app/**", SEES);
	change(":acl", "a", NULL);
	change_rule("a", "client:alice", "/app/**", SEES);

	cr_assert(ends("/app/**", revision - 1));
	cr_assert_not(ends("/app/**", revision));
}

Test(rights_log, what_it_forgot_counts_as_lost, .init = begin_log, .fini = end)
{
	unsigned i;

	for (i = 0; i < BLX__RIGHTS_LOG_MAX; i++) {
		change_rule("a", "client:bob", i % 2 == 0 ? "/a" : "/b", SEES);
	}
	change(":acl", "a", NULL);
	cr_assert_not(ends("/app/**", 3));
	change_rule("a", "client:bob", "/a", SEES);
	change(":acl", "a", NULL);
	cr_assert(ends("/app/**", 3));
	cr_assert_not(ends("/app/**", 4));
}

Test(rights, a_rule_does_not_show_what_was_before_it, .init = begin_log, .fini = end)
{
	struct blx__subject alice = client("alice");
	struct blx__key key = key_at("/app/x");
	struct blx__pass pass;

	change_rule("a", "client:alice", "/app/**", SEES);
	change_rule("a", "client:alice", "/app/**", SEES);
	pass = blx__pass_of(rights, &alice);
	pass.at = 1;
	cr_assert_not(blx__pass_allows(&pass, BLX__RIGHT_READ, key.bytes, key.len));
	pass.at = 2;
	cr_assert(blx__pass_allows(&pass, BLX__RIGHT_READ, key.bytes, key.len));
}

/* A rule is replaced by one with another name, and that one by a third. */
Test(rights_log, rule_under_another_name_shows_the_same_past, .init = begin_log, .fini = end)
{
	uint64_t from;

	change(":config", "acl.enabled", "1");
	change_rule("a", "client:alice", "/app/**", "\"read\",\"list\",\"watch\"");
	from = revision;
	change_rule("b", "client:alice", "/app/**", "\"read\",\"list\",\"watch\"");
	change(":acl", "a", NULL);
	change_rule("c", "client:alice", "/app/**", "\"read\",\"list\",\"watch\"");
	change(":acl", "b", NULL);
	cr_assert_not(ends("/app/**", from));

	change(":acl", "c", NULL);
	change_rule("d", "client:alice", "/app/**", "\"read\",\"list\",\"watch\"");
	cr_assert(ends("/app/**", from), "there was none for a moment");
}
