/* SPDX-License-Identifier: Apache-2.0 */
/* The rules for services with data or parts. See datasets.h. */
#include "datasets.h"

#include "scenarios.h"

#include <string.h>

/* A host keeps its refusal for at most this long (docs/design/data.md). */
#define REFUSAL_NS (30 * SIM_S)

static struct sim_dataset *dataset_of(const struct sim_unit *unit)
{
	return sim_dataset_of(unit->manager->copies, unit->number);
}

static unsigned host_of(const struct sim_unit *unit)
{
	return unit->manager->env->host.number;
}

static struct sim_world *world_of(const struct sim_dataset *set)
{
	return set->all->cluster->world;
}

/* An operator has wrongly confirmed that a host is off. */
static bool is_excused(const struct sim_dataset *set)
{
	return set->all->cluster->copies.is_excused[set->unit];
}

/* ---- parts and late writes ------------------------------------------------------ */

/* Without a reset, the fence does not prove that parts are down. */
static void judge_parts(const struct sim_dataset *set, unsigned host)
{
	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		const struct sim_unit *other = sim_dataset_unit(set, i);

		if (i != host && other->parts.are_up &&
			(blx__data_risks_late_writes(set->kind) || !other->parts.is_fenced)) {
			sim_fail(world_of(set), "parts: %s has them up on %c, and now on %c, too",
				set->name, 'A' + (int)i, 'A' + (int)host);
		}
	}
}

static void judge_late_writes(const struct sim_dataset *set, unsigned host)
{
	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		if (i != host && blx__data_risks_late_writes(set->kind) &&
			sim_parts_linger(sim_dataset_unit(set, i))) {
			sim_fail(world_of(set), "late write: %s starts on %c, and %c still writes",
				set->name, 'A' + (int)host, 'A' + (int)i);
		}
	}
}

/* ---- starts --------------------------------------------------------------------- */

/* Each start counts, also one that no rule judges. A start without the quorum may use a stamp that
 * the record gets only later. */
static void note_stamps_used(struct sim_dataset *set, unsigned host)
{
	set->used = set->record.data_stamp;
	set->hosts[host].used = set->hosts[host].checked;
}

/* Only a host that stays may start without the quorum. A host whose replica lags can prepare the
 * very stamp that an attempt before has committed. That stamp is new if no start has used it. */
static void judge_commit(const struct sim_dataset *set, unsigned host)
{
	const struct blx__data_stamp *stamp = &set->record.data_stamp;
	bool is_unused = blx__data_stamp_is_same(&set->hosts[host].checked, stamp) &&
			 !blx__data_stamp_is_same(&set->hosts[host].used, stamp) &&
			 !blx__data_stamp_is_same(&set->used, stamp);

	if (blx__data_stamp_is_same(&set->hosts[host].prepared, stamp) && !is_unused) {
		sim_fail(world_of(set), "stamp: %s starts on %c, and the quorum has no new stamp",
			set->name, 'A' + (int)host);
	}
}

static void judge_call(
	struct sim_dataset *set, const struct sim_unit *unit, const struct sim_message *message)
{
	struct sim_dataset_host *host = &set->hosts[host_of(unit)];

	if (unit->parts.are_up) {
		judge_parts(set, host_of(unit));
	}
	if (message->verb == BLX__UNIT_PREPARE) {
		host->prepared = set->record.data_stamp;
	} else if (host->is_prepared && !message->stays && message->call != NULL &&
		   sim_dataset_is_declared(set)) {
		judge_commit(set, host_of(unit));
	}
	host->is_prepared = message->verb == BLX__UNIT_PREPARE && !message->stays;
}

void sim_data_see_call(const struct sim_unit *unit, const struct sim_message *message)
{
	struct sim_dataset *set = dataset_of(unit);

	if (set != NULL && !is_excused(set)) {
		judge_call(set, unit, message);
	}
	if (set != NULL && message->verb != BLX__UNIT_PREPARE && message->call != NULL) {
		note_stamps_used(set, host_of(unit));
	}
}

/* The cases of docs/operate/data.md: "What the check cannot see", "Run a database", and a
 * directory that the program has only begun to fill. */
