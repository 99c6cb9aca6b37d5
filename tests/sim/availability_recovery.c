/* SPDX-License-Identifier: Apache-2.0 */
/* The rule of recovery. See availability.h. It holds from when no unit fails by chance any more. */
#include "availability.h"

#include "availability_vm.h"
#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "datasets.h"
#include "deployer.h"
#include "meddler.h"
#include "workload/host/decide/agent.h"
#include "packages.h"
#include "sim/world/memory.h"
#include "store/record/cluster/settings.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/health_check.h"
#include "store/record/service/ready.h"
#include "store/record/service/verdict.h"
#include "store/record/service/waiver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A simulated start takes at most this long, after a reload of PID 1. */
#define START_NS (SIM_S + SIM_REPORT_NS)

/* A start that hangs, or a slow stop, may be left from the time of the faults. */
#define AFTERMATH_NS (10 * SIM_S)

typedef unsigned long long ull;

/* ---- hosts that fit ------------------------------------------------------------- */

static bool takes_work(const struct sim_availability *judge, const struct sim_member *host)
{
	static struct blx__host node;
	const struct sim_member *leader = judge->conditions.leader;

	return judge->conditions.hosts[host->number].is == SIM_HOST_SOUND &&
	       sim_record_read(leader, BLX_RECORD_HOST, host->name, &node) != 0 &&
	       (uint64_t)node.member == host->node->identity.id && !node.draining &&
	       !node.evicted && !node.maintenance;
}

bool sim_host_fits(const struct sim_availability *judge, struct sim_member *host, unsigned unit)
{
	uint64_t unfit_ns = judge->instances[host->number][unit].unfit_ns;
	/* A carrier that has just returned may flap. */
	bool is_doubted = judge->addresses[unit][0] != '\0' && unfit_ns != 0 &&
			  !sim_is_late(judge, unfit_ns, SIM_CARRIER_NS);

	return !is_doubted && sim_vm_may_live_on(host, unit) && sim_host_suits(judge, host, unit) &&
	       sim_cause_of(judge, host, unit) == SIM_CAUSE_EXIT && takes_work(judge, host);
}

static unsigned count_fitting(const struct sim_availability *judge, unsigned unit)
{
	unsigned count = 0;

	for (unsigned i = 0; i < judge->cluster->count; i++) {
		count += sim_host_fits(judge, &judge->cluster->members[i], unit);
	}
	return count;
}

static bool has_fitting(const struct sim_availability *judge, unsigned unit)
{
	for (unsigned i = 0; i < judge->cluster->count; i++) {
		if (sim_host_fits(judge, &judge->cluster->members[i], unit)) {
			return true;
		}
	}
	return false;
}

static unsigned count_answering(const struct sim_availability *judge, unsigned unit)
{
	unsigned count = 0;

	for (unsigned i = 0; i < judge->cluster->count; i++) {
		count += judge->instances[i][unit].answering_ns != 0;
	}
	return count;
}

/* ---- gaps ----------------------------------------------------------------------- */

/* A command check does not know whose socket it reaches, so it only fails. */
static enum sim_cause as_host_sees(const struct blx__service *service, enum sim_cause cause)
{
	return cause == SIM_CAUSE_PORT && service->check.command_count > 0 ? SIM_CAUSE_HANG : cause;
}

/* The column "the service answers again within", without the pause and the start. */
static uint64_t delay_ns(
	const struct sim_times *times, const struct blx__service *service, enum sim_cause cause)
{
	struct blx__check check = service->check;

	blx__check_fill_defaults(&check);
	switch (as_host_sees(service, cause)) {
	case SIM_CAUSE_PORT:
		return sim_check_ns(service) + SIM_REPORT_NS + sim_move_ns(service);
	case SIM_CAUSE_HANG:
		return sim_check_ns(service) + sim_move_ns(service) +
		       sim_later_ns((uint64_t)check.restart_after, (uint64_t)check.grace) * SIM_MS;
	case SIM_CAUSE_SILENT:
	case SIM_CAUSE_DISK:
		return sim_failover_ns(times, service);
	case SIM_CAUSE_CARRIER:
		return SIM_CARRIER_NS + sim_move_ns(service);
	default:
		return sim_move_ns(service);
	}
}

static void gap_close(struct sim_availability *judge, struct sim_gap *gap)
{
	for (unsigned i = SIM_CAUSE_SILENT; gap->since_ns != 0 && i < SIM_CAUSES; i++) {
		judge->counters[SIM_COUNT_PAST_SILENT + i - SIM_CAUSE_SILENT] +=
			gap->causes >> i & 1;
	}
	judge->counters[SIM_COUNT_RECOVERIES] += gap->since_ns != 0;
	gap->since_ns = 0;
}

