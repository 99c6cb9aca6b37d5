/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decisions by access rules: a path, then a rule a line: whom it is about (a: client:alice,
 * c: client:*, u: uid:1000, everything else: *), "-" to deny, a byte with the rights, a pattern.
 * The compiled rules must decide as the definition does: a rule that denies wins, and without a
 * rule there is no right.
 */
#include "targets.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/machine/access/rights.h"

#include <jansson.h>
#include <string.h>

#define RULES_MAX 8

static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};

struct rules {
	struct blx__acl_rule list[RULES_MAX];
	unsigned count;
};

static const char *subject_of(uint8_t letter)
{
	switch (letter) {
	case 'a':
		return "client:alice";
	case 'c':
		return "client:*";
	case 'u':
		return "uid:1000";
	default:
		return "*";
	}
}

/* Returns the value of the rule; NULL: the line is none. */
static char *value_of(const uint8_t *line, size_t len)
{
	json_t *rule;
	json_t *rights;
	char *value;
	unsigned bit;

	if (len < 4 || line[2] == 0) {
		return NULL;
	}
	rights = json_array();
	for (bit = 1; bit <= BLX__RIGHT_ADMIN; bit *= 2) {
		if ((line[2] & bit) != 0) {
			(void)json_array_append_new(rights, json_string(blx__right_name(bit)));
		}
	}
	rule = json_pack("{s:s, s:s%, s:b, s:o}", "subject", subject_of(line[0]), "pattern",
		(const char *)line + 3, len - 3, "deny", line[1] == '-', "rights", rights);
	value = rule != NULL ? json_dumps(rule, JSON_COMPACT) : NULL;
	json_decref(rule);
	return value;
}

static bool put(struct blx__tree **tree, const char *key, size_t key_len, const char *value,
	uint64_t revision)
{
	struct blx__item *item = blx__item_create(key, key_len, value, strlen(value));

	if (item == NULL) {
		return false;
	}
	item->mod_revision = revision;
	if (blx__tree_put(tree, item) != 0) {
		blx__item_unref(item);
		return false;
	}
	return true;
}

/* Returns false if memory ran out. */
static bool take_rule(struct rules *rules, struct blx__tree **tree, const uint8_t *line, size_t len)
{
	char key[] = BLX__ACL_DIR "\0r0";
	char *value = value_of(line, len);
	bool is_there = true;

	key[sizeof key - 2] = (char)('0' + rules->count);
	if (value != NULL &&
		blx__acl_parse(value, strlen(value), &rules->list[rules->count], NULL) == 0) {
		is_there = put(tree, key, sizeof key - 1, value, 1 + rules->count);
		rules->count += is_there;
	}
	blx__free(value);
	return is_there;
}

/* ---- the definition ---- */

static bool is_allowed(const struct rules *rules, unsigned right, const struct blx__key *key)
{
	bool is_allowed = false;
	unsigned i;

	for (i = 0; i < rules->count; i++) {
		const struct blx__acl_rule *rule = &rules->list[i];

		/* Who administers may do everything, but a denial of "admin" is about that right.
		 */
		unsigned counts = rule->deny ? right : right | BLX__RIGHT_ADMIN;

		if ((rule->rights & counts) == 0 || !blx__acl_is_about(rule->subject, &alice) ||
			!blx__pattern_matches(&rule->pattern, key->bytes, key->len)) {
			continue;
		}
		if (rule->deny) {
			return false;
		}
		is_allowed = true;
	}
	return is_allowed;
}

/* The rule that is named as the reason must decide as all rules do. */
static void check_reason(const struct rules *rules, const struct blx__pass *pass, unsigned right,
	const struct blx__key *key)
{
	bool allows;
	const char *name = blx__pass_decides(pass, right, key->bytes, key->len, &allows);

	FUZZ_HOLDS(allows == is_allowed(rules, right, key));
	FUZZ_HOLDS(name != NULL ? rules->list[name[1] - '0'].deny != allows : !allows);
}

