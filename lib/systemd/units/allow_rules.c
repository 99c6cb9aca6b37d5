/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_rules.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/c_locale.h"
#include "core/base/file_form.h"
#include "core/base/launcher.h"
#include "core/base/mem.h"
#include "store/record/service/privileges.h"
#include "store/record/table/names.h"
#include "store/record/table/net.h"

#include <blixard/text.h>
#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* By enum blx__allow_kind, like the next. */
static const char *const keywords[] = {"unit", "command", "user", "address", "env", "credential",
	"data", "trust", "program", "exec", "directory", "group", "capability", NULL};

static const struct {
	const char *form;
	const char *options[5]; /* the first is the scope, and may be "" */
} kinds[] = {
	{"\"unit PATTERN [service=PATTERN]\", such as unit web-*.service", {"service"}},
	{"\"command /PATTERN [user=NAME,...] [unit=PATTERN]\", such as command /usr/lib/jobs/*",
		{"unit", "user"}},
	{"\"user UID [unit=PATTERN]\", such as user 1000", {"unit"}},
	{"\"address IP[/PREFIX] [unit=PATTERN]\", such as address 10.0.0.48/28", {"unit"}},
	{"\"env PATTERN [unit=PATTERN]\", such as env DB_*", {"unit"}},
	{"\"credential PATTERN [owner=USER] [mode=OCTAL] [unit=PATTERN]\", such as credential pw",
		{"unit", "owner", "mode"}},
	{"\"data /PATTERN [drbd=NAME | copy=yes] [owners=names|numbers] [unit=PATTERN]\", such "
	 "as data /srv/db",
		{"unit", "drbd", "copy", "owners"}},
	{"\"trust cluster\"", {NULL}},
	{"\"program UNIT [user=NAME,...]\", such as program app.*.service user=app", {"", "user"}},
	{"\"exec UNIT [user=NAME,...]\", such as exec app.*.service", {"", "user"}},
	{"\"directory " BLX__STATE_DIR
	 "/PATTERN [unit=PATTERN]\", such as directory " BLX__STATE_DIR "/shop",
		{"unit"}},
	{"\"group NAME [unit=PATTERN]\", such as group ssl-cert", {"unit"}},
	{"\"capability " BLX__PORTS_CAPABILITY " [unit=PATTERN]\"", {"unit"}},
};

/* By enum blx__allow_owners. */
static const char *const owners_words[] = {"", "names", "numbers"};

/* In other locales, a range such as [a-z] may include capitals. */
static bool matches_in_c_locale(const char *pattern, const char *name, int flags)
{
	BLX__C_LOCALE;

	return fnmatch(pattern, name, flags) == 0;
}

/* Each service is tried against all lines, and most lines have no wildcard before they differ. */
bool blx__allow_matches(const char *pattern, const char *name, int flags)
{
	PRE((flags & ~FNM_PATHNAME) == 0);

	for (size_t i = 0;
		pattern[i] != '*' && pattern[i] != '?' && pattern[i] != '[' && pattern[i] != '\\';
		i++) {
		if (pattern[i] != name[i] || name[i] == '\0') {
			return pattern[i] == name[i];
		}
	}
	return matches_in_c_locale(pattern, name, flags);
}

/* ---- one line ------------------------------------------------------------------- */

/* The strings are borrowed from the reader. */
struct line {
	enum blx__allow_kind kind;
	const char *pattern; /* NULL: the line has no rule */
	const char *user;
	const char *scope;
	unsigned given; /* a bit for each option that it has */
	bool may_copy;
	int owners;
	struct blx__file_form form;          /* of a credential */
	char form_text[BLX__FILE_FORM_SIZE]; /* which user then points to */
};

static bool is_of_users(enum blx__allow_kind kind)
{
	return kind == BLX__ALLOW_PROGRAM || kind == BLX__ALLOW_EXEC;
}

