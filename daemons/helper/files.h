/* SPDX-License-Identifier: Apache-2.0 */
/* Small files in the directory of a VM. */
#ifndef BLX_HELPER_FILES_H
#define BLX_HELPER_FILES_H

#include "request.h"

#include <string.h>

/* Returns what follows the last slash. Unlike basename(), it is the same in every C library. */
static inline const char *base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

/* Returns the first MiB of a regular file with a NUL behind it, for blx__free(). NULL: it cannot
 * be read. */
char *file_read(const char *dir, const char *name);

bool file_exists(const char *dir, const char *name);

/* Writes a file durably. A reader sees all of it or nothing. With is_kept, an existing file stays
 * as it is. */
int file_write(struct request *request, const char *path, const char *text, bool is_kept);

#endif
