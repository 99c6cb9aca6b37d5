/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz_disk.h"

static const struct blx__files_ops *fake_ops; /* borrowed; the same for all fakes */

static int count_call(const struct blx__files *files, const char *path, blx_error *error)
{
	struct fake *fake = files->impl;

	return ++fake->ops == fake->fail_at
		       ? blx__error_set(error, fake->fail_code, "read %s: injected", path)
		       : 0;
}

static int disk_open(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	int rv = count_call(files, path, error);

	return rv != 0 ? rv : fake_ops->open(files, path, flags, ret_file, error);
}

static int disk_read(struct blx__file *file, void *data, size_t len, uint64_t offset,
	size_t *ret_len, blx_error *error)
{
	int rv = count_call(file->files, file->path, error);

	return rv != 0 ? rv : fake_ops->read(file, data, len, offset, ret_len, error);
}

static int disk_size(struct blx__file *file, uint64_t *ret_size, blx_error *error)
{
	int rv = count_call(file->files, file->path, error);

	return rv != 0 ? rv : fake_ops->size(file, ret_size, error);
}

static int disk_list(const struct blx__files *files, const char *path,
	void (*cb)(const char *name, void *data), void *data, blx_error *error)
{
	int rv = count_call(files, path, error);

	return rv != 0 ? rv : fake_ops->list(files, path, cb, data, error);
}

void fuzz_disk_fail(struct fake *fake, unsigned k)
{
	static struct blx__files_ops ops;

	if (fake_ops == NULL) {
		fake_ops = fake->files.ops;
		ops = *fake_ops;
		ops.open = disk_open;
		ops.read = disk_read;
		ops.size = disk_size;
		ops.list = disk_list;
	}
	fake->files.ops = &ops;
	fake->fail_at = k != 0 ? fake->ops + k : 0;
	fake->fail_code = BLX_EIO;
}
