/* SPDX-License-Identifier: Apache-2.0 */
#include "piloted.h"

#include "cluster/group/own_write.h"
#include "cluster/member/impl.h"
#include "cluster/plan/pilot.h"
#include "mutate.h"
#include "store/record/cluster/settings.h"

#include <stdio.h>
#include <string.h>

#define LOOK_NS (20 * SIM_MS)
#define GAP_NS  (5 * SIM_S)
#define REBOOTS 3

static const char *const paths[] = {"/:config/autopilot.voters", "/:config/autopilot.min_voters",
	"/:config/autopilot.stable_after", "/:config/autopilot.demote_after"};

void sim_plan_piloted(struct sim_plan *plan)
{
	plan->autopilot = true;
	plan->members = 5;
	plan->services = false;
	plan->operators = plan->starters = plan->watchers = plan->tenants = 0;
	plan->clients = 1;
	plan->think_ms = 400;
	plan->value_max = 16;
	plan->log_bytes = 16 * plan->log_bytes; /* snapshots cost most of the time */
	plan->snapshot_entries += 100;
	plan->faults &= ~(unsigned)(SIM_FAULT_MEMBERS | SIM_FAULT_WIPE | SIM_FAULT_GHOST);
	plan->faults |= SIM_FAULT_KILL | SIM_FAULT_ISOLATE;
	if (plan->seed % 2 == 1) {
		plan->faults = 0;
		plan->chaos_ns = 16 * SIM_S;
	}
}

static bool is_rolling(const struct sim_plan *plan)
{
	return plan->faults == 0 && plan->members == 5;
}

static void on_written(int code, void *data, uint64_t number)
{
	(void)code; /* the next look shows the result */
	(void)data;
	(void)number;
}

static void turn_on(struct sim_piloted *piloted, struct sim_member *leader)
{
	struct blx__own_write_opts opts = {.here_only = true, .cb = on_written};
	struct blx__txn txn;
	size_t i;

	sim_env_enter(&leader->env, false);
	blx__txn_init(&txn);
	for (i = 0; i < sizeof paths / sizeof paths[0]; i++) {
		struct blx__key key;
		struct blx__txn_line put = {.kind = BLX__TXN_PUT,
			.key = key.bytes,
			.value = (const uint8_t *)piloted->settings[i],
			.value_len = strlen(piloted->settings[i])};

		(void)blx__path_parse(
			paths[i], strlen(paths[i]), key.bytes, &put.key_len, NULL, NULL);
		(void)blx__txn_add(&txn, &put);
	}
	(void)blx__own_write(leader->node->group, &txn, &opts);
	blx__txn_finish(&txn);
	sim_env_leave(&leader->env);
}

static void look_at(struct sim_piloted *piloted, struct sim_member *leader)
{
	struct blx__group *group = leader->node->group;
	const struct blx__members *members = blx__group_members(group);
	uint64_t now_ns = piloted->cluster->world->now_ns;
	unsigned voters = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		voters |= (unsigned)(members->list[i].role == BLX__VOTER)
			  << (members->list[i].name[0] - 'A');
	}
	piloted->changes += voters != piloted->voters;
	piloted->voters = voters;
	if (piloted->reboot_ns != 0 || now_ns < piloted->write_ns || sim_env_paused(&leader->env)) {
		return;
	}
	if (leader->node->pilot != NULL) {
		piloted->reboot_ns = now_ns + SIM_S;
	} else {
		turn_on(piloted, leader);
		piloted->write_ns = now_ns + 500 * SIM_MS;
	}
}

static void reboot_next(struct sim_piloted *piloted)
{
	struct sim_cluster *cluster = piloted->cluster;
	struct sim_member *member =
		&cluster->members[(piloted->first + piloted->rebooted++) % cluster->count];

	sim_member_end(member, SIM_END_POWER);
	sim_member_start_after(member, sim_between(&piloted->rng, 4000, 8000) * SIM_MS);
	piloted->reboot_ns += GAP_NS;
}