static bool name_ok(const char *name, size_t len, const char *marks)
{
	for (size_t i = 0; i < len; i++) {
		if ((unsigned char)name[i] >= 0x80 ||
			(!isalnum((unsigned char)name[i]) && strchr(marks, name[i]) == NULL)) {
			return false;
		}
	}
	return len > 0 && len < BLX__USER_NAME_SIZE && name[0] != '-';
}

/* Checks the value of user= or drbd=. */
static bool names_ok(enum blx__allow_kind kind, const char *names)
{
	for (const char *at = names;; at++) {
		size_t len = strcspn(at, kind == BLX__ALLOW_DATA ? "" : ",");

		if (!name_ok(at, len, is_of_users(kind) ? "_.-*" : "_.-")) {
			return false;
		}
		at += len;
		if (*at == '\0') {
			return at - names < BLX__ALLOW_PATTERN_MAX;
		}
	}
}

static bool pattern_ok(enum blx__allow_kind kind, const char *pattern)
{
	struct blx__ip_net net;

	if (pattern == NULL || pattern[0] == '\0' || strlen(pattern) >= BLX__ALLOW_PATTERN_MAX) {
		return false;
	}
	switch (kind) {
	case BLX__ALLOW_COMMAND:
		return pattern[0] == '/';
	case BLX__ALLOW_DATA: /* no directory is asked for with a slash at its end */
		return pattern[0] == '/' && pattern[strlen(pattern) - 1] != '/';
	case BLX__ALLOW_ADDRESS:
		return blx__net_parse(pattern, &net);
	case BLX__ALLOW_USER:
		return strspn(pattern, "0123456789") == strlen(pattern);
	case BLX__ALLOW_DIRECTORY:
		return strncmp(pattern, BLX__STATE_DIR "/", sizeof BLX__STATE_DIR) == 0 &&
		       pattern[sizeof BLX__STATE_DIR] != '\0' &&
		       strchr(pattern + sizeof BLX__STATE_DIR, '/') == NULL;
	case BLX__ALLOW_GROUP: /* a wildcard would match groups that are as good as root */
		return blx__rule_unix_group.ok(pattern);
	case BLX__ALLOW_CAPABILITY:
		return strcmp(pattern, BLX__PORTS_CAPABILITY) == 0;
	case BLX__ALLOW_TRUST:
		return strcmp(pattern, "cluster") == 0;
	default:
		return true;
	}
}

/* word: what is wrong. meant: the words that it may stand for. Both may be NULL. */
static int line_refuse(const blx_reader *reader, const struct line *line, const char *word,
	const char *const *meant, blx_error *error)
{
	char cause[160];

	(void)snprintf(cause, sizeof cause, "the line must be %s%s", kinds[line->kind].form,
		word != NULL ? "; it has" : "");
	return blx_reader_fail(reader, 0, cause, word, meant, error);
}

/* Takes owner= or mode=. Returns false if it is not valid, or is repeated. */
static bool line_take_form(struct line *line, bool is_owner, const char *value)
{
	struct blx__file_form *form = &line->form;
	bool is_valid =
		is_owner ? form->user[0] == '\0' && blx__file_form_set_owner(form, value) == NULL
			 : form->mode == 0 && blx__file_form_set_mode(form, value) == NULL;

	blx__file_form_format(form, line->form_text);
	line->user = line->form_text;
	return is_valid;
}

/* Returns false if the value of owners= is not valid, or the option is repeated. */
static bool line_take_owners(struct line *line, const char *value)
{
	for (int i = BLX__OWNERS_NAMES; line->owners == 0 && i <= BLX__OWNERS_NUMBERS; i++) {
		if (strcmp(value, owners_words[i]) == 0) {
			line->owners = i;
			return true;
		}
	}
	return false;
}

/* Returns whether the line has had this option, and notes that it has it now. */
static bool line_has_given(struct line *line, const char *name)
{
	const char *const *options = kinds[line->kind].options;
	unsigned before = line->given;

	for (unsigned i = 0; options[i] != NULL; i++) {
		if (strcmp(name, options[i]) == 0) {
			line->given |= 1U << i;
			return line->given == before;
		}
	}
	return false;
}

