/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which units this host lets the cluster touch. Each line of the host's list is one
 * of:
 *
 *	unit PATTERN, or PATTERN alone
 *	command PATTERN [user=NAME]
 *	user UID
 *	address IP[/PREFIX]
 *	env PATTERN
 *	credential PATTERN
 *
 * A command line comes from the store. It runs only if a line of the list names its program,
 * and if the unit that it runs as is allowed too. Units of another user's service manager are
 * allowed only if a line names that user. A floating address must be in the network of a line.
 * A variable or a credential can make an allowed unit run other code, so each name needs a line.
 */
#include "core/base/buf.h"
#include "core/base/c_locale.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/trust.h"
#include "store/record/names.h"
#include "store/record/net.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_list.h"

#include <blixard/text.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-login.h>
#include <unistd.h>

#define ALLOW_MAX   (1024 * 1024)
#define PATTERN_MAX 1024

/* ---- lines ---------------------------------------------------------------------- */

enum rule_kind {
	RULE_NONE,
	RULE_UNIT,
	RULE_COMMAND,
	RULE_USER,
	RULE_ADDRESS,
	RULE_ENV,
	RULE_CREDENTIAL
};

struct rule {
	enum rule_kind kind;
	const char *pattern; /* borrowed, like user */
	const char *user;    /* empty: as the manager runs it */
};

/* In other locales, a range such as [a-z] may include capitals. */
static bool matches(const char *pattern, const char *text, int flags)
{
	BLX__C_LOCALE;

	return fnmatch(pattern, text, flags) == 0;
}

static bool user_ok(const char *name)
{
	size_t i;

	for (i = 0; name[i] != '\0'; i++) {
		if ((unsigned char)name[i] >= 0x80 ||
			(!isalnum((unsigned char)name[i]) && strchr("_.-", name[i]) == NULL)) {
			return false;
		}
	}
	return i > 0 && i < BLX__USER_NAME_SIZE && name[0] != '-';
}

static enum rule_kind kind_of(const char *word)
{
	return strcmp(word, "command") == 0      ? RULE_COMMAND
	       : strcmp(word, "user") == 0       ? RULE_USER
	       : strcmp(word, "address") == 0    ? RULE_ADDRESS
	       : strcmp(word, "env") == 0        ? RULE_ENV
	       : strcmp(word, "credential") == 0 ? RULE_CREDENTIAL
						 : RULE_UNIT;
}

/* Returns whether the pattern is one that this kind of line may have. */
static bool pattern_ok(const struct rule *rule)
{
	struct blx__ip_net net;

	return rule->kind == RULE_COMMAND   ? rule->pattern[0] == '/'
	       : rule->kind == RULE_ADDRESS ? blx__net_parse(rule->pattern, &net)
	       : rule->kind == RULE_USER
		       ? strspn(rule->pattern, "0123456789") == strlen(rule->pattern)
		       : true;
}

static int refuse_line(const blx_reader *reader, const char *first, blx_error *error)
{
	static const char *const keywords[] = {
		"unit", "command", "user", "address", "env", "credential", NULL};
	bool is_keyword = kind_of(first) != RULE_UNIT || strcmp(first, "unit") == 0;

	if (kind_of(first) == RULE_ADDRESS) {
		return blx_reader_fail(reader, 0,
			"the line must be \"address IP[/PREFIX]\", such as address 10.0.0.48/28",
			NULL, NULL, error);
	}
	return blx_reader_fail(reader, 0,
		is_keyword ? "a line must be \"unit PATTERN\", \"command /PATTERN [user=NAME]\", "
			     "\"user UID\", \"env PATTERN\" or \"credential PATTERN\""
			   : "a line must be one pattern, or begin with unit, command, user, "
			     "address, env "
			     "or credential, not",
		is_keyword ? NULL : first, keywords, error);
}

static int rule_parse(blx_reader *reader, struct rule *rule, blx_error *error)
{
	const char *first = NULL;
	const char *more = NULL;
	int rv = blx_reader_word(reader, BLX_TEXT_WORD, &first, NULL, error);

	*rule = (struct rule){.kind = RULE_NONE, .pattern = first, .user = ""};
	if (first == NULL) {
		return rv;
	}
	rule->kind = kind_of(first);
	if (rule->kind != RULE_UNIT || strcmp(first, "unit") == 0) {
		rv = blx_reader_word(reader, BLX_TEXT_ARGUMENT, &rule->pattern, NULL, error);
	}
	rv = rv != 0 ? rv : blx_reader_word(reader, BLX_TEXT_WORD, &more, NULL, error);
	if (rule->kind == RULE_COMMAND && more != NULL && strncmp(more, "user=", 5) == 0 &&
		user_ok(more + 5)) {
		rule->user = more + 5;
		rv = blx_reader_word(reader, BLX_TEXT_WORD, &more, NULL, error);
	}
	if (rv == 0 && (more != NULL || rule->pattern == NULL || rule->pattern[0] == '\0' ||
			       strlen(rule->pattern) >= PATTERN_MAX || !pattern_ok(rule))) {
		return refuse_line(reader, first, error);
	}
	return rv;
}

