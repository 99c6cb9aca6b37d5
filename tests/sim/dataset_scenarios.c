/* SPDX-License-Identifier: Apache-2.0 */
/* What the scenarios of scenarios.h do to the data of services. See datasets.h. */
#include "datasets.h"

#include "scenarios.h"

#include <stdlib.h>
#include <string.h>

/* ---- a restored cluster --------------------------------------------------------- */

/* Returns whether the record's stamp is one of the current data. */
static bool has_known_stamp(struct sim_dataset *set)
{
	const struct blx__data_stamp *stamp = &set->record.data_stamp;
	const struct fake_dir *dir =
		set->writer < SIM_HOSTS_MAX ? sim_dataset_find(set, set->writer) : NULL;

	return dir != NULL && sim_dataset_is_complete(set, dir) && stamp->id != 0 &&
	       !blx__data_stamp_is_blank(stamp) && dir->facts.file.id == stamp->id &&
	       dir->facts.file.state == BLX__STAMP_CURRENT;
}

static uint64_t inode_of(const struct blx__data_stamp *stamp)
{
	size_t skip = blx__data_stamp_is_blank(stamp) ? strlen(BLX_DATA_STAMP_EMPTY) : 0;

	return strtoull(stamp->identity + skip, NULL, 16);
}

/* Returns whether the record's stamp names another directory of the host that has the data. That
 * host cannot tell its directory from a copy, so it asks for an acceptance. */
static bool has_replaced_directory(struct sim_dataset *set)
{
	const struct blx__data_stamp *stamp = &set->record.data_stamp;

	return set->kind == BLX__DATA_LOCAL && has_known_stamp(set) && inode_of(stamp) != 0 &&
	       strcmp(stamp->node, set->all->cluster->members[set->writer].name) == 0 &&
	       sim_dataset_find(set, set->writer)->facts.inode != inode_of(stamp);
}

/* Returns the shared directory that has the record's stamp, or a later one. NULL: no host has it.
 */
static const struct fake_dir *find_backed_up(struct sim_dataset *set)
{
	const struct blx__data_stamp *stamp = &set->record.data_stamp;
	bool is_blank = blx__data_stamp_is_blank(stamp);

	for (unsigned i = 0; stamp->id != 0 && i < set->all->cluster->count; i++) {
		const struct fake_dir *dir = sim_dataset_find(set, i);
		const struct blx__stamp_file *file = &dir->facts.file;

		if (dir->facts.inode == inode_of(stamp) &&
			(file->state == BLX__STAMP_ABSENT
					? is_blank
					: file->id == stamp->id && file->serial >= stamp->serial)) {
			return dir;
		}
	}
	return NULL;
}

/* Returns a bit for each host that has stamped other data since the backup. */
static unsigned find_witnesses(const struct sim_dataset *set)
{
	const struct sim_cluster *cluster = set->all->cluster;
	unsigned witnesses = 0;

	for (unsigned i = 0; set->record.unit[0] != '\0' && i < cluster->count; i++) {
		const struct fake_data_host *host = &cluster->data_dirs.hosts[i];

		for (size_t k = 0; k < host->kept_count; k++) {
			const struct blx__kept_stamp *stamp = &host->kept[k];

			witnesses |= (unsigned)(strcmp(stamp->service, set->name) == 0 &&
						stamp->epoch >= set->record.epoch &&
						stamp->id != set->record.data_stamp.id)
				     << i;
		}
	}
	return witnesses;
}

