/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which users a host's list lets a unit have. Pure.
 *
 *	command   The first line that matches the program decides. Without user= it allows root, and
 *	          so any user but the member's. Otherwise it allows those that it names, and
 *	          the first is the default.
 *	program   The lines for the unit add up. A name allows that user. A pattern, or a line
 *	          without user=, allows only users that the cluster makes, and so never root.
 *	exec      Likewise, but a pattern allows any user except root.
 *
 * "trust cluster" allows any user, unless a line of that kind matches.
 */
#ifndef BLX_SYS_ALLOW_USER_H
#define BLX_SYS_ALLOW_USER_H

#include "core/base/file_form.h"
#include "systemd/units/allow_rules.h"

/* In ascending order. */
enum blx__grant {
	BLX__GRANT_NONE,
	BLX__GRANT_PATTERN, /* a pattern matches the user, which is not root */
	BLX__GRANT_NAMED    /* a line names the user, or the list trusts the cluster */
};

/* Returns whether a rule that blx__allow_rules_find() gave for a command allows the user. */
bool blx__allow_rule_allows_user(const struct blx__allow_rule *rule, const char *user);

/* Writes the user of such a rule for a definition that names none. Empty: root. */
void blx__allow_rule_default_user(
	const struct blx__allow_rule *rule, char ret_user[BLX__USER_NAME_SIZE]);

/* kind is BLX__ALLOW_PROGRAM or BLX__ALLOW_EXEC. */
enum blx__grant blx__allow_rules_grant(const struct blx__allow_rules *rules,
	enum blx__allow_kind kind, const char *unit, const char *user);

/* Returns whether a file of that form may show a secret to others than the unit's user, and writes
 * the options that its line "credential" then needs. has_secrets: the service has any. */
bool blx__allow_form_needs_consent(const struct blx__file_form *form, bool is_secret,
	bool has_secrets, char ret_options[BLX__FILE_FORM_SIZE]);

/* Returns whether a line has the owner of those options, and a mode for at least their readers. */
bool blx__allow_rules_allow_readers(const struct blx__allow_rules *rules, const char *name,
	const char *unit, const char *options);

/* Returns the earlier rule that decides the user in place of the rule at index; NULL: none. That is
 * one with other users which matches all that the later rule does, or one without user= which
 * leaves a part of that to root. */
const struct blx__allow_rule *blx__allow_rules_find_hider(
	const struct blx__allow_rules *rules, size_t index);

/* Writes a sentence about the two. */
void blx__allow_hidden_explain(const struct blx__allow_rule *hidden,
	const struct blx__allow_rule *hider, char *ret_text, size_t size);

#endif
