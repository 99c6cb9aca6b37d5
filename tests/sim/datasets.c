/* SPDX-License-Identifier: Apache-2.0 */
#include "datasets.h"

#include "availability.h"
#include "meddler.h"
#include "store/record/table/fields.h"

#include <stdio.h>
#include <string.h>

const char *sim_data_counter_name(unsigned i)
{
	static const char *const names[SIM_DATA_COUNTERS] = {"writes to data",
		"starts on all of them", "after a copy", "after a move on shared data", "on DRBD",
		"on a replica", "copies accepted", "starts that no host can judge",
		"faults of storage", "starts refused", "copies sealed", "cut off",
		"replicas outdated", "hosts reset"};

	return names[i];
}

struct sim_dataset *sim_dataset_of(const struct sim_copies *copies, unsigned unit)
{
	return copies->datasets != NULL && unit >= SIM_DATA_UNITS && unit < SIM_DATA_END
		       ? &copies->datasets->list[unit - SIM_DATA_UNITS]
		       : NULL;
}

/* ---- directories ---------------------------------------------------------------- */

struct fake_dir *sim_dataset_find(struct sim_dataset *set, unsigned host)
{
	struct fake_dir *dir =
		fake_data_find(&set->all->cluster->data_dirs, host, (int)set->kind, set->path);

	dir->facts.is_noauto = (set->has_parts || set->kind == BLX__DATA_DRBD) &&
			       !sim_dataset_unit(set, host)->parts.are_up;
	dir->facts.is_unmounted = dir->facts.is_noauto || set->hosts[host].is_unmounted;
	return dir;
}

struct fake_dir *sim_dataset_own(struct sim_dataset *set, unsigned host)
{
	struct fake_dir *dir = fake_data_dir(&set->all->cluster->data_dirs, host, set->path);

	return dir == set->cover.dir ? &set->cover.under : dir;
}

void sim_dataset_fill(struct sim_dataset *set, struct fake_dir *dir)
{
	fake_data_write(&set->all->cluster->data_dirs, dir);
	dir->writes = ++set->all->last_number;
}

/* ---- writes --------------------------------------------------------------------- */

unsigned sim_dataset_runner(const struct sim_dataset *set)
{
	unsigned host = 0;

	while (host < SIM_HOSTS_MAX && !sim_dataset_unit(set, host)->has_process) {
		host++;
	}
	return host;
}

void sim_dataset_write(struct sim_dataset *set, unsigned host)
{
	struct fake_dir *dir;

	if (set->kind == BLX__DATA_NONE || !sim_replication_is_ready(set, host)) {
		return;
	}
	dir = sim_dataset_find(set, host);
	if (!sim_dataset_is_complete(set, dir) &&
		!set->all->cluster->copies.is_excused[set->unit]) {
		sim_fail(set->all->cluster->world,
			"data: the directory of %s on %c has changed under its process", set->name,
			'A' + (int)host);
	}
	sim_dataset_touch(set, dir);
	sim_dataset_fill(set, dir);
	set->last = dir->writes;
	set->all->counters[SIM_DATA_WRITES]++;
	sim_replication_send(set, host);
}

static void note_awareness(struct sim_dataset *set, unsigned number)
{
	static struct blx__service own;
	const struct sim_member *member = &set->all->cluster->members[number];
	struct sim_dataset_host *host = &set->hosts[number];

	if (host->has_declaration || !sim_dataset_is_declared(set)) {
		return;
	}
	host->has_declaration = sim_member_is_up(member) &&
				sim_record_read(member, BLX_RECORD_SERVICE, set->name, &own) != 0 &&
				own.data.path[0] != '\0';
	if (!host->has_declaration) {
		host->unaware_ns = set->all->cluster->world->now_ns;
	}
}

