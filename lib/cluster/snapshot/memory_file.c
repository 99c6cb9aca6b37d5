/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/memory_file.h"

#include "core/base/buf.h"
#include "core/base/mem.h"

#include <string.h>

struct memory_file {
	struct blx__files files; /* impl is this struct */
	struct blx__buf content;
	bool exists;
};

static struct blx__buf *content_of(const struct blx__file *file)
{
	return &((struct memory_file *)file->files->impl)->content;
}

static int file_open(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	struct memory_file *memory = files->impl;
	struct blx__file *file;

	if (!memory->exists && (flags & BLX__OPEN_CREATE) == 0) {
		return blx__error_set(error, BLX_ENOENT, "open %s: no such file", path);
	}
	file = blx__calloc(1, sizeof *file);
	if (file == NULL || (file->path = blx__strdup(path)) == NULL) {
		blx__free(file);
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", path);
	}
	file->files = files;
	memory->exists = true;
	*ret_file = file;
	return 0;
}

static void file_close(struct blx__file *file)
{
	blx__free(file->path);
	blx__free(file);
}

static int file_truncate(struct blx__file *file, uint64_t size, blx_error *error)
{
	struct blx__buf *content = content_of(file);

	if (size <= content->len) {
		content->len = (size_t)size;
	} else if (size > SIZE_MAX / 2 ||
		   blx__buf_grow(content, (size_t)size - content->len) == NULL) {
		return blx__error_set(error, BLX_ENOMEM,
			"write %s: the disk is full, and the file does not fit into memory either",
			file->path);
	}
	return 0;
}

static int file_write(
	struct blx__file *file, const void *data, size_t len, uint64_t offset, blx_error *error)
{
	struct blx__buf *content = content_of(file);
	int rv = offset + len > content->len ? file_truncate(file, offset + len, error) : 0;

	if (rv == 0 && len > 0) {
		memcpy(content->data + offset, data, len);
	}
	return rv;
}

static int file_read(struct blx__file *file, void *data, size_t len, uint64_t offset,
	size_t *ret_len, blx_error *error)
{
	const struct blx__buf *content = content_of(file);
	size_t left = offset < content->len ? content->len - (size_t)offset : 0;

	*ret_len = len < left ? len : left;
	if (*ret_len > 0) {
		memcpy(data, content->data + offset, *ret_len);
	}
	return 0;
}

static int file_sync(struct blx__file *file, blx_error *error)
{
	return 0;
}

static int file_size(struct blx__file *file, uint64_t *ret_size, blx_error *error)
{
	*ret_size = content_of(file)->len;
	return 0;
}

static int file_rename(
	const struct blx__files *files, const char *from, const char *to, blx_error *error)
{
	return 0;
}

static int file_remove(const struct blx__files *files, const char *path, blx_error *error)
{
	struct memory_file *memory = files->impl;

	blx__buf_finish(&memory->content);
	memory->exists = false;
	return 0;
}

static int dir_sync(const struct blx__files *files, const char *path, blx_error *error)
{
	return 0;
}

struct blx__files *blx__memory_file_create(void)
{
	static const struct blx__files_ops ops = {.open = file_open,
		.close = file_close,
		.write = file_write,
		.read = file_read,
		.sync = file_sync,
		.truncate = file_truncate,
		.size = file_size,
		.rename = file_rename,
		.remove = file_remove,
		.sync_dir = dir_sync};
	struct memory_file *memory = blx__calloc(1, sizeof *memory);

	if (memory == NULL) {
		return NULL;
	}
	memory->files = (struct blx__files){.ops = &ops, .impl = memory};
	return &memory->files;
}

void blx__memory_file_destroy(struct blx__files *files)
{
	if (files != NULL) {
		(void)file_remove(files, "", NULL);
		blx__free(files->impl);
	}
}
