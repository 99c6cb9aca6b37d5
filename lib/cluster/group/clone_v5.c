/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/clone_v5.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/os/private_file.h"

#define FILE_NAME "went-back"

static void file_sync(struct blx__group *system);

static void file_run(struct blx__work *work)
{
	struct blx__group *system = work->data;
	struct blx__clone_file *file = &system->rollback.clone_file;
	const struct blx__files *files = system->info.env->files;

	blx_error_init(&file->error);
	if (file->exists) {
		(void)blx__private_write(files, system->info.data_dir, FILE_NAME,
			"another host may still run this node's services\n", &file->error);
	} else {
		(void)blx__private_remove(files, system->info.data_dir, FILE_NAME, &file->error);
	}
}

static void on_file_done(struct blx__work *work)
{
	struct blx__group *system = work->data;
	struct blx__clone_file *file = &system->rollback.clone_file;

	INVARIANT(file->is_busy && system->io->works > 0);
	file->is_busy = false;
	system->io->works--;
	if (file->error.code != 0) {
		blx__log(BLX__LOG_WARN, "node", "%s: cannot record whether it may be a clone: %s",
			system->info.identity->name, file->error.message);
	}
	file_sync(system);
}

/* The worker of the log writes the file before the entries that end the evidence. */
static void file_sync(struct blx__group *system)
{
	struct blx__clone_file *file = &system->rollback.clone_file;

	if (file->is_busy || file->exists == blx__clone_is_suspected(system)) {
		return;
	}
	*file = (struct blx__clone_file){.is_busy = true,
		.exists = !file->exists,
		.work = {.run = file_run, .done = on_file_done, .data = system}};
	system->io->works++; /* the shutdown waits for these */
	blx__list_init(&file->work.link);
	blx__env_submit(system->info.env, BLX__QUEUE_DISK, &file->work);
}

int blx__clone_open(struct blx__group *system)
{
	char *text = NULL;
	int rv = blx__public_read(
		system->info.env->files, system->info.data_dir, FILE_NAME, &text, NULL);

	blx__private_free(text);
	if (rv == BLX_ENOMEM) {
		return rv;
	}
	system->rollback.clone_file.exists = rv != BLX_ENOENT; /* whatever it contains */
	system->info.rollbacks = system->rollback.clone_file.exists;
	return 0;
}

void blx__clone_suspect(struct blx__group *system)
{
	PRE(system->info.system == NULL);

	system->info.rollbacks++;
	file_sync(system);
}

bool blx__clone_is_suspected(const struct blx__group *system)
{
	return system->info.rollbacks != system->info.rollbacks_fenced;
}

void blx__clone_clear(struct blx__group *system)
{
	PRE(blx__clone_is_suspected(system));

	system->info.rollbacks_fenced = system->info.rollbacks;
	file_sync(system);
}