static int line_take_option(
	const blx_reader *reader, struct line *line, const char *word, blx_error *error)
{
	const char *const *options = kinds[line->kind].options;
	size_t len = strcspn(word, "=");
	const char *value = word + len + 1;
	char name[32];

	if (word[len] != '=' || len == 0 || options[0] == NULL) {
		return line_refuse(reader, line, word, NULL, error);
	}
	(void)snprintf(name, sizeof name, "%.*s", len < sizeof name ? (int)len : 31, word);
	if (line_has_given(line, name)) {
		return blx_reader_fail(reader, 0, "an option is given twice:", word, NULL, error);
	}
	if (strcmp(name, options[0]) == 0) {
		/* Quotes count only around a whole word, so here they would match nothing. */
		if (!pattern_ok(BLX__ALLOW_UNIT, value) || strpbrk(value, "\"',") != NULL) {
			return line_refuse(reader, line, word, NULL, error);
		}
		line->scope = value;
	} else if (line->kind == BLX__ALLOW_CREDENTIAL &&
		   (strcmp(name, options[1]) == 0 || strcmp(name, options[2]) == 0)) {
		if (!line_take_form(line, strcmp(name, options[1]) == 0, value)) {
			return line_refuse(reader, line, word, NULL, error);
		}
	} else if (options[1] != NULL && strcmp(name, options[1]) == 0) {
		if (line->may_copy || !names_ok(line->kind, value)) {
			return line_refuse(reader, line, word, NULL, error);
		}
		line->user = value;
	} else if (options[2] != NULL && strcmp(name, options[2]) == 0) {
		line->may_copy = strcmp(value, "yes") == 0;
		if (line->may_copy ? line->user[0] != '\0' : strcmp(value, "no") != 0) {
			return line_refuse(reader, line, word, NULL, error);
		}
	} else if (options[3] != NULL && strcmp(name, options[3]) == 0) {
		if (!line_take_owners(line, value)) {
			return line_refuse(reader, line, word, NULL, error);
		}
	} else {
		return line_refuse(reader, line, name, options + (options[0][0] == '\0'), error);
	}
	return 0;
}

static int line_parse(blx_reader *reader, struct line *line, blx_error *error)
{
	const char *word = NULL;
	size_t kind = 0;
	int rv = blx_reader_word(reader, BLX_TEXT_WORD, &word, NULL, error);

	*line = (struct line){.kind = BLX__ALLOW_UNIT, .pattern = word, .user = "", .scope = ""};
	if (rv != 0 || word == NULL) {
		return rv;
	}
	while (keywords[kind] != NULL && strcmp(keywords[kind], word) != 0) {
		kind++;
	}
	if (keywords[kind] != NULL) {
		line->kind = (enum blx__allow_kind)kind;
		rv = blx_reader_word(reader, BLX_TEXT_ARGUMENT, &line->pattern, NULL, error);
	}
	rv = rv != 0 ? rv : blx_reader_word(reader, BLX_TEXT_WORD, &word, NULL, error);
	if (rv == 0 && keywords[kind] == NULL && word != NULL) {
		return blx_reader_fail(reader, 0,
			"a line must be one pattern, or begin with unit, command, user, address, "
			"env, credential, data, program, exec, directory, group, capability or "
			"trust, not",
			line->pattern, keywords, error);
	}
	if (rv == 0 && !pattern_ok(line->kind, line->pattern)) {
		return line_refuse(reader, line, line->pattern, NULL, error);
	}
	while (rv == 0 && word != NULL) {
		rv = line_take_option(reader, line, word, error);
		rv = rv != 0 ? rv : blx_reader_word(reader, BLX_TEXT_WORD, &word, NULL, error);
	}
	if (rv == 0 && line->owners != BLX__OWNERS_UNSAID && !line->may_copy) {
		return blx_reader_fail(reader, 0, "owners= needs copy=yes in the same line, for",
			line->pattern, NULL, error);
	}
	return rv;
}

