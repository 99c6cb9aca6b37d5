/* SPDX-License-Identifier: Apache-2.0 */
#include "liveness.h"

#include "availability.h"
#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "meddler.h"
#include "operators.h"
#include "vms.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define POLL_NS   (200 * SIM_MS)
#define FAILOVERS 10

/* After the phase, all members have their connections again within this time. */
#define RECONNECT_NS (5 * SIM_S)

/* The failover time with the default settings, and the setting of the other runs. */
#define DEFAULT_FAILOVER_NS (31 * SIM_S)
#define SHORT_FAILOVER      "10s"

#define SETUP_TIMEOUT_MS    5000

/* ---- the plan ------------------------------------------------------------------- */

/* The product has absolute times, such as the default time to live of a lease. So the phase keeps
 * to times that operators use, and not to the short ones of the other runs. */
static bool has_default_times(const struct sim_plan *plan)
{
	return plan->seed % 5 == 0;
}

/* An operator wants the leader to be where it is, also when it has become a victim. */
static bool prefers_leader(const struct sim_plan *plan)
{
	return plan->seed % 3 == 0;
}

void sim_plan_liveness(struct sim_plan *plan)
{
	plan->liveness = true;
	plan->members = plan->members < 3 ? 3 : plan->members;
	plan->replicas = plan->replicas < 3 ? 3 : plan->replicas;
	plan->groups = plan->groups > 4 ? 4 : plan->groups;
	/* The phase needs all founders, and a wall clock that is hours off ends sessions. */
	plan->faults &=
		~(unsigned)(SIM_FAULT_MEMBERS | SIM_FAULT_WIPE | SIM_FAULT_GHOST | SIM_FAULT_CLOCK);
	plan->has_failover_time = plan->has_fence_agents = false;
	if (has_default_times(plan)) {
		plan->election_ms = 1000;
		plan->heartbeat_ms = 100;
	}
	/* The phase is long, so the rest of the run is short and light. */
	plan->chaos_ns = (plan->services ? 6 : 2) * SIM_S;
	plan->clients = plan->clients > 2 ? 2 : plan->clients;
	plan->think_ms = 600;
	plan->ballast = 0;
	plan->log_bytes += 512 * 1024;
	plan->snapshot_entries += 300;
}

/* ---- the setup ------------------------------------------------------------------ */

static void put_settings(const struct sim_member *leader, struct blx__txn *txn)
{
	static const char *const short_times[] = {"/:config/host.lease", "/:config/fence.margin",
		"/:config/health.degraded_after", "/:config/health.failed_after",
		"/:config/leader.stable_after"};
	const struct sim_plan *plan = leader->cluster->plan;
	char path[32];

	for (size_t i = 0; i < sizeof short_times / sizeof short_times[0]; i++) {
		sim_txn_set(txn, short_times[i], NULL);
	}
	sim_txn_set(txn, "/:config/failover.time", has_default_times(plan) ? NULL : SHORT_FAILOVER);
	if (prefers_leader(plan)) {
		(void)snprintf(path, sizeof path, "/:zones/%s", leader->name);
		sim_txn_set(txn, path, "home");
		sim_txn_set(txn, "/:config/leader.prefer", "home");
	}
	sim_writers_add_rule(plan, txn);
}

static unsigned count_startable(const struct sim_cluster *cluster)
{
	const struct sim_plan *plan = cluster->plan;

	if (cluster->vms != NULL) {
		return cluster->vms->count;
	}
	return plan->operators > 0 && sim_plan_has_plain_services(plan) ? SIM_SERVICES : 0;
}

/* Returns false if there is nothing to start. */
static bool start(const struct sim_member *leader, unsigned unit, struct sim_call *call)
{
	static struct blx__service service;
	const struct sim_vms *vms = leader->cluster->vms;
	char name[8];

	if (vms != NULL) {
		return vms->list[unit].records.exists && !vms->list[unit].records.is_wanted &&
		       sim_call_on(call, SIM_VM_START, vms->list[unit].name);
	}
	(void)snprintf(name, sizeof name, "u%u", unit);
	if (sim_record_read(leader, BLX_RECORD_SERVICE, name, &service) != 0) {
		return service.wanted != BLX_SERVICE_RUNNING &&
		       sim_call_on(call, SIM_SERVICE_START, name);
	}
	sim_service_set_unit(&service, name);
	service.stop_timeout = 100;
	call->then = SIM_SERVICE_START;
	return sim_call_with_record(call, SIM_SERVICE_DEFINE, name, BLX_RECORD_SERVICE, &service);
}

