/* SPDX-License-Identifier: Apache-2.0 */
#include "support/faulty_files.h"

/* The table is the first field. Its impl is that of the inner table, whose functions get it. */
static const struct faulty_files *faulty_of(const struct blx__files *files)
{
	return (const struct faulty_files *)files;
}

static int begin_call(
	const struct blx__files *files, enum file_call call, const char *path, blx_error *error)
{
	int code = faulty_of(files)->before(call, path, faulty_of(files)->data);

	return code != 0 ? blx__error_set(error, code, "%s: injected", path) : 0;
}

static int end_call(const struct blx__files *files, enum file_call call, const char *path, int rv,
	blx_error *error)
{
	const struct faulty_files *faulty = faulty_of(files);
	int code = faulty->after != NULL ? faulty->after(call, path, faulty->data) : 0;

	return code != 0 ? blx__error_set(error, code, "%s: injected", path) : rv;
}

#define PASS(files, call, path, op)                                                                \
	int rv = begin_call(files, call, path, error);                                             \
	return rv != 0 ? rv : end_call(files, call, path, faulty_of(files)->inner->op, error)

static int on_open(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	enum file_call call = (flags & BLX__OPEN_CREATE) != 0 ? CALL_CREATE : CALL_OPEN;
	struct blx__file *file = NULL;
	int rv = begin_call(files, call, path, error);

	if (rv == 0) {
		rv = faulty_of(files)->inner->open(files, path, flags, &file, error);
		rv = end_call(files, call, path, rv, error);
	}
	if (rv == 0) {
		*ret_file = file;
	} else if (file != NULL) {
		files->ops->close(file);
	}
	return rv;
}

static int on_write(
	struct blx__file *file, const void *data, size_t len, uint64_t offset, blx_error *error)
{
	PASS(file->files, CALL_WRITE, file->path, write(file, data, len, offset, error));
}

static int on_allocate(struct blx__file *file, uint64_t size, blx_error *error)
{
	PASS(file->files, CALL_RESIZE, file->path, allocate(file, size, error));
}

static int on_truncate(struct blx__file *file, uint64_t size, blx_error *error)
{
	PASS(file->files, CALL_RESIZE, file->path, truncate(file, size, error));
}

static int on_rename(
	const struct blx__files *files, const char *from, const char *to, blx_error *error)
{
	PASS(files, CALL_RENAME, from, rename(files, from, to, error));
}

static int on_remove(const struct blx__files *files, const char *path, blx_error *error)
{
	PASS(files, CALL_REMOVE, path, remove(files, path, error));
}

static int on_sync(struct blx__file *file, blx_error *error)
{
	PASS(file->files, CALL_SYNC, file->path, sync(file, error));
}

static int on_sync_dir(const struct blx__files *files, const char *path, blx_error *error)
{
	PASS(files, CALL_SYNC_DIR, path, sync_dir(files, path, error));
}

static int on_read(struct blx__file *file, void *data, size_t len, uint64_t offset, size_t *ret_len,
	blx_error *error)
{
	PASS(file->files, CALL_READ, file->path, read(file, data, len, offset, ret_len, error));
}

static int on_size(struct blx__file *file, uint64_t *ret_size, blx_error *error)
{
	PASS(file->files, CALL_SIZE, file->path, size(file, ret_size, error));
}

static int on_list(const struct blx__files *files, const char *path,
	void (*cb)(const char *name, void *data), void *data, blx_error *error)
{
	PASS(files, CALL_LIST, path, list(files, path, cb, data, error));
}

void faulty_files_init(struct faulty_files *faulty, const struct blx__files *inner,
	faulty_files_hook before, void *data)
{
	*faulty = (struct faulty_files){.files = {.ops = &faulty->ops, .impl = inner->impl},
		.ops = *inner->ops,
		.inner = inner->ops,
		.before = before,
		.data = data};
	faulty->ops.open = on_open;
	faulty->ops.write = on_write;
	faulty->ops.allocate = on_allocate;
	faulty->ops.truncate = on_truncate;
	faulty->ops.rename = on_rename;
	faulty->ops.remove = on_remove;
	faulty->ops.sync = on_sync;
	faulty->ops.sync_dir = on_sync_dir;
	faulty->ops.read = on_read;
	faulty->ops.size = on_size;
	faulty->ops.list = on_list;
}
