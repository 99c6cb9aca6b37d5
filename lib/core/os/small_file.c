/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/small_file.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

static int make(const struct blx__files *files, const char *path, const void *data, size_t len,
	enum blx__durability durability, blx_error *error)
{
	struct blx__file *file;
	int rv = files->ops->open(files, path,
		BLX__OPEN_WRITE | BLX__OPEN_CREATE | BLX__OPEN_EXCLUSIVE, &file, error);

	if (rv != 0) {
		return rv;
	}
	rv = files->ops->write(file, data, len, 0, error);
	if (rv == 0 && durability == BLX__SYNCED) {
		rv = files->ops->sync(file, error);
	}
	files->ops->close(file);
	if (rv != 0) {
		(void)files->ops->remove(files, path, NULL); /* the first error is returned */
	}
	return rv;
}

int blx__small_file_make(
	const struct blx__files *files, const char *path, const char *text, blx_error *error)
{
	return make(files, path, text, strlen(text), BLX__SYNCED, error);
}

int blx__small_file_replace(const struct blx__files *files, const char *path, const void *data,
	size_t len, enum blx__durability durability, blx_error *error)
{
	BLX__CLEANUP_FREE char *next = blx__strjoin(path, ".", "new");
	int rv;

	if (next == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "write %s: out of memory", path);
	}
	(void)files->ops->remove(files, next, NULL); /* left by a crash */
	rv = make(files, next, data, len, durability, error);
	if (rv == 0) {
		rv = files->ops->rename(files, next, path, error);
	}
	if (rv != 0) {
		(void)files->ops->remove(files, next, NULL); /* the first error is returned */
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
