/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/rights.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/record/cluster/release.h"
#include "store/record/cluster/settings.h"
#include "store/record/input/kept.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

struct blx__rights_rule {
	struct blx__acl_rule is;
	uint64_t since; /* the revision since which its subject may see the same values */
	char name[BLX__ACL_NAME_SIZE];
};

struct blx__rights {
	_Atomic uint32_t refs;
	bool hides_kept;
	bool has_releases;
	bool has_tokens;
	size_t count;
	struct blx__rights_rule *rules[]; /* owned; by subject */
};

/* ---- compiling --------------------------------------------------------------------- */

struct blx__rights *blx__rights_ref(struct blx__rights *rights)
{
	if (rights != NULL) {
		uint32_t refs = atomic_fetch_add_explicit(&rights->refs, 1, memory_order_relaxed);

		PRE(refs > 0);
	}
	return rights;
}

void blx__rights_unref(struct blx__rights *rights)
{
	uint32_t refs;
	size_t i;

	if (rights == NULL) {
		return;
	}
	refs = atomic_fetch_sub_explicit(&rights->refs, 1, memory_order_acq_rel);
	PRE(refs > 0);
	if (refs != 1) {
		return;
	}
	for (i = 0; i < rights->count; i++) {
		blx__free(rights->rules[i]);
	}
	blx__free(rights);
}

bool blx__rights_concern(const struct blx__item *item)
{
	return blx__item_begins(item, BLX__ACL_DIR "\0", BLX__ACL_DIR_LEN + 1) ||
	       blx__setting_of_key(blx__item_key(item), item->key_len) == BLX__SETTING_ACL_ENABLED;
}

/* Compiles one record. *ret_rule is NULL if the record is not a valid rule: members of the previous
 * version accepted any value there. */
static int rule_of(const struct blx__item *item, struct blx__rights_rule **ret_rule)
{
	struct blx__rights_rule *rule = blx__malloc(sizeof *rule);
	size_t name_len = item->key_len - BLX__ACL_DIR_LEN - 1;
	int rv;

	PRE(item->key_len > BLX__ACL_DIR_LEN);

	*ret_rule = NULL;
	if (rule == NULL) {
		return BLX_ENOMEM;
	}
	rv = name_len < sizeof rule->name
		     ? blx__acl_parse(blx__item_value(item), item->value_len, &rule->is, NULL)
		     : BLX_EINVAL;
	if (rv != 0) {
		blx__free(rule);
		return rv == BLX_ENOMEM ? rv : 0;
	}
	memcpy(rule->name, blx__item_key(item) + BLX__ACL_DIR_LEN + 1, name_len);
	rule->name[name_len] = '\0';
	rule->since = item->mod_revision;
	if (!rule->is.deny && (rule->is.rights & BLX__RIGHT_ADMIN) != 0) {
		rule->is.rights = BLX__RIGHTS_ALL;
	}
	*ret_rule = rule;
	return 0;
}

static int compare_rules(const void *a, const void *b)
{
	const struct blx__rights_rule *x = *(struct blx__rights_rule *const *)a;
	const struct blx__rights_rule *y = *(struct blx__rights_rule *const *)b;
	int order = strcmp(x->is.subject, y->is.subject);

	return order != 0 ? order : strcmp(x->name, y->name);
}

static int rules_take(const struct blx__tree *tree, struct blx__rights *rights)
{
	static const uint8_t dir[] = BLX__ACL_DIR; /* and the separator */
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, tree, dir, sizeof dir);
	int rv = 0;

	while (rv == 0 && blx__item_begins(item, dir, sizeof dir)) {
		rv = rule_of(item, &rights->rules[rights->count]);
		rights->count += rights->rules[rights->count] != NULL;
		item = blx__cursor_next(&cursor);
	}
	qsort(rights->rules, rights->count, sizeof rights->rules[0], compare_rules);
	return rv;
}

int blx__rights_of(const struct blx__tree *tree, struct blx__rights **ret_rights)
{
	static const uint8_t dir[] = BLX__ACL_DIR;
	uint64_t count = blx__tree_count_at(tree, dir, BLX__ACL_DIR_LEN);
	struct blx__rights *rights;
	int rv;

	if (blx__setting_of(tree, BLX__SETTING_ACL_ENABLED) == 0) {
		*ret_rights = NULL;
		return 0;
	}
	rights = blx__calloc(1, sizeof *rights + (count + 1) * sizeof rights->rules[0]);
	if (rights == NULL) {
		return BLX_ENOMEM;
	}
	rights->refs = 1;
	rights->hides_kept = blx__kept_is_allowed(tree);
	rights->has_releases = blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_RELEASES;
	rights->has_tokens =
		blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_PROGRAM_TOKENS;
	rv = rules_take(tree, rights);
	if (rv != 0) {
		blx__rights_unref(rights);
		return rv;
	}
	POST(rights->count <= count);
	*ret_rights = rights;
	return 0;
}

