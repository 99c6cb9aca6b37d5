/* SPDX-License-Identifier: Apache-2.0 */
#include "scenarios.h"

#include "cluster/member/impl.h"
#include "meddler.h"
#include "overlaps.h"
#include "store/record/cluster/recover.h"
#include "store/record/cluster/settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *const names[SIM_SCENARIOS] = {"none", "restore", "clone", "reuse", "overlap"};

/* A batch of the scenario must reach the counter, unless that is none. */
static const struct {
	const char *name;
	enum sim_scenario scenario;
} counters[SIM_OVERLAP_PAIRS] = {
	[SIM_RESTORES] = {"restores from a backup", SIM_SCENARIO_RESTORE},
	[SIM_RESTORES_BUSY] = {"taken while data was written", SIM_SCENARIO_RESTORE},
	[SIM_RESTORES_LATE] = {"with a join after the old leases", SIM_SCENARIO_RESTORE},
	[SIM_RESTORES_CONFIRMED] = {"with all former hosts confirmed off", SIM_SCENARIO_RESTORE},
	[SIM_RESTORES_NAMED] = {"starts on a copy named current", SIM_SCENARIO_RESTORE},
	[SIM_CLONES_BESIDE] = {"clones beside the original", SIM_SCENARIO_CLONE},
	[SIM_CLONES_INSTEAD] = {"clones in its place", SIM_SCENARIO_CLONE},
	[SIM_CLONES_UNDONE] = {"originals that returned", SIM_SCENARIO_CLONE},
	[SIM_DISKS_BACK] = {"disks that went back", SIM_SCENARIO_CLONE},
	[SIM_CLONES_STALE] = {"images with outdated data", SIM_SCENARIO_CLONE},
	[SIM_NAMES_REUSED] = {"names reused", SIM_SCENARIO_REUSE},
	[SIM_NAMES_LOST] = {"after a lost disk", SIM_SCENARIO_REUSE},
	[SIM_NAMES_IN_PLACE] = {"on the same host", SIM_SCENARIO_REUSE},
	[SIM_NAMES_EMPTY] = {"without the predecessor's data", SIM_SCENARIO_REUSE},
	[SIM_NAMES_OLD] = {"with a copy of that data", SIM_SCENARIO_REUSE},
	[SIM_OVERLAPS] = {"overlapping commands", SIM_SCENARIO_OVERLAP},
	[SIM_OVERLAPS_DATA] = {"on a service with data", SIM_SCENARIO_OVERLAP},
	[SIM_PASSED_UNKNOWN_COPY] = {"second copies beside a host that a backup did not know"},
	[SIM_PASSED_UNKNOWN_DATA] = {"starts on old data of which no awaited host knew"},
	[SIM_PASSED_CLONE] = {"second copies on a clone of a unit that stays"},
};

bool sim_scenario_parse(const char *text, enum sim_scenario *ret_scenario)
{
	for (unsigned i = 0; i < SIM_SCENARIOS; i++) {
		if (strcmp(text, names[i]) == 0) {
			*ret_scenario = (enum sim_scenario)i;
			return true;
		}
	}
	return false;
}

const char *sim_scenario_name(enum sim_scenario scenario)
{
	return names[scenario];
}

/* The divisor is coprime to those of the other choices of a site. */
enum sim_scenario sim_scenario_of(uint64_t seed)
{
	static const enum sim_scenario shares[11] = {[0] = SIM_SCENARIO_RESTORE,
		[1] = SIM_SCENARIO_CLONE,
		[4] = SIM_SCENARIO_REUSE,
		[7] = SIM_SCENARIO_RESTORE,
		[9] = SIM_SCENARIO_REUSE,
		[10] = SIM_SCENARIO_OVERLAP};

	return shares[seed % 11];
}

/* A disk may be lost or go back only if the other voters of each group are a majority. */
static void plan_spare_voters(struct sim_plan *plan)
{
	plan->members = plan->members < 3 ? 3 : plan->members;
	plan->replicas = plan->groups > 0 && plan->replicas < 3 ? 3 : plan->replicas;
}

