/* SPDX-License-Identifier: Apache-2.0 */
/* Looks for a command in the source of a delivered program, before any host has it. */
#ifndef BLX_APPLY_PROGRAM_FILES_H
#define BLX_APPLY_PROGRAM_FILES_H

#include <stdbool.h>
#include <string.h>

enum program_file {
	PROGRAM_FILE_FINE, /* or only a host can tell */
	PROGRAM_FILE_ABSENT,
	PROGRAM_FILE_DIRECTORY,
	PROGRAM_FILE_PLAIN /* it may not be executed */
};

/* source is a directory, an archive or a single program. command is relative to its top. */
enum program_file blx__program_file_find(const char *source, const char *command);

/* archive_libarchive.c, or archive_none.c. path has no empty component, and none that is ".". */
enum program_file blx__archive_file_find(const char *archive, const char *path);

#define PROGRAM_PATH_SIZE 1024

/* Drops those components. False: the rest does not fit, or a component is "..". */
static inline bool blx__program_path_clean(const char *path, char ret_path[PROGRAM_PATH_SIZE])
{
	size_t len = 0;

	for (size_t part; *path != '\0'; path += part + (path[part] == '/')) {
		part = strcspn(path, "/");
		if (len + part + 2 > PROGRAM_PATH_SIZE ||
			(part == 2 && strncmp(path, "..", 2) == 0)) {
			return false;
		}
		if (part > 1 || (part == 1 && path[0] != '.')) {
			ret_path[len] = '/';
			len += len > 0;
			memcpy(ret_path + len, path, part);
			len += part;
		}
	}
	ret_path[len] = '\0';
	return true;
}

#endif
