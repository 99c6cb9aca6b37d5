/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/private_file.h"

#include "core/base/mem.h"
#include "core/os/small_file.h"
#include "core/os/tls/crypto.h"

#include <string.h>

int blx__private_write(const struct blx__files *files, const char *dir, const char *name,
	const char *text, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	BLX__CLEANUP_FREE char *next = path != NULL ? blx__strjoin(path, ".", "new") : NULL;
	int rv;

	if (path == NULL || next == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "write %s/%s: out of memory", dir, name);
	}
	(void)files->ops->remove(files, next, NULL); /* left by a crash */
	rv = blx__small_file_make(files, next, text, error);
	if (rv == 0) {
		rv = files->ops->rename(files, next, path, error);
	}
	if (rv != 0) {
		(void)files->ops->remove(files, next, NULL); /* the first error is returned */
		return rv;
	}
	return files->ops->sync_dir(files, dir, error);
}

static int text_read(const struct blx__files *files, const char *dir, const char *name,
	unsigned flags, char **ret_text, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	char *text = blx__calloc(1, BLX__PRIVATE_LEN_MAX + 1);
	int rv;

	if (path == NULL || text == NULL) {
		blx__free(text);
		return blx__error_set(error, BLX_ENOMEM, "read %s/%s: out of memory", dir, name);
	}
	rv = blx__small_file_read(files, path, flags, text, BLX__PRIVATE_LEN_MAX + 1, error);
	if (rv != 0) {
		blx__private_free(text);
		return rv;
	}
	*ret_text = text;
	return 0;
}

int blx__private_read(const struct blx__files *files, const char *dir, const char *name,
	char **ret_text, blx_error *error)
{
	return text_read(files, dir, name, BLX__OPEN_SECRET, ret_text, error);
}

int blx__public_read(const struct blx__files *files, const char *dir, const char *name,
	char **ret_text, blx_error *error)
{
	return text_read(files, dir, name, BLX__OPEN_READ, ret_text, error);
}

int blx__private_remove(
	const struct blx__files *files, const char *dir, const char *name, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "remove %s/%s: out of memory", dir, name);
	}
	rv = files->ops->remove(files, path, error);
	return rv == BLX_ENOENT ? blx__error_leave(0, error) : rv;
}

void blx__private_free(char *text)
{
	if (text != NULL) {
		blx__wipe(text, strlen(text));
	}
	blx__free(text);
}
