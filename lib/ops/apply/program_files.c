/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/program_files.h"

#include "core/base/archive_name.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

enum program_file blx__program_file_find(const char *source, const char *command)
{
	const char *slash = strrchr(source, '/');
	const char *name = slash != NULL ? slash + 1 : source;
	char path[PROGRAM_PATH_SIZE];
	char whole[PATH_MAX + PROGRAM_PATH_SIZE];
	struct stat info;

	if (!blx__program_path_clean(command, path) || stat(source, &info) != 0) {
		return PROGRAM_FILE_FINE;
	}
	if (!S_ISDIR(info.st_mode)) {
		return blx__package_is_archive(name) ? blx__archive_file_find(source, path)
		       : strcmp(name, path) == 0     ? PROGRAM_FILE_FINE
						     : PROGRAM_FILE_ABSENT;
	}
	(void)snprintf(whole, sizeof whole, "%s/%s", source, path);
	if (stat(whole, &info) != 0) {
		return errno == ENOENT || errno == ENOTDIR ? PROGRAM_FILE_ABSENT
							   : PROGRAM_FILE_FINE;
	}
	return S_ISDIR(info.st_mode)           ? PROGRAM_FILE_DIRECTORY
	       : (info.st_mode & S_IXUSR) == 0 ? PROGRAM_FILE_PLAIN
					       : PROGRAM_FILE_FINE;
}