static void gap_open(const struct sim_availability *judge, struct sim_gap *gap)
{
	if (gap->since_ns == 0) {
		*gap = (struct sim_gap){.since_ns = judge->cluster->world->now_ns, .failures = -1};
	}
}

/* A service may wait for a host that no longer owns it. A new member may have taken its name, and
 * cannot write the node's record until that wait is over. */
static enum sim_cause cause_of(const struct sim_availability *judge, const struct sim_claim *claim)
{
	const char *name = blx__service_host(claim->service);
	struct sim_member *host = sim_host_named(judge->cluster, name);

	if (claim->node == NULL ? host != NULL
				: (uint64_t)claim->node->member !=
					  blx__group_member_id(claim->member->node->group, name)) {
		return SIM_CAUSE_SILENT;
	}
	return host != NULL ? sim_cause_of(judge, host, claim->unit) : SIM_CAUSE_EXIT;
}

/* Each of the failures that a service may have on one host begins the times again. Each further
 * move needs twice as many, until a failover begins the count again. */
static void gap_note(
	const struct sim_availability *judge, struct sim_gap *gap, const struct sim_claim *claim)
{
	const struct blx__service *service = claim->service;
	enum sim_cause cause = cause_of(judge, claim);
	int64_t allowed = service->failures_max > service->failures_before
				  ? service->failures_max
				  : service->failures_before;

	if (gap->failures >= 0 && service->failures > gap->failures && gap->retries++ <= allowed) {
		gap->retried_ns = judge->cluster->world->now_ns;
	}
	if (service->failures < gap->failures) {
		gap->retries = 0;
	}
	gap->failures = service->failures;
	gap->causes |= 1U << cause;
	gap->lease_ns = sim_later_ns(gap->lease_ns, judge->times.lease_ns);
	/* Without a lease that the node's member wrote, the leader must assume the longest. */
	if (blx__service_host(service)[0] != '\0' &&
		(claim->node == NULL || claim->node->member == 0 || claim->node->lease == 0)) {
		gap->lease_ns = BLX__SETTING_LEASE_MAX_MS * SIM_MS;
	}
	gap->failover_ns = sim_later_ns(gap->failover_ns, sim_failover_ns(&judge->times, service));
	gap->move_ns = sim_later_ns(gap->move_ns, sim_move_ns(service));
	if (cause != SIM_CAUSE_SILENT && cause != SIM_CAUSE_DISK && cause != SIM_CAUSE_CARRIER &&
		claim->host != NULL && service->failures > 0 &&
		service->seen != BLX_SERVICE_UNKNOWN) {
		gap->pause_ns =
			sim_later_ns(gap->pause_ns, blx__agent_backoff_ns(service->failures));
	}
}

static struct sim_restart restart_of(
	const struct sim_availability *judge, const struct sim_gap *gap)
{
	struct sim_restart since = {.at_ns = judge->calm_ns, .excuse = SIM_EXCUSE_RANDOM_FAULTS};

	sim_restart_at(&since, judge->deaf_ns, SIM_EXCUSE_HOST_LAGS_IN_GROUP);
	if (gap != &judge->copies_gap) {
		sim_restart_merge(
			&since, sim_vm_last_fault(judge->cluster, (unsigned)(gap - judge->gaps)));
	}
	for (unsigned i = 0; i < judge->cluster->count; i++) {
		sim_restart_merge(&since, sim_conditions_since(&judge->conditions, i));
	}
	sim_restart_at(&since, gap->since_ns != 0 ? gap->retried_ns : 0, SIM_EXCUSE_FAILURES);
	return since;
}

/* Returns the excuse that holds the clock of a gap, or would hold it if the gap were open. */
static enum sim_excuse excuse_of(const struct sim_availability *judge, const struct sim_gap *gap)
{
	return sim_tally_excuse_of(&judge->tally, restart_of(judge, gap));
}

