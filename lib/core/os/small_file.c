/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/small_file.h"

#include "core/base/assert.h"

#include <string.h>

int blx__small_file_make(
	const struct blx__files *files, const char *path, const char *text, blx_error *error)
{
	struct blx__file *file;
	int rv = files->ops->open(files, path,
		BLX__OPEN_WRITE | BLX__OPEN_CREATE | BLX__OPEN_EXCLUSIVE, &file, error);

	if (rv != 0) {
		return rv;
	}
	rv = files->ops->write(file, text, strlen(text), 0, error);
	if (rv == 0) {
		rv = files->ops->sync(file, error);
	}
	files->ops->close(file);
	if (rv != 0) {
		(void)files->ops->remove(files, path, NULL); /* the first error is returned */
	}
	return rv;
}

int blx__small_file_read(const struct blx__files *files, const char *path, unsigned flags,
	char *ret_text, size_t size, blx_error *error)
{
	struct blx__file *file;
	size_t len;
	int rv = files->ops->open(files, path, flags, &file, error);

	if (rv != 0) {
		return rv;
	}
	rv = files->ops->read(file, ret_text, size - 1, 0, &len, error);
	files->ops->close(file);
	if (rv == 0) {
		POST(len < size);
		ret_text[len] = '\0';
	}
	return rv;
}
