/* SPDX-License-Identifier: Apache-2.0 */
#include "data_owners.h"

#include "tree_survey.h"

#include "core/base/data_path.h"
#include "systemd/units/allow_rules.h"

#include <ctype.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>

/* The numbers of people's accounts: UID_MIN and UID_MAX of login.defs(5). */
#define PERSON_MIN 1000
#define PERSON_MAX 60000

#define REMEDY     "add owners=numbers, as for a container, or owners=names to its line \"data\""

/* ---- on the source ---------------------------------------------------------------- */

/* Digits may follow, as in "db1". */
static bool has_word(const char *text, const char *word)
{
	for (const char *at = strstr(text, word); at != NULL; at = strstr(at + 1, word)) {
		if ((at == text || !isalpha((unsigned char)at[-1])) &&
			!isalpha((unsigned char)at[strlen(word)])) {
			return true;
		}
	}
	return false;
}

static bool is_within(const char *path, const char *dir)
{
	return dir[0] != '\0' && blx__data_path_is_within(path, dir);
}

/* A daemon that drops root by itself has no User=, but its package names or homes its account. */
static bool is_account_of(const struct data *data, const char *name)
{
	const struct passwd *user = getpwnam(name);
	const char *path = data->claim.path;

	return has_word(request_text(data->request, "unit"), name) || has_word(path, name) ||
	       (user != NULL && (is_within(path, user->pw_dir) || is_within(user->pw_dir, path)));
}

const char *owners_propose(const struct data *data, json_t *owners)
{
	const char *user = request_text(data->request, "user");
	const char *key;
	json_t *name;

	if (data->owners != BLX__OWNERS_UNSAID) {
		return data->owners == BLX__OWNERS_NAMES ? "names" : "numbers";
	}
	if (user != NULL && user[strspn(user, "0123456789")] != '\0' && strcmp(user, "root") != 0) {
		return "account";
	}
	json_object_foreach(owners, key, name)
	{
		if (json_string_length(name) > 0 && is_account_of(data, json_string_value(name))) {
			return "account";
		}
	}
	return "unknown";
}

/* ---- on the target ---------------------------------------------------------------- */

static bool is(const char *proposal, const char *word)
{
	return proposal != NULL && strcmp(proposal, word) == 0;
}

/* Files of people, as on a file server, stay with their names. */
static int refuse_renumbering(struct request *request, json_t *owners, json_t *numbers)
{
	const char *key;
	json_t *number;

	json_object_foreach(numbers, key, number)
	{
		long long own = json_integer_value(number);
		long long theirs = key[0] != '\0' ? strtoll(key + 1, NULL, 10) : own;

		if (own != theirs && (theirs < PERSON_MIN || theirs > PERSON_MAX)) {
			return request_fail(request, BLX_ECONFLICT,
				"the %s %.32s is %lld on the source and %lld here; " REMEDY,
				key[0] == 'u' ? "user" : "group",
				json_string_value(json_object_get(owners, key)), theirs, own);
		}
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
	if (rv == 0 && !wants_names && is(proposal, "unknown")) {
		rv = refuse_renumbering(data->request, owners, numbers);
	}
	if (rv != 0) {
		json_decref(numbers);
		return rv;
	}
	*ret_numbers = numbers;
	return 0;
}
