/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/label.h"

#include <string.h>

const char *blx__path_noun(const char *path, const char **ret_name)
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

const char *blx__key_label(const uint8_t *key, size_t key_len, char ret_label[BLX__PATH_TEXT_SIZE])
{
	const char *name = NULL;
	const char *noun;

	(void)blx__path_format(key, key_len, ret_label);
	noun = blx__path_noun(ret_label, &name);
	if (noun != NULL) { /* it is shorter than its directory */
		memmove(stpcpy(stpcpy(ret_label, noun), " "), name, strlen(name) + 1);
	}
	return ret_label;
}
