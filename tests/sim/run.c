/* SPDX-License-Identifier: Apache-2.0 */
#include "run.h"

#include "admin.h"
#include "cluster/group/stats.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "cloner.h"
#include "cluster.h"
#include "data_operator.h"
#include "disaster.h"
#include "drills.h"
#include "grower.h"
#include "handles.h"
#include "host_faults.h"
#include "impostor.h"
#include "invariants.h"
#include "sim/world/memory.h"
#include "mutate.h"
#include "nemesis.h"
#include "cluster/member/impl.h"
#include "operators.h"
#include "origin.h"
#include "overlaps.h"
#include "piloted.h"
#include "replacer.h"
#include "restorer.h"
#include "rivals.h"
#include "starters.h"
#include "fence_agents.h"
#include "stayer.h"
#include "strangers.h"
#include "tenants.h"
#include "upgrader.h"
#include "vm_operators.h"
#include "watchers.h"
#include "workload.h"

#include <stdlib.h>
#include <string.h>

/* Without faults the cluster must be of use again within this. */
#define LIVE_NS (30 * SIM_S)

/* And each service as it is wanted: one that has failed often waits for up to two minutes before
 * it is started again, and is believed to run when it has for half a minute. */
#define SERVED_NS (180 * SIM_S)

struct run {
	struct sim_world world;
	struct sim_cluster cluster;
	struct sim_workload workload;
	struct sim_admin admin;
	struct sim_nemesis nemesis;
	struct sim_host_faults host_faults;
	struct sim_outages outages;
	struct sim_availability availability;
	struct sim_drills drills;
	struct sim_liveness liveness;
	struct sim_datasets datasets;
	struct sim_data_operator data_operator;
	struct sim_grower grower;
	struct sim_piloted piloted;
	struct sim_upgrader upgrader;
	struct sim_replacer replacer;
	struct sim_restorer restorer;
	struct sim_impostor impostor;
	struct sim_guests guests;
	struct sim_watchers watchers;
	struct sim_tenants tenants;
	struct sim_starters starters;
	struct sim_strangers strangers;
	struct sim_operators operators;
	struct sim_vm_operators vm_operators;
	struct sim_stayer stayer;
	struct sim_fence_agents fence_agents;
	struct sim_rivals rivals;
	struct sim_disaster disaster;
	struct sim_cloner cloner;
	struct sim_overlaps overlaps;
	uint64_t scenario_counts[SIM_SCENARIO_COUNTERS];
	struct sim_upkeep *upkeep; /* owned; may be NULL */
	uint64_t snapshots;
	uint64_t installs;
};

static void count_member(struct run *run, const struct sim_member *member)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica = member->node->shards.replicas[i];

		if (replica != NULL) {
			run->snapshots += blx__group_counters(replica->group)->snapshots_taken;
			run->installs += blx__group_counters(replica->group)->snapshots_installed;
		}
	}
}

static void on_end(struct sim_member *member, void *data)
{
	struct run *run = data;

	sim_workload_on_end(&run->workload, member);
	sim_admin_on_end(&run->admin, member);
	sim_guests_on_end(&run->guests, member);
}

static void on_change(const struct blx__change *change, void *data)
{
	struct run *run = data;

	sim_invariants_see(&run->cluster, change);
	sim_tenants_see(&run->tenants, change);
	sim_starters_see(&run->starters, change);
	sim_strangers_see(&run->strangers, change);
	sim_operators_see(&run->operators, change);
	sim_stayer_see(&run->stayer, change);
	sim_fence_agents_see(&run->fence_agents, change);
	sim_datasets_see(&run->datasets, change);
	sim_availability_see(&run->availability, change);
	sim_upgrader_see(&run->upgrader, change);
	sim_disaster_see(&run->disaster, change);
	sim_overlaps_see(&run->overlaps, change);
	if (run->cluster.vms != NULL) {
		sim_vms_see(run->cluster.vms, change);
	}
}

static void on_region_change(const struct blx__change *change, void *data)
{
	sim_invariants_see(data, change);
}