/* Such a line is harmless, so the rest of the list stays in force. */
static bool line_is_useless(const blx_reader *reader, const struct line *line, blx_error *warning)
{
	const char *unit = line->kind == BLX__ALLOW_UNIT || is_of_users(line->kind) ? line->pattern
										    : line->scope;

	return unit[0] != '\0' && strpbrk(unit, "*?[\\") == NULL && !blx__unit_name_ok(unit) &&
	       blx_reader_fail(reader, 0,
		       "one name with its suffix, such as web.service, is needed; no unit matches",
		       unit, NULL, warning) != 0;
}

/* ---- all lines ------------------------------------------------------------------ */

static int rules_add(struct blx__allow_rules *rules, const struct line *line, size_t number)
{
	size_t pattern = strlen(line->pattern) + 1;
	size_t user = strlen(line->user) + 1;
	size_t scope = strlen(line->scope) + 1;
	char *copy = BLX__ARRAY_RESERVE(rules->list, rules->count, rules->cap, 16)
			     ? blx__malloc(pattern + user + scope)
			     : NULL;

	if (copy == NULL) {
		return BLX_ENOMEM;
	}
	memcpy(copy, line->pattern, pattern);
	memcpy(copy + pattern, line->user, user);
	memcpy(copy + pattern + user, line->scope, scope);
	rules->list[rules->count++] = (struct blx__allow_rule){.kind = line->kind,
		.pattern = copy,
		.user = copy + pattern,
		.scope = copy + pattern + user,
		.may_copy = line->may_copy,
		.owners = line->owners,
		.line = number};
	return 0;
}

/* first: receives the first invalid line. Returns 0 also then. */
static int rules_read(struct blx__allow_rules *rules, blx_reader *reader, blx__allow_problem_cb *cb,
	void *data, blx_error *first)
{
	const char *text;
	size_t number;
	int rv = 0;

	while (rv == 0 && blx_reader_line(reader, &text, &number, NULL) == 0 && text != NULL) {
		blx_error why = BLX_ERROR_INIT;
		struct line line;

		rv = line_parse(reader, &line, &why);
		if (rv == BLX_EINVAL) {
			cb(data, number, true, why.message);
			*first = first->code == 0 ? why : *first;
			rv = 0;
		} else if (rv == 0 && line.pattern != NULL) {
			if (line_is_useless(reader, &line, &why)) {
				cb(data, number, false, why.message);
			}
			rv = rules_add(rules, &line, number);
		}
	}
	return rv;
}

int blx__allow_rules_parse(const void *text, size_t len, const char *name,
	blx__allow_problem_cb *cb, void *data, struct blx__allow_rules *ret_rules, blx_error *error)
{
	struct blx__allow_rules rules = {.count = 0};
	blx_error why = BLX_ERROR_INIT;
	blx_reader *reader = NULL;
	int rv = blx_reader_create(text, len, name, &reader, &why);

	if (rv == BLX_EINVAL) {
		cb(data, 0, true, why.message);
	} else if (rv != 0 || rules_read(&rules, reader, cb, data, &why) != 0) {
		(void)blx__error_set(&why, BLX_ENOMEM, "read %.200s: out of memory", name);
	}
	blx_reader_free(reader);
	if (why.code != 0) {
		blx__allow_rules_finish(&rules);
		blx__error_copy(error, &why);
		return why.code;
	}
	*ret_rules = rules;
	return 0;
}

void blx__allow_rules_finish(struct blx__allow_rules *rules)
{
	for (size_t i = 0; i < rules->count; i++) {
		blx__free(rules->list[i].pattern);
	}
	blx__free(rules->list);
	*rules = (struct blx__allow_rules){.count = 0};
}

/* ---- queries -------------------------------------------------------------------- */

static bool contains(const char *network, const char *address)
{
	struct blx__ip_net net;
	struct blx__ip_net own;

	return blx__net_parse(network, &net) && blx__net_parse(address, &own) &&
	       blx__net_contains(&net, &own);
}

