/* SPDX-License-Identifier: Apache-2.0 */
#include "group/witness.h"

#include "base/assert.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "base/mem.h"
#include "group/group.h"

#define CRC_AT (BLX__WITNESS_SIZE - 4)

static bool file_read(struct blx__witness *witness)
{
	const struct blx__files *files = witness->system->env->files;
	struct blx__file *file;
	size_t len = 0;
	int rv = files->ops->open(files, witness->path, BLX__OPEN_READ, &file, NULL);

	if (rv == 0) {
		rv = files->ops->read(file, witness->bytes, sizeof witness->bytes, 0, &len, NULL);
		files->ops->close(file);
	}
	return rv == 0 && len == sizeof witness->bytes &&
	       blx__load_u32(witness->bytes + CRC_AT) == blx__crc32c(0, witness->bytes, CRC_AT) &&
	       blx__load_u64(witness->bytes) == witness->system->identity->instance;
}

int blx__witness_open(
	struct blx__witness *witness, const struct blx__group *system, const char *path)
{
	size_t i;

	if (path == NULL) {
		return 0;
	}
	witness->system = system;
	witness->path = blx__strdup(path);
	if (witness->path == NULL) {
		return BLX_ENOMEM;
	}
	if (file_read(witness)) {
		for (i = 0; i < BLX__GROUPS_MAX; i++) {
			witness->entries[i].term = blx__load_u64(witness->bytes + 8 + 16 * i);
			witness->entries[i].index = blx__load_u64(witness->bytes + 16 + 16 * i);
		}
	}
	return 0;
}

void blx__witness_finish(struct blx__witness *witness)
{
	PRE(!witness->is_busy);

	if (witness->file != NULL) {
		witness->system->env->files->ops->close(witness->file);
	}
	blx__free(witness->path);
}

/* The lost entry leaves the file, so that a restart accepts the loss. */
void blx__witness_check(struct blx__witness *witness, struct blx__group *group)
{
	struct blx__io_floor *entry = &witness->entries[group->number];

	if (entry->index != 0 && blx__rollback_check(group, *entry, witness->path, true)) {
		*entry = (struct blx__io_floor){0};
		witness->is_due = true;
	}
}

void blx__witness_note(struct blx__witness *witness, const struct blx__group *group)
{
	struct blx__io_floor durable = blx__rollback_durable(group);

	if (witness->path != NULL && durable.index > witness->entries[group->number].index) {
		witness->entries[group->number] = durable;
		witness->is_due = true;
	}
}

/* Makes a new file once, so that a link at the path is never followed. Later writes go to the same
 * file: one that is replaced every second would never reach the disk, and be empty after a crash of
 * the host. */
static void write_run(struct blx__work *work)
{
	struct blx__witness *witness = work->data;
	const struct blx__files *files = witness->system->env->files;
	unsigned flags = BLX__OPEN_WRITE | BLX__OPEN_CREATE | BLX__OPEN_EXCLUSIVE;

	blx_error_init(&witness->error);
	if (witness->file == NULL) {
		(void)files->ops->remove(files, witness->path, NULL);
		(void)files->ops->open(
			files, witness->path, flags, &witness->file, &witness->error);
	}
	if (witness->file != NULL) {
		(void)files->ops->write(
			witness->file, witness->bytes, sizeof witness->bytes, 0, &witness->error);
	}
}

static void on_written(struct blx__work *work)
{
	struct blx__witness *witness = work->data;

	witness->is_busy = false;
	if (witness->error.code != 0 && !witness->is_warned) {
		witness->is_warned = true;
		blx__log(BLX__LOG_WARN, "node",
			"%s: cannot write its witness, and may not notice a restored data "
			"directory: %s",
			witness->system->identity->name, witness->error.message);
	}
}

bool blx__witness_flush(struct blx__witness *witness)
{
	size_t i;

	if (witness->is_busy || !witness->is_due) {
		return !witness->is_busy;
	}
	blx__store_u64(witness->bytes, witness->system->identity->instance);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__store_u64(witness->bytes + 8 + 16 * i, witness->entries[i].term);
		blx__store_u64(witness->bytes + 16 + 16 * i, witness->entries[i].index);
	}
	blx__store_u32(witness->bytes + CRC_AT, blx__crc32c(0, witness->bytes, CRC_AT));
	witness->is_due = false;
	witness->is_busy = true;
	witness->work = (struct blx__work){.run = write_run, .done = on_written, .data = witness};
	blx__list_init(&witness->work.link);
	blx__env_submit(witness->system->env, BLX__QUEUE_WORK, &witness->work);
	return false;
}