/* What the library says of itself is part of the story. */
static void on_log(int level, const char *component, const char *message, void *data)
{
	struct sim_env *env = sim_env_current();

	sim_tell(data, NULL, "  [%s] %s", env != NULL ? env->host.name : "-", message);
}

static void run_until(struct run *run, uint64_t at_ns, uint64_t steps_max)
{
	while (sim_world_step(&run->world, at_ns)) {
		if (steps_max != 0 && run->world.steps >= steps_max) {
			return;
		}
	}
}

/* Each client is served again. */
static void run_load(struct run *run, const struct sim_plan *plan)
{
	uint64_t wanted = run->workload.oks + 2 * plan->clients;
	uint64_t began = run->world.now_ns;
	const struct sim_client *starved;

	sim_workload_recount(&run->workload);
	run_until(run, began + plan->load_ns, 0);
	while (!run->world.failed && run->workload.oks < wanted) {
		if (run->world.now_ns > began + LIVE_NS) {
			sim_fail(&run->world,
				"liveness: %llu operations in %u s without faults, %llu "
				"expected",
				(unsigned long long)(run->workload.oks + 2 * plan->clients -
						     wanted),
				(unsigned)(LIVE_NS / SIM_S), 2 * (unsigned long long)plan->clients);
			return;
		}
		run_until(run, run->world.now_ns + 100 * SIM_MS, 0);
	}
	while (!run->world.failed && (starved = sim_workload_starved(&run->workload)) != NULL) {
		if (run->world.now_ns > began + LIVE_NS) {
			sim_fail(&run->world,
				"liveness: client %u is starved: %u answers in %u s without faults",
				starved->number, starved->answers, (unsigned)(LIVE_NS / SIM_S));
		}
		run_until(run, run->world.now_ns + 100 * SIM_MS, 0);
	}
}

/* A small disk is not filled by what the members write. */
static void check_disks(struct run *run, const struct sim_plan *plan)
{
	unsigned i;

	for (i = 0; i < run->cluster.count; i++) {
		const struct sim_disk *disk = &run->cluster.members[i].env.disk;

		if (plan->disk_bytes != 0 && (plan->faults & SIM_FAULT_FULL) == 0 &&
			disk->refused > 0) {
			sim_fail(&run->world,
				"%s has filled its disk of %llu bytes: %llu calls found no "
				"space",
				run->cluster.members[i].name, (unsigned long long)plan->disk_bytes,
				(unsigned long long)disk->refused);
		}
	}
}

