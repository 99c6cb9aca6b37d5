/* SPDX-License-Identifier: Apache-2.0 */
/* The mounts that a host's configuration has for a path: in its fstab, or as units. */
#include "data.h"

#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define PLAIN_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789:_."

static void find_in_fstab(struct data *data, const char *path, size_t mounted_len)
{
	const struct mntent *entry;
	char name[PATH_MAX];
	FILE *file;

	(void)snprintf(name, sizeof name, "%s/fstab", data->etc);
	file = setmntent(name, "re");
	while (file != NULL && (entry = getmntent(file)) != NULL) {
		size_t len = strlen(entry->mnt_dir);

		len -= len > 0 && entry->mnt_dir[len - 1] == '/';
		if (len > mounted_len && strncmp(entry->mnt_dir, path, len) == 0 &&
			(path[len] == '/' || path[len] == '\0')) {
			data->dir.is_unmounted = true;
			data->dir.is_noauto =
				data->dir.is_noauto ||
				(hasmntopt(entry, "noauto") != NULL &&
					hasmntopt(entry, "x-systemd.automount") == NULL);
		}
	}
	if (file != NULL) {
		(void)endmntent(file);
	}
}

/* The name of a mount unit is its path, escaped as systemd.unit(5) says. */
static bool has_unit(const struct data *data, const char *path, size_t len)
{
	char name[PATH_MAX];
	size_t at = (size_t)snprintf(name, sizeof name, "%s/systemd/system/", data->etc);
	struct stat status;

	for (size_t i = 1; i < len && at + sizeof "\\x00.mount" < sizeof name; i++) {
		if (path[i] == '/') {
			name[at++] = '-';
		} else if (strchr(PLAIN_BYTES, path[i]) != NULL && (i > 1 || path[i] != '.')) {
			name[at++] = path[i];
		} else {
			at += (size_t)snprintf(name + at, 5, "\\x%02x", (unsigned char)path[i]);
		}
	}
	if (at + sizeof ".mount" > sizeof name) {
		return false;
	}
	memcpy(name + at, ".mount", sizeof ".mount");
	return stat(name, &status) == 0 && S_ISREG(status.st_mode); /* not if it is masked */
}

/* Only systemd knows who starts a unit, so it counts as one that a start brings up. */
void data_find_mount(struct data *data, const char *path, size_t mounted_len)
{
	find_in_fstab(data, path, mounted_len);
	for (size_t len = mounted_len + 2; len <= strlen(path); len++) {
		if ((path[len] == '/' || path[len] == '\0') && has_unit(data, path, len)) {
			data->dir.is_unmounted = true;
			data->dir.is_noauto = true;
		}
	}
}