void sim_plan_scenario(struct sim_plan *plan, enum sim_scenario scenario)
{
	static const unsigned losses[] = {0, SIM_FAULT_WIPE, SIM_FAULT_GHOST};

	plan->scenario = scenario;
	if (scenario == SIM_SCENARIO_RESTORE) {
		/* The judges of these clients know no writes that are lost by right. */
		plan->clients = plan->watchers = plan->tenants = plan->tellers = 0;
		plan->chaos_ns = plan->chaos_ns * 2 / 3; /* for the cost of the wait */
	} else if (scenario == SIM_SCENARIO_CLONE) {
		plan_spare_voters(plan);
		plan->faults &= ~(unsigned)SIM_FAULT_MEMBERS;
	} else if (scenario == SIM_SCENARIO_REUSE) {
		plan_spare_voters(plan);
		plan->faults |= losses[plan->seed / 7 % 3];
	}
}

/* The wait for the longest lease takes most of the time of a restore. */
unsigned sim_scenario_lease_max_s(const struct sim_plan *plan)
{
	return plan->scenario == SIM_SCENARIO_RESTORE && plan->seed % 13 != 0
		       ? 10
		       : BLX__SETTING_LEASE_MAX_MS / 1000;
}

/* A shared service waits only while the key names a host. */
bool sim_awaits_old_cluster(const struct sim_member *member, bool is_shared)
{
	static const char for_time[] = BLX__RESTORE_FENCE_TEXT "; " BLX__RECOVER_FENCE_TEXT;
	const struct blx__item *fence = blx__tree_get(blx__group_inside(member->node->group).tree,
		(const uint8_t *)BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN);

	return member->cluster->restored_ns != 0 && fence != NULL &&
	       !(is_shared && fence->value_len == strlen(for_time) &&
		       memcmp(blx__item_value(fence), for_time, strlen(for_time)) == 0);
}

void sim_scenario_pass(struct sim_world *world, uint64_t ns)
{
	uint64_t until_ns = world->now_ns + ns;

	while (sim_world_step(world, until_ns)) {
	}
}

static uint64_t count_second(const uint64_t *counts, unsigned verb)
{
	uint64_t sum = 0;

	for (unsigned first = 0; first < SIM_OVERLAP_VERBS; first++) {
		sum += counts[SIM_OVERLAP_PAIRS + first * SIM_OVERLAP_VERBS + verb];
	}
	return sum;
}

void sim_scenarios_print(const uint64_t counts[SIM_SCENARIO_COUNTERS])
{
	unsigned pairs = 0;

	for (unsigned i = 0; i < SIM_OVERLAP_PAIRS; i++) {
		bool is_last = i + 1 == SIM_OVERLAP_PAIRS ||
			       counters[i + 1].scenario != counters[i].scenario;

		printf("%" PRIu64 " %s%s", counts[i], counters[i].name, is_last ? "\n" : ", ");
	}
	for (unsigned i = SIM_OVERLAP_PAIRS; i < SIM_SCENARIO_COUNTERS; i++) {
		pairs += counts[i] > 0;
	}
	printf("%u of %u pairs of verbs overlapped on data; the second was:", pairs,
		SIM_OVERLAP_VERBS * SIM_OVERLAP_VERBS);
	for (unsigned i = 0; i < SIM_OVERLAP_VERBS; i++) {
		printf(" %s %" PRIu64, sim_overlap_verb_name(i), count_second(counts, i));
	}
	printf("\n");
}

const char *sim_scenarios_missing(
	const uint64_t counts[SIM_SCENARIO_COUNTERS], enum sim_scenario scenario)
{
	bool is_all = scenario == SIM_SCENARIO_NONE;

	for (unsigned i = 0; i < SIM_OVERLAP_PAIRS; i++) {
		if (counts[i] == 0 && counters[i].scenario != SIM_SCENARIO_NONE &&
			(is_all || counters[i].scenario == scenario)) {
			return counters[i].name;
		}
	}
	for (unsigned i = 0; i < SIM_OVERLAP_VERBS; i++) {
		if (count_second(counts, i) == 0 && (is_all || scenario == SIM_SCENARIO_OVERLAP)) {
			return sim_overlap_verb_name(i);
		}
	}
	return NULL;
}