/* ---- one subject ------------------------------------------------------------------- */

/* Returns the first rule whose subject is not less, or greater if after is set. */
static size_t find(const struct blx__rights *rights, const char *subject, bool after)
{
	size_t low = 0;
	size_t high = rights->count;

	while (low < high) {
		size_t mid = (low + high) / 2;

		if (strcmp(rights->rules[mid]->is.subject, subject) < (after ? 1 : 0)) {
			low = mid + 1;
		} else {
			high = mid;
		}
	}
	return low;
}

static struct blx__pass_group group_of(const struct blx__rights *rights, const char *subject)
{
	size_t first = find(rights, subject, false);
	size_t behind = find(rights, subject, true);

	POST(first <= behind);
	POST(behind <= rights->count);
	return (struct blx__pass_group){.rules = &rights->rules[first], .count = behind - first};
}

/* Returns a rule that shows the same to the same subject, or NULL. */
static const struct blx__rights_rule *find_same(
	const struct blx__rights *rights, const struct blx__rights_rule *rule)
{
	struct blx__rights_rule *const *named =
		rights->count == 0 ? NULL
				   : bsearch(&rule, rights->rules, rights->count,
					     sizeof rights->rules[0], compare_rules);
	struct blx__pass_group group = {.count = 0};
	size_t i;

	/* Most changes leave most rules as they are. */
	if (named != NULL && blx__acl_shows_same(&(*named)->is, &rule->is)) {
		return *named;
	}
	group = group_of(rights, rule->is.subject);
	for (i = 0; i < group.count; i++) {
		if (blx__acl_shows_same(&group.rules[i]->is, &rule->is)) {
			return group.rules[i];
		}
	}
	return NULL;
}

void blx__rights_begin_at(struct blx__rights *rights, uint64_t revision)
{
	size_t i;

	for (i = 0; i < rights->count; i++) {
		rights->rules[i]->since = revision;
	}
}

void blx__rights_continue(struct blx__rights *rights, const struct blx__rights *previous)
{
	size_t i;

	for (i = 0; i < rights->count; i++) {
		struct blx__rights_rule *rule = rights->rules[i];
		const struct blx__rights_rule *same = find_same(previous, rule);

		if (same != NULL && same->since < rule->since) {
			rule->since = same->since;
		}
	}
}

struct blx__pass blx__pass_of(const struct blx__rights *rights, const struct blx__subject *subject)
{
	bool is_bound = blx__subject_is_bound(subject, rights != NULL);
	struct blx__pass pass = {.is_bound = true};
	char text[BLX__SUBJECT_TEXT_SIZE];
	char *name;

	if (!is_bound || rights == NULL || subject->kind == BLX__SUBJECT_UNKNOWN) {
		return (struct blx__pass){.is_bound = is_bound}; /* no rule, no rights */
	}
	pass.hides_kept = rights->hides_kept;
	pass.has_releases = rights->has_releases;
	pass.has_tokens = rights->has_tokens;
	pass.groups[0] = group_of(rights, blx__subject_text(subject, text));
	name = strchr(text, ':');
	INVARIANT(name != NULL);
	strcpy(name + 1, "*"); /* names are not empty, so there is space for the '*' */
	pass.groups[1] = group_of(rights, text);
	pass.groups[2] = group_of(rights, "*");
	return pass;
}

size_t blx__pass_rules(const struct blx__pass *pass)
{
	return pass->groups[0].count + pass->groups[1].count + pass->groups[2].count;
}

/* ---- decisions --------------------------------------------------------------------- */

static bool matches(const struct blx__acl_rule *rule, const uint8_t *key, size_t key_len)
{
	return blx__pattern_matches(&rule->pattern, key, key_len);
}

/* A denial matches if it concerns any key below this one, a permission only if it concerns all of
 * them. */
static bool matches_below(const struct blx__acl_rule *rule, const uint8_t *key, size_t key_len)
{
	return rule->deny ? blx__pattern_reaches(&rule->pattern, key, key_len)
			  : blx__pattern_covers(&rule->pattern, key, key_len);
}

/* Returns whether the rule is newer than the change to check, so that it does not count. */
static bool is_too_late(const struct blx__pass *pass, const struct blx__rights_rule *rule)
{
	return pass->at != 0 && rule->since > pass->at && !rule->is.deny;
}