/* Nothing is under way, and all replicas are the same. */
static void run_quiet(struct run *run)
{
	uint64_t began = run->world.now_ns;
	uint64_t served = began;
	/* The rollouts of a site wait for the same pauses once more. */
	uint64_t served_ns = run->cluster.plan->site ? 2 * SERVED_NS : SERVED_NS;
	uint64_t until;
	char why[256];

	sim_workload_stop(&run->workload);
	sim_tenants_stop(&run->tenants);
	sim_starters_stop(&run->starters);
	sim_strangers_stop(&run->strangers);
	sim_operators_stop(&run->operators);
	run->data_operator.is_calm = true;
	sim_vm_operators_stop(&run->vm_operators);
	while (!run->world.failed) {
		run_until(run, run->world.now_ns + 100 * SIM_MS, 0);
		until = served + LIVE_NS;
		if (run->world.now_ns > began + SERVED_NS / 2) {
			sim_admin_remove_version_blocker(&run->admin);
		}
		if (!sim_replacer_done(&run->replacer, why, sizeof why) ||
			!sim_liveness_is_set_up(&run->liveness, why, sizeof why) ||
			!sim_drills_done(&run->drills, why, sizeof why) ||
			!sim_fence_agents_done(&run->fence_agents, why, sizeof why) ||
			!sim_stayer_done(&run->stayer, why, sizeof why) ||
			!sim_data_operator_done(&run->data_operator, why, sizeof why) ||
			!sim_operators_done(&run->operators, why, sizeof why) ||
			!sim_vm_operators_done(&run->vm_operators, why, sizeof why)) {
			served = run->world.now_ns; /* and what they do is told to others */
			until = began + served_ns;
		} else if (!sim_upgrader_done(&run->upgrader, why, sizeof why)) {
			served = run->world.now_ns; /* upgraded one by one */
			until = began + SERVED_NS;
		} else if (!sim_piloted_done(&run->piloted, why, sizeof why)) {
			until += LIVE_NS; /* reboots, then promotions */
		} else if (sim_admin_busy(&run->admin)) {
			(void)snprintf(why, sizeof why, "an operator waits for an answer");
		} else if (!sim_workload_idle(&run->workload)) {
			(void)snprintf(why, sizeof why, "a client waits for an answer");
		} else if (!sim_tenants_done(&run->tenants)) {
			(void)snprintf(why, sizeof why, "a lease has not ended");
		} else if (!sim_starters_done(&run->starters)) {
			(void)snprintf(why, sizeof why, "something is reserved for nobody");
		} else if (!sim_watchers_done(&run->watchers)) {
			(void)snprintf(why, sizeof why, "a watcher was not told all");
		} else if (run->cluster.groups != NULL &&
			   !sim_groups_done(run->cluster.groups, why, sizeof why)) {
			until += LIVE_NS; /* moves follow each other */
		} else if (sim_cluster_settled(&run->cluster, why, sizeof why)) {
			return;
		}
		if (run->world.now_ns > until) {
			sim_fail(&run->world, "liveness: %u s without faults and load, and %s",
				(unsigned)((until - began) / SIM_S), why);
		}
	}
}

static void close_handles(struct run *run)
{
	const char *left;

	sim_users_stop(&run->guests);
	left = run->cluster.handles != NULL ? sim_env_left(run->cluster.handles->host) : NULL;
	if (left != NULL) {
		sim_fail(&run->world, "the remote handles are closed, and leave %s behind", left);
	}
}

static bool all_down(const struct run *run)
{
	unsigned i;

	for (i = 0; i < run->cluster.count; i++) {
		if (run->cluster.members[i].node != NULL) {
			return false;
		}
	}
	return true;
}

/* All end in good order, and leave nothing. Each is held to its time by itself. */
static void run_down(struct run *run)
{
	unsigned i;

	run->cluster.over = true;
	for (i = 0; i < run->cluster.count; i++) {
		struct sim_member *member = &run->cluster.members[i];

		sim_event_cancel(&run->world, &member->restart);
		if (member->state == SIM_MEMBER_UP) {
			count_member(run, member);
			sim_member_stop(member);
		}
	}
	while (!run->world.failed && !all_down(run)) {
		run_until(run, run->world.now_ns + 100 * SIM_MS, 0);
	}
}

static void faults_end(struct run *run)
{
	sim_host_faults_end(&run->host_faults);
	sim_outages_end(&run->outages);
	sim_data_faults_end(&run->datasets);
	sim_nemesis_end(&run->nemesis);
	sim_grower_end(&run->grower);
	sim_upgrader_finish(&run->upgrader);
	sim_replacer_end(&run->replacer);
	sim_restorer_end(&run->restorer);
}

static void check_groups(struct run *run, struct sim_groups *groups)
{
	sim_groups_check_sleep(groups);
	if (run->cluster.plan->tellers == 0) {
		return;
	}
	if (sim_groups_check_outage(groups)) {
		run_quiet(run);
	}
	sim_books_check(&groups->books);
	sim_consumers_stop(groups->consumers);
}

/* The clients of the store work through the phase, so their histories cover it. */
static void run_liveness(struct run *run)
{
	if (!run->world.failed) {
		sim_liveness_set_up(&run->liveness);
		run_quiet(run);
	}
	if (run->world.failed) {
		return;
	}
	sim_workload_begin(&run->workload);
	sim_liveness_run(&run->liveness);
	run->vm_operators.keeps_vms = false;
	run_quiet(run);
}

