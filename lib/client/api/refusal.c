/* SPDX-License-Identifier: Apache-2.0 */
#include "client/api/refusal.h"

#include <stdio.h>
#include <string.h>

/* Returns the kind of the object at the path, and its name. NULL: it is no operator's object. */
static const char *noun_of(const char *path, const char **ret_name)
{
	static const struct {
		const char *dir;
		const char *noun;
	} kinds[] = {{"/:services/", "service"}, {"/:deployments/", "deployment"},
		{"/:jobs/", "job"}, {"/:vms/", "VM"}, {"/:nodes/", "node"},
		{"/:secrets/", "secret"}};

	for (size_t i = 0; path != NULL && i < sizeof kinds / sizeof kinds[0]; i++) {
		size_t len = strlen(kinds[i].dir);

		if (strncmp(path, kinds[i].dir, len) == 0 && path[len] != '\0') {
			*ret_name = path + len;
			return kinds[i].noun;
		}
	}
	return NULL;
}

void blx__refusal_reword(blx_error *error, const char *path, const char *reason, size_t len)
{
	char copy[BLX_ERROR_MESSAGE_SIZE - 96]; /* the rest is for the object */
	const char *name = NULL;
	const char *noun;

	if (error == NULL || len == 0 || blx_err_is_temporary(error->code)) {
		return;
	}
	(void)snprintf(copy, sizeof copy, "%.*s", (int)len, reason);
	noun = noun_of(copy, &name);
	if (noun != NULL) {
		(void)snprintf(error->message, sizeof error->message, "%.12s %s", noun, name);
		return;
	}
	noun = noun_of(path, &name);
	if (noun != NULL) {
		(void)snprintf(
			error->message, sizeof error->message, "%.12s %.80s: %s", noun, name, copy);
	}
}

void blx__refusal_reword_absent(blx_error *error, const char *path)
{
	const char *name = NULL;
	const char *noun = noun_of(path, &name);

	if (error != NULL && noun != NULL) {
		(void)snprintf(
			error->message, sizeof error->message, "there is no %s %.80s", noun, name);
	}
}