/* Such a line is harmless, so the rest of the list stays in force. */
static void warn_if_useless(const blx_reader *reader, const struct rule *rule)
{
	blx_error warning = BLX_ERROR_INIT;

	if (rule->kind == RULE_UNIT && strpbrk(rule->pattern, "*?[\\") == NULL &&
		!blx__unit_name_ok(rule->pattern)) {
		(void)blx_reader_fail(reader, 0,
			"one name with its suffix, such as web.service, is needed; no unit matches",
			rule->pattern, NULL, &warning);
		blx__log(BLX__LOG_WARN, "units", "%s", warning.message);
	}
}

/* ---- the file ------------------------------------------------------------------- */

/* Stores each rule as its kind, its pattern and its user, the last two with a NUL. RULE_NONE ends
 * the rules. */
static int rules_read(int fd, const char *path, char **ret_rules, blx_error *error)
{
	blx_reader *reader = NULL;
	struct blx__buf rules;
	const char *line;
	struct rule rule;
	size_t len;
	int rv = blx_reader_open(fd, path, (size_t)ALLOW_MAX, &reader, error);

	blx__buf_init(&rules);
	while (rv == 0 && (rv = blx_reader_line(reader, &line, NULL, error)) == 0 && line != NULL) {
		rv = rule_parse(reader, &rule, error);
		if (rv == 0 && rule.kind != RULE_NONE) {
			warn_if_useless(reader, &rule);
			blx__buf_append(&rules, &(char){(char)rule.kind}, 1);
			blx__buf_append(&rules, rule.pattern, strlen(rule.pattern) + 1);
			blx__buf_append(&rules, rule.user, strlen(rule.user) + 1);
		}
	}
	blx__buf_append(&rules, &(char){RULE_NONE}, 1);
	if (rv == 0 && !blx__buf_ok(&rules)) {
		rv = blx__error_set(error, BLX_ENOMEM, "read %.200s: out of memory", path);
	}
	if (rv == 0) {
		*ret_rules = (char *)blx__buf_take(&rules, &len);
	}
	blx__buf_finish(&rules);
	blx_reader_free(reader);
	return rv;
}