static void run_all(struct run *run, const struct sim_plan *plan)
{
	if (!sim_cluster_create(&run->cluster, &run->world, plan)) {
		return;
	}
	run->cluster.checks.on_change = on_change;
	run->cluster.checks.data = run;
	sim_workload_begin(&run->workload);
	sim_operators_begin(&run->operators);
	sim_datasets_begin(&run->datasets, &run->nemesis);
	sim_guests_begin(&run->guests);
	sim_nemesis_begin(&run->nemesis);
	sim_host_faults_begin(&run->host_faults, &run->nemesis);
	sim_outages_begin(&run->outages, &run->nemesis);
	sim_availability_begin(&run->availability, &run->nemesis);
	sim_grower_begin(&run->grower);
	sim_piloted_begin(&run->piloted);
	sim_upgrader_begin(&run->upgrader);
	sim_replacer_begin(&run->replacer);
	sim_restorer_begin(&run->restorer);
	sim_impostor_begin(&run->impostor);
	run_until(run, plan->chaos_ns, plan->steps_max);
	if (!run->world.failed) {
		faults_end(run);
		if (run->cluster.groups != NULL) {
			sim_groups_calm(run->cluster.groups);
		}
		sim_upkeep_calm(run->upkeep);
		sim_overlaps_end(&run->overlaps);
		sim_disaster_run(&run->disaster);
		run_load(run, plan);
	}
	if (!run->world.failed) {
		run_quiet(run);
	}
	if (plan->liveness) {
		run_liveness(run);
	} else if (sim_upkeep_disturb(run->upkeep) || sim_cloner_run(&run->cloner, &run->cluster) ||
		   (!run->world.failed && sim_drills_begin(&run->drills))) {
		run_quiet(run);
	}
	sim_availability_end(&run->availability);
	if (!run->world.failed && run->cluster.groups != NULL && !plan->services &&
		sim_rivals_run(&run->rivals, &run->guests)) {
		run_quiet(run);
	}
	if (!run->world.failed && run->cluster.groups != NULL) {
		check_groups(run, run->cluster.groups);
	}
	if (!run->world.failed) {
		close_handles(run);
	}
	if (!run->world.failed) {
		check_disks(run, plan);
	}
	if (!run->world.failed) {
		sim_workload_check(&run->workload);
		sim_checks_finally(&run->cluster.checks);
		sim_impostor_end(&run->impostor);
	}
	if (!run->world.failed) {
		run_down(run);
	}
}

static void run_regions(struct run *run, const struct sim_plan *plan)
{
	if (!sim_cluster_create(&run->cluster, &run->world, plan)) {
		return;
	}
	run->cluster.checks.on_change = run->cluster.far_checks.on_change = on_region_change;
	run->cluster.checks.data = run->cluster.far_checks.data = &run->cluster;
	sim_regions_begin(run->cluster.regions);
	sim_guests_begin(&run->guests);
	sim_nemesis_begin(&run->nemesis);
	sim_host_faults_begin(&run->host_faults, &run->nemesis);
	run_until(run, plan->chaos_ns, plan->steps_max);
	if (!run->world.failed) {
		sim_host_faults_end(&run->host_faults);
		sim_nemesis_end(&run->nemesis);
		sim_regions_settle(run->cluster.regions);
	}
	if (!run->world.failed) {
		close_handles(run);
	}
	if (!run->world.failed) {
		run_down(run);
	}
}

/* Adds those of the parts that only some runs have. */
static void counters_of(const struct run *run, struct sim_outcome *ret)
{
	memcpy(ret->availability, run->availability.counters, sizeof ret->availability);
	memcpy(ret->data, run->datasets.counters, sizeof ret->data);
	memcpy(ret->scenarios, run->scenario_counts, sizeof ret->scenarios);
	memcpy(ret->drills, run->drills.count, sizeof ret->drills);
	ret->liveness = run->liveness.counts;
	if (run->cluster.vms != NULL) {
		ret->vms = run->cluster.vms->counters;
	}
	if (run->cluster.groups != NULL) {
		memcpy(ret->groups, run->cluster.groups->counters, sizeof ret->groups);
		ret->bound_writes += run->cluster.groups->trespassers.written;
		ret->bound_refusals += run->cluster.groups->trespassers.refused;
	}
	if (run->upkeep != NULL) {
		memcpy(ret->upkeep, run->upkeep->counters, sizeof ret->upkeep);
	}
	if (run->cluster.regions != NULL) {
		memcpy(ret->regions, run->cluster.regions->counters, sizeof ret->regions);
	}
}

