/* SPDX-License-Identifier: Apache-2.0 */
#include "upkeep.h"

#include "sim/world/memory.h"

#include <stdlib.h>

#define LEADER_NS (30 * SIM_S)

const char *sim_upkeep_counter_name(unsigned i)
{
	static const char *const names[SIM_UPKEEP_COUNTERS] = {"rolling restarts",
		"calls meanwhile", "jumps by years", "tokens", "long leases", "backups",
		"failed backups", "recoveries from directories", "recovered clusters",
		"recovered groups"};

	return names[i];
}

/* A lost disk may lose writes, and a second wrong clock may be a majority. */
#define NOT_JUDGED (SIM_FAULT_WIPE | SIM_FAULT_GHOST | SIM_FAULT_CLOCK)

void sim_plan_upkeep(struct sim_plan *plan)
{
	struct blx__rng rng;
	unsigned ending;

	blx__rng_init(&rng, (plan->seed + 0x0bee) * UINT64_C(0x94d049bb133111eb));
	(void)blx__rng_u64(&rng);
	if (sim_chance(&rng, 600) && plan->groups == 0) {
		sim_plan_groups(plan, false);
	}
	plan->upkeep = true;
	plan->rules = sim_chance(&rng, 300);
	plan->is_rolling = sim_chance(&rng, 200);
	plan->has_wrong_clock = sim_chance(&rng, 700) && !plan->is_rolling;
	ending = (unsigned)blx__rng_below(&rng, 3);
	plan->has_long_lease = plan->groups == 0 && ending != 0;
	plan->loses_group = plan->groups > 0 && ending == 1;
	plan->is_recovered_next = plan->groups > 0 && ending == 2;

	plan->faults = plan->is_rolling ? 0 : (plan->faults | SIM_FAULT_STOP) & ~NOT_JUDGED;
	plan->services = false;
	plan->operators = 0;
	plan->clients = plan->clients < 4 ? plan->clients : 4;
	plan->value_max = plan->value_max / 16 + 16;
	if (plan->is_rolling || plan->loses_group) {
		plan->members = plan->loses_group ? 5 : plan->members < 3 ? 3 : plan->members;
		plan->replicas = 3;
		plan->faults &= ~(unsigned)SIM_FAULT_MEMBERS;
	}
	if (plan->is_rolling) { /* or a statement times out behind a few snapshots */
		plan->work = (struct sim_pace){SIM_MS, 30 * SIM_MS};
	}
	if (plan->has_long_lease) {
		plan->tenants += plan->tenants == 0;
		plan->chaos_ns += 6 * SIM_S;
		plan->think_ms = 200;
		plan->snapshot_entries += 300; /* a leader that waits for snapshots hands over */
		plan->log_bytes *= 16;
	}
}

struct sim_upkeep *sim_upkeep_create(
	struct sim_guests *guests, struct sim_admin *admin, struct sim_tenants *tenants)
{
	struct sim_upkeep *upkeep;

	if (!guests->cluster->plan->upkeep) {
		return NULL;
	}
	upkeep = sim_alloc(sizeof *upkeep);
	upkeep->cluster = guests->cluster;
	upkeep->admin = admin;
	upkeep->prober.upkeep = upkeep->backups.caller.upkeep = upkeep;
	upkeep->tenants = tenants;
	upkeep->counters[SIM_UPKEEP_CLUSTERS] = guests->cluster->plan->origin != NULL;
	sim_world_rng(guests->cluster->world, "upkeep", 0, &upkeep->rng);
	sim_stops_init(upkeep, guests);
	sim_wrong_clock_init(upkeep);
	sim_backups_init(upkeep, guests);
	return upkeep;
}

void sim_upkeep_destroy(struct sim_upkeep *upkeep)
{
	if (upkeep != NULL) {
		sim_event_cancel(upkeep->cluster->world, &upkeep->restart);
		sim_event_cancel(upkeep->cluster->world, &upkeep->jump);
		sim_event_cancel(upkeep->cluster->world, &upkeep->poll);
		sim_backups_finish(&upkeep->backups);
		free(upkeep);
	}
}

void sim_upkeep_calm(struct sim_upkeep *upkeep)
{
	if (upkeep == NULL) {
		return;
	}
	upkeep->is_calm = true;
	if (upkeep->cluster->plan->has_long_lease) {
		sim_long_lease_check(upkeep);
	}
}

bool sim_upkeep_disturb(struct sim_upkeep *upkeep)
{
	if (upkeep == NULL || upkeep->cluster->world->failed) {
		return false;
	}
	if (upkeep->cluster->plan->loses_group && sim_lost_group_recover(upkeep)) {
		return true;
	}
	if (upkeep->cluster->plan->has_wrong_clock) {
		sim_wrong_clock_check_token(upkeep);
	}
	return upkeep->cluster->plan->has_wrong_clock;
}

struct blx__image *sim_upkeep_origin(const struct sim_upkeep *upkeep)
{
	return upkeep != NULL && upkeep->cluster->plan->is_recovered_next &&
			       upkeep->backups.origin != NULL
		       ? blx__image_ref(upkeep->backups.origin)
		       : NULL;
}

void sim_upkeep_pass(struct sim_upkeep *upkeep, uint64_t ns)
{
	struct sim_world *world = upkeep->cluster->world;
	uint64_t until_ns = world->now_ns + ns;

	while (sim_world_step(world, until_ns)) {
	}
}

struct sim_member *sim_upkeep_await_leader(struct sim_upkeep *upkeep)
{
	struct sim_world *world = upkeep->cluster->world;
	uint64_t until_ns = world->now_ns + LEADER_NS;

	while (!world->failed && sim_cluster_leader(upkeep->cluster) == NULL) {
		if (world->now_ns > until_ns) {
			sim_fail(world, "liveness: nobody leads %u s after the last fault",
				(unsigned)(LEADER_NS / SIM_S));
		}
		sim_upkeep_pass(upkeep, 50 * SIM_MS);
	}
	return world->failed ? NULL : sim_cluster_leader(upkeep->cluster);
}

int sim_upkeep_change(
	struct sim_upkeep *upkeep, struct sim_member *via, uint8_t op, struct sim_member *target)
{
	if (!sim_admin_ask(upkeep->admin, via, op, target)) {
		return BLX_EBUSY;
	}
	while (!upkeep->cluster->world->failed && sim_admin_busy(upkeep->admin)) {
		sim_upkeep_pass(upkeep, 10 * SIM_MS);
	}
	return upkeep->admin->code;
}
