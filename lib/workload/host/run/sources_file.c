/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/sources_file.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/small_file.h"

#define FILE_NAME "unit-sources"

/* Far above the sources of all units of a host. */
#define BYTES_MAX (UINT64_C(1) << 30)

static void read_all(struct blx__sources_file *file)
{
	const struct blx__files *files = file->env->files;
	BLX__CLEANUP_FREE uint8_t *bytes = NULL;
	struct blx__file *opened;
	uint64_t size = 0;
	size_t len = 0;

	if (files->ops->open(files, file->path, BLX__OPEN_READ, &opened, NULL) != 0) {
		return;
	}
	if (files->ops->size(opened, &size, NULL) == 0 && size > 0 && size <= BYTES_MAX) {
		bytes = blx__malloc((size_t)size);
	}
	if (bytes == NULL || files->ops->read(opened, bytes, (size_t)size, 0, &len, NULL) != 0) {
		len = 0;
	}
	files->ops->close(opened);
	blx__saved_sources_decode(&file->saved, file->boot, bytes, len);
}

static void write_all(struct blx__work *work)
{
	struct blx__sources_file *file = work->data;
	const struct blx__files *files = file->env->files;

	if (file->bytes.len == 0 || blx__small_file_replace(files, file->path, file->bytes.data,
					    file->bytes.len, BLX__UNSYNCED, &file->error) != 0) {
		(void)files->ops->remove(files, file->path, NULL);
	}
}

static void on_written(struct blx__work *work)
{
	struct blx__sources_file *file = work->data;

	INVARIANT(file->is_writing);
	file->is_writing = false;
	blx__buf_finish(&file->bytes);
	if (file->error.code != 0) {
		blx__log(BLX__LOG_WARN, "agent",
			"cannot save the templates of the running services for a restart of the "
			"member: %s",
			file->error.message);
	}
	blx__sources_file_update(file);
}

struct blx__sources_file *blx__sources_file_open(
	struct blx__env *env, const char *data_dir, int64_t boot)
{
	struct blx__sources_file *file = blx__calloc(1, sizeof *file);

	if (file == NULL) {
		return NULL;
	}
	file->env = env;
	file->boot = boot;
	file->path = blx__strjoin(data_dir, "/", FILE_NAME);
	if (file->path == NULL) {
		blx__sources_file_destroy(file);
		return NULL;
	}
	read_all(file);
	return file;
}

void blx__sources_file_update(struct blx__sources_file *file)
{
	if (file == NULL || file->is_writing || !file->saved.is_changed) {
		return;
	}
	blx__buf_init(&file->bytes);
	blx__saved_sources_encode(&file->saved, file->boot, &file->bytes);
	if (!blx__buf_ok(&file->bytes)) {
		blx__buf_finish(&file->bytes);
		return;
	}
	blx_error_init(&file->error);
	file->is_writing = true;
	file->work = (struct blx__work){.run = write_all, .done = on_written, .data = file};
	blx__list_init(&file->work.link);
	blx__env_submit(file->env, BLX__QUEUE_WORK, &file->work);
}

bool blx__sources_file_is_idle(const struct blx__sources_file *file)
{
	return file == NULL || !file->is_writing;
}

void blx__sources_file_destroy(struct blx__sources_file *file)
{
	PRE(blx__sources_file_is_idle(file));

	if (file != NULL) {
		blx__saved_sources_finish(&file->saved);
		blx__free(file->path);
		blx__free(file);
	}
}
