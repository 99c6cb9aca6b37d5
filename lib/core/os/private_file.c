/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/private_file.h"

#include "core/base/mem.h"
#include "core/os/small_file.h"
#include "core/os/tls/crypto.h"

#include <blixard/text.h>
#include <string.h>

int blx__private_write(const struct blx__files *files, const char *dir, const char *name,
	const char *text, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "write %s/%s: out of memory", dir, name);
	}
	rv = blx__small_file_replace(files, path, text, strlen(text), BLX__SYNCED, error);
	return rv != 0 ? rv : files->ops->sync_dir(files, dir, error);
}

/* Replaces len bytes by their text. Bundles and credentials pass through editors and mail. */
static int text_decode(const char *path, char *bytes, size_t len, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	blx_reader *text = NULL;
	const char *data = "";
	size_t data_len = 0;
	int rv = blx_reader_create(bytes, len, path, &text, &why);

	rv = rv != 0 ? rv : blx_reader_all(text, &data, &data_len, &why);
	blx__wipe(bytes, len);
	memcpy(bytes, data, data_len < BLX__PRIVATE_LEN_MAX ? data_len : BLX__PRIVATE_LEN_MAX);
	blx_reader_free(text);
	return rv == 0 ? 0
		       : blx__error_set(
				 error, rv == BLX_EINVAL ? BLX_ECORRUPT : rv, "%s", why.message);
}

/* Closes the file. */
static int text_take(const struct blx__files *files, struct blx__file *file, const char *path,
	char **ret_text, blx_error *error)
{
	char *text = blx__calloc(1, BLX__PRIVATE_LEN_MAX + 1);
	size_t len = 0;
	int rv = text != NULL ? files->ops->read(file, text, BLX__PRIVATE_LEN_MAX, 0, &len, error)
			      : blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", path);

	files->ops->close(file);
	rv = rv != 0 ? rv : text_decode(path, text, len, error);
	if (rv != 0) {
		blx__private_free(text);
		return rv;
	}
	*ret_text = text;
	return 0;
}

static int text_read(const struct blx__files *files, const char *dir, const char *name,
	unsigned flags, char **ret_text, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	struct blx__file *file;
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read %s/%s: out of memory", dir, name);
	}
	rv = files->ops->open(files, path, flags, &file, error);
	return rv != 0 ? rv : text_take(files, file, path, ret_text, error);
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
