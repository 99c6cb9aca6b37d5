/* SPDX-License-Identifier: Apache-2.0 */
#include "drills.h"

#include "cluster/member/impl.h"
#include "datasets.h"
#include "groups.h"
#include "meddler.h"
#include "operators.h"
#include "sim/world/memory.h"
#include "store/record/service/address.h"
#include "store/record/deployment/deployment.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DRILLS_MAX 2

#define FRONT_UNIT SIM_DRILL_UNITS /* it has the floating address */
#define BACK_UNIT  (SIM_DRILL_UNITS + 1)

/* Those that leave a host without a member that works. Each group must keep its quorum. */
#define FAULTS_OF_MEMBERS                                                                          \
	(SIM_FAULT_ISOLATE | SIM_FAULT_POWER | SIM_FAULT_FULL | SIM_FAULT_READ_ONLY |              \
		SIM_FAULT_LATE_ADDRESS)

/* The log has reserved some space ahead, so a full disk shows only after some writes. */
#define FILLER_BYTES 8192
#define LAG_ENTRIES  4

/* ---- the operator --------------------------------------------------------------- */

static bool define(struct sim_drills *drills, const struct sim_member *member, unsigned unit,
	struct sim_call *call)
{
	struct blx__service *service = sim_alloc(sizeof *service);
	struct blx__rng *rng = &drills->user.guest.rng;
	char name[8];
	bool is_due;

	(void)snprintf(name, sizeof name, "u%u", unit);
	if (sim_record_read(member, BLX_RECORD_SERVICE, name, service) != 0) {
		is_due = service->wanted != BLX_SERVICE_RUNNING &&
			 sim_call_on(call, SIM_SERVICE_START, name);
	} else {
		sim_service_set_unit(service, name);
		service->stop_timeout = unit == FRONT_UNIT ? BLX__ADDRESS_STOP_MIN_MS : 100;
		service->failures_max = (int64_t)sim_between(rng, 0, 2);
		service->fence_timeout =
			service->failures_max != 0 && !member->cluster->plan->upgrade ? 100 : 0;
		service->shared = unit == BACK_UNIT && sim_chance(rng, 300);
		if (unit == FRONT_UNIT) {
			(void)snprintf(service->address, sizeof service->address, "10.0.0.60/24");
		}
		sim_readiness_define(rng, service, unit);
		sim_readiness_define_port(rng, service, unit);
		if (sim_chance(rng, 200)) {
			memset(&service->check, 0, sizeof service->check);
		}
		is_due = sim_call_with_record(
			call, SIM_SERVICE_DEFINE, name, BLX_RECORD_SERVICE, service);
	}
	free(service);
	return is_due;
}

static bool lacks_writes(const struct sim_drills *drills)
{
	const struct sim_member *host = drills->outage.host;

	return host != NULL &&
	       (drills->outage.fault & (SIM_FAULT_FULL | SIM_FAULT_READ_ONLY)) != 0 &&
	       sim_member_is_up(host) &&
	       blx__raft_stored(blx__group_raft(host->node->group)) + LAG_ENTRIES >
		       host->cluster->checks.logs[0].last_index;
}

static void fill(struct blx__txn *txn)
{
	static const uint8_t value[FILLER_BYTES];
	struct blx__txn_line line = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)"filler",
		.key_len = strlen("filler"),
		.value = value,
		.value_len = sizeof value};

	(void)blx__txn_add(txn, &line);
}

static const char *name_of(const struct sim_drills *drills, const struct sim_member *host)
{
	return drills->judge->instances[host->number][BACK_UNIT].service;
}

static unsigned count_sound(const struct sim_drills *drills)
{
	unsigned count = 0;

	for (unsigned i = 0; i < drills->user.guest.cluster->count; i++) {
		count += drills->judge->conditions.hosts[i].has_sound_member;
	}
	return count;
}

/* Returns false if there is nothing to write. */
static bool choose(
	struct sim_drills *drills, const struct sim_member *member, struct sim_call *call)
{
	if (lacks_writes(drills)) {
		fill(&call->txn);
		return true;
	}
	if (drills->stage == SIM_DRILL_LAG && !drills->is_changed) {
		return sim_call_with_json(call, SIM_SERVICE_SET, name_of(drills, drills->lagging),
			"{\"priority\": 1}");
	}
	if (drills->stage == SIM_DRILL_OVER) {
		return sim_deployer_scale(member, 0, call);
	}
	return drills->stage == SIM_DRILL_READY &&
	       (define(drills, member, FRONT_UNIT, call) ||
		       define(drills, member, BACK_UNIT, call) ||
		       sim_deployer_scale(member, drills->copies, call));
}

static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	return choose((struct sim_drills *)user, member, call);
}

