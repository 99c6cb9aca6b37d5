/* SPDX-License-Identifier: Apache-2.0 */
#include "host_faults.h"

#include "shutdown.h"

#define STALLS (SIM_FAULT_RELOADS | SIM_FAULT_HANG | SIM_FAULT_BUS | SIM_FAULT_SUSPEND)

/* A fence takes 2 s at most, and the call of a stop times out after 5.4 s at most. */
#define STALL_MAX_NS (8 * SIM_S)

typedef unsigned long long ull;

/* Prefers a host that runs something. */
static struct sim_member *victim_pick(struct sim_host_faults *faults)
{
	struct sim_cluster *cluster = faults->cluster;
	unsigned unit = (unsigned)blx__rng_below(&faults->rng, cluster->copies.count);
	unsigned host;

	for (host = 0; host < cluster->count; host++) {
		if (cluster->members[host].manager.list[unit].held) {
			return &cluster->members[host];
		}
	}
	return &cluster->members[blx__rng_below(&faults->rng, cluster->count)];
}

/* Returns one of the faults that the plan has too; 0: there is none. */
static unsigned fault_pick(struct sim_host_faults *faults, unsigned among)
{
	unsigned i;

	among &= faults->cluster->plan->faults;
	if (among == 0) {
		return 0;
	}
	do {
		i = (unsigned)blx__rng_below(&faults->rng, SIM_COMMON_FAULTS);
	} while ((among & 1u << i) == 0);
	faults->nemesis->count[i]++;
	return 1u << i;
}

static void stall(struct sim_host_faults *faults, struct sim_member *victim, unsigned fault)
{
	struct sim_world *world = faults->cluster->world;
	uint64_t for_ns = sim_spread(&faults->rng, 200 * SIM_MS, STALL_MAX_NS);
	uint64_t left_ns = faults->cluster->plan->chaos_ns - world->now_ns;
	uint64_t reload_ns = victim->manager.jobs.reload_ns;

	for_ns = for_ns < left_ns ? for_ns : left_ns;
	if (fault == SIM_FAULT_SUSPEND) {
		if (victim->state == SIM_MEMBER_UP) {
			sim_tell(world, victim->name, "is suspended for %llu ms",
				(ull)(for_ns / SIM_MS));
			sim_manager_suspend(&victim->manager, for_ns);
		}
		return;
	}
	if (fault == SIM_FAULT_RELOADS) {
		for_ns = (for_ns / reload_ns + 1) * reload_ns;
	}
	sim_tell(world, victim->name, "has %s for %llu ms",
		fault == SIM_FAULT_RELOADS ? "reloads of another program queued"
		: fault == SIM_FAULT_HANG  ? "a PID 1 that hangs"
					   : "its D-Bus stopped",
		(ull)(for_ns / SIM_MS));
	sim_jobs_hang(&victim->manager, fault == SIM_FAULT_BUS, world->now_ns + for_ns);
	if (sim_chance(&faults->rng, 500)) {
		sim_nemesis_silence(faults->nemesis, victim, for_ns);
	} else if (sim_chance(&faults->rng, 500)) {
		sim_nemesis_aim(faults->nemesis, victim);
	}
}

/* A start has passed the gate, and its process does not exist yet. */
static void on_admitted(struct sim_manager *manager, void *data)
{
	struct sim_host_faults *faults = data;
	unsigned fault = sim_chance(&faults->rng, 40)
				 ? fault_pick(faults, SIM_FAULT_RELOADS | SIM_FAULT_HANG)
				 : 0;

	if (fault != 0) {
		stall(faults, blx__container_of(manager, struct sim_member, manager), fault);
	}
}

static void next_arm(struct sim_host_faults *faults)
{
	sim_event_after(faults->cluster->world, &faults->next,
		sim_between(&faults->rng, faults->mean_ns / 8, faults->mean_ns * 15 / 8));
}

static void on_next(struct sim_event *event)
{
	struct sim_host_faults *faults = event->data;
	unsigned fault = fault_pick(faults, STALLS | SIM_FAULT_SHUTDOWN);
	struct sim_member *victim = victim_pick(faults);

	if (fault == 0) {
		return;
	}
	if (fault != SIM_FAULT_SHUTDOWN) {
		stall(faults, victim, fault);
	} else if (sim_shutdown_begin(victim, false) && sim_chance(&faults->rng, 300)) {
		sim_nemesis_aim(faults->nemesis, victim);
	}
	next_arm(faults);
}

void sim_host_faults_begin(struct sim_host_faults *faults, struct sim_nemesis *nemesis)
{
	struct sim_cluster *cluster = nemesis->cluster;
	const struct sim_plan *plan = cluster->plan;
	unsigned i;

	*faults = (struct sim_host_faults){.cluster = cluster, .nemesis = nemesis};
	sim_event_init(&faults->next, on_next, faults);
	if (!sim_plan_has_units(plan)) {
		return;
	}
	sim_world_rng(cluster->world, "host faults", 0, &faults->rng);
	faults->mean_ns = sim_spread(&faults->rng, 800 * SIM_MS, 4 * SIM_S);
	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		struct sim_jobs *jobs = &cluster->members[i].manager.jobs;

		jobs->has_slow_stops =
			i < plan->members && fault_pick(faults, SIM_FAULT_SLOW_STOP) != 0;
		if ((plan->faults & SIM_FAULT_RELOADS) != 0) {
			jobs->reload_ns = sim_spread(&faults->rng, 20 * SIM_MS, 600 * SIM_MS);
		}
	}
	cluster->copies.on_admitted = on_admitted;
	cluster->copies.admitted_data = faults;
	next_arm(faults);
}

void sim_host_faults_end(struct sim_host_faults *faults)
{
	unsigned i;

	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		sim_manager_resume(&faults->cluster->members[i].manager);
	}
	sim_event_cancel(faults->cluster->world, &faults->next);
	faults->cluster->copies.on_admitted = NULL;
}
