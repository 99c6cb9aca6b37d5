/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/list.h"

#include "core/base/time.h"
#include "core/os/text_file.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* No unit has this name. */
#define TMP ".new"

static bool path_of(const char *dir, const char *name, char ret_path[PATH_MAX])
{
	return strchr(name, '/') == NULL &&
	       (size_t)snprintf(ret_path, PATH_MAX, "%s/%s", dir, name) < PATH_MAX;
}

bool blx__fence_list_dir(const char *run_dir, const char *manager, char *ret_dir, size_t size)
{
	if (strcmp(manager, "user") == 0) {
		return (size_t)snprintf(ret_dir, size, "%s/fence/user:%lu", run_dir,
			       (unsigned long)geteuid()) < size;
	}
	return (size_t)snprintf(ret_dir, size, "%s/fence/%s", run_dir,
		       manager[0] != '\0' ? manager : "system") < size;
}

bool blx__fence_list_get(const char *dir, const char *unit, uint64_t *ret_stop_ns)
{
	char path[PATH_MAX];
	char target[11]; /* 32 bits */
	ssize_t len = path_of(dir, unit, path) ? readlink(path, target, sizeof target - 1) : -1;

	if (len < 0) {
		return false;
	}
	target[len] = '\0';
	/* Anything but a number gives the unit no time. */
	*ret_stop_ns = target[0] != '-' ? strtoull(target, NULL, 10) * BLX__NS_PER_MS : 0;
	return true;
}

int blx__fence_list_set(const char *dir, const char *unit, uint32_t stop_ms, blx_error *error)
{
	char path[PATH_MAX];
	char tmp[PATH_MAX];
	char target[16];
	uint64_t stop_ns;
	int rv;

	if (!path_of(dir, unit, path) || !path_of(dir, TMP, tmp)) {
		return blx__error_set(
			error, BLX_EINVAL, "write %.200s/%s: invalid or too long", dir, unit);
	}
	if (blx__fence_list_get(dir, unit, &stop_ns) &&
		stop_ns == (uint64_t)stop_ms * BLX__NS_PER_MS) {
		return 0;
	}
	rv = blx__dir_make(dir, error);
	if (rv != 0) {
		return rv;
	}
	(void)snprintf(target, sizeof target, "%" PRIu32, stop_ms);
	(void)unlink(tmp);
	if (symlink(target, tmp) != 0 || rename(tmp, path) != 0) {
		return blx__error_set(
			error, blx__code_of_errno(errno), "write %s: %s", path, strerror(errno));
	}
	return 0;
}

void blx__fence_list_clear(const char *dir, const char *unit)
{
	char path[PATH_MAX];

	if (path_of(dir, unit, path)) {
		(void)unlink(path);
	}
}
