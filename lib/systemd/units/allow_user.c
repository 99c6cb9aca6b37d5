/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_user.h"

#include "core/base/assert.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* Bounds the search for hidden lines, which compares pairs. */
#define HIDERS_MAX  2048

#define MEMBER_USER "blixard"

#define WILDCARDS   "*?[\\"

/* ---- users ---------------------------------------------------------------------- */

static bool is_root(const char *user)
{
	return strcmp(user, "root") == 0 || strcmp(user, "0") == 0;
}

/* Copies the first of the names, and returns the others. */
static const char *names_next(const char *names, char ret_name[BLX__USER_NAME_SIZE])
{
	size_t len = strcspn(names, ",");

	PRE(len < BLX__USER_NAME_SIZE);

	memcpy(ret_name, names, len);
	ret_name[len] = '\0';
	return names + len + (names[len] == ',');
}

static enum blx__grant names_grant(const char *names, const char *user)
{
	enum blx__grant grant = BLX__GRANT_NONE;
	char name[BLX__USER_NAME_SIZE];

	while (names[0] != '\0') {
		names = names_next(names, name);
		if (strchr(name, '*') == NULL) {
			if (strcmp(name, user) == 0 || (is_root(name) && is_root(user))) {
				return BLX__GRANT_NAMED;
			}
		} else if (!is_root(user) && blx__allow_matches(name, user, 0)) {
			grant = BLX__GRANT_PATTERN;
		}
	}
	return grant;
}

bool blx__allow_rule_allows_user(const struct blx__allow_rule *rule, const char *user)
{
	if (rule->user[0] ==
		'\0') { /* the member could read the secrets of a unit of its own user */
		return rule->kind != BLX__ALLOW_COMMAND || strcmp(user, MEMBER_USER) != 0;
	}
	return names_grant(rule->user, user) == BLX__GRANT_NAMED;
}

void blx__allow_rule_default_user(
	const struct blx__allow_rule *rule, char ret_user[BLX__USER_NAME_SIZE])
{
	(void)names_next(rule->user, ret_user);
}

enum blx__grant blx__allow_rules_grant(const struct blx__allow_rules *rules,
	enum blx__allow_kind kind, const char *unit, const char *user)
{
	enum blx__grant best = BLX__GRANT_NONE;
	bool is_trusted = false;
	bool has_line = false;

	PRE(kind == BLX__ALLOW_PROGRAM || kind == BLX__ALLOW_EXEC);
	PRE(user[0] != '\0'); /* to systemd, that would be root */

	for (size_t i = 0; i < rules->count; i++) {
		const struct blx__allow_rule *rule = &rules->list[i];

		is_trusted = is_trusted || rule->kind == BLX__ALLOW_TRUST;
		if (rule->kind == kind && blx__allow_matches(rule->pattern, unit, 0)) {
			enum blx__grant grant =
				names_grant(rule->user[0] != '\0' ? rule->user : "*", user);

			has_line = true;
			best = grant > best ? grant : best;
		}
	}
	return is_trusted && !has_line ? BLX__GRANT_NAMED : best;
}

/* ---- readers of secrets --------------------------------------------------------- */

#define OTHERS_READ 0044U

bool blx__allow_form_needs_consent(const struct blx__file_form *form, bool is_secret,
	bool has_secrets, char ret_options[BLX__FILE_FORM_SIZE])
{
	struct blx__file_form wanted = *form;

	wanted.is_template = false;
	wanted.mode = (form->mode & OTHERS_READ) != 0 ? form->mode : 0;
	blx__file_form_format(&wanted, ret_options);
	return ret_options[0] != '\0' &&
	       (is_secret || (form->is_template && has_secrets && (form->mode & 0004) == 0));
}

bool blx__allow_rules_allow_readers(const struct blx__allow_rules *rules, const char *name,
	const char *unit, const char *options)
{
	struct blx__file_form wanted;

	if (blx__file_form_parse(options, &wanted) != NULL) {
		return false;
	}
	for (size_t i = 0; i < rules->count; i++) {
		const struct blx__allow_rule *rule = &rules->list[i];
		struct blx__file_form form;

		if (rule->kind == BLX__ALLOW_TRUST ||
			(rule->kind == BLX__ALLOW_CREDENTIAL &&
				blx__allow_matches(rule->pattern, name, 0) &&
				(rule->scope[0] == '\0' ||
					blx__allow_matches(rule->scope, unit, 0)) &&
				blx__file_form_parse(rule->user, &form) == NULL &&
				strcmp(form.user, wanted.user) == 0 &&
				strcmp(form.group, wanted.group) == 0 &&
				(wanted.mode & OTHERS_READ & ~form.mode) == 0)) {
			return true;
		}
	}
	return false;
}

/* ---- hidden lines --------------------------------------------------------------- */

/* Most pairs of patterns differ before their first wildcard, which is quick to see. */
static bool may_overlap(const char *a, const char *b)
{
	size_t same = 0;

	while (a[same] != '\0' && a[same] == b[same]) {
		same++;
	}
	return a[same] == b[same] || strcspn(a, WILDCARDS) <= same || strcspn(b, WILDCARDS) <= same;
}

/* Returns whether wide matches all that narrow does. Only a star can stand for a wildcard. */
static bool covers(const char *wide, const char *narrow, int flags)
{
	return wide[0] == '\0' || strcmp(wide, narrow) == 0 ||
	       ((strpbrk(wide, "?[") == NULL || strpbrk(narrow, WILDCARDS) == NULL) &&
		       blx__allow_matches(wide, narrow[0] != '\0' ? narrow : "*", flags));
}

static bool hides(const struct blx__allow_rule *first, const struct blx__allow_rule *later)
{
	bool has_programs;
	bool has_units;

	if (first->kind != BLX__ALLOW_COMMAND || strcmp(first->user, later->user) == 0 ||
		(first->user[0] == '\0' && is_root(later->user)) ||
		(later->user[0] == '\0' && is_root(first->user)) ||
		!may_overlap(first->scope, later->scope) ||
		!may_overlap(first->pattern, later->pattern)) {
		return false;
	}
	has_programs = covers(first->pattern, later->pattern, FNM_PATHNAME);
	has_units = covers(first->scope, later->scope, 0);
	if (first->user[0] != '\0') {
		return has_programs && has_units;
	}
	return (has_programs || covers(later->pattern, first->pattern, FNM_PATHNAME)) &&
	       (has_units || covers(later->scope, first->scope, 0));
}

const struct blx__allow_rule *blx__allow_rules_find_hider(
	const struct blx__allow_rules *rules, size_t index)
{
	const struct blx__allow_rule *later = &rules->list[index];

	PRE(index < rules->count);

	for (size_t i = 0; later->kind == BLX__ALLOW_COMMAND && i < index && i < HIDERS_MAX; i++) {
		if (hides(&rules->list[i], later)) {
			return &rules->list[i];
		}
	}
	return NULL;
}

void blx__allow_hidden_explain(const struct blx__allow_rule *hidden,
	const struct blx__allow_rule *hider, char *ret_text, size_t size)
{
	char instead[BLX__USER_NAME_SIZE];
	char meant[BLX__USER_NAME_SIZE];

	blx__allow_rule_default_user(hider, instead);
	blx__allow_rule_default_user(hidden, meant);
	(void)snprintf(ret_text, size,
		"line %zu hides line %zu: the first match decides, so the command runs as %s, and "
		"not as %s",
		hider->line, hidden->line, instead[0] != '\0' ? instead : "root",
		meant[0] != '\0' ? meant : "root");
}