static void on_write(struct sim_event *event)
{
	struct sim_dataset *set = event->data;
	unsigned host = sim_dataset_runner(set);

	sim_event_after(
		set->all->cluster->world, event, sim_between(&set->all->rng, 5, 150) * SIM_MS);
	if (host < SIM_HOSTS_MAX) {
		note_awareness(set, host);
		sim_dataset_write(set, host);
	}
}

/* ---- records -------------------------------------------------------------------- */

bool sim_datasets_has_node(const struct sim_datasets *all, unsigned host)
{
	struct sim_member *member = &all->cluster->members[host];

	return host < all->cluster->count && member->state != SIM_MEMBER_GONE &&
	       sim_host_named(all->cluster, member->name) == member &&
	       (all->nodes >> (member->name[0] - 'A') & 1) != 0;
}

/* The cluster can only ask its nodes what they have. */
static void note_blindness(struct sim_dataset *set)
{
	bool is_seen = false;

	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		is_seen =
			is_seen || (sim_datasets_has_node(set->all, i) &&
					   sim_dataset_is_complete(set, sim_dataset_find(set, i)));
	}
	if (set->record.unit[0] != '\0' && (set->is_first || !set->is_filled) && !is_seen) {
		set->is_blind = true;
	}
}

/* NULL: the host has made no stamp with this id under an acceptance. */
static const struct sim_acceptance *find_acceptance(const struct sim_dataset_host *host, int64_t id)
{
	for (unsigned i = 0; i < SIM_ACCEPTANCES; i++) {
		if (host->acceptances[i].id == id) {
			return &host->acceptances[i];
		}
	}
	return NULL;
}

/* What the accepted directory has is all that counts from now on. */
static void see_new_id(struct sim_dataset *set, int64_t id)
{
	set->is_filled = false;
	set->awaits_name = false;
	set->may_need_operator = true;
	for (unsigned i = 0; id != 0 && i < SIM_HOSTS_MAX; i++) {
		const struct sim_acceptance *acceptance = find_acceptance(&set->hosts[i], id);

		if (acceptance != NULL && (set->accepted >> i & 1) != 0) {
			set->last = acceptance->dir->facts.file.id == id ? acceptance->dir->writes
									 : acceptance->writes;
			set->all->counters[SIM_DATA_ACCEPTED]++;
		}
	}
}

/* Returns whether the lost cluster has left a mark that needs an acceptance at the next start: its
 * stamp on shared data, or the flag of a move. */
static bool has_former_mark(struct sim_dataset *set, unsigned host)
{
	const struct blx__stamp_file *file;

	if (set->all->cluster->restored_ns == 0) {
		return false;
	}
	file = &sim_dataset_find(set, host)->facts.file;
	return (set->kind == BLX__DATA_SHARED && file->id != 0) ||
	       file->state == BLX__STAMP_PARTIAL || file->state == BLX__STAMP_SENT;
}

/* Only a service that runs tells the cluster for sure where its data is. */
static void see_declaration(struct sim_dataset *set)
{
	const struct blx__service *before = &set->record;
	const struct sim_member *owner = sim_host_named(set->all->cluster, before->owner);

	set->is_first = owner == NULL || before->seen != BLX_SERVICE_RUNNING ||
			owner->number != set->writer;
	set->is_blind = set->is_first && before->unit[0] != '\0';
	set->may_need_operator = set->is_first || has_former_mark(set, owner->number);
	set->was_declared = true;
	set->declared_ns = set->all->cluster->world->now_ns;
	set->is_undeclared = false;
	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		set->hosts[i].has_declaration = false;
	}
}