/* The first step writes the settings, and each further one starts a service or a VM. */
static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	struct sim_liveness *liveness = (struct sim_liveness *)user;
	const struct sim_member *leader = sim_cluster_leader(liveness->cluster);

	if (liveness->stage != SIM_LIVENESS_SETUP || leader == NULL) {
		return false;
	}
	call->timeout_ms = SETUP_TIMEOUT_MS;
	if (liveness->setup_step == 0) {
		put_settings(leader, &call->txn);
		return true;
	}
	for (; liveness->setup_step <= count_startable(liveness->cluster); liveness->setup_step++) {
		if (start(leader, liveness->setup_step - 1, call)) {
			return true;
		}
	}
	return false;
}

/* A start may be refused, as that of a VM without a free address. */
static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	struct sim_liveness *liveness = (struct sim_liveness *)user;

	liveness->setup_step += code == 0 || liveness->setup_step > 0;
	liveness->set_up_ns = liveness->cluster->world->now_ns;
	return 20 * SIM_MS;
}

void sim_liveness_set_up(struct sim_liveness *liveness)
{
	PRE(liveness->cluster != NULL);

	sim_tell(liveness->cluster->world, NULL, "the setup of the liveness phase begins");
	/* The finale may have left a host that fails a service. */
	memset(liveness->cluster->copies.failing_on, 0,
		sizeof liveness->cluster->copies.failing_on);
	liveness->stage = SIM_LIVENESS_SETUP;
}

/* A member on probation gets its share of the shard groups when that ends. */
static bool has_probation(struct sim_cluster *cluster)
{
	const struct sim_member *leader = sim_cluster_leader(cluster);
	const struct blx__prefer *prefer =
		leader != NULL ? &leader->node->shards.leading.prefer : NULL;

	for (unsigned i = 0; prefer != NULL && i < prefer->count; i++) {
		if (prefer->members[i].standing == BLX__STANDING_PROBATION) {
			return true;
		}
	}
	return false;
}

/* The hosts take the new lease at their next renewal, and leaders move to their places. */
bool sim_liveness_is_set_up(struct sim_liveness *liveness, char *ret_why, size_t size)
{
	struct sim_cluster *cluster = liveness->cluster;
	uint64_t wait_ns = 5 * SIM_S;

	if (liveness->stage != SIM_LIVENESS_SETUP) {
		return true;
	}
	if (cluster->groups != NULL) {
		/* The planner balances the leaders every ten election timeouts. */
		wait_ns += 10 * SIM_MS * cluster->plan->election_ms;
		liveness->set_up_ns =
			has_probation(cluster) ? cluster->world->now_ns : liveness->set_up_ns;
	}
	(void)snprintf(ret_why, size, "the setup of the liveness phase is at step %u",
		liveness->setup_step);
	return liveness->setup_step > count_startable(cluster) &&
	       cluster->world->now_ns > liveness->set_up_ns + wait_ns;
}

/* ---- the phase ------------------------------------------------------------------ */

void sim_liveness_spend(struct sim_liveness *liveness, enum sim_violation violation,
	struct sim_budget *budget, uint64_t amount, uint64_t limit, const char *format, ...)
{
	static const char *const names[SIM_VIOLATIONS] = {"no commit", "slow leader", "elections",
		"falsely current", "falsely healthy", "falsely ready", "downtime", "restarts",
		"dead lease", "lost lock", "lost watch"};
	struct sim_world *world = liveness->cluster->world;
	char faults[256];
	char text[512];
	va_list args;