/* Only a regular file is read, so a fifo cannot block the loop. */
static int list_read(struct blx__unit_bus *bus, blx_error *error)
{
	int fd = blx__fd_open(bus->allow_file, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY, 0);
	int rv;

	if (fd >= 0 && fstat(fd, &bus->allow_at) == 0 && S_ISREG(bus->allow_at.st_mode) &&
		bus->allow_at.st_size < (off_t)ALLOW_MAX) {
		rv = rules_read(fd, bus->allow_file, &bus->allow, error);
	} else {
		rv = blx__error_set(error, BLX_EPERM,
			"%.200s: the list of allowed units cannot be read: %s", bus->allow_file,
			fd < 0 ? strerror(errno) : "it must be a regular file of less than 1 MiB");
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

bool blx__unit_is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_ino == b->st_ino && a->st_dev == b->st_dev && a->st_size == b->st_size &&
	       a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

int blx__unit_allow_read(struct blx__unit_bus *bus, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct stat now;

	if (bus->allow_file == NULL) {
		return 0;
	}
	if (bus->allow != NULL && stat(bus->allow_file, &now) == 0 &&
		blx__unit_is_same_file(&now, &bus->allow_at)) {
		return 0;
	}
	blx__free(bus->allow);
	bus->allow = NULL;
	if (blx__path_trust(bus->allow_file, &why) != 0) {
		return blx__error_set(error, BLX_EPERM,
			"%.200s: the list of allowed units is not used: %s; nothing is allowed",
			bus->allow_file, why.message);
	}
	if (list_read(bus, &why) != 0) {
		return blx__error_set(error, BLX_EPERM, "%s%s nothing is allowed", why.message,
			why.message[strlen(why.message) - 1] == '?' ? " Until then," : ";");
	}
	return 0;
}

/* ---- units that are never touched ----------------------------------------------- */

/* Without these units there is no host, or no manager to ask. */
static bool is_protected(const char *unit)
{
	static const char *const patterns[] = {BLX__GUARD_UNIT, "blixard.service",
		"blixard@*.service", "blixard-agentd.*", BLX__ADDRESS_UNITS "*",
		BLX__DELAY_UNITS "*", "dbus.*", "dbus-broker.*", "dbus-org.freedesktop.*",
		"systemd-*", "init.scope", "session-*.scope", "session.slice", "-.slice", "-.mount",
		"system.slice", "user.slice", "user-*.slice", "machine.slice", "user@*.service",
		"user-runtime-dir@*.service", "basic.target", "sysinit.target", "default.target",
		"multi-user.target", "graphical.target", "local-fs*.target", "sockets.target",
		"timers.target", "paths.target", "slices.target", "network*.target",
		"shutdown.target", "umount.target", "final.target", "reboot.target",
		"soft-reboot.target", "poweroff.target", "halt.target", "kexec.target",
		"exit.target", "rescue.*", "emergency.*", "runlevel[0-6].target", "suspend*.target",
		"hibernate.target", "hybrid-sleep.target", "sleep.target", "ctrl-alt-del.target",
		"initrd*", "factory-reset.target"};
	size_t i;

	for (i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
		if (matches(patterns[i], unit, 0)) {
			return true;
		}
	}
	return false;
}

bool blx__unit_is_above(const char *unit, const char *slice)
{
	size_t len = strlen(unit);
	size_t end = strlen(".slice");

	if (len <= end || strcmp(unit + len - end, ".slice") != 0) {
		return false;
	}
	len -= end;
	return strncmp(unit, slice, len) == 0 && (slice[len] == '-' || slice[len] == '.');
}

/* Returns whether unit is the unit of this process or a slice that contains it. Stopping
 * that would stop the member. */
static bool is_own(const char *unit)
{
	static int (*const gets[])(pid_t pid, char **ret) = {
		sd_pid_get_unit, sd_pid_get_user_unit, sd_pid_get_slice, sd_pid_get_user_slice};
	bool is = false;
	size_t i;

	for (i = 0; !is && i < sizeof gets / sizeof gets[0]; i++) {
		char *own = NULL;

		if (gets[i](0, &own) >= 0) {
			is = strcmp(unit, own) == 0 || blx__unit_is_above(unit, own);
		}
		free(own);
	}
	return is;
}

/* ---- queries -------------------------------------------------------------------- */

static bool contains(const char *network, const char *address)
{
	struct blx__ip_net net;
	struct blx__ip_net own;

	return blx__net_parse(network, &net) && blx__net_parse(address, &own) &&
	       blx__net_contains(&net, &own);
}

/* Finds the first line of this kind whose pattern matches. */
static bool find(const struct blx__unit_bus *bus, enum rule_kind kind, const char *text, int flags,
	struct rule *ret_rule)
{
	const char *at = bus->allow;

	while (*at != RULE_NONE) {
		*ret_rule = (struct rule){(enum rule_kind)at[0], at + 1, strchr(at, '\0') + 1};
		if (ret_rule->kind == kind &&
			(kind == RULE_ADDRESS ? contains(ret_rule->pattern, text)
					      : matches(ret_rule->pattern, text, flags))) {
			return true;
		}
		at = strchr(ret_rule->user, '\0') + 1;
	}
	return false;
}

/* A manager that is not the default one belongs to a user, or is the system's. */
static int check_manager(
	const struct blx__unit_bus *bus, const char *manager, const char *unit, blx_error *error)
{
	const char *name = blx__unit_manager_name(bus, manager);
	long uid = strcmp(name, "user") == 0 ? (long)geteuid() : blx__manager_uid(name);
	struct rule rule;
	char text[32];

	(void)snprintf(text, sizeof text, "%ld", uid);
	if (uid < 0 || find(bus, RULE_USER, text, 0, &rule)) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: this host does not allow units of user %ld; allow them by a line \"user\" in "
		"%s",
		unit, uid, bus->allow_file);
}

int blx__unit_allowed(
	struct blx__unit_bus *bus, const char *manager, const char *unit, blx_error *error)
{
	struct rule rule;
	int rv = blx__unit_name_check(unit, error);

	if (rv == 0) {
		rv = blx__unit_allow_read(bus, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (strcmp(unit, BLX__GUARD_UNIT) == 0 ||
		(bus->is_strict && (is_protected(unit) || is_own(unit)))) {
		return blx__error_set(error, BLX_EINVAL,
			"%s belongs to the host itself and cannot be a service, whatever the list "
			"allows",
			unit);
	}
	if (bus->allow_file == NULL) {
		return 0;
	}
	if (find(bus, RULE_UNIT, unit, 0, &rule)) {
		return check_manager(bus, manager, unit, error);
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: this host does not allow it; the allowed units are in %s", unit,
		bus->allow_file);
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

/* Returns whether the manager can run a command as user. A user's manager runs it as its own
 * user, whom a line can only name by number. */
static bool may_be(const struct blx__unit_bus *bus, const char *manager, const char *user)
{
	const char *name = manager[0] == '\0' && bus->manager != NULL ? bus->manager : manager;
	long uid = blx__manager_uid(name);

	return user[0] == '\0' || name[0] == '\0' || strcmp(name, "system") == 0 ||
	       (uid >= 0 && strtol(user, NULL, 10) == uid && isdigit((unsigned char)user[0]));
}

int blx__unit_command_allowed(struct blx__unit_bus *bus, const char *manager, const char *unit,
	const char *program, char ret_user[BLX__USER_NAME_SIZE], blx_error *error)
{
	struct rule rule;
	int rv = blx__unit_allowed(bus, manager, unit, error);

	ret_user[0] = '\0';
	if (rv != 0 || bus->allow_file == NULL) {
		return rv;
	}
	manager = blx__unit_manager_name(bus, manager);
	if (!is_normal(program) || !find(bus, RULE_COMMAND, program, FNM_PATHNAME, &rule) ||
		!may_be(bus, manager, rule.user)) {
		return blx__error_set(error, BLX_EPERM,
			"%s: this host does not allow the command %.80s; allow it by a line "
			"\"command\" in %s",
			unit, program, bus->allow_file);
	}
	if (blx__manager_uid(manager) < 0 && strcmp(manager, "user") != 0 &&
		(bus->manager == NULL || strcmp(bus->manager, "system") == 0)) {
		memcpy(ret_user, rule.user, strlen(rule.user) + 1);
	}
	return 0;
}

int blx__unit_address_allowed(
	const struct blx__unit_bus *bus, const char *unit, const char *address, blx_error *error)
{
	struct rule rule;

	if (address == NULL || bus->allow_file == NULL ||
		find(bus, RULE_ADDRESS, address, 0, &rule)) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: this host does not allow the address %s; allow it by a line \"address\" in %s",
		unit, address, bus->allow_file);
}

/* These choose the code of any program, also of the gate, which runs as root. */
static bool is_loader_variable(const char *name)
{
	static const char *const patterns[] = {"LD_*", "GCONV_PATH", "GLIBC_TUNABLES", "LOCPATH",
		"MALLOC_*", "NLSPATH", "OPENSSL_*", "SASL_PATH", "GNUTLS_*", "PATH", "ENV",
		"BASH_ENV", "SHELLOPTS", "PS4", "IFS"};

	for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
		if (matches(patterns[i], name, 0)) {
			return true;
		}
	}
	return false;
}

static bool has_line(const struct blx__unit_bus *bus, enum rule_kind kind, const char *pattern)
{
	for (const char *at = bus->allow; *at != RULE_NONE;
		at = strchr(strchr(at, '\0') + 1, '\0') + 1) {
		if (at[0] == (char)kind && strcmp(at + 1, pattern) == 0) {
			return true;
		}
	}
	return false;
}

int blx__unit_inputs_allowed(
	struct blx__unit_bus *bus, const struct blx__delivery *delivery, blx_error *error)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	struct rule rule;
	int rv = blx__unit_allow_read(bus, error);

	while (rv == 0 && bus->allow_file != NULL && blx__delivery_next(&inputs, &input)) {
		bool is_env = input.kind == BLX__INPUT_ENV;

		if (is_env && is_loader_variable(input.name)
				? !has_line(bus, RULE_ENV, input.name)
				: !find(bus, is_env ? RULE_ENV : RULE_CREDENTIAL, input.name, 0,
					  &rule)) {
			rv = blx__error_set(error, BLX_EPERM,
				"this host does not allow the %s %.64s; add the line \"%s %.64s\" "
				"to %s",
				is_env ? "variable" : "credential", input.name,
				is_env ? "env" : "credential", input.name, bus->allow_file);
		}
	}
	return rv;
}

int blx__unit_list_allows(const char *file, const char *manager, const char *unit, blx_error *error)
{
	struct blx__unit_bus bus = {.allow_file = blx__strdup(file), .is_strict = true};
	int rv = bus.allow_file != NULL
			 ? blx__unit_allowed(&bus, manager, unit, error)
			 : blx__error_set(error, BLX_ENOMEM, "read %.200s: out of memory", file);

	blx__free(bus.allow_file);
	blx__free(bus.allow);
	return rv;
}
