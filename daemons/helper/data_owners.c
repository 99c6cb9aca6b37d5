/* SPDX-License-Identifier: Apache-2.0 */
#include "data_owners.h"

#include "tree_survey.h"

#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "systemd/units/allow_rules.h"

#include <glob.h>
#include <limits.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX 65536

#define REMEDY   "add owners=numbers, as for a container, or owners=names to its line \"data\""

/* ---- on the source ---------------------------------------------------------------- */

/* A line that is no comment, and no setting of a unit but a command. */
#define COMMAND_LINE "^(Exec[A-Za-z]*=|[ \t]*[^A-Z#; \t]|[ \t]*[A-Z][A-Z_]*=)"

/* A runtime of containers, or a number for a user or a group. */
#define FIXED_NUMBER                                                                               \
	"(^|[=/ \t])((podman|docker|nerdctl|systemd-nspawn)(-compose)?[ \t]|"                      \
	"(--(user|userspec|(re?|e)?[ug]id)|gosu|su-exec)[= "                                       \
	"\t]+[\"'#]*[1-9][0-9]*([^-_.a-z0-9]|$))"

struct search {
	regex_t command_line;
	regex_t fixed_number;
};

/* Overwrites the ends of the lines. */
static bool text_has_number(const struct search *search, char *text)
{
	for (const char *line; (line = strsep(&text, "\n")) != NULL;) {
		if (regexec(&search->command_line, line, 0, NULL, 0) == 0 &&
			regexec(&search->fixed_number, line, 0, NULL, 0) == 0) {
			return true;
		}
	}
	return false;
}

/* Searches a file of a unit, and the script that it starts. */
static bool file_has_number(const struct search *search, const char *path)
{
	BLX__CLEANUP_FREE char *text = blx__file_read(path, 0, TEXT_MAX);
	BLX__CLEANUP_FREE char *script = NULL;
	const char *start = text != NULL ? strstr(text, "\nExecStart=/") : NULL;
	char program[256];

	if (start != NULL && sscanf(start, "\nExecStart=%255s", program) == 1) {
		script = blx__file_read(program, 0, TEXT_MAX);
	}
	return text_has_number(search, text) || text_has_number(search, script);
}

/* Searches the file of that unit in one directory, and its drop-ins. */
static bool dir_has_number(const struct search *search, const char *dir, const char *unit)
{
	char path[PATH_MAX];
	glob_t files = {.gl_pathc = 0};
	bool has;

	(void)snprintf(path, sizeof path, "%s/%s", dir, unit);
	has = file_has_number(search, path);
	(void)snprintf(path, sizeof path, "%s/%s.d/*.conf", dir, unit);
	if (glob(path, GLOB_NOESCAPE | GLOB_NOSORT, NULL, &files) == 0) {
		for (size_t i = 0; !has && i < files.gl_pathc; i++) {
			has = file_has_number(search, files.gl_pathv[i]);
		}
	}
	globfree(&files);
	return has;
}

/* Searches the files of the unit and of its template: systemd.unit(5). */
static bool files_have_number(const struct search *search, const struct data *data)
{
	const char *unit = request_text(data->request, "unit");
	const char *at = strchr(unit, '@');
	const char *type = strrchr(unit, '.');
	char own[PATH_MAX / 2];
	const char *const dirs[] = {own, "/run/systemd/transient", "/run/systemd/system",
		"/run/systemd/generator", "/usr/local/lib/systemd/system",
		"/usr/lib/systemd/system", "/lib/systemd/system"};
	size_t count = strcmp(data->etc, "/etc") == 0 ? sizeof dirs / sizeof dirs[0] : 1;
	char generic[NAME_MAX + 1];
	bool has = false;

	(void)snprintf(own, sizeof own, "%s/systemd/system", data->etc);
	(void)snprintf(generic, sizeof generic, "%.*s%s",
		(int)((at != NULL ? at + 1 : type) - unit), unit, type);
	for (size_t i = 0; !has && i < count; i++) {
		has = dir_has_number(search, dirs[i], unit) ||
		      (at != NULL && dir_has_number(search, dirs[i], generic));
	}
	return has;
}

static bool unit_has_number(const struct data *data)
{
	struct search search;
	bool has = false;

	if (regcomp(&search.command_line, COMMAND_LINE, REG_EXTENDED | REG_NOSUB) != 0) {
		return false;
	}
	if (regcomp(&search.fixed_number, FIXED_NUMBER, REG_EXTENDED | REG_NOSUB) == 0) {
		has = files_have_number(&search, data);
		regfree(&search.fixed_number);
	}
	regfree(&search.command_line);
	return has;
}

const char *owners_propose(const struct data *data)
{
	const char *user = request_text(data->request, "user");

	if (data->owners != BLX__OWNERS_UNSAID) {
		return data->owners == BLX__OWNERS_NAMES ? "names" : "numbers";
	}
	if (user != NULL && user[strspn(user, "0")] != '\0' && strcmp(user, "root") != 0) {
		return user[strspn(user, "0123456789")] == '\0' ? "fixed" : "account";
	}
	return unit_has_number(data) ? "fixed" : "unknown";
}

/* ---- on the target ---------------------------------------------------------------- */

static bool is(const char *proposal, const char *word)
{
	return proposal != NULL && strcmp(proposal, word) == 0;
}

/* Without evidence of a fixed number the names may be right, as for a daemon that drops root by
 * itself, so the copy goes on. */
static int check_renumbering(
	const struct data *data, bool is_fixed, json_t *owners, json_t *numbers)
{
	const char *key;
	json_t *number;

	json_object_foreach(numbers, key, number)
	{
		long long own = json_integer_value(number);
		long long theirs = key[0] != '\0' ? strtoll(key + 1, NULL, 10) : own;
		char text[256];

		if (own == theirs) {
			continue;
		}
		(void)snprintf(text, sizeof text,
			"the %s %.32s is %lld on the source and %lld here; " REMEDY,
			key[0] == 'u' ? "user" : "group",
			json_string_value(json_object_get(owners, key)), theirs, own);
		if (is_fixed) {
			return request_fail(data->request, BLX_ECONFLICT, "%s", text);
		}
		make_printable(text);
		(void)fprintf(
			stderr, "the copy of %s renumbers files: %s\n", data->claim.path, text);
		break;
	}
	return 0;
}

int owners_decide(struct data *data, const char *proposal, json_t *owners, json_t **ret_numbers)
{
	bool wants_numbers = data->owners == BLX__OWNERS_NUMBERS || is(proposal, "numbers");
	bool wants_names = data->owners == BLX__OWNERS_NAMES || is(proposal, "names");
	json_t *numbers = NULL;
	int rv;

	if (wants_numbers && (wants_names || proposal == NULL)) {
		return request_fail(data->request, BLX_ECONFLICT, "%s",
			wants_names ? "one host's list says owners=names, and the other's "
				      "owners=numbers; make them agree"
				    : "owners=numbers needs a newer release on the source");
	}
	rv = wants_numbers ? 0 : owners_resolve(data->request, owners, &numbers);
	if (rv == 0 && !wants_names && (is(proposal, "fixed") || is(proposal, "unknown"))) {
		rv = check_renumbering(data, is(proposal, "fixed"), owners, numbers);
	}
	if (rv != 0) {
		json_decref(numbers);
		return rv;
	}
	*ret_numbers = numbers;
	return 0;
}