	budget->used += amount;
	if (budget->used <= limit) {
		return;
	}
	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	sim_gray_format(liveness->gray.kinds, faults, sizeof faults);
	sim_fail(world, "%s: %s; after %.1f s of %s, with a failover time of %.0f s",
		names[violation], text, (double)liveness->core_ns / 1e9, faults,
		(double)liveness->failover_ns / 1e9);
}

static bool is_core_paused(const struct sim_liveness *liveness)
{
	for (unsigned i = 0; i < liveness->cluster->count; i++) {
		if (sim_gray_is_core(&liveness->gray, i) &&
			sim_env_paused(&liveness->cluster->members[i].env)) {
			return true;
		}
	}
	return false;
}

static void phase_begin(struct sim_liveness *liveness, const struct sim_member *leader)
{
	struct blx__failover_times times =
		blx__failover_times_of(blx__group_inside(leader->node->group).tree);

	liveness->failover_ns = times.failover_ns != 0 ? times.failover_ns : DEFAULT_FAILOVER_NS;
	liveness->stage = SIM_LIVENESS_ON;
	sim_tell(liveness->cluster->world, NULL, "the liveness phase begins");
	sim_gray_choose(&liveness->gray, liveness->admin, &times, sim_subjects_begin(liveness));
	sim_gray_begin(&liveness->gray, FAILOVERS * liveness->failover_ns);
	sim_writers_begin(liveness);
	sim_status_begin(liveness);
	sim_guest_turn_after(&liveness->leases.guest, 0);
	liveness->counts.phases++;
	for (unsigned i = 0; i < SIM_GRAY_KINDS; i++) {
		liveness->counts.faults[i] += liveness->gray.kinds >> i & 1;
	}
}

static void phase_poll(struct sim_liveness *liveness)
{
	struct sim_availability *judge = sim_availability_of(liveness->cluster);
	uint64_t step_ns = is_core_paused(liveness) ? 0 : POLL_NS;

	if (judge != NULL) { /* it goes on beside this phase, and cannot see each gray fault */
		judge->conditions.injected_ns = liveness->cluster->world->now_ns;
	}
	liveness->core_ns += step_ns;
	sim_writers_poll(liveness, step_ns);
	sim_status_poll(liveness, step_ns);
	sim_subjects_poll(liveness, step_ns);
	sim_leases_poll(liveness, step_ns);
}

static void pass(struct sim_liveness *liveness, uint64_t ns)
{
	struct sim_world *world = liveness->cluster->world;
	uint64_t until_ns = world->now_ns + ns;

	while (sim_world_step(world, until_ns)) {
		sim_subjects_observe(liveness);
	}
}

void sim_liveness_run(struct sim_liveness *liveness)
{
	struct sim_world *world = liveness->cluster->world;

	PRE(liveness->stage == SIM_LIVENESS_SETUP);

	sim_leases_begin(liveness);
	while (sim_cluster_leader(liveness->cluster) == NULL && sim_world_step(world, UINT64_MAX)) {
	}
	if (world->failed) {
		return;
	}
	phase_begin(liveness, sim_cluster_leader(liveness->cluster));
	while (!world->failed && world->now_ns < liveness->gray.until_ns) {
		pass(liveness, POLL_NS);
		phase_poll(liveness);
	}
	sim_tell(world, NULL, "the liveness phase ends");
	liveness->stage = SIM_LIVENESS_OVER;
	sim_gray_end(&liveness->gray);
	sim_subjects_end(liveness);
	sim_leases_end(liveness);
	pass(liveness, RECONNECT_NS);
}

void sim_liveness_init(
	struct sim_liveness *liveness, struct sim_guests *guests, struct sim_admin *admin)
{
	*liveness = (struct sim_liveness){
		.user = {.choose = on_choose, .take = on_result, .idle_ns = 500 * SIM_MS},
		.admin = admin};
	if (guests->cluster->plan->liveness) {
		liveness->cluster = guests->cluster;
		sim_user_init(&liveness->user, guests, "liveness", 0);
		sim_writers_init(liveness, guests);
		sim_status_init(liveness, guests);
		sim_leases_init(liveness, guests);
	}
}