static void outcome_of(const struct run *run, struct sim_outcome *ret)
{
	unsigned i;

	*ret = (struct sim_outcome){.seed = run->world.seed,
		.failed = run->world.failed,
		.hash = run->world.hash,
		.steps = run->world.steps,
		.virtual_ns = run->world.now_ns,
		.oks = run->workload.oks,
		.conflicts = run->workload.conflicts,
		.unknowns = run->workload.unknowns,
		.retries = run->workload.retries,
		.too_hard = run->workload.too_hard,
		.terms = run->cluster.checks.terms,
		.messages = run->cluster.net.messages,
		.snapshots = run->snapshots,
		.installs = run->installs,
		.changes = run->admin.done + run->piloted.changes + run->restorer.done,
		.grown = run->grower.grown,
		.shrunk = run->grower.shrunk,
		.upgrades = run->upgrader.upgrades,
		.downgrades = run->upgrader.downgrades,
		.events = run->watchers.events,
		.compacted = run->watchers.compacted,
		.leases_kept = run->tenants.kept,
		.leases_ended = run->tenants.ended,
		.reserved = run->starters.made,
		.reserved_lost = run->starters.lost,
		.bound_writes = run->strangers.written,
		.bound_refusals = run->strangers.refused,
		.thefts = run->impostor.thefts,
		.operated = sim_users_count(&run->guests),
		.started = run->cluster.copies.starts,
		.guarded = run->cluster.copies.guarded,
		.killed = run->cluster.copies.killed,
		.reloads = run->cluster.copies.reloads,
		.gated = run->cluster.copies.denied,
		.hung = run->cluster.copies.hung,
		.crashed = run->cluster.copies.crashed};
	counters_of(run, ret);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		ret->applied +=
			(uint32_t)run->cluster.checks.logs[i].last_index + /* without jumps */
			run->cluster.far_checks.logs[i].last_index;
	}
	memcpy(ret->failure, run->world.failure, sizeof ret->failure);
	memcpy(ret->faults, run->nemesis.count, sizeof ret->faults);
	ret->faults[__builtin_ctz(SIM_FAULT_ENABLED)] = run->operators.packages.enabled;
	ret->faults[__builtin_ctz(SIM_FAULT_MISSING)] = run->operators.packages.missing;
	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		const struct sim_disk *disk = &run->cluster.members[i].env.disk;

		ret->disk_writes += disk->writes;
		ret->disk_peak = disk->peak > ret->disk_peak ? disk->peak : ret->disk_peak;
		ret->sectors_lost += disk->sectors_lost;
		ret->names_lost += disk->names_lost;
	}
}