/* A subject may not see more of an older change than of the newest one. */
static void check_older(const struct rules *rules, struct blx__pass pass, unsigned right,
	const struct blx__key *key)
{
	for (pass.at = 1; pass.at <= rules->count; pass.at++) {
		bool allows = blx__pass_allows(&pass, right, key->bytes, key->len);

		FUZZ_HOLDS(!allows || is_allowed(rules, right, key));
	}
}

/* No rule binds an administrator, and no rule gives rights to an unknown subject. */
static void check_others(const struct blx__rights *rights, const struct blx__key *key)
{
	static const struct blx__subject subjects[] = {
		{.kind = BLX__SUBJECT_USER, .is_admin = true}, {.kind = BLX__SUBJECT_SYSTEM},
		{.kind = BLX__SUBJECT_UNKNOWN}};
	size_t i;

	for (i = 0; i < sizeof subjects / sizeof subjects[0]; i++) {
		struct blx__pass pass = blx__pass_of(rights, &subjects[i]);
		bool may = subjects[i].kind != BLX__SUBJECT_UNKNOWN;

		FUZZ_HOLDS(blx__pass_allows(&pass, BLX__RIGHT_READ, key->bytes, key->len) == may);
		FUZZ_HOLDS(blx__pass_allows_below(&pass, BLX__RIGHT_READ, key->bytes, key->len) ==
			   may);
	}
}

static void compare(
	const struct rules *rules, const struct blx__tree *tree, const struct blx__key *key)
{
	struct blx__rights *rights = NULL;
	struct blx__pass pass;
	unsigned right;

	if (blx__rights_of(tree, &rights) != 0) {
		return;
	}
	FUZZ_HOLDS(rights != NULL);
	pass = blx__pass_of(rights, &alice);
	for (right = 1; right <= BLX__RIGHT_ADMIN; right *= 2) {
		bool allows = blx__pass_allows(&pass, right, key->bytes, key->len);

		FUZZ_HOLDS(allows == is_allowed(rules, right, key));
		check_reason(rules, &pass, right, key);
		check_older(rules, pass, right, key);
		if (blx__pass_allows_below(&pass, right, key->bytes, key->len)) {
			FUZZ_HOLDS(allows);
		}
		if (allows) {
			FUZZ_HOLDS(blx__pass_reaches(&pass, right, key->bytes, key->len));
		}
	}
	check_others(rights, key);
	blx__rights_unref(rights);
}

static void run(const uint8_t *data, size_t len)
{
	static struct rules rules;
	const uint8_t *end = data + len;
	const uint8_t *newline = len > 0 ? memchr(data, '\n', len) : NULL;
	struct blx__tree *tree;
	struct blx__key key;
	bool is_whole;

	if (newline == NULL || blx__path_parse((const char *)data, (size_t)(newline - data),
				       key.bytes, &key.len, NULL, NULL) != 0) {
		return;
	}
	if (blx__tree_create(&tree) != 0) {
		return;
	}
	rules.count = 0;
	is_whole = put(&tree, ":config\0acl.enabled", sizeof ":config\0acl.enabled" - 1, "1", 1);
	while (is_whole && newline != NULL && rules.count < RULES_MAX) {
		const uint8_t *line = newline + 1;

		newline = memchr(line, '\n', (size_t)(end - line));
		is_whole = take_rule(
			&rules, &tree, line, (size_t)((newline != NULL ? newline : end) - line));
	}
	if (is_whole) {
		compare(&rules, tree, &key);
	}
	blx__tree_unref(tree);
}

static void seed(void)
{
	fuzz_seed_text("none", "/app/x\n");
	fuzz_seed_text("allow", "/app/x\na+\x0f/app/**");
	fuzz_seed_text("deny", "/app/x\nc+\x0f/**\na-\x04/app/*");
	fuzz_seed_text("others", "/app/x/y\nu+\x04/**\n*+\x01/app/*\na+\x80/app/x/**");
}

const struct fuzz_target fuzz_rights = {
	.name = "rights", .run = run, .seed = seed, .len_max = 1024};