static void check(const struct sim_piloted *piloted)
{
	struct sim_cluster *cluster = piloted->cluster;
	unsigned voters = 0;
	unsigned up = 0;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		voters += piloted->voters >> i & 1;
		up += (piloted->voters >> i & 1) != 0 && sim_member_is_up(&cluster->members[i]);
	}
	if (is_rolling(cluster->plan) && 2 * up <= voters) {
		sim_fail(cluster->world, "autopilot has lost the quorum: %u of %u voters are up",
			up, voters);
	} else if (voters < 3 && voters < cluster->count) {
		sim_fail(cluster->world, "autopilot has left %u voters, below its floor", voters);
	}
}

static void on_next(struct sim_event *event)
{
	struct sim_piloted *piloted = event->data;
	struct sim_cluster *cluster = piloted->cluster;
	struct sim_member *leader = sim_cluster_leader(cluster);

	if (cluster->over) {
		return;
	}
	if (leader != NULL) {
		look_at(piloted, leader);
	}
	if (is_rolling(cluster->plan) && piloted->reboot_ns != 0 && piloted->rebooted < REBOOTS &&
		cluster->world->now_ns >= piloted->reboot_ns) {
		reboot_next(piloted);
	}
	check(piloted);
	sim_event_after(cluster->world, &piloted->next, LOOK_NS);
}

void sim_piloted_init(struct sim_piloted *piloted, struct sim_cluster *cluster)
{
	*piloted = (struct sim_piloted){.cluster = cluster};
	sim_world_rng(cluster->world, "piloted", 0, &piloted->rng);
	sim_event_init(&piloted->next, on_next, piloted);
}

void sim_piloted_begin(struct sim_piloted *piloted)
{
	const struct sim_plan *plan = piloted->cluster->plan;
	bool rolls = is_rolling(plan);
	const uint64_t values[] = {plan->members, 3,
		sim_between(&piloted->rng, 100, rolls ? 4000 : 500),
		sim_between(&piloted->rng, 100, rolls ? 7000 : 500)};
	size_t i;

	if (!plan->autopilot) {
		return;
	}
	for (i = 0; i < sizeof values / sizeof values[0]; i++) {
		(void)snprintf(piloted->settings[i], sizeof piloted->settings[i], "%u",
			(unsigned)values[i]);
	}
	piloted->voters = (1u << plan->members) - 1;
	piloted->first = (unsigned)blx__rng_below(&piloted->rng, plan->members);
	sim_event_after(piloted->cluster->world, &piloted->next, LOOK_NS);
}

bool sim_piloted_done(const struct sim_piloted *piloted, char *ret_why, size_t size)
{
	const struct sim_plan *plan = piloted->cluster->plan;

	if (plan->autopilot && (piloted->voters != (1u << plan->members) - 1 ||
				       (is_rolling(plan) && piloted->rebooted < REBOOTS))) {
		(void)snprintf(ret_why, size, "autopilot has the voters %#x after %u reboots",
			piloted->voters, piloted->rebooted);
		return false;
	}
	return true;
}

/* ---- the planted fault ---- */

int __real_blx__plan_pilot(const struct blx__pilot_facts *facts, enum blx__pilot_verdict *verdicts);
int __wrap_blx__plan_pilot(const struct blx__pilot_facts *facts, enum blx__pilot_verdict *verdicts);

int __wrap_blx__plan_pilot(const struct blx__pilot_facts *facts, enum blx__pilot_verdict *verdicts)
{
	int chosen = __real_blx__plan_pilot(facts, verdicts);
	unsigned i;

	for (i = 0; sim_mutations.which == SIM_MUTATE_HASTY_PILOT && i < facts->count; i++) {
		if (verdicts[i] == BLX__PILOT_NO_GAIN) {
			verdicts[i] = BLX__PILOT_DEMOTE;
			return (int)i;
		}
	}
	return chosen;
}