/* Returns a reference to the image from which a second run starts. NULL: there is none. */
static struct blx__image *run_one(
	const struct sim_plan *plan, FILE *story, struct sim_outcome *ret_outcome)
{
	struct run *run = sim_alloc(sizeof *run);
	struct blx__image *origin;
	char text[512];

	sim_world_init(&run->world, plan->origin != NULL ? ~plan->seed : plan->seed, story);
	if (story != NULL) {
		blx__log_set(on_log, BLX__LOG_INFO, &run->world);
		sim_plan_format(plan, text, sizeof text);
		sim_tell(&run->world, NULL, "seed %llu: %s", (unsigned long long)plan->seed, text);
	}
	sim_taps_set(&run->cluster, plan->disk_bytes == 0 ? plan->trailing : 0);
	run->cluster.on_end = on_end;
	run->cluster.data = run;
	run->cluster.plan = plan;
	run->cluster.world = &run->world;
	run->cluster.scenario_counts = run->scenario_counts;
	run->cluster.vms = plan->vms > 0 ? sim_vms_create(&run->cluster, &run->nemesis) : NULL;
	sim_workload_init(&run->workload, &run->cluster);
	sim_admin_init(&run->admin, &run->cluster);
	sim_guests_init(&run->guests, &run->cluster);
	sim_watchers_init(&run->watchers, &run->guests, &run->cluster.checks.feed);
	sim_tenants_init(&run->tenants, &run->guests);
	sim_starters_init(&run->starters, &run->guests);
	sim_strangers_init(&run->strangers, &run->guests);
	sim_operators_init(&run->operators, &run->guests);
	sim_vm_operators_init(&run->vm_operators, &run->guests, &run->availability);
	sim_stayer_init(&run->stayer, &run->guests);
	sim_fence_agents_init(&run->fence_agents, &run->guests);
	sim_drills_init(&run->drills, &run->guests, &run->availability);
	sim_liveness_init(&run->liveness, &run->guests, &run->admin);
	sim_data_operator_init(&run->data_operator, &run->guests, &run->datasets);
	if (plan->near > 0) {
		run->cluster.regions = sim_regions_create(&run->guests, &run->nemesis);
	} else if (plan->groups > 0) {
		run->cluster.groups = sim_groups_create(&run->guests, &run->nemesis);
	}
	sim_nemesis_init(&run->nemesis, &run->cluster, &run->admin);
	sim_upgrader_init(&run->upgrader, &run->cluster);
	sim_grower_init(&run->grower, &run->cluster, &run->admin);
	sim_restorer_init(&run->restorer, &run->cluster);
	sim_piloted_init(&run->piloted, &run->cluster);
	sim_replacer_init(&run->replacer, &run->cluster, &run->admin);
	sim_impostor_init(&run->impostor, &run->cluster);
	sim_disaster_init(&run->disaster, &run->guests, &run->admin);
	sim_overlaps_init(&run->overlaps, &run->guests);
	run->upkeep = sim_upkeep_create(&run->guests, &run->admin, &run->tenants);
	(plan->near > 0 ? run_regions : run_all)(run, plan);
	if (run->world.failed && run->cluster.groups != NULL) {
		sim_groups_tell(run->cluster.groups);
	}
	outcome_of(run, ret_outcome);
	origin = run->world.failed ? NULL : sim_upkeep_origin(run->upkeep);
	sim_datasets_end(&run->datasets);
	sim_workload_finish(&run->workload);
	sim_guests_finish(&run->guests);
	sim_admin_finish(&run->admin);
	sim_cluster_finish(&run->cluster);
	sim_users_finish(&run->guests);
	sim_vm_operators_finish(&run->vm_operators);
	sim_upkeep_destroy(run->upkeep);
	sim_disaster_finish(&run->disaster);
	sim_groups_destroy(run->cluster.groups);
	sim_regions_destroy(run->cluster.regions);
	sim_vms_destroy(run->cluster.vms);
	sim_world_finish(&run->world);
	blx__log_set(NULL, 0, NULL);
	free(run);
	return origin;
}

void sim_run(const struct sim_plan *plan, FILE *story, struct sim_outcome *ret_outcome)
{
	struct blx__image *origin = run_one(plan, story, ret_outcome);
	struct sim_plan next = *plan;
	struct sim_outcome second;
	unsigned i;

	if (origin == NULL) {
		return;
	}
	sim_plan_origin(&next, origin);
	blx__image_unref(run_one(&next, story, &second));
	blx__image_unref(origin);
	ret_outcome->hash ^= second.hash;
	ret_outcome->steps += second.steps;
	ret_outcome->virtual_ns += second.virtual_ns;
	for (i = 0; i < SIM_UPKEEP_COUNTERS; i++) {
		ret_outcome->upkeep[i] += second.upkeep[i];
	}
	ret_outcome->failed = second.failed;
	if (second.failed) {
		(void)snprintf(ret_outcome->failure, sizeof ret_outcome->failure,
			"%.990s (after a recovery)", second.failure);
	}
}
