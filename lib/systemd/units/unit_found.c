/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the units that this host has held. Each has a file with its token, a note if it is shared,
 * or inputs. The note is empty, or has the digest of a copy's template. The files disappear with
 * the run directory when the host restarts, and then none of the units runs. */
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "store/record/table/names.h"
#include "systemd/units/unit_gate_files.h"
#include "systemd/units/unit_inputs.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TOKENS    "env"
#define SHARED    "shared"
#define PATH_SIZE 4096
#define NOTE_SIZE 32

static const char *const dirs[] = {TOKENS, SHARED, BLX__INPUTS_DIR};

struct find {
	blx__units_found cb;
	void *data;
};

static void find_in(const struct find *find, int dir_fd, const char *manager, bool is_top);

/* A directory belongs to a manager, a file to a unit. */
static void find_one(
	const struct find *find, DIR *dir, const char *manager, const char *name, bool is_top)
{
	int fd;

	if (blx__unit_name_ok(name)) {
		find->cb(find->data, manager, name);
	} else if (is_top && name[0] != '.' && blx__manager_name_ok(name)) {
		fd = blx__fd_openat(
			dirfd(dir), name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
		if (fd >= 0) {
			find_in(find, fd, name, false);
		}
	}
}

/* Takes dir_fd and closes it. */
static void find_in(const struct find *find, int dir_fd, const char *manager, bool is_top)
{
	DIR *dir = fdopendir(dir_fd);
	const struct dirent *at;

	if (dir == NULL) {
		(void)close(dir_fd);
		return;
	}
	while ((at = readdir(dir)) != NULL) {
		find_one(find, dir, manager, at->d_name, is_top);
	}
	(void)closedir(dir);
}

void blx__unit_found(struct blx__unit_bus *bus, blx__units_found cb, void *data)
{
	struct find find = {.cb = cb, .data = data};
	char path[PATH_SIZE];
	size_t i;
	int fd;

	for (i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		(void)snprintf(path, sizeof path, "%s/%s", bus->run_dir, dirs[i]);
		fd = blx__fd_open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
		if (fd >= 0) {
			find_in(&find, fd, "", true);
		}
	}
}

bool blx__unit_is_found(const struct blx__unit_bus *bus, const char *manager, const char *unit)
{
	bool is_found = false;
	char path[PATH_SIZE];

	for (size_t i = 0; !is_found && i < sizeof dirs / sizeof dirs[0]; i++) {
		(void)snprintf(
			path, sizeof path, "%s/%s/%s/%s", bus->run_dir, dirs[i], manager, unit);
		is_found = access(path, F_OK) == 0;
	}
	return is_found;
}

static void path_of(const struct blx__unit_manager *manager, const char *dir, const char *unit,
	char ret_path[PATH_SIZE])
{
	(void)snprintf(ret_path, PATH_SIZE, "%s/%s/%s/%s", manager->owner->run_dir, dir,
		manager->name, unit);
}

int blx__unit_shared_set(const struct blx__unit_manager *manager, const char *unit,
	uint64_t copy_digest, blx_error *error)
{
	char path[PATH_SIZE];
	char text[NOTE_SIZE] = "";
	int rv;

	if (copy_digest != 0) {
		(void)snprintf(text, sizeof text, "%" PRIu64 "\n", copy_digest);
	}
	path_of(manager, SHARED, "", path);
	rv = blx__dir_make(path, error);
	path_of(manager, SHARED, unit, path);
	return rv != 0 ? rv : blx__file_replace(path, text, strlen(text), error);
}

uint64_t blx__unit_shared_get(const struct blx__unit_manager *manager, const char *unit)
{
	char path[PATH_SIZE];
	char text[NOTE_SIZE];

	path_of(manager, SHARED, unit, path);
	blx__kernel_file_read(path, text, sizeof text);
	return strtoull(text, NULL, 10);
}

void blx__unit_shared_clear(const struct blx__unit_manager *manager, const char *unit)
{
	char path[PATH_SIZE];

	path_of(manager, SHARED, unit, path);
	(void)unlink(path);
}

int blx__unit_token_remove(
	const struct blx__unit_manager *manager, const char *unit, blx_error *error)
{
	char path[PATH_SIZE];
	int rv;

	blx__once_clear(blx__unit_once(manager, unit));
	path_of(manager, TOKENS, unit, path);
	rv = blx__gate_file_remove(AT_FDCWD, path, false);
	return rv >= 0 ? 0
		       : blx__error_set(error, blx__code_of_errno(-rv), "remove %.200s: %s", path,
				 strerror(-rv));
}
