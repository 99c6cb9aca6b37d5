/* SPDX-License-Identifier: Apache-2.0 */
/* The mounts that a host's configuration has for a path: in its fstab, or as units. */
#include "data.h"

#include "systemd/units/guard/mounts.h"

#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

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

static bool has_unit(const struct data *data, const char *path, size_t len)
{
	char unit[BLX_UNIT_NAME_SIZE];
	char name[PATH_MAX];
	struct stat status;

	if (!blx__mount_unit_of(path, len, unit)) {
		return false;
	}
	(void)snprintf(name, sizeof name, "%s/systemd/system/%s", data->etc, unit);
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