static bool allows(const struct blx__pass *pass, unsigned rights, const uint8_t *key,
	size_t key_len,
	bool (*is_for)(const struct blx__acl_rule *rule, const uint8_t *key, size_t key_len))
{
	unsigned allowed = 0;
	size_t i;
	size_t k;

	PRE(rights != 0);

	for (i = 0; i < 3; i++) {
		for (k = 0; k < pass->groups[i].count; k++) {
			const struct blx__rights_rule *rule = pass->groups[i].rules[k];

			if ((rule->is.rights & rights) == 0 || is_too_late(pass, rule) ||
				!is_for(&rule->is, key, key_len)) {
				continue;
			}
			if (rule->is.deny) {
				return false;
			}
			allowed |= rule->is.rights;
		}
	}
	return (allowed & rights) == rights;
}

/* A rule for /:files or /:secrets does not match where their contents are kept. So only a
 * subject that has the rights at all paths has them there. */
static bool is_hidden(
	const struct blx__pass *pass, unsigned rights, const uint8_t *key, size_t key_len)
{
	return pass->hides_kept &&
	       blx__key_is_within(key, key_len, BLX__KEPT_DIR, strlen(BLX__KEPT_DIR)) &&
	       !allows(pass, rights, NULL, 0, matches_below);
}

static bool is_of_releases(const struct blx__pass *pass, const uint8_t *key, size_t key_len)
{
	return pass->has_releases &&
	       blx__key_is_within(key, key_len, BLX__RELEASES_DIR, sizeof BLX__RELEASES_DIR - 1);
}

/* A release shows a subject only what the entries themselves show it, so teams need no rule for
 * releases, and no rule for /:releases reveals an entry. */
static bool allows_in_release(
	const struct blx__pass *pass, unsigned rights, const uint8_t *key, size_t key_len)
{
	struct blx__release_entry entry;
	struct blx__key service;

	if (!blx__release_entry_of(key, key_len, &entry)) {
		return (rights == BLX__RIGHT_READ && blx__release_key_is_count(key, key_len) &&
			       blx__pass_reaches(pass, BLX__RIGHT_READ, NULL, 0)) ||
		       allows(pass, rights, key, key_len, matches);
	}
	if (!allows(pass, rights, entry.key, entry.key_len, matches)) {
		return false;
	}
	if (entry.kind != BLX__RELEASE_OF_JOB) {
		return true;
	}
	service = blx__release_service_of_job(&entry);
	return allows(pass, rights, service.bytes, service.len, matches);
}

bool blx__pass_allows(
	const struct blx__pass *pass, unsigned rights, const uint8_t *key, size_t key_len)
{
	if (!pass->is_bound) {
		return true;
	}
	if (is_of_releases(pass, key, key_len)) {
		return allows_in_release(pass, rights, key, key_len);
	}
	return allows(pass, rights, key, key_len, matches) &&
	       !is_hidden(pass, rights, key, key_len);
}

bool blx__pass_allows_below(
	const struct blx__pass *pass, unsigned rights, const uint8_t *key, size_t key_len)
{
	if (pass->is_bound && is_of_releases(pass, key, key_len)) {
		return allows(pass, rights, NULL, 0, matches_below); /* any entry may be there */
	}
	return !pass->is_bound || (allows(pass, rights, key, key_len, matches_below) &&
					  !is_hidden(pass, rights, key, key_len));
}

bool blx__pass_reaches(
	const struct blx__pass *pass, enum blx__right right, const uint8_t *key, size_t key_len)
{
	size_t i;
	size_t k;

	for (i = 0; i < 3; i++) {
		for (k = 0; k < pass->groups[i].count; k++) {
			const struct blx__acl_rule *rule = &pass->groups[i].rules[k]->is;

			if (!rule->deny && (rule->rights & right) != 0 &&
				blx__pattern_reaches(&rule->pattern, key, key_len)) {
				return true;
			}
		}
	}
	return !pass->is_bound;
}

const char *blx__pass_decides(const struct blx__pass *pass, enum blx__right right,
	const uint8_t *key, size_t key_len, bool *ret_allows)
{
	struct blx__release_entry entry;
	const char *name = NULL;
	size_t i;
	size_t k;

	*ret_allows = !pass->is_bound;
	if (pass->has_releases && blx__release_entry_of(key, key_len, &entry)) {
		key = entry.key;
		key_len = entry.key_len;
	}
	if (is_hidden(pass, right, key, key_len)) {
		return NULL;
	}
	for (i = 0; i < 3; i++) {
		for (k = 0; k < pass->groups[i].count; k++) {
			const struct blx__rights_rule *rule = pass->groups[i].rules[k];

			if ((rule->is.rights & right) == 0 || !matches(&rule->is, key, key_len)) {
				continue;
			}
			if (rule->is.deny) {
				*ret_allows = false;
				return rule->name;
			}
			name = name != NULL ? name : rule->name;
			*ret_allows = true;
		}
	}
	return name;
}
