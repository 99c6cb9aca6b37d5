/* SPDX-License-Identifier: Apache-2.0 */
#include "cloner.h"

#include "cluster/member/impl.h"
#include "groups.h"
#include "meddler.h"
#include "restorer.h"
#include "scenarios.h"

#include <string.h>

static void pass_ms(struct sim_cloner *cloner, uint64_t low_ms, uint64_t high_ms)
{
	sim_scenario_pass(
		cloner->cluster->world, sim_spread(&cloner->rng, low_ms, high_ms) * SIM_MS);
}

/* The other members remember what a member has stored after an election timeout. */
static void await_receipts(struct sim_cloner *cloner)
{
	sim_scenario_pass(cloner->cluster->world, 3 * SIM_MS * cloner->cluster->plan->election_ms);
}

/* ---- the image ------------------------------------------------------------------ */

static bool has_spare_voter(struct sim_cluster *cluster)
{
	unsigned voters = 0;

	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *host = &cluster->members[i];

		if (host->state != SIM_MEMBER_UP && !host->removed) {
			return false;
		}
		voters += sim_cluster_votes(cluster, host);
	}
	return voters >= 3 && (cluster->groups == NULL || sim_groups_bear_loss(cluster->groups, 1));
}

/* Returns a unit with data that runs, and prefers local data. */
static struct sim_unit *unit_pick(struct sim_cloner *cloner)
{
	struct sim_dataset *sets = cloner->cluster->copies.datasets->list;
	size_t first = blx__rng_below(&cloner->rng, SIM_DATASETS);
	struct sim_dataset *set =
		&sets[sets[first].kind == BLX__DATA_LOCAL ? first : (first + 1) % SIM_DATASETS];
	unsigned runner = sim_dataset_runner(set);

	return runner < SIM_HOSTS_MAX ? sim_dataset_unit(set, runner) : NULL;
}

static void clone_make(struct sim_member *clone, const struct sim_member *original)
{
	memcpy(clone->name, original->name, sizeof clone->name);
	sim_disk_copy(&clone->env.disk, &original->env.disk);
	clone->env.host.key = original->env.host.key;
	clone->manager.is_off = true;
	clone->went_back = true;
	for (unsigned i = 0; i < original->manager.copies->count; i++) {
		const struct sim_unit *from = &original->manager.list[i];
		struct sim_unit *to = &clone->manager.list[i];

		to->written = to->loaded = from->written;
		to->stop_ns = from->stop_ns;
		to->is_enabled = from->is_enabled;
		to->is_missing = from->is_missing;
		to->is_forbidden = from->is_forbidden;
		to->parts.has_units = from->parts.has_units;
		to->parts.has_data = from->parts.has_data;
	}
}

/* A crash lets the cluster write, and a new start outdates the stamp in the image. */
static void image_age(struct sim_cloner *cloner, struct sim_unit *unit)
{
	struct sim_cluster *cluster = cloner->cluster;
	unsigned other = (unsigned)blx__rng_below(&cloner->rng, cluster->copies.count);
	unsigned choice = (unsigned)blx__rng_below(&cloner->rng, 5);

	if (choice < 2) {
		sim_unit_exit(unit);
	} else if (choice < 4) {
		sim_unit_exit(&cluster->members[cluster->copies.where[other]].manager.list[other]);
	}
	pass_ms(cloner, 300, 3000);
}

/* The host gets the local data of the image, in place of that of another host or its own. */
static void dirs_restore(struct sim_cloner *cloner, unsigned from, unsigned to)
{
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		struct sim_dataset *set = &cloner->cluster->copies.datasets->list[i];

		cloner->cluster->scenario_counts[SIM_CLONES_STALE] +=
			sim_dataset_go_back(set, from, to, &cloner->dirs[i]);
	}
}

static void dirs_keep(struct sim_cloner *cloner, unsigned host)
{
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		cloner->dirs[i] =
			*sim_dataset_own(&cloner->cluster->copies.datasets->list[i], host);
	}
}

/* ---- two machines --------------------------------------------------------------- */

/* SIM_EXCUSE_CLONE_STAYS. The twin reports the unit as stopped, so the second copy may start on any
 * host. The old copy ends here, so that all judges go on. */
static void on_start(const struct sim_message *start, void *data)
{
	struct sim_cloner *cloner = data;
	struct sim_unit *old =
		cloner->replaced != NULL ? &cloner->replaced->manager.list[start->unit] : NULL;

	if (old == NULL || start->manager == old->manager || !old->loaded.stays || old->note == 0) {
		return;
	}
	if (old->has_process) {
		sim_tell(cloner->cluster->world, cloner->replaced->name,
			"still runs u%u, which starts on another host", start->unit);
		cloner->cluster->scenario_counts[SIM_PASSED_CLONE]++;
	}
	sim_unit_switch_off(old);
}

/* The member of one machine ends, and its units run on. The other machine gets the address. The
 * judges know a node by its name, and it may keep its fencing tokens. */