static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	struct sim_drills *drills = (struct sim_drills *)user;

	drills->is_changed |= call->verb == SIM_SERVICE_SET && code == 0;
	return 20 * SIM_MS;
}

/* ---- one drill ------------------------------------------------------------------ */

static void stage_enter(struct sim_drills *drills, enum sim_drill_stage stage)
{
	drills->stage = stage;
	drills->since_ns = drills->user.guest.cluster->world->now_ns;
}

/* Returns a host on which the unit answers; NULL: none. */
static struct sim_member *host_of(struct sim_drills *drills, unsigned unit)
{
	struct sim_cluster *cluster = drills->user.guest.cluster;
	unsigned first = (unsigned)blx__rng_below(&drills->user.guest.rng, cluster->count);

	for (unsigned i = 0; i < cluster->count; i++) {
		unsigned host = (first + i) % cluster->count;

		if (drills->judge->instances[host][unit].answering_ns != 0) {
			return &cluster->members[host];
		}
	}
	return NULL;
}

/* Returns the unit, or one with data. An isolation prefers data that risks late writes. */
static unsigned aim_at_data(struct sim_drills *drills, unsigned unit)
{
	const struct sim_copies *copies = &drills->user.guest.cluster->copies;
	struct blx__rng *rng = &drills->user.guest.rng;

	for (unsigned i = SIM_DATA_UNITS; i < SIM_DATA_END; i++) {
		if (drills->outage.fault == SIM_FAULT_ISOLATE &&
			blx__data_risks_late_writes(sim_dataset_of(copies, i)->kind) &&
			sim_chance(rng, 800)) {
			return i;
		}
	}
	return sim_chance(rng, 400) ? (unsigned)sim_between(rng, SIM_DATA_UNITS, SIM_DATA_END - 1)
				    : unit;
}

static void drill_begin(struct sim_drills *drills)
{
	static const unsigned units[] = {FRONT_UNIT, BACK_UNIT, SIM_COPY_UNITS};
	struct blx__rng *rng = &drills->user.guest.rng;
	struct sim_outage *outage = &drills->outage;
	enum sim_fault fault = sim_outage_pick(rng, drills->faults);
	unsigned choices = fault == SIM_FAULT_CARRIER ? 1 : fault == SIM_FAULT_PORT ? 2 : 3;

	drills->faults &= ~(unsigned)fault;
	drills->left--;
	outage->fault = fault;
	outage->unit = units[blx__rng_below(rng, choices)];
	if (drills->user.guest.cluster->plan->has_data && choices == 3) {
		outage->unit = aim_at_data(drills, outage->unit);
	}
	outage->host = host_of(drills, outage->unit);
	if (outage->host != NULL) {
		drills->count[__builtin_ctz(fault)]++;
		sim_outage_begin(outage, rng);
		stage_enter(drills, SIM_DRILL_FAULT);
	}
}

/* A missing program and a broken list harm nothing that runs, until something starts again. */
static void sequel_begin(struct sim_drills *drills)
{
	struct sim_member *host = drills->outage.host;

	if (drills->outage.fault == SIM_FAULT_PROGRAM) {
		sim_unit_exit(&host->manager.list[drills->outage.unit]);
	} else {
		sim_member_end(host, SIM_END_KILL);
		sim_member_start_after(host, 10 * SIM_MS);
	}
	stage_enter(drills, SIM_DRILL_SEQUEL);
}

/* Returns how long the fault needs to have any effect. */
static uint64_t onset_ns(const struct sim_drills *drills)
{
	const struct sim_times *times = &drills->judge->times;

	return (drills->outage.fault & FAULTS_OF_MEMBERS) != 0 ? times->lease_ns + SIM_S
							       : SIM_REPORT_NS;
}

/* Without a quorum, the cluster promises nothing. */
static bool is_weathered(struct sim_drills *drills)
{
	uint64_t now_ns = drills->user.guest.cluster->world->now_ns;

	if (drills->judge->conditions.leader == NULL && now_ns > drills->since_ns + 5 * SIM_S) {
		return true;
	}
	if (lacks_writes(drills) && drills->judge->conditions.leader != NULL) {
		drills->since_ns = now_ns;
	}
	return now_ns > drills->since_ns + onset_ns(drills) &&
	       sim_availability_is_settled(drills->judge);
}

/* ---- the drill of a lag --------------------------------------------------------- */

static void lag_begin(struct sim_drills *drills)
{
	struct sim_groups *groups = drills->user.guest.cluster->groups;
	struct sim_member *host = host_of(drills, BACK_UNIT);

	drills->owes_lag = false;
	if (host != NULL && sim_lag_drill_begin(groups, host, name_of(drills, host))) {
		drills->lagging = host;
		stage_enter(drills, SIM_DRILL_LAG);
	}
}