static void see_service(struct sim_dataset *set, const struct blx__item *item)
{
	static struct blx__service after;

	if (item == NULL || blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
				    blx__item_value(item), item->value_len, &after, NULL) != 0) {
		memset(&after, 0, sizeof after);
	}
	if (set->all->is_restoring) {
		set->record = after;
		return;
	}
	if (after.data.path[0] != '\0' && !sim_dataset_is_declared(set)) {
		see_declaration(set);
	}
	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		if (strcmp(set->all->cluster->members[i].name, after.data_accepted) == 0) {
			set->accepted |= 1U << i;
			set->may_need_operator = true;
		}
	}
	if (after.data_stamp.id != set->record.data_stamp.id) {
		see_new_id(set, after.data_stamp.id);
	}
	set->record = after;
	if (after.data_stamp.id != 0 && !blx__data_stamp_is_blank(&after.data_stamp)) {
		set->is_filled = true;
	} else if (!set->is_filled) {
		sim_dataset_uncover(set); /* no host could tell it from the data */
	}
}

static void see_node(struct sim_datasets *all, unsigned letter, const struct blx__item *item)
{
	static struct blx__host node;
	bool is_node = item != NULL &&
		       blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			       item->value_len, &node, NULL) == 0 &&
		       node.member != 0 && !node.gone;

	all->nodes = (all->nodes & ~(1U << letter)) | (unsigned)is_node << letter;
}

void sim_datasets_see(struct sim_datasets *all, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	const uint8_t *name;
	size_t len;
	int kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len);

	if (all->cluster == NULL || (kind != BLX_RECORD_HOST && kind != BLX_RECORD_SERVICE)) {
		return;
	}
	if (kind == BLX_RECORD_HOST && len == 1 && (unsigned)(name[0] - 'A') < SIM_HOSTS_MAX) {
		see_node(all, (unsigned)(name[0] - 'A'), change->new_item);
	}
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		struct sim_dataset *set = &all->list[i];
		bool is_own = len == strlen(set->name) && memcmp(name, set->name, len) == 0;

		if (is_own) {
			see_service(set, change->new_item);
		}
		if (set->kind != BLX__DATA_NONE && (is_own || kind == BLX_RECORD_HOST)) {
			note_blindness(set);
		}
	}
}

/* ---- the whole ------------------------------------------------------------------ */

static void dataset_init(struct sim_dataset *set, struct sim_datasets *all, unsigned unit)
{
	static const struct {
		enum blx__data_kind kind;
		bool has_parts;
	} choices[] = {{BLX__DATA_LOCAL}, {BLX__DATA_LOCAL}, {BLX__DATA_LOCAL}, {BLX__DATA_LOCAL},
		{BLX__DATA_LOCAL, true}, {BLX__DATA_SHARED}, {BLX__DATA_SHARED},
		{BLX__DATA_SHARED, true}, {BLX__DATA_DRBD}, {BLX__DATA_DRBD},
		{BLX__DATA_REPLICATED}, {BLX__DATA_NONE, true}};
	size_t choice = blx__rng_below(&all->rng, sizeof choices / sizeof choices[0]);

	set->all = all;
	set->unit = unit;
	set->kind = choices[choice].kind;
	set->has_parts = choices[choice].has_parts;
	set->writer = SIM_HOSTS_MAX;
	(void)snprintf(set->name, sizeof set->name, "u%u", unit);
	(void)snprintf(set->path, sizeof set->path, "/srv/u%u", unit);
	sim_event_init(&set->write, on_write, set);
	sim_event_after(all->cluster->world, &set->write, SIM_MS);
}

void sim_datasets_begin(struct sim_datasets *all, struct sim_nemesis *nemesis)
{
	struct sim_cluster *cluster = nemesis->cluster;

	if (!cluster->plan->has_data) {
		return;
	}
	all->cluster = cluster;
	all->nemesis = nemesis;
	sim_world_rng(cluster->world, "datasets", 0, &all->rng);
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		dataset_init(&all->list[i], all, SIM_DATA_UNITS + i);
	}
	cluster->copies.datasets = all;
	sim_data_faults_begin(all);
}

void sim_datasets_end(struct sim_datasets *all)
{
	if (all->cluster == NULL) {
		return;
	}
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		sim_event_cancel(all->cluster->world, &all->list[i].write);
	}
	sim_event_cancel(all->cluster->world, &all->fault);
	all->cluster->copies.datasets = NULL;
}
