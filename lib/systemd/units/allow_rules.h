/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules of a host's list of allowed units. Each line is one of:
 *
 *	unit PATTERN [service=PATTERN], or PATTERN alone
 *	command PATTERN [user=NAME,...] [unit=PATTERN]
 *	user UID [unit=PATTERN]
 *	address IP[/PREFIX] [unit=PATTERN]
 *	env PATTERN [unit=PATTERN]
 *	credential PATTERN [owner=USER[:GROUP]] [mode=OCTAL] [unit=PATTERN]
 *	data PATTERN [drbd=NAME | copy=yes] [owners=names|numbers] [unit=PATTERN]
 *	program UNIT-PATTERN [user=PATTERN,...]
 *	exec UNIT-PATTERN [user=PATTERN,...]
 *	directory /var/lib/PATTERN [unit=PATTERN]
 *	group NAME [unit=PATTERN]
 *	capability CAP_NET_BIND_SERVICE [unit=PATTERN]
 *	trust cluster
 *
 * The option unit= or service= is the line's scope: the line counts only for such units, or
 *services. "trust cluster" allows all that any line could allow. It counts after all other lines,
 *wherever it stands, so a line "command" still decides the user. Pure.
 */
#ifndef BLX_SYS_ALLOW_RULES_H
#define BLX_SYS_ALLOW_RULES_H

#include "core/base/buf.h"
#include "core/base/error.h"

#include <stdbool.h>
#include <stddef.h>

#define BLX__ALLOW_LEN_MAX     ((size_t)1024 * 1024)
#define BLX__ALLOW_PATTERN_MAX 1024 /* with its NUL */
#define BLX__USER_NAME_SIZE    64

enum blx__allow_kind {
	BLX__ALLOW_UNIT,
	BLX__ALLOW_COMMAND,
	BLX__ALLOW_USER,
	BLX__ALLOW_ADDRESS,
	BLX__ALLOW_ENV,
	BLX__ALLOW_CREDENTIAL,
	BLX__ALLOW_DATA,
	BLX__ALLOW_TRUST,
	BLX__ALLOW_PROGRAM,
	BLX__ALLOW_EXEC,
	BLX__ALLOW_DIRECTORY,
	BLX__ALLOW_GROUP,
	BLX__ALLOW_CAPABILITY
};

/* What a copy of data keeps of the owners of its files. */
enum blx__allow_owners { BLX__OWNERS_UNSAID = 0, BLX__OWNERS_NAMES, BLX__OWNERS_NUMBERS };

struct blx__allow_rule {
	enum blx__allow_kind kind;
	char *pattern; /* owned; the next two are in the same allocation */
	/* units/allow_user.h; may be empty. Of data: the DRBD resource. Of a credential: its
	 * options, as in base/file_form.h. */
	const char *user;
	const char *scope; /* empty: all */
	bool may_copy;     /* of data: a migration may read and replace the directory */
	int owners;        /* of data: enum blx__allow_owners */
	size_t line;       /* its number in the text */
};

/* Zeroed: no rules. */
struct blx__allow_rules {
	struct blx__allow_rule *list; /* owned */
	size_t count;
	size_t cap;
};

/* Receives what is wrong with a line. A line without an error is valid, but allows nothing. */
typedef void blx__allow_problem_cb(void *data, size_t line, bool is_error, const char *message);

/* Parses all lines. name is for messages. BLX_EINVAL: error has the first invalid line, and there
 * are no rules. BLX_ENOMEM. */
int blx__allow_rules_parse(const void *text, size_t len, const char *name,
	blx__allow_problem_cb *cb, void *data, struct blx__allow_rules *ret_rules,
	blx_error *error);
void blx__allow_rules_finish(struct blx__allow_rules *rules);

/* Returns the first line that allows the name: a unit, a program, a user's number, an address, a
 * variable or a credential. wanted_by: the unit that wants it; for a unit, the service, or NULL if
 * that is not known. NULL: no line does. */
const struct blx__allow_rule *blx__allow_rules_find(const struct blx__allow_rules *rules,
	enum blx__allow_kind kind, const char *name, const char *wanted_by);

/* Returns the first line that allows the directory as the unit's data. drbd: its resource, which
 * the line must name; NULL or empty: none, and the line must name none. NULL: no line does. */
const struct blx__allow_rule *blx__allow_rules_find_data(
	const struct blx__allow_rules *rules, const char *path, const char *drbd, const char *unit);

/* Like that for local data, but the line must also allow copies. */
const struct blx__allow_rule *blx__allow_rules_find_copy(
	const struct blx__allow_rules *rules, const char *path, const char *unit);

/* Appends the rule as one line that parses to the same rule, without a line end or a NUL. */
void blx__allow_rule_format(const struct blx__allow_rule *rule, struct blx__buf *buf);

/* Writes the line that would allow such data. */
void blx__allow_data_line(const char *path, const char *drbd, char *ret_line, size_t size);

/* Returns whether rules has all lines of former, in their order. */
bool blx__allow_rules_extend(
	const struct blx__allow_rules *rules, const struct blx__allow_rules *former);

/* Returns whether the variable chooses the code of any program. No wildcard allows it. */
bool blx__variable_loads_code(const char *name);

/* fnmatch() in the C locale. */
bool blx__allow_matches(const char *pattern, const char *name, int flags);

#endif
