/* SPDX-License-Identifier: Apache-2.0 */
/* Removes a group's older snapshots. On a tight disk, the reserve gets their space
 * (disk_budget.h). */
#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/snapshot/dir.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

/* Age is relative to the snapshot recorded in the log, not to the newest file. If a crash
 * lost the record of a file, the file still exists. With two such files, the snapshot that is
 * needed would be the third. A file that cannot be removed does no harm; the next call tries
 * again. */
void blx__io_remove_older(const struct blx__io *io, uint64_t recorded, unsigned kept)
{
	const struct blx__files *files = io->group->info.env->files;
	BLX__CLEANUP_FREE char *path = blx__group_snapshots(io->group);
	struct blx__snapshot_dir dir;
	unsigned older = 0;
	size_t i;

	if (recorded == 0 || path == NULL || blx__snapshot_dir_list(files, path, &dir, NULL) != 0) {
		return;
	}
	for (i = 0; i < dir.count; i++) {
		BLX__CLEANUP_FREE char *file = NULL;

		if (dir.entries[i].index >= recorded || older++ < kept) {
			continue;
		}
		file = blx__strjoin(path, "/", dir.entries[i].name);
		if (file != NULL) {
			(void)files->ops->remove(files, file, NULL);
		}
	}
	blx__snapshot_dir_finish(&dir);
}

static void prune_run(struct blx__work *work)
{
	const struct blx__io *io = work->data;
	const struct blx__files *files = io->group->info.env->files;
	const char *data_dir = io->group->info.data_dir;
	BLX__CLEANUP_FREE char *dir = blx__group_snapshots(io->group);
	struct blx__space_loan loan = blx__space_loan_begin(files, data_dir, 0);

	blx__io_remove_older(io, io->prune.recorded, 0);
	if (io->prune.has_parts && dir != NULL) {
		blx__snapshot_dir_remove_parts(files, dir, NULL);
	}
	loan.reserve_bytes = io->prune.reserve_bytes;
	blx__space_loan_end(files, data_dir, &loan);
}

static void on_pruned(struct blx__work *work)
{
	struct blx__io *io = work->data;

	INVARIANT(io->works > 0);
	io->works--;
	io->prune.is_busy = false;
	blx__group_changed(io->group);
}

void blx__io_prune(struct blx__io *io)
{
	struct blx__group *system = blx__group_system(io->group);
	struct blx__io_prune *prune = &io->prune;

	if (!system->disk.budget.is_tight || prune->is_busy || prune->index == io->snapshot.index ||
		io->closed || blx__group_is_ending(io->group)) {
		return;
	}
	*prune = (struct blx__io_prune){.work = {.run = prune_run, .done = on_pruned, .data = io},
		.is_busy = true,
		.has_parts = io->install == NULL,
		.index = io->snapshot.index,
		.recorded = blx__io_recorded_file(io),
		.reserve_bytes = blx__budget_reserve(system)};
	blx__list_init(&prune->work.link);
	io->works++;
	blx__env_submit(io->group->info.env, BLX__QUEUE_WORK, &prune->work);
}