static void gap_judge(struct sim_availability *judge, const struct sim_gap *gap, const char *name,
	const struct blx__service *service, const char *report)
{
	uint64_t since_ns = sim_later_ns(gap->since_ns, restart_of(judge, gap).at_ns);
	uint64_t bound_ns = gap->pause_ns + START_NS;
	enum sim_cause worst = SIM_CAUSE_EXIT;
	struct sim_times times = judge->times;

	times.lease_ns = sim_later_ns(times.lease_ns, gap->lease_ns);
	for (unsigned i = SIM_CAUSE_HANG; i < SIM_CAUSES; i++) {
		if ((gap->causes >> i & 1) != 0) {
			bool fails_over = i == SIM_CAUSE_SILENT || i == SIM_CAUSE_DISK;

			worst = (enum sim_cause)i;
			bound_ns += sim_later_ns(delay_ns(&times, service, worst),
				fails_over ? gap->failover_ns : 0);
		}
	}
	bound_ns += worst == SIM_CAUSE_EXIT ? delay_ns(&times, service, worst) : 0;
	bound_ns += sim_later_ns(gap->move_ns, sim_move_ns(service)) - sim_move_ns(service);
	if (sim_is_late(judge, since_ns, bound_ns)) {
		sim_fail(judge->cluster->world,
			"recovery: a healthy host fits %s, but it does not answer within %llu ms "
			"after %s: %s",
			name, (ull)(bound_ns / SIM_MS), sim_cause_name(worst), report);
	}
}

/* ---- services ------------------------------------------------------------------- */

static bool awaits_dependency(const struct sim_claim *claim)
{
	static struct blx__service first;
	const struct blx__service *service = claim->service;

	return service->after_count > 0 &&
	       (sim_record_read(claim->member, BLX_RECORD_SERVICE, service->after[0], &first) ==
			       0 ||
		       !blx__service_is_ready(&first) ||
		       service->reason == BLX_REASON_DEPENDENCY_PENDING);
}

static bool has_unsound_node(const struct sim_availability *judge)
{
	static struct blx__host node;
	bool has = false;

	for (unsigned i = 0; !has && i < judge->cluster->count; i++) {
		has = judge->conditions.hosts[i].is != SIM_HOST_SOUND &&
		      sim_record_read(judge->conditions.leader, BLX_RECORD_HOST,
			      judge->cluster->members[i].name, &node) != 0;
	}
	return has;
}

/* Returns why the documents let the service wait. */
static enum sim_excuse excuse_wait(
	const struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct blx__service *service = claim->service;
	const struct sim_gap *gap = &judge->gaps[claim->unit];
	enum sim_cause cause = cause_of(judge, claim);
	bool flees = gap->since_ns != 0 && (gap->causes >> SIM_CAUSE_CARRIER & 1) != 0;

	if (as_host_sees(service, cause) == SIM_CAUSE_HANG &&
		(service->failures_max == 0 || !blx__check_has_probe(&service->check))) {
		return SIM_EXCUSE_NO_CHECK;
	}
	if (judge->cluster->plan->has_sharded_services && service->address[0] != '\0' &&
		claim->unit < SIM_DRILL_UNITS) {
		return SIM_EXCUSE_SHARED_ADDRESS;
	}
	if (blx__service_is_suspended(service)) {
		return SIM_EXCUSE_MAINTENANCE;
	}
	if (service->migration[0] != '\0' && !flees) {
		return SIM_EXCUSE_MIGRATION;
	}
	if (sim_data_may_wait(&judge->cluster->copies, claim->unit)) {
		return SIM_EXCUSE_DATA;
	}
	if (service->colocation[0] != '\0') {
		return SIM_EXCUSE_COLOCATION;
	}
	if (awaits_dependency(claim)) {
		return SIM_EXCUSE_DEPENDENCY;
	}
	if (blx__waiver_awaits_host(service) &&
		(cause == SIM_CAUSE_SILENT || cause == SIM_CAUSE_DISK)) {
		return SIM_EXCUSE_STAY;
	}
	if (service->reason == BLX_REASON_GATE_PENDING && has_unsound_node(judge)) {
		return SIM_EXCUSE_GATE;
	}
	if (gap->since_ns != 0 && service->restart != gap->restart) {
		return SIM_EXCUSE_COMMAND;
	}
	return has_fitting(judge, claim->unit) ? SIM_JUDGED : SIM_EXCUSE_NO_FIT;
}

enum sim_excuse sim_recovery_judge(struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct blx__service *service = claim->service;
	struct sim_gap *gap = &judge->gaps[claim->unit];
	enum sim_excuse excuse = SIM_EXCUSE_NOT_WANTED;

	if (service->wanted == BLX_SERVICE_RUNNING) {
		excuse = judge->calm_ns == 0 ? SIM_EXCUSE_RANDOM_FAULTS : excuse_wait(judge, claim);
	}
	if (count_answering(judge, claim->unit) > 0) {
		gap_close(judge, gap);
	} else if (excuse != SIM_JUDGED) {
		gap->since_ns = 0;
	} else {
		gap_open(judge, gap);
		gap->restart = service->restart;
		gap_note(judge, gap, claim);
		gap_judge(judge, gap, claim->name, service, claim->cause);
	}
	return sim_first_excuse(excuse, excuse_of(judge, gap));
}

