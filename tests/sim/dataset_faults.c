/* SPDX-License-Identifier: Apache-2.0 */
/* What goes wrong with the data of services. See datasets.h. */
#include "datasets.h"

#include "mutate.h"

#include <stdio.h>

enum fault {
	FAULT_EMPTY,
	FAULT_FOREIGN,
	FAULT_NAMESAKE, /* a copy of all that is there now */
	FAULT_OLD,
	FAULT_UNMOUNTED,
	FAULT_HANG,
	FAULT_READ_ONLY,
	FAULT_HELPER, /* it is killed between any two steps */
	FAULTS
};

static const char *const names[FAULTS] = {"an empty directory", "a foreign directory", "a namesake",
	"an old snapshot", "no mount", "storage that hangs", "read-only storage"};

static struct fake_data *dirs_of(const struct sim_dataset *set)
{
	return &set->all->cluster->data_dirs;
}

/* ---- covers --------------------------------------------------------------------- */

void sim_dataset_uncover(struct sim_dataset *set)
{
	if (set->cover.dir != NULL) {
		sim_tell(set->all->cluster->world, NULL, "%s is rid of its wrong directory",
			set->name);
		*set->cover.dir = set->cover.under;
		set->cover.dir = NULL;
		set->covers++;
	}
}

void sim_dataset_touch(struct sim_dataset *set, const struct fake_dir *dir)
{
	if (dir == set->cover.dir) {
		sim_tell(set->all->cluster->world, NULL, "%s keeps its wrong directory", set->name);
		set->may_need_operator |= sim_dataset_is_complete(set, &set->cover.under);
		/* A host's own copy hides shared data, and that host may be the only one. */
		set->may_need_operator |=
			set->kind == BLX__DATA_SHARED && sim_dataset_is_complete(set, dir);
		set->cover.dir = NULL;
	}
}

static void snapshot_take(struct sim_dataset *set)
{
	unsigned host = sim_dataset_runner(set);

	if (host < SIM_HOSTS_MAX) {
		size_t slot = set->snapshots[0].facts.exists && sim_chance(&set->all->rng, 800);

		set->snapshots[slot] = *sim_dataset_find(set, host);
	}
}

/* A snapshot that was taken since the last stamp passes. */
static void snapshot_restore(struct sim_dataset *set, struct fake_dir *dir)
{
	const struct fake_dir *snapshot = &set->snapshots[blx__rng_below(&set->all->rng, 2)];

	fake_data_copy(dirs_of(set), dir, snapshot->facts.exists ? snapshot : set->snapshots, true);
	if (dir->facts.file.id == set->record.data_stamp.id &&
		dir->facts.file.serial >= set->record.data_stamp.serial) {
		set->untold_writes = dir->writes;
	}
}

static void make_foreign(struct sim_dataset *set, struct fake_dir *dir)
{
	fake_data_wipe(dirs_of(set), dir);
	sim_dataset_fill(set, dir);
	if (set->kind == BLX__DATA_REPLICATED || sim_chance(&set->all->rng, 500)) {
		dir->facts.file = (struct blx__stamp_file){
			.state = BLX__STAMP_CURRENT, .id = 7, .serial = 1000, .service = "other"};
	}
}

/* A process keeps its directory, so it ends first. Returns false if it goes on. */
static bool vacate(struct sim_dataset *set, const struct fake_dir *dir, unsigned host)
{
	unsigned runner = sim_dataset_runner(set);

	if (runner == SIM_HOSTS_MAX || (runner != host && dir->host != FAKE_DATA_SERVER)) {
		return true;
	}
	if (sim_chance(&set->all->rng, 700)) {
		sim_unit_exit(sim_dataset_unit(set, runner));
	}
	return sim_dataset_runner(set) == SIM_HOSTS_MAX;
}

/* The judge remembers only one restored snapshot that no host can tell. */
static bool may_restore(struct sim_dataset *set)
{
	bool has_untold = false;

	for (unsigned i = 0; set->untold_writes != 0 && i < set->all->cluster->count; i++) {
		has_untold = has_untold ||
			     (set->untold_writes != set->last &&
				     sim_dataset_find(set, i)->writes == set->untold_writes);
	}
	return set->snapshots[0].facts.exists && !has_untold;
}

/* Only a stamp can tell directories apart, and that of a replica has no age. */
static bool may_cover(struct sim_dataset *set, enum fault fault)
{
	return set->cover.dir == NULL && set->is_filled && !set->is_first &&
	       set->kind != BLX__DATA_DRBD &&
	       (set->kind != BLX__DATA_REPLICATED || fault <= FAULT_FOREIGN) &&
	       (fault != FAULT_OLD || may_restore(set));
}

static bool cover(struct sim_dataset *set, enum fault fault, unsigned host)
{
	struct blx__rng *rng = &set->all->rng;
	bool is_at_server =
		set->kind == BLX__DATA_SHARED && (fault == FAULT_OLD || sim_chance(rng, 300));
	struct fake_dir *dir =
		fake_data_dir(dirs_of(set), is_at_server ? FAKE_DATA_SERVER : host, set->path);
	struct fake_dir current;

	if (!may_cover(set, fault) || !vacate(set, dir, host)) {
		return false;
	}
	current = *sim_dataset_find(set, set->writer);
	set->cover = (struct sim_cover){.dir = dir, .under = *dir};
	set->covers++;
	if (fault == FAULT_EMPTY) {
		struct blx__stamp_file file = dir->facts.file;

		fake_data_wipe(dirs_of(set), dir);
		if (sim_chance(rng, 500) &&
			set->cover.under.facts.exists) { /* rm -r of its files */
			dir->facts.inode = set->cover.under.facts.inode;
			dir->facts.file = file;
		}
	} else if (fault == FAULT_FOREIGN) {
		make_foreign(set, dir);
	} else if (fault == FAULT_NAMESAKE) {
		fake_data_copy(dirs_of(set), dir, &current, false);
	} else {
		snapshot_restore(set, dir);
	}
	if (set->kind != BLX__DATA_REPLICATED && sim_chance(rng, 150)) {
		sim_dataset_touch(set, dir);
	}
	return true;
}

