/* SPDX-License-Identifier: Apache-2.0 */
/* Tells an archive from a single program. */
#ifndef BLX_BASE_ARCHIVE_NAME_H
#define BLX_BASE_ARCHIVE_NAME_H

#include <stdbool.h>
#include <string.h>

/* Returns whether a file with this name is unpacked. */
static inline bool blx__package_is_archive(const char *name)
{
	static const char *const endings[] = {".tar", ".tar.gz", ".tgz", ".tar.xz", ".txz",
		".tar.bz2", ".tbz2", ".tar.zst", ".zip"};
	size_t len = strlen(name);

	for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
		size_t ending_len = strlen(endings[i]);

		if (len >= ending_len && strcmp(name + len - ending_len, endings[i]) == 0) {
			return true;
		}
	}
	return false;
}

#endif
