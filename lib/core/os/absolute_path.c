/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/absolute_path.h"

#include "core/base/mem.h"

#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* stat() fails if the user may not search a directory above, as after "sudo -u". */
static char *absolute_within(const char *path, size_t size_max)
{
	BLX__CLEANUP_FREE char *dir = NULL;
	struct stat info;

	if (path[0] == '/' || path[0] == '\0') {
		return blx__strdup(path);
	}
	dir = blx__malloc(PATH_MAX);
	if (dir == NULL) {
		return NULL;
	}
	if (getcwd(dir, PATH_MAX) == NULL || dir[0] != '/' || stat(dir, &info) != 0 ||
		strlen(dir) + 1 + strlen(path) >= size_max) {
		return blx__strdup(path);
	}
	return blx__strjoin(dir, dir[1] != '\0' ? "/" : "", path);
}

char *blx__absolute_path(const char *path)
{
	return absolute_within(path, PATH_MAX);
}

char *blx__absolute_socket_path(const char *path)
{
	return absolute_within(path, sizeof((struct sockaddr_un *)NULL)->sun_path);
}
