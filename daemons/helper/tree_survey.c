/* SPDX-License-Identifier: Apache-2.0 */
#include "tree_survey.h"

#include <endian.h>
#include <grp.h>
#include <inttypes.h>
#include <linux/posix_acl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_SIZE 16

/* The numbers of DynamicUser=. Their names exist only while the unit runs, and systemd gives the
 * unit's directories to its next number. */
#define DYNAMIC_MIN 61184
#define DYNAMIC_MAX 65519

static void key_of(char kind, uint32_t id, char ret_key[KEY_SIZE])
{
	(void)snprintf(ret_key, KEY_SIZE, "%c%" PRIu32, kind, id);
}

uint32_t owners_map(const json_t *numbers, char kind, uint32_t id)
{
	char key[KEY_SIZE];
	const json_t *number;

	key_of(kind, id, key);
	number = json_object_get(numbers, key);
	return number != NULL ? (uint32_t)json_integer_value(number) : id;
}

char acl_entry_owner(const uint8_t entry[ACL_ENTRY_SIZE], uint32_t *ret_id)
{
	unsigned tag = entry[0] | (unsigned)entry[1] << 8;
	uint32_t id;

	memcpy(&id, entry + 4, sizeof id);
	*ret_id = le32toh(id);
	return tag == ACL_USER ? 'u' : tag == ACL_GROUP ? 'g' : '\0';
}

/* ---- on the source -------------------------------------------------------------- */

/* rsync does not map the number 0. */
static const char *name_of(char kind, uint32_t id)
{
	bool has_name = id != 0 && (id < DYNAMIC_MIN || id > DYNAMIC_MAX);
	const struct passwd *user = kind == 'u' && has_name ? getpwuid(id) : NULL;
	const struct group *group = kind == 'g' && has_name ? getgrgid(id) : NULL;

	return user != NULL ? user->pw_name : group != NULL ? group->gr_name : "";
}

static int note_owner(struct tree_survey *survey, char kind, uint32_t id)
{
	char key[KEY_SIZE];

	key_of(kind, id, key);
	return json_object_get(survey->owners, key) != NULL ||
			       json_object_set_new(
				       survey->owners, key, json_string(name_of(kind, id))) == 0
		       ? 0
		       : BLX_ENOMEM;
}

static bool begins(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the type is that of tree_walk_xattrs() */
static int note_attribute(struct tree_walk *walk, const char *key, uint8_t *value, size_t len)
{
	struct tree_survey *survey = walk->data;
	int rv = 0;

	survey->has_acls = survey->has_acls || xattr_is_acl(key);
	survey->has_user_xattrs = survey->has_user_xattrs || begins(key, "user.");
	survey->has_security_xattrs =
		survey->has_security_xattrs ||
		(begins(key, "security.") && strcmp(key, "security.capability") != 0);
	for (size_t at = ACL_HEADER_SIZE;
		rv == 0 && xattr_is_acl(key) && at + ACL_ENTRY_SIZE <= len; at += ACL_ENTRY_SIZE) {
		uint32_t id;
		char kind = acl_entry_owner(value + at, &id);

		rv = kind != '\0' ? note_owner(survey, kind, id) : 0;
	}
	return rv;
}

static int note_file(struct tree_walk *walk, const char *name, const struct statx *status)
{
	struct tree_survey *survey = walk->data;
	uint32_t names =
		S_ISDIR(status->stx_mode) || status->stx_nlink == 0 ? 1 : status->stx_nlink;

	survey->size += S_ISREG(status->stx_mode) ? (int64_t)(status->stx_size / names) : 0;
	survey->used += (int64_t)(status->stx_blocks * 512 / names);
	if (note_owner(survey, 'u', status->stx_uid) != 0 ||
		note_owner(survey, 'g', status->stx_gid) != 0) {
		return BLX_ENOMEM;
	}
	return tree_walk_xattrs(walk, name, note_attribute);
}

int tree_survey(struct tree_walk *walk, int dir_fd, struct tree_survey *ret_survey)
{
	*ret_survey = (struct tree_survey){.owners = json_object()};
	walk->visit = note_file;
	walk->data = ret_survey;
	return tree_walk(walk, dir_fd);
}

/* ---- on the target -------------------------------------------------------------- */

static int resolve(struct request *request, const char *key, const char *name, json_t *numbers)
{
	bool is_user = key[0] == 'u';
	const struct passwd *user = name[0] != '\0' && is_user ? getpwnam(name) : NULL;
	const struct group *group = name[0] != '\0' && !is_user ? getgrnam(name) : NULL;

	if (name[0] == '\0') {
		return 0;
	}
	if (user == NULL && group == NULL) {
		return request_fail(request, BLX_ENOENT,
			"the %s %.32s has files in the data, but does not exist here; create it, "
			"or "
			"for a container add owners=numbers to its line \"data\"",
			is_user ? "user" : "group", name);
	}
	return json_object_set_new(
		       numbers, key, json_integer(user != NULL ? user->pw_uid : group->gr_gid)) == 0
		       ? 0
		       : BLX_ENOMEM;
}

int owners_resolve(struct request *request, json_t *owners, json_t **ret_numbers)
{
	json_t *numbers = json_object();
	int rv = numbers != NULL ? 0 : BLX_ENOMEM;

	for (void *at = json_object_iter(owners); rv == 0 && at != NULL;
		at = json_object_iter_next(owners, at)) {
		const char *name = json_string_value(json_object_iter_value(at));

		rv = resolve(request, json_object_iter_key(at), name != NULL ? name : "", numbers);
	}
	if (rv != 0) {
		json_decref(numbers);
		return rv;
	}
	*ret_numbers = numbers;
	return 0;
}