static void take_place(struct sim_cloner *cloner, struct sim_member *from, struct sim_member *to)
{
	struct sim_cluster *cluster = cloner->cluster;

	sim_member_end(from, SIM_END_KILL);
	sim_event_cancel(cluster->world, &from->restart);
	from->state = SIM_MEMBER_GONE;
	from->removed = true;
	memcpy(to->name, from->name, sizeof to->name);
	from->name[0] = (char)('a' + from->number);
	sim_tell(cluster->world, to->name, "is now the machine number %u", to->number);
	to->removed = false;
	to->went_back = true;
	cluster->net.diverted = to != cloner->original ? &cloner->original->env.host : NULL;
	cluster->net.diverted_to = to->number;
	cloner->replaced = from;
	for (unsigned i = 0; i < cluster->copies.count; i++) {
		from->manager.list[i].must_stay = false;
		from->manager.list[i].leased_epoch = from->manager.list[i].promised_epoch = 0;
	}
	cluster->copies.twins = 1U << from->number | 1U << to->number;
	dirs_restore(cloner, from->number, to->number);
	if (to->node == NULL) {
		to->state = SIM_MEMBER_DOWN;
		sim_member_start_after(to, sim_spread(&cloner->rng, 10, 2000) * SIM_MS);
	}
}

static void switch_off(struct sim_member *host)
{
	sim_tell(host->env.world, host->name, "is switched off for good");
	sim_member_end(host, SIM_END_POWER);
	sim_manager_on_end(&host->manager, true);
	sim_event_cancel(host->env.world, &host->restart);
	host->state = SIM_MEMBER_GONE;
}

/* The members refuse the clone, so the judge of harm allows no disturbance. */
static void run_beside(struct sim_cloner *cloner, struct sim_member *clone)
{
	sim_tell(cloner->cluster->world, clone->name, "has a clone that boots beside it");
	cloner->cluster->scenario_counts[SIM_CLONES_BESIDE]++;
	clone->state = SIM_MEMBER_DOWN;
	(void)sim_member_start(clone);
	pass_ms(cloner, 1000, 4000);
}

static void run_clone(struct sim_cloner *cloner, struct sim_member *clone)
{
	struct sim_cluster *cluster = cloner->cluster;
	bool is_beside = sim_chance(&cloner->rng, 500);

	await_receipts(cloner);
	if (is_beside) {
		run_beside(cloner, clone);
	}
	if (is_beside && sim_chance(&cloner->rng, 250)) {
		switch_off(clone);
		return;
	}
	cluster->count++;
	cluster->scenario_counts[SIM_CLONES_INSTEAD]++;
	take_place(cloner, cloner->original, clone);
	pass_ms(cloner, 4000, 16000);
	if (sim_chance(&cloner->rng, 400) && sim_member_is_up(clone)) {
		await_receipts(cloner);
		dirs_keep(cloner, cloner->original->number); /* a service that stays writes on */
		cluster->scenario_counts[SIM_CLONES_UNDONE]++;
		take_place(cloner, clone, cloner->original);
		pass_ms(cloner, 4000, 16000);
	}
	switch_off(cloner->replaced);
}

/* ---- one machine ---------------------------------------------------------------- */

static void run_back(struct sim_cloner *cloner)
{
	struct sim_member *host = cloner->original;

	await_receipts(cloner);
	sim_member_end(host, SIM_END_POWER);
	sim_image_restore(host);
	dirs_restore(cloner, host->number, host->number);
	sim_member_start_after(host, sim_spread(&cloner->rng, 100, 3000) * SIM_MS);
	cloner->cluster->scenario_counts[SIM_DISKS_BACK]++;
}

bool sim_cloner_run(struct sim_cloner *cloner, struct sim_cluster *cluster)
{
	struct sim_member *clone = sim_cluster_spare(cluster);
	struct sim_unit *unit;
	bool goes_back;

	if (cluster->plan->scenario != SIM_SCENARIO_CLONE || cluster->world->failed ||
		clone == NULL || !has_spare_voter(cluster)) {
		return false;
	}
	*cloner = (struct sim_cloner){.cluster = cluster};
	sim_world_rng(cluster->world, "cloner", 0, &cloner->rng);
	unit = unit_pick(cloner);
	if (unit == NULL) {
		return false;
	}
	/* The finale may have left a host that fails a service. Its pauses would outlast the run.
	 */
	memset(cluster->copies.failing_on, 0, SIM_SERVICES * sizeof cluster->copies.failing_on[0]);
	cloner->original = blx__container_of(unit->manager, struct sim_member, manager);
	cluster->copies.on_start = on_start;
	cluster->copies.start_data = cloner;
	sim_tell(cluster->world, cloner->original->name, "has an image taken");
	goes_back = sim_chance(&cloner->rng, 300);
	if (goes_back) {
		sim_image_take(cloner->original);
	} else {
		clone_make(clone, cloner->original);
	}
	dirs_keep(cloner, cloner->original->number);
	image_age(cloner, unit);
	if (goes_back) {
		run_back(cloner);
	} else {
		run_clone(cloner, clone);
	}
	return true;
}