bool blx__variable_loads_code(const char *name)
{
	static const char *const patterns[] = {"LD_*", "GCONV_PATH", "GLIBC_TUNABLES", "LOCPATH",
		"MALLOC_*", "NLSPATH", "OPENSSL_*", "SASL_PATH", "GNUTLS_*", "PATH", "ENV",
		"BASH_ENV", "SHELLOPTS", "PS4", "IFS", (BLX__LAUNCHER_PREFIX "*")};

	for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
		if (blx__allow_matches(patterns[i], name, 0)) {
			return true;
		}
	}
	return false;
}

/* Accepts only normalized paths, so that a pattern means what it says. */
static bool is_normal(const char *path)
{
	size_t len = strlen(path);

	return path[0] == '/' && strstr(path, "//") == NULL && strstr(path, "/./") == NULL &&
	       strstr(path, "/../") == NULL && path[len - 1] != '/' &&
	       (len < 2 || strcmp(path + len - 2, "/.") != 0) &&
	       (len < 3 || strcmp(path + len - 3, "/..") != 0);
}

/* Returns whether any line could allow the name. */
static bool is_allowable(enum blx__allow_kind kind, const char *name)
{
	struct blx__ip_net net;

	switch (kind) {
	case BLX__ALLOW_ADDRESS:
		return blx__net_parse(name, &net);
	case BLX__ALLOW_COMMAND:
		return is_normal(name);
	case BLX__ALLOW_DATA: /* a further line in a note would name what the prober takes down */
		return is_normal(name) && strchr(name, '\n') == NULL;
	default:
		return true;
	}
}

static bool rule_matches(const struct blx__allow_rule *rule, const char *name)
{
	switch (rule->kind) {
	case BLX__ALLOW_ADDRESS:
		return contains(rule->pattern, name);
	case BLX__ALLOW_COMMAND:
	case BLX__ALLOW_DATA:
		return blx__allow_matches(rule->pattern, name, FNM_PATHNAME);
	case BLX__ALLOW_ENV:
		return strcmp(rule->pattern, name) == 0 ||
		       (blx__allow_matches(rule->pattern, name, 0) &&
			       !blx__variable_loads_code(name));
	default:
		return blx__allow_matches(rule->pattern, name, 0);
	}
}

struct query {
	enum blx__allow_kind kind;
	const char *name;
	const char *wanted_by;
	const char *drbd; /* what a line "data" must name; NULL: anything */
	bool needs_copy;
	bool needs_owners;
};

static bool rule_answers(const struct blx__allow_rule *rule, const struct query *query)
{
	return rule->kind == query->kind && rule_matches(rule, query->name) &&
	       (query->drbd == NULL || strcmp(rule->user, query->drbd) == 0) &&
	       (rule->may_copy || !query->needs_copy) &&
	       (rule->owners != BLX__OWNERS_UNSAID || !query->needs_owners) &&
	       (rule->scope[0] == '\0' || query->wanted_by == NULL ||
		       blx__allow_matches(rule->scope, query->wanted_by, 0));
}

static const struct blx__allow_rule *rules_search(
	const struct blx__allow_rules *rules, const struct query *query)
{
	const struct blx__allow_rule *trust = NULL;

	PRE(query->kind != BLX__ALLOW_TRUST);
	PRE(query->wanted_by != NULL || query->kind == BLX__ALLOW_UNIT);

	if (!is_allowable(query->kind, query->name)) {
		return NULL;
	}
	for (size_t i = 0; i < rules->count; i++) {
		if (rule_answers(&rules->list[i], query)) {
			return &rules->list[i];
		}
		trust = rules->list[i].kind == BLX__ALLOW_TRUST ? &rules->list[i] : trust;
	}
	return trust;
}

const struct blx__allow_rule *blx__allow_rules_find(const struct blx__allow_rules *rules,
	enum blx__allow_kind kind, const char *name, const char *wanted_by)
{
	return rules_search(rules, &(struct query){kind, name, wanted_by, NULL, false, false});
}

