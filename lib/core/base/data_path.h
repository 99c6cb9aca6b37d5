/* SPDX-License-Identifier: Apache-2.0 */
/* Where the data of a service can be. The command includes this, too. */
#ifndef BLX_BASE_DATA_PATH_H
#define BLX_BASE_DATA_PATH_H

#include <stdbool.h>
#include <string.h>

static inline bool blx__data_path_is_within(const char *path, const char *dir)
{
	size_t len = strlen(dir);

	return strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/* Returns whether the directory is read-only in the sandbox of blixard-data@.service. */
static inline bool blx__data_path_is_protected(const char *path)
{
	return blx__data_path_is_within(path, "/etc") || blx__data_path_is_within(path, "/boot") ||
	       blx__data_path_is_within(path, "/efi") ||
	       (blx__data_path_is_within(path, "/usr") &&
		       !blx__data_path_is_within(path, "/usr/local"));
}

/* Returns why these len bytes are hardly the path that was meant; NULL: they may be. */
static inline const char *blx__data_path_slip(const char *path, size_t len)
{
	static const char *const kinds[] = {"shared", "replicated", "drbd", "allow-late-writes"};

	for (size_t at = 1; at < len; at++) {
		const char *rest = path + at + 1 + strspn(path + at + 1, " ");

		if (path[at] == ':' &&
			(rest[0] == '/' || strcmp(rest, "ro") == 0 || strcmp(rest, "rw") == 0)) {
			return "the \":\" is a part of the directory's name; give only the path on "
			       "the "
			       "host";
		}
		if (path[at] == ' ' && rest[0] == '/') {
			return "this is one directory with a blank in its name; a service has only "
			       "one";
		}
		for (size_t i = 0;
			strchr(" ,;:", path[at]) != NULL && i < sizeof kinds / sizeof *kinds; i++) {
			if (strncmp(rest, kinds[i], strlen(kinds[i])) == 0 &&
				strchr(" ,=:", rest[strlen(kinds[i])]) != NULL) {
				return "this is local data in a directory of that whole name; "
				       "write the "
				       "kind as in /srv/db,shared or {path: /srv/db, shared: true}";
			}
		}
	}
	return NULL;
}

#endif