static bool cannot_be_told(const struct sim_dataset *set, const struct fake_dir *dir)
{
	bool has_no_choice = set->kind == BLX__DATA_DRBD ||
			     (set->kind == BLX__DATA_SHARED && !dir->facts.is_empty);

	return (dir->writes != 0 && dir->writes == set->untold_writes) || dir == set->backed_up ||
	       (set->is_first && has_no_choice) ||
	       ((set->is_first || !set->is_filled) && set->is_blind);
}

static void count_start(struct sim_dataset *set, unsigned host)
{
	static const enum sim_data_counter moves[] = {[BLX__DATA_LOCAL] = SIM_DATA_PAST_COPY,
		[BLX__DATA_SHARED] = SIM_DATA_PAST_SHARE,
		[BLX__DATA_DRBD] = SIM_DATA_PAST_DRBD,
		[BLX__DATA_REPLICATED] = SIM_DATA_PAST_REPLICA};

	set->all->counters[SIM_DATA_STARTS]++;
	set->all->counters[moves[set->kind]] +=
		set->writer < SIM_HOSTS_MAX && set->writer != host && !set->may_need_operator;
}

static void judge_directory(struct sim_dataset *set, unsigned host, const struct fake_dir *dir)
{
	if (sim_dataset_is_complete(set, dir) && !dir->facts.is_unmounted) {
		count_start(set, host);
	} else if (!dir->facts.is_unmounted && cannot_be_told(set, dir)) {
		set->all->counters[SIM_DATA_UNTOLD]++;
	} else if (set->is_undeclared && !set->is_traced) { /* SIM_EXCUSE_UNKNOWN_DATA */
		set->all->cluster->scenario_counts[SIM_PASSED_UNKNOWN_DATA]++;
	} else {
		sim_fail(world_of(set), "data: %s starts on %c on %s", set->name, 'A' + (int)host,
			dir->facts.is_unmounted ? "a directory that is not mounted"
			: dir->facts.is_empty   ? "an empty directory"
						: "a directory that lacks acknowledged writes");
	}
}

/* A host of the lost cluster may still start the unit, which the restored one does not learn. The
 * tokens of a restored cluster begin above 2^32. */
static void note_checked_start(struct sim_dataset *set, const struct sim_unit *unit)
{
	struct sim_cluster *cluster = set->all->cluster;

	if (cluster->restored_ns != 0 && unit->epoch <= UINT32_MAX) {
		set->may_need_operator = true;
		return;
	}
	cluster->scenario_counts[SIM_RESTORES_NAMED] += set->awaits_name;
	set->is_first = set->is_blind = set->awaits_name = false;
	set->backed_up = NULL;
	set->may_need_operator = set->record.data_accepted[0] != '\0';
}

/* A start may be on its way to systemd when the data is declared, or reaches the host. */
static bool must_know_data(const struct sim_dataset *set, unsigned host)
{
	uint64_t now_ns = world_of(set)->now_ns;

	return set->was_declared && !set->is_first && now_ns > set->declared_ns + SIM_S &&
	       now_ns > set->hosts[host].unaware_ns + SIM_S;
}

void sim_data_see_start(const struct sim_unit *unit)
{
	struct sim_dataset *set = dataset_of(unit);
	unsigned host = host_of(unit);
	struct fake_dir *dir;

	if (set == NULL) {
		return;
	}
	if ((set->has_parts || set->kind == BLX__DATA_DRBD) && !unit->parts.are_up) {
		sim_fail(world_of(set), "parts: %s starts on %c without them", set->name,
			'A' + (int)host);
	}
	if (set->kind == BLX__DATA_NONE) {
		return;
	}
	dir = sim_dataset_find(set, host);
	if ((unit->parts.has_data || must_know_data(set, host)) && !is_excused(set)) {
		judge_late_writes(set, host);
		judge_directory(set, host, dir);
		note_checked_start(set, unit);
	}
	note_stamps_used(set, host);
	sim_dataset_touch(set, dir);
	set->last = dir->writes;
	set->has_moved = set->has_moved || (unit->manager->calm && set->writer != host &&
						   set->record.migration[0] != '\0');
	set->writer = host;
	set->hosts[host].refused_ns = 0;
}

uint64_t sim_data_start_ns(const struct sim_unit *unit)
{
	const struct sim_dataset *set = dataset_of(unit);

	return set != NULL && set->record.state == BLX_SERVICE_MIGRATING &&
			       set->writer != host_of(unit)
		       ? 400 * SIM_MS
		       : 0;
}