/* ---- copies --------------------------------------------------------------------- */

enum sim_excuse sim_recovery_judge_vip(
	struct sim_availability *judge, const struct sim_claim *claim, bool answers, bool could)
{
	struct sim_gap *gap = &judge->gaps[claim->unit];
	enum sim_excuse excuse =
		claim->service->wanted != BLX_SERVICE_RUNNING ? SIM_EXCUSE_NOT_WANTED
		: judge->calm_ns == 0                         ? SIM_EXCUSE_RANDOM_FAULTS
		: blx__service_is_suspended(claim->service)   ? SIM_EXCUSE_MAINTENANCE
		: !could                                      ? SIM_EXCUSE_NO_FIT
							      : SIM_JUDGED;

	if (answers) {
		gap_close(judge, gap);
	} else if (excuse != SIM_JUDGED) {
		gap->since_ns = 0;
	} else {
		gap_open(judge, gap);
		gap_note(judge, gap, claim);
		gap_judge(judge, gap, claim->name, claim->service, claim->cause);
	}
	return sim_first_excuse(excuse, excuse_of(judge, gap));
}

void sim_recovery_note_copy(struct sim_availability *judge, const struct sim_claim *claim)
{
	PRE(judge->copies_count < sizeof judge->copies / sizeof judge->copies[0]);

	(void)snprintf(judge->copies[judge->copies_count++], BLX_NAME_SIZE, "%s", claim->name);
	if (judge->copies_gap.since_ns != 0 && claim->host != NULL &&
		judge->instances[claim->host->number][claim->unit].answering_ns == 0) {
		gap_note(judge, &judge->copies_gap, claim);
	}
}

/* The deployer judges rollouts, so this is about a version that is complete. */
static enum sim_excuse judge_deployment(
	struct sim_availability *judge, const struct blx__deployment *record)
{
	static struct blx__service template;
	const struct blx__version *target = blx__deployment_target(record);
	struct sim_gap *gap = &judge->copies_gap;
	unsigned wanted;
	unsigned unit;

	if (target->state != BLX__VERSION_COMPLETE || record->paused ||
		blx__deployment_template(SIM_DEPLOYMENT, target, &template, NULL) != 0) {
		gap->since_ns = 0;
		return SIM_EXCUSE_ROLLOUT;
	}
	unit = (unsigned)sim_unit_number(template.unit);
	wanted = count_fitting(judge, unit);
	if (!record->is_on_each_node && record->copies < wanted) {
		wanted = (unsigned)record->copies;
	}
	if (count_answering(judge, unit) >= wanted) {
		gap_close(judge, gap);
	} else {
		gap_open(judge, gap);
		gap_judge(judge, gap, "a copy of " SIM_DEPLOYMENT, &template, record->detail);
	}
	return excuse_of(judge, gap);
}

/* The rule is about the number of copies, so all copies share one result. A deployment without any
 * copy counts as one service. */
void sim_recovery_judge_copies(struct sim_availability *judge)
{
	struct sim_cluster *cluster = judge->cluster;
	enum sim_excuse excuse = SIM_EXCUSE_NOT_WANTED;
	struct blx__deployment record;
	bool exists = cluster->plan->copies &&
		      sim_deployment_read(judge->conditions.leader, &record) != 0;

	if (judge->calm_ns == 0 && cluster->vms != NULL) {
		judge->calm_ns = cluster->world->now_ns; /* the time of each fault is known */
	}
	if (judge->calm_ns == 0 && cluster->members[0].manager.calm) {
		judge->calm_ns = cluster->world->now_ns + AFTERMATH_NS;
	}
	if (exists) {
		excuse = judge->calm_ns == 0 ? SIM_EXCUSE_RANDOM_FAULTS
					     : judge_deployment(judge, &record);
		blx__deployment_finish(&record);
	}
	for (unsigned i = 0; i < judge->copies_count; i++) {
		sim_tally_book(&judge->tally, judge->copies[i], SIM_RULE_RECOVERY, excuse);
	}
	sim_tally_set_exists(&judge->tally, SIM_DEPLOYMENT, exists && judge->copies_count == 0);
	sim_tally_book(&judge->tally, SIM_DEPLOYMENT, SIM_RULE_TRUTH, SIM_EXCUSE_NO_INSTANCE);
	sim_tally_book(&judge->tally, SIM_DEPLOYMENT, SIM_RULE_RECOVERY, excuse);
	sim_tally_book(&judge->tally, SIM_DEPLOYMENT, SIM_RULE_HARM, SIM_EXCUSE_NO_INSTANCE);
}