/* ---- one fault after the other -------------------------------------------------- */

static bool inflict(struct sim_dataset *set, enum fault fault, unsigned host)
{
	struct fake_data_host *storage = &dirs_of(set)->hosts[host];

	switch (fault) {
	case FAULT_UNMOUNTED:
		set->hosts[host].is_unmounted =
			vacate(set, fake_data_dir(dirs_of(set), host, set->path), host);
		return set->hosts[host].is_unmounted;
	case FAULT_HANG:
		storage->hangs = true;
		return true;
	case FAULT_READ_ONLY:
		storage->is_read_only = true;
		return true;
	default:
		return cover(set, fault, host);
	}
}

static void mend(struct sim_datasets *all)
{
	sim_tell(all->cluster->world, NULL, "all storage works again");
	for (unsigned host = 0; host < SIM_HOSTS_MAX; host++) {
		struct fake_data_host *storage = &all->cluster->data_dirs.hosts[host];

		storage->hangs = storage->is_read_only = false;
		for (unsigned i = 0; i < SIM_DATASETS; i++) {
			all->list[i].hosts[host].is_unmounted = false;
			sim_dataset_uncover(&all->list[i]);
		}
	}
}

/* A planted fault that only one kind of directory reveals meets no other. FAULTS: there is none. */
static enum fault revealing_fault(void)
{
	return sim_mutations.which == SIM_MUTATE_EMPTY_DATA ? FAULT_EMPTY
	       : sim_mutations.which == SIM_MUTATE_OLD_DATA ? FAULT_OLD
							    : FAULTS;
}

static void on_fault(struct sim_event *event)
{
	struct sim_datasets *all = event->data;
	struct sim_dataset *set = &all->list[blx__rng_below(&all->rng, SIM_DATASETS)];
	enum fault fault = (enum fault)blx__rng_below(&all->rng, FAULT_HELPER);
	unsigned host = set->writer < SIM_HOSTS_MAX && sim_chance(&all->rng, 600)
				? set->writer
				: (unsigned)blx__rng_below(&all->rng, all->cluster->count);

	fault = revealing_fault() != FAULTS ? revealing_fault() : fault;
	sim_event_after(all->cluster->world, event, sim_between(&all->rng, 20, 800) * SIM_MS);
	if (sim_chance(&all->rng, 250)) {
		mend(all);
	} else if (set->kind != BLX__DATA_NONE && set->was_declared) {
		snapshot_take(set);
		if ((all->faults >> fault & 1) != 0 && inflict(set, fault, host)) {
			sim_tell(all->cluster->world, all->cluster->members[host].name,
				"has %s for %s", names[fault], set->name);
			all->counters[SIM_DATA_FAULTS]++;
		}
	}
}

void sim_data_faults_aim(struct sim_datasets *all, struct sim_member *host)
{
	if (all->nemesis != NULL && sim_chance(&all->rng, 60)) {
		sim_nemesis_aim(all->nemesis, host);
	}
}

/* ---- before the first start ----------------------------------------------------- */

/* The first sync of DRBD has made all copies equal. A package may have left files on any host. */
static void install(struct sim_dataset *set)
{
	struct blx__rng *rng = &set->all->rng;
	unsigned founders = set->all->cluster->count;
	struct fake_dir *dir = sim_dataset_own(
		set, set->kind == BLX__DATA_SHARED ? FAKE_DATA_SERVER
						   : (unsigned)blx__rng_below(rng, founders));
	bool is_per_host = set->kind == BLX__DATA_LOCAL || set->kind == BLX__DATA_REPLICATED;

	fake_data_wipe(dirs_of(set), dir);
	if (sim_chance(rng, set->kind == BLX__DATA_SHARED ? 900 : 600)) {
		sim_dataset_fill(set, dir);
		set->last = dir->writes;
	}
	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		struct fake_dir *other = sim_dataset_own(set, i);

		if (set->kind == BLX__DATA_DRBD) {
			fake_data_copy(dirs_of(set), other, dir, true);
		} else if (other != dir && is_per_host && i < founders && sim_chance(rng, 150)) {
			sim_dataset_fill(set, other);
		}
	}
}

void sim_data_faults_begin(struct sim_datasets *all)
{
	all->faults = (unsigned)blx__rng_below(&all->rng, 1U << FAULTS) | 1U << revealing_fault();
	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		all->cluster->members[i].data_helper.failure_chance =
			(all->faults >> FAULT_HELPER & 1) != 0 ? 30 : 0;
	}
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		if (all->list[i].kind != BLX__DATA_NONE) {
			install(&all->list[i]);
		}
	}
	sim_event_init(&all->fault, on_fault, all);
	sim_event_after(all->cluster->world, &all->fault, SIM_S);
}

void sim_data_faults_end(struct sim_datasets *all)
{
	if (all->cluster == NULL) {
		return;
	}
	sim_event_cancel(all->cluster->world, &all->fault);
	all->nemesis = NULL;
	mend(all);
	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		all->cluster->members[i].data_helper.failure_chance = 0;
	}
}
