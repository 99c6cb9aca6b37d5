/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/start_permit.h"

#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "store/record/table/names.h"
#include "systemd/units/hold.h"
#include "systemd/units/stay.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PERMITS "/permits/"

static const char *const permit_dirs[] = {[BLX__PERMIT_START] = PERMITS,
	[BLX__PERMIT_PARTS] = "/parts-permits/",
	[BLX__PERMIT_DATA] = "/data-permits/"};

void blx__start_permit_path(const char *run_dir, const char *manager, const char *unit,
	char ret_path[BLX__START_PERMIT_PATH_SIZE])
{
	(void)snprintf(ret_path, BLX__START_PERMIT_PATH_SIZE, "%s" PERMITS "%s%s%s", run_dir,
		manager, manager[0] != '\0' ? "/" : "", unit);
}

bool blx__start_permit_is_path(const char *path, const char *unit)
{
	const char *name = strrchr(path, '/');

	return name != NULL && strcmp(name + 1, unit) == 0 && strstr(path, PERMITS) != NULL;
}

void blx__permit_path(const char *run_dir, enum blx__permit permit, const char *unit,
	char ret_path[BLX__START_PERMIT_PATH_SIZE])
{
	(void)snprintf(ret_path, BLX__START_PERMIT_PATH_SIZE, "%s%s%s", run_dir,
		permit_dirs[permit], unit);
}

const char *blx__permit_unit_of(const char *path, enum blx__permit permit)
{
	const char *name = strrchr(path, '/');
	size_t len = strlen(permit_dirs[permit]);

	return name != NULL && (size_t)(name + 1 - path) >= len &&
			       memcmp(name + 1 - len, permit_dirs[permit], len) == 0
		       ? name + 1
		       : NULL;
}

bool blx__permit_exists(const char *run_dir, enum blx__permit permit, const char *unit)
{
	char path[BLX__START_PERMIT_PATH_SIZE];

	blx__permit_path(run_dir, permit, unit, path);
	return access(path, F_OK) == 0;
}

/* ---- granting ------------------------------------------------------------------- */

static int permit_grant(
	const char *run_dir, const char *manager, const char *unit, blx_error *error)
{
	char path[BLX__START_PERMIT_PATH_SIZE];
	char dir[BLX__START_PERMIT_PATH_SIZE];
	int rv;

	blx__start_permit_path(run_dir, manager, unit, path);
	if (access(path, F_OK) == 0) {
		return 0;
	}
	blx__start_permit_path(run_dir, manager, "", dir);
	rv = blx__dir_make(dir, error);
	return rv != 0 ? rv : blx__file_replace(path, "", 0, error);
}

int blx__permit_grant(const char *run_dir, enum blx__permit permit, const char *unit,
	const char *content, blx_error *error)
{
	char path[BLX__START_PERMIT_PATH_SIZE];
	int rv;

	blx__permit_path(run_dir, permit, "", path);
	rv = blx__dir_make(path, error);
	blx__permit_path(run_dir, permit, unit, path);
	return rv != 0 ? rv : blx__file_replace(path, content, strlen(content), error);
}

int blx__start_permits_grant(const char *run_dir, const struct blx__hold *hold, blx_error *error)
{
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < hold->count; i++) {
		rv = permit_grant(run_dir, hold->units[i].manager, hold->units[i].unit, error);
	}
	return rv;
}

int blx__start_permits_restore(const char *run_dir, blx_error *error)
{
	return blx__hold_each(run_dir, permit_grant, error);
}

/* ---- revoking ------------------------------------------------------------------- */

struct kept {
	struct blx__hold_unit *units; /* borrowed; sorted */
	size_t count;
};

static int unit_compare(const void *left, const void *right)
{
	const struct blx__hold_unit *a = left;
	const struct blx__hold_unit *b = right;
	int order = strcmp(a->manager, b->manager);

	return order != 0 ? order : strcmp(a->unit, b->unit);
}

static int dir_revoke(
	const struct kept *kept, int parent_fd, const char *name, const char *manager);

static int entry_revoke(const struct kept *kept, int dir_fd, const char *name, const char *manager)
{
	struct blx__hold_unit key = {.manager = manager, .unit = name};

	if (manager[0] == '\0' && blx__manager_name_ok(name)) {
		return dir_revoke(kept, dir_fd, name, name);
	}
	if (!blx__unit_name_ok(name) ||
		bsearch(&key, kept->units, kept->count, sizeof key, unit_compare) != NULL) {
		return 0;
	}
	return unlinkat(dir_fd, name, 0) == 0 || errno == ENOENT ? 0 : -errno;
}

/* Returns 0 or a negative errno. */
static int dir_revoke(const struct kept *kept, int parent_fd, const char *name, const char *manager)
{
	DIR *dir = blx__fd_opendir(parent_fd, name, 0);
	const struct dirent *entry;
	int rv = 0;

	if (dir == NULL) {
		return errno == ENOENT ? 0 : -errno;
	}
	while (rv == 0 && (entry = readdir(dir)) != NULL) {
		rv = entry_revoke(kept, dirfd(dir), entry->d_name, manager);
	}
	(void)closedir(dir);
	return rv;
}

int blx__start_permits_revoke(const char *run_dir, const struct blx__hold *hold, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__hold_unit *units =
		blx__calloc(hold->count + 1, sizeof *units);
	char dir[BLX__START_PERMIT_PATH_SIZE];
	int rv = -ENOMEM;

	blx__start_permit_path(run_dir, "", "", dir);
	if (units != NULL) {
		for (size_t i = 0; i < hold->count; i++) {
			units[i] = hold->units[i];
		}
		qsort(units, hold->count, sizeof *units, unit_compare);
		rv = 0;
	}
	for (int permit = BLX__PERMIT_START; rv == 0 && permit <= BLX__PERMIT_DATA; permit++) {
		blx__permit_path(run_dir, (enum blx__permit)permit, "", dir);
		rv = dir_revoke(&(struct kept){units, hold->count}, AT_FDCWD, dir, "");
	}
	return rv == 0 ? 0
		       : blx__error_set(error, blx__code_of_errno(-rv),
				 "remove a permit in %.200s: %s", dir, strerror(-rv));
}

void blx__permit_revoke(const char *run_dir, enum blx__permit permit, const char *unit)
{
	char path[BLX__START_PERMIT_PATH_SIZE];

	blx__permit_path(run_dir, permit, unit, path);
	(void)unlink(path);
}

static void dir_lapse(const char *run_dir, enum blx__permit permit)
{
	char path[BLX__START_PERMIT_PATH_SIZE];
	const struct dirent *entry;
	DIR *dir;

	blx__permit_path(run_dir, permit, "", path);
	dir = blx__fd_opendir(AT_FDCWD, path, 0);
	if (dir == NULL) {
		return;
	}
	while ((entry = readdir(dir)) != NULL) {
		if (blx__unit_name_ok(entry->d_name) &&
			blx__stay_get(run_dir, "", entry->d_name) == 0) {
			(void)unlinkat(dirfd(dir), entry->d_name, 0);
		}
	}
	(void)closedir(dir);
}

void blx__permits_lapse(const char *run_dir)
{
	dir_lapse(run_dir, BLX__PERMIT_PARTS);
	dir_lapse(run_dir, BLX__PERMIT_DATA);
}