const struct blx__allow_rule *blx__allow_rules_find_data(
	const struct blx__allow_rules *rules, const char *path, const char *drbd, const char *unit)
{
	return rules_search(rules, &(struct query){BLX__ALLOW_DATA, path, unit,
					   drbd != NULL ? drbd : "", false, false});
}

/* A line that was appended for the sake of owners= must not be hidden by an earlier one. */
const struct blx__allow_rule *blx__allow_rules_find_copy(
	const struct blx__allow_rules *rules, const char *path, const char *unit)
{
	struct query query = {BLX__ALLOW_DATA, path, unit, "", true, true};
	const struct blx__allow_rule *rule = rules_search(rules, &query);

	query.needs_owners = false;
	return rule != NULL && rule->kind == BLX__ALLOW_DATA ? rule : rules_search(rules, &query);
}

void blx__allow_data_line(const char *path, const char *drbd, char *ret_line, size_t size)
{
	const char *quote = strpbrk(path, " \t") != NULL ? "'" : "";
	bool has_drbd = drbd != NULL && drbd[0] != '\0';

	(void)snprintf(ret_line, size, "data %s%s%s%s%s", quote, path, quote,
		has_drbd ? " drbd=" : "", has_drbd ? drbd : "");
}

static void append(struct blx__buf *buf, const char *text)
{
	blx__buf_append(buf, text, strlen(text));
}

/* Appends a blank, and both strings as one word of blixard/text.h. */
static void append_word(struct blx__buf *buf, const char *option, const char *value)
{
	const char *quote = "";

	for (const unsigned char *at = (const unsigned char *)value; *at != '\0'; at++) {
		if (*at < ' ' || *at == 0x7f || *at == '\'') {
			quote = "\"";
		} else if (quote[0] == '\0' && (*at > 0x7f || strchr(" #\"", *at) != NULL)) {
			quote = "'";
		}
	}
	append(buf, " ");
	append(buf, quote);
	append(buf, option);
	for (const unsigned char *at = (const unsigned char *)value; *at != '\0'; at++) {
		char part[8] = {(char)*at};

		if (quote[0] == '"' && (*at < ' ' || *at == 0x7f)) {
			(void)snprintf(part, sizeof part, "\\u%04x", *at);
		} else if (quote[0] == '"' && (*at == '"' || *at == '\\')) {
			append(buf, "\\");
		}
		append(buf, part);
	}
	append(buf, quote);
}

void blx__allow_rule_format(const struct blx__allow_rule *rule, struct blx__buf *buf)
{
	append(buf, keywords[rule->kind]);
	append_word(buf, "", rule->pattern);
	if (rule->kind == BLX__ALLOW_CREDENTIAL) {
		for (const char *at = rule->user; *at != '\0'; at++) {
			append(buf, at == rule->user ? " " : "");
			blx__buf_append(buf, *at == ',' ? " " : at, 1);
		}
	} else if (rule->user[0] != '\0') {
		append_word(buf, rule->kind == BLX__ALLOW_DATA ? "drbd=" : "user=", rule->user);
	}
	if (rule->may_copy) {
		append_word(buf, "copy=", "yes");
	}
	if (rule->owners != BLX__OWNERS_UNSAID) {
		append_word(buf, "owners=", owners_words[rule->owners]);
	}
	if (rule->scope[0] != '\0') {
		append_word(buf, rule->kind == BLX__ALLOW_UNIT ? "service=" : "unit=", rule->scope);
	}
}

static bool rule_is(const struct blx__allow_rule *a, const struct blx__allow_rule *b)
{
	return a->kind == b->kind && strcmp(a->pattern, b->pattern) == 0 &&
	       strcmp(a->user, b->user) == 0 && strcmp(a->scope, b->scope) == 0 &&
	       a->may_copy == b->may_copy && a->owners == b->owners;
}

bool blx__allow_rules_extend(
	const struct blx__allow_rules *rules, const struct blx__allow_rules *former)
{
	size_t found = 0;

	for (size_t i = 0; i < rules->count && found < former->count; i++) {
		found += rule_is(&rules->list[i], &former->list[found]);
	}
	return found == former->count;
}
