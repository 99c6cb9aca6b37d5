/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/dpkg.h"

#include "core/os/fd.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char *path_of(const char *dir, const char *name, char ret_path[PATH_MAX])
{
	(void)snprintf(ret_path, PATH_MAX, "%s/%s", dir, name);
	return ret_path;
}

/* apt keeps this lock between its runs of dpkg. F_GETLK only asks, so it cannot make either fail.
 */
static bool is_locked(const char *path)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	int fd = blx__fd_open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK, 0);
	bool is = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

	if (fd >= 0) {
		(void)close(fd);
	}
	return is;
}

/* dpkg(1), "Package states". The last word of the line is the state. */
static bool is_unfinished(const char *line)
{
	const char *state =
		strncmp(line, "Status: ", strlen("Status: ")) == 0 ? strrchr(line, ' ') : "";

	return strcmp(state, " half-installed\n") == 0 || strcmp(state, " unpacked\n") == 0 ||
	       strcmp(state, " half-configured\n") == 0;
}

static bool has_unfinished(const char *path)
{
	BLX__RESERVE_STDIO;
	FILE *file = fopen(path, "re");
	char line[4096];
	bool has = false;

	if (file == NULL) {
		return false;
	}
	while (!has && fgets(line, sizeof line, file) != NULL) {
		has = is_unfinished(line);
	}
	(void)fclose(file);
	return has;
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_ino == b->st_ino && a->st_size == b->st_size &&
	       a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* dpkg has the file updates/tmp.i while it runs, and updates "status" before it removes that. */
bool blx__dpkg_is_working(struct blx__dpkg *dpkg, const char *dir)
{
	char path[PATH_MAX];
	struct stat status;

	if (!is_locked(path_of(dir, "lock-frontend", path))) {
		return false;
	}
	if (access(path_of(dir, "updates/tmp.i", path), F_OK) == 0) {
		return true;
	}
	if (stat(path_of(dir, "status", path), &status) != 0) {
		return false;
	}
	if (!is_same_file(&status, &dpkg->status)) {
		dpkg->status = status;
		dpkg->has_unfinished = has_unfinished(path);
	}
	return dpkg->has_unfinished;
}