/* The host cannot report on a record whose change it has missed. The lag outlasts the time in which
 * the report must be right. No time is promised for the service's return meanwhile. */
static void lag_go_on(struct sim_drills *drills)
{
	struct sim_cluster *cluster = drills->user.guest.cluster;
	uint64_t since_ns = sim_later_ns(drills->since_ns,
		sim_conditions_since(&drills->judge->conditions, drills->lagging->number).at_ns);

	if (drills->stage == SIM_DRILL_LAG && drills->is_changed) {
		sim_unit_exit(&drills->lagging->manager.list[BACK_UNIT]);
		stage_enter(drills, SIM_DRILL_LAG_EXIT);
	} else if (drills->stage == SIM_DRILL_LAG_EXIT &&
		   cluster->world->now_ns > since_ns + 2 * SIM_REPORT_NS) {
		sim_lag_drill_end(cluster->groups);
		stage_enter(drills, SIM_DRILL_READY);
	}
}

/* ---- the whole ------------------------------------------------------------------ */

static bool is_all_well(struct sim_drills *drills)
{
	struct sim_cluster *cluster = drills->user.guest.cluster;
	struct sim_member *leader = drills->judge->conditions.leader;

	for (unsigned i = 0; leader != NULL && i < cluster->count; i++) {
		const struct sim_member *host = &cluster->members[i];

		if (host->state != SIM_MEMBER_GONE && host->state != SIM_MEMBER_NONE &&
			!sim_member_is_up(host)) {
			return false;
		}
	}
	if (leader == NULL || !sim_member_is_up(leader) ||
		sim_user_has_work(&drills->user, leader)) {
		drills->since_ns = cluster->world->now_ns;
		return false;
	}
	return cluster->world->now_ns > drills->since_ns + 500 * SIM_MS &&
	       sim_availability_is_settled(drills->judge);
}

bool sim_drills_done(struct sim_drills *drills, char *ret_why, size_t size)
{
	bool has_sequel = (drills->outage.fault & (SIM_FAULT_PROGRAM | SIM_FAULT_LIST)) != 0;

	(void)snprintf(ret_why, size, "a drill does not get beyond its stage %d", drills->stage);
	if (drills->stage == SIM_DRILL_DUE) {
		return true;
	}
	if (drills->stage == SIM_DRILL_OVER) {
		return is_all_well(drills);
	}
	if (drills->stage == SIM_DRILL_READY) {
		bool has_more = drills->left > 0 && drills->faults != 0;

		if (!has_more && !drills->owes_lag) {
			stage_enter(drills, SIM_DRILL_OVER);
		} else if (is_all_well(drills)) {
			(has_more ? drill_begin : lag_begin)(drills);
		}
	} else if (drills->stage == SIM_DRILL_LAG || drills->stage == SIM_DRILL_LAG_EXIT) {
		lag_go_on(drills);
	} else if (is_weathered(drills)) {
		if (drills->stage == SIM_DRILL_FAULT && has_sequel) {
			sequel_begin(drills);
		} else {
			sim_outage_end(&drills->outage);
			stage_enter(drills, SIM_DRILL_READY);
		}
	}
	return false;
}

bool sim_drills_begin(struct sim_drills *drills)
{
	struct sim_cluster *cluster = drills->user.guest.cluster;
	struct blx__rng *rng = &drills->user.guest.rng;

	if (cluster == NULL || drills->judge->cluster == NULL) {
		return false;
	}
	drills->faults = cluster->plan->faults & SIM_FAULTS_LASTING;
	if (count_sound(drills) < 3 ||
		(cluster->groups != NULL && !sim_groups_bear_loss(cluster->groups, 1))) {
		drills->faults &= ~(unsigned)FAULTS_OF_MEMBERS;
	}
	drills->owes_lag = cluster->plan->has_sharded_services;
	if (drills->faults == 0 && !drills->owes_lag) {
		return false;
	}
	sim_tell(cluster->world, NULL, "the drills begin");
	/* The finale may have left a host that fails a service. Its pauses would outlast the run.
	 */
	for (unsigned i = 0; i < SIM_SERVICES; i++) {
		cluster->copies.failing_on[i] = 0;
	}
	drills->left = DRILLS_MAX;
	drills->copies =
		sim_chance(rng, 500) && count_sound(drills) > 0 ? count_sound(drills) - 1 : 0;
	stage_enter(drills, SIM_DRILL_READY);
	return true;
}

void sim_drills_init(
	struct sim_drills *drills, struct sim_guests *guests, struct sim_availability *judge)
{
	*drills = (struct sim_drills){
		.user = {.choose = on_choose, .take = on_result, .idle_ns = 100 * SIM_MS},
		.judge = judge};
	if (guests->cluster->plan->site) {
		sim_user_init(&drills->user, guests, "drills", 0);
	}
}