void sim_datasets_restored(struct sim_datasets *all, unsigned awaited)
{
	all->is_restoring = false;
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		struct sim_dataset *set = &all->list[i];
		const struct blx__data_stamp *stamp = &set->record.data_stamp;

		if (set->kind == BLX__DATA_NONE) {
			continue;
		}
		set->is_filled = stamp->id != 0 && !blx__data_stamp_is_blank(stamp);
		set->is_undeclared = set->was_declared && set->record.unit[0] != '\0' &&
				     !sim_dataset_is_declared(set);
		set->is_first |= sim_dataset_is_declared(set) && stamp->id == 0;
		set->may_need_operator |= !has_known_stamp(set) || has_replaced_directory(set) ||
					  find_witnesses(set) != 0;
		set->witnesses = find_witnesses(set);
		set->is_traced = (set->witnesses & awaited) != 0;
		set->backed_up = set->kind == BLX__DATA_SHARED && !set->is_traced
					 ? find_backed_up(set)
					 : NULL;
		set->awaits_name = set->kind != BLX__DATA_SHARED && has_known_stamp(set);
	}
}

void sim_datasets_trace(struct sim_datasets *all, unsigned awaited)
{
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		struct sim_dataset *set = &all->list[i];

		if ((set->witnesses & awaited) != 0) {
			set->is_traced = true;
			set->backed_up = NULL;
		}
	}
}

/* ---- an image of a host --------------------------------------------------------- */

/* Only local data is in the image. A replica is on a device of its own, which moves along. */
bool sim_dataset_go_back(
	struct sim_dataset *set, unsigned from, unsigned to, const struct fake_dir *image)
{
	struct fake_data *dirs = &set->all->cluster->data_dirs;
	const struct blx__data_stamp *stamp = &set->record.data_stamp;
	struct fake_dir *dir = sim_dataset_own(set, to);
	bool was_current = sim_dataset_is_complete(set, sim_dataset_own(set, from));

	if (sim_dataset_is_replicated(set)) {
		fake_data_copy(dirs, dir, sim_dataset_own(set, from), true);
		set->in_sync |= (set->in_sync >> from & 1) << to;
	}
	if (set->kind != BLX__DATA_LOCAL) {
		return false;
	}
	fake_data_copy(dirs, dir, image, true);
	if (dir->facts.file.id == stamp->id && dir->facts.file.serial >= stamp->serial) {
		set->untold_writes = dir->writes;
	}
	set->may_need_operator |= was_current;
	return was_current && !sim_dataset_is_complete(set, dir);
}

/* ---- a host under an old name --------------------------------------------------- */

struct sim_member *sim_datasets_pick_writer(struct sim_cluster *cluster, struct blx__rng *rng)
{
	unsigned writer = cluster->copies.datasets->list[blx__rng_below(rng, SIM_DATASETS)].writer;

	return writer < SIM_HOSTS_MAX ? &cluster->members[writer] : NULL;
}

static void dataset_inherit(
	struct sim_dataset *set, unsigned from, unsigned to, enum sim_heritage what)
{
	struct sim_cluster *cluster = set->all->cluster;
	struct fake_dir *dir = sim_dataset_own(set, to);
	const struct fake_dir *old = sim_dataset_own(set, from);
	bool was_current = set->last != 0 && sim_dataset_is_complete(set, old);

	set->in_sync &= ~(1U << to);
	if (set->kind != BLX__DATA_DRBD && what == SIM_HERITAGE_SAME) {
		fake_data_copy(&cluster->data_dirs, dir, old, true);
	} else if (set->kind != BLX__DATA_DRBD && what == SIM_HERITAGE_OLD &&
		   set->snapshots[0].facts.exists) {
		fake_data_copy(&cluster->data_dirs, dir, &set->snapshots[0], true);
	} else if (set->kind != BLX__DATA_DRBD && from == to) {
		fake_data_wipe(&cluster->data_dirs, dir);
	}
	set->may_need_operator |= was_current && from == to;
	set->hosts[to].is_inherited = true;
	cluster->scenario_counts[dir->facts.is_empty ? SIM_NAMES_EMPTY : SIM_NAMES_OLD] +=
		was_current;
}

void sim_datasets_inherit(
	struct sim_datasets *all, unsigned from, unsigned to, enum sim_heritage what)
{
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		struct sim_dataset *set = &all->list[i];

		if (set->kind != BLX__DATA_NONE && set->kind != BLX__DATA_SHARED) {
			dataset_inherit(set, from, to, what);
		}
	}
}