void sim_data_see_end(const struct sim_unit *unit)
{
	struct sim_dataset *set = dataset_of(unit);

	if (set == NULL) {
		return;
	}
	if ((set->has_parts || set->kind == BLX__DATA_DRBD) && !unit->parts.are_up) {
		sim_fail(world_of(set), "parts: those of %s have gone down under it on %c",
			set->name, 'A' + (int)host_of(unit));
	}
	if (sim_chance(&set->all->rng, 700)) {
		sim_dataset_write(set, host_of(unit));
	}
}

/* ---- copies --------------------------------------------------------------------- */

void sim_dataset_judge_overwrite(
	struct sim_dataset *set, const struct fake_dir *dir, bool is_told_to)
{
	bool is_last = set->last != 0 && dir->writes == set->last && !is_excused(set);

	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		const struct fake_dir *other = sim_dataset_own(set, i);

		is_last = is_last && (other == dir || other->writes != set->last);
	}
	if (is_last && !(is_told_to && set->may_need_operator)) {
		sim_fail(world_of(set), "data: a copy overwrites the only current one of %s on %c",
			set->name, 'A' + (int)dir->host);
	}
}

/* ---- for the judge of availability ---------------------------------------------- */

/* A first start goes to the only host that has files, also if that host has joined under an old
 * name and waits for its node (docs/design/data.md, "Declarations and acceptances"). */
static bool awaits_files(struct sim_dataset *set, const struct fake_dir *dir)
{
	if ((set->kind != BLX__DATA_LOCAL && set->kind != BLX__DATA_REPLICATED) ||
		blx__data_tie_of(&set->record).cause != BLX__TIE_NONE || !dir->facts.is_empty) {
		return false;
	}
	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		const struct fake_dir *other = sim_dataset_find(set, i);

		if (set->hosts[i].is_inherited && !sim_datasets_has_node(set->all, i) &&
			set->all->cluster->members[i].state != SIM_MEMBER_GONE &&
			!other->facts.is_empty && !other->facts.is_unmounted) {
			return true;
		}
	}
	return false;
}

bool sim_data_suits(const struct sim_unit *unit)
{
	struct sim_dataset *set = dataset_of(unit);
	unsigned host = host_of(unit);
	const struct fake_data_host *storage;
	const struct fake_dir *dir;
	uint64_t refused_ns;

	if (set == NULL || !sim_dataset_is_declared(set)) {
		return true;
	}
	storage = &set->all->cluster->data_dirs.hosts[host];
	dir = sim_dataset_find(set, host);
	refused_ns = set->hosts[host].refused_ns;
	return sim_dataset_is_complete(set, dir) && dir != set->cover.dir &&
	       !awaits_files(set, dir) && !set->hosts[host].is_unmounted && !storage->hangs &&
	       !storage->is_read_only &&
	       (refused_ns == 0 || world_of(set)->now_ns > refused_ns + REFUSAL_NS / 9 * 10) &&
	       blx__data_allows(&set->record, set->all->cluster->members[host].name, NULL);
}

/* The record may list only the copy of a host that has left. */
static bool may_be_lost(struct sim_dataset *set)
{
	bool is_found = false;

	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		if (sim_datasets_has_node(set->all, i) && !set->hosts[i].is_inherited) {
			is_found =
				is_found || sim_dataset_is_complete(set, sim_dataset_find(set, i));
		} else if (sim_dataset_is_complete(set, sim_dataset_own(set, i))) {
			return true;
		}
	}
	return !is_found;
}

/* An operator who takes an acceptance back just after its start outdates the only copy. */
static bool may_be_outdated(const struct sim_dataset *set)
{
	return sim_dataset_is_replicated(set) && set->accepted != 0 &&
	       set->record.data_nodes_count == 0;
}

bool sim_data_may_wait(const struct sim_copies *copies, unsigned unit)
{
	struct sim_dataset *set = sim_dataset_of(copies, unit);

	return set != NULL && (sim_dataset_is_declared(set) || set->is_undeclared) &&
	       set->record.reason == BLX_REASON_NO_DATA && set->record.detail[0] != '\0' &&
	       (set->may_need_operator || is_excused(set) || may_be_lost(set) ||
		       may_be_outdated(set));
}
