/* SPDX-License-Identifier: Apache-2.0 */
/* The rule of recovery. See availability.h. */
#include "availability.h"

#include "availability_vm.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "deployer.h"
#include "scenarios.h"
#include "meddler.h"
#include "workload/host/decide/agent.h"
#include "store/record/cluster/settings.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/health_check.h"
#include "store/record/service/verdict.h"
#include "store/record/service/waiver.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* A simulated start takes at most this long, after a reload of PID 1. */
#define START_NS (SIM_S + SIM_REPORT_NS)

/* The leader's longest wait without a checkpoint. A checkpoint is no older either, or else by a
 * quarter of its term. */
#define ELECTION_SETBACK_NS (5 * SIM_S)

typedef unsigned long long ull;

static uint64_t now_of(const struct sim_availability *judge)
{
	return judge->cluster->world->now_ns;
}

static unsigned count_answering(const struct sim_availability *judge, unsigned unit)
{
	unsigned count = 0;

	for (unsigned i = 0; i < judge->cluster->count; i++) {
		count += judge->instances[i][unit].answering_ns != 0;
	}
	return count;
}

/* ---- events --------------------------------------------------------------------- */

static void disturb(struct sim_availability *judge, unsigned unit, enum sim_excuse excuse)
{
	sim_restart_at(&judge->disturbed[unit], now_of(judge), excuse);
	judge->conditions.injected_ns = now_of(judge);
}

/* Returns whether the simulator lets the unit's start fail or hang, or its stop take too long. */
static bool is_sabotaged(const struct sim_unit *unit, uint64_t now_ns)
{
	struct sim_manager *manager = unit->manager;

	/* A process that outlasts a fence is no excuse: its host must reset itself. */
	if (sim_parts_linger(unit) && !sim_guard_is_ending(manager)) {
		return true;
	}
	if (unit->active == BLX_UNIT_DEACTIVATING) {
		return manager->jobs.stopping_until_ns >= now_ns;
	}
	return unit->active == BLX_UNIT_ACTIVATING && !unit->is_admitted && unit->ends != 0 &&
	       (manager->copies->broken >> unit->number & 1) == 0;
}

void sim_recovery_see_unit(
	struct sim_availability *judge, const struct sim_unit *unit, bool answers)
{
	struct sim_instance *instance =
		&judge->instances[unit->manager->env->host.number][unit->number];

	if (instance->answering_ns != 0 && !answers) {
		judge->lost_ns[unit->number] = now_of(judge);
	}
	if (is_sabotaged(unit, now_of(judge)) || (unit->is_hung && !instance->was_hung) ||
		judge->by_hand != judge->cluster->copies.behind) {
		disturb(judge, unit->number, SIM_EXCUSE_UNIT_FAULT);
	}
	judge->conditions.injected_ns = sim_later_ns(judge->conditions.injected_ns,
		sim_vm_last_fault(judge->cluster, unit->number).at_ns);
	instance->was_hung = unit->is_hung;
	judge->by_hand = judge->cluster->copies.behind;
}

static bool differ(
	const struct blx__service *a, const struct blx__service *b, size_t from, size_t to)
{
	return memcmp((const char *)a + from, (const char *)b + from, to - from) != 0;
}

#define DIFFER(a, b, from, to)                                                                     \
	differ(a, b, offsetof(struct blx__service, from), offsetof(struct blx__service, to))

/* The fields that operators write stand side by side, but for the token. */
void sim_recovery_see_service(struct sim_availability *judge, unsigned unit,
	const struct blx__service *before, const struct blx__service *after)
{
	if (after->unit[0] == '\0') {
		judge->gaps[unit].since_ns = 0;
	} else if (blx__service_is_copy(after) && !blx__service_is_vip(after)) {
		return; /* the leader writes these */
	} else if (DIFFER(before, after, wanted, epoch) ||
		   DIFFER(before, after, constraints_count, data_stamp) ||
		   strcmp(before->data_accepted, after->data_accepted) != 0) {
		disturb(judge, unit, SIM_EXCUSE_COMMAND);
	} else if (strcmp(before->migration, after->migration) != 0 &&
		   !sim_service_flees(judge, unit)) {
		sim_restart_at(&judge->disturbed[unit], now_of(judge), SIM_EXCUSE_MIGRATION);
	}
}

/* ---- gaps ----------------------------------------------------------------------- */

/* The column "the service answers again within", without the pause and the start. */
static uint64_t delay_ns(
	const struct sim_times *times, const struct blx__service *service, enum sim_cause cause)
{
	struct blx__check check = service->check;

	blx__check_fill_defaults(&check);
	switch (sim_cause_as_seen(service, cause)) {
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
		*gap = (struct sim_gap){.since_ns = now_of(judge),
			.held = gap->held,
			.paused = gap->paused,
			.elections = judge->conditions.elections,
			.hosts = gap->hosts,
			.suited = gap->suited,
			.failures = -1};
	}
}

/* The leader's waits run from its election on. Only the other rules are held for longer. */
static void gap_pause(
	const struct sim_availability *judge, struct sim_gap *gap, struct sim_restart until)
{
	if (until.excuse == SIM_EXCUSE_NEW_LEADER) {
		until = (struct sim_restart){
			.at_ns = until.at_ns - sim_repeat_ns(judge->cluster), .excuse = SIM_JUDGED};
	}
	sim_restart_merge(&gap->paused, until);
}

static enum sim_excuse gap_excuse(const struct sim_availability *judge, const struct sim_gap *gap)
{
	return sim_first_excuse(sim_tally_excuse_of(&judge->tally, gap->held),
		sim_tally_excuse_of(&judge->tally, gap->paused));
}

/* A service that depends on others may wait for the group of any of them. */
void sim_gap_follow(
	const struct sim_availability *judge, struct sim_gap *gap, const struct sim_claim *claim)
{
	const struct sim_conditions *conditions = &judge->conditions;
	const struct blx__service *service = claim->service;
	const struct sim_member *host = sim_host_named(judge->cluster, blx__service_host(service));

	gap_pause(judge, gap, conditions->since);
	sim_restart_merge(&gap->held, judge->disturbed[claim->unit]);
	sim_restart_merge(&gap->held, sim_vm_last_fault(judge->cluster, claim->unit));
	gap_pause(judge, gap, sim_shard_examine(conditions, claim->name, host).steps);
	if (service->after_count > 0 || blx__service_is_copy(service)) {
		gap_pause(judge, gap, sim_shards_since(conditions, host));
	}
	if (host != NULL) {
		sim_restart_merge(&gap->held, conditions->hosts[host->number].changed);
		gap_pause(judge, gap, conditions->hosts[host->number].since);
	}
	if (host != NULL && conditions->hosts[host->number].is == SIM_HOST_SOUND &&
		sim_host_doubts_lease(judge, host->number)) {
		sim_restart_at(&gap->held, now_of(judge), SIM_EXCUSE_SUSPENSION);
	}
}

void sim_gap_note_host(const struct sim_availability *judge, struct sim_gap *gap,
	const struct sim_claim *claim, enum sim_cause cause)
{
	const struct blx__service *service = claim->service;
	struct sim_times times = judge->times;

	/* These are the times for the service that is judged, and this may be its partner. */
	if (claim->node != NULL && blx__service_host(service)[0] != '\0') {
		times.lease_ns =
			sim_later_ns(times.lease_ns, (uint64_t)claim->node->lease * SIM_MS);
	}
	gap->causes |= 1U << cause;
	gap->lease_ns = sim_later_ns(gap->lease_ns, times.lease_ns);
	/* Without a lease that the node's member wrote, the leader must assume the longest. */
	if (blx__service_host(service)[0] != '\0' &&
		(claim->node == NULL || claim->node->member == 0 || claim->node->lease == 0)) {
		gap->lease_ns = BLX__SETTING_LEASE_MAX_MS * SIM_MS;
	}
	gap->failover_ns = sim_later_ns(gap->failover_ns, sim_failover_ns(&times, service));
}

/* Each of the failures that a service may have on one host begins the times again. Each further
 * move needs twice as many, until a failover begins the count again. */
static void gap_note(
	const struct sim_availability *judge, struct sim_gap *gap, const struct sim_claim *claim)
{
	const struct blx__service *service = claim->service;
	enum sim_cause cause = sim_cause_of_claim(judge, claim);
	int64_t allowed = service->failures_max > service->failures_before
				  ? service->failures_max
				  : service->failures_before;

	if (gap->failures >= 0 && service->failures > gap->failures && gap->retries++ <= allowed) {
		sim_restart_at(&gap->held, now_of(judge), SIM_EXCUSE_FAILURES);
	}
	if (service->failures < gap->failures) {
		gap->retries = 0;
	}
	gap->failures = service->failures;
	sim_gap_note_host(judge, gap, claim, cause);
	gap->move_ns = sim_later_ns(gap->move_ns, sim_move_ns(service));
	if (cause != SIM_CAUSE_SILENT && cause != SIM_CAUSE_DISK && cause != SIM_CAUSE_CARRIER &&
		claim->host != NULL && service->failures > 0 &&
		service->seen != BLX_SERVICE_UNKNOWN) {
		gap->pause_ns =
			sim_later_ns(gap->pause_ns, blx__agent_backoff_ns(service->failures));
	}
}

/* Returns the time after which a failover survives any election. A silence has a checkpoint when
 * the host's lease has expired, at the latest. It gets none if the node has no lease of its own. */
static uint64_t recorded_ns_of(const struct sim_availability *judge, const struct sim_gap *gap)
{
	if ((gap->causes & (1U << SIM_CAUSE_SILENT | 1U << SIM_CAUSE_DISK)) == 0) {
		return 0;
	}
	if (blx__group_version(judge->conditions.leader->node->group) < BLX__FORMAT_LEADER_CLOCK ||
		gap->lease_ns >= BLX__SETTING_LEASE_MAX_MS * SIM_MS) {
		return UINT64_MAX;
	}
	return sim_later_ns(gap->lease_ns, judge->times.lease_ns);
}

static void gap_count(const struct sim_availability *judge, struct sim_gap *gap)
{
	sim_stopwatch_follow(&gap->watch, now_of(judge),
		sim_later_ns(gap->since_ns, gap->held.at_ns), gap->paused.at_ns, START_NS);
	if (gap->elections != judge->conditions.elections) {
		gap->elections = judge->conditions.elections;
		sim_stopwatch_note_election(
			&gap->watch, ELECTION_SETBACK_NS, recorded_ns_of(judge, gap));
	}
}

static void gap_judge(struct sim_availability *judge, struct sim_gap *gap, const char *name,
	const struct blx__service *service, const char *report)
{
	uint64_t bound_ns = gap->pause_ns + gap->partners_ns + START_NS;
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
	gap_count(judge, gap);
	bound_ns +=
		judge->conditions.elected_ns + sim_repeat_ns(judge->cluster) > gap->watch.started_ns
			? sim_repeat_ns(judge->cluster)
			: 0;
	if (sim_is_late(judge, sim_stopwatch_since_ns(&gap->watch), bound_ns)) {
		sim_fail(judge->cluster->world,
			"recovery: a healthy host fits %s, but it does not answer within %llu ms "
			"after %s: %s",
			name, (ull)(bound_ns / SIM_MS), sim_cause_name(worst), report);
	}
}

/* ---- services ------------------------------------------------------------------- */

/* Names the passing trouble of a host, if there is one. */
static enum sim_excuse excuse_no_fit(const struct sim_availability *judge)
{
	return judge->unsound_node == SIM_EXCUSE_HOST_FAULT
		       ? SIM_EXCUSE_NO_FIT
		       : sim_first_excuse(judge->unsound_node, SIM_EXCUSE_NO_FIT);
}

/* The times count from when one host has fitted without a break. Its gray faults pause them. */
static enum sim_excuse gap_note_fitting(
	const struct sim_availability *judge, struct sim_gap *gap, unsigned hosts)
{
	enum sim_excuse excuse = gap->hosts != 0 ? SIM_EXCUSE_NO_FIT : SIM_JUDGED;
	bool is_broken = (gap->hosts & hosts) == 0;

	gap->suited &= hosts | judge->is_gray;
	if (gap->suited != 0 && is_broken) {
		sim_restart_at(
			&gap->paused, now_of(judge), hosts == 0 ? excuse_no_fit(judge) : excuse);
	} else if (gap->suited == 0 && hosts != 0) {
		sim_restart_at(&gap->held, now_of(judge), excuse);
	}
	gap->suited = gap->suited != 0 ? gap->suited : hosts;
	gap->hosts = is_broken ? hosts : gap->hosts & hosts;
	return gap->suited != 0 ? SIM_JUDGED : excuse_no_fit(judge);
}

/* Closes, drops or judges the gap of one service. An instance that has answered since the last poll
 * begins a new gap. */
static enum sim_excuse gap_settle(struct sim_availability *judge, const struct sim_claim *claim,
	bool answers, enum sim_excuse excuse)
{
	struct sim_gap *gap = &judge->gaps[claim->unit];

	if (answers || excuse != SIM_JUDGED) {
		gap->since_ns = answers ? gap->since_ns : 0;
		gap_close(judge, gap);
	} else {
		gap->since_ns = sim_later_ns(gap->since_ns, judge->lost_ns[claim->unit]);
		gap_note(judge, gap, claim);
		gap_judge(judge, gap, claim->name, claim->service, claim->cause);
	}
	return sim_first_excuse(excuse, gap_excuse(judge, gap));
}

enum sim_excuse sim_recovery_judge(struct sim_availability *judge, const struct sim_claim *claim)
{
	struct sim_gap *gap = &judge->gaps[claim->unit];
	bool answers = count_answering(judge, claim->unit) > 0;
	enum sim_excuse excuse = sim_excuse_wait(judge, claim);
	unsigned hosts = sim_fitting_hosts(judge, claim->unit);

	if (!answers) {
		gap_open(judge, gap);
	}
	sim_gap_follow(judge, gap, claim);
	if (excuse == SIM_JUDGED && claim->service->colocation[0] != '\0') {
		excuse = sim_colocation_note(judge, claim, &hosts);
	}
	excuse = sim_first_excuse(excuse, gap_note_fitting(judge, gap, hosts));
	return gap_settle(judge, claim, answers, excuse);
}

/* ---- copies --------------------------------------------------------------------- */

enum sim_excuse sim_recovery_judge_vip(
	struct sim_availability *judge, const struct sim_claim *claim, bool answers, bool could)
{
	struct sim_gap *gap = &judge->gaps[claim->unit];
	enum sim_excuse excuse = could ? SIM_JUDGED : excuse_no_fit(judge);

	if (claim->service->wanted != BLX_SERVICE_RUNNING) {
		excuse = SIM_EXCUSE_NOT_WANTED;
	} else if (blx__service_is_suspended(claim->service)) {
		excuse = SIM_EXCUSE_MAINTENANCE;
	} else if (sim_awaits_old_cluster(claim->member, claim->service->shared)) {
		excuse = SIM_EXCUSE_RESTORED;
	}
	if (!answers) {
		gap_open(judge, gap);
	}
	sim_gap_follow(judge, gap, claim);
	sim_restart_merge(&gap->held, judge->copies_gap.held);
	sim_restart_merge(&gap->paused, judge->copies_gap.paused);
	return gap_settle(judge, claim, answers, excuse);
}

void sim_recovery_note_copy(struct sim_availability *judge, const struct sim_claim *claim)
{
	PRE(judge->copies_count < sizeof judge->copies / sizeof judge->copies[0]);

	(void)snprintf(judge->copies[judge->copies_count++], BLX_NAME_SIZE, "%s", claim->name);
	if (claim->host != NULL &&
		judge->instances[claim->host->number][claim->unit].answering_ns != 0) {
		return;
	}
	sim_gap_follow(judge, &judge->copies_gap, claim);
	if (judge->copies_gap.since_ns != 0 && claim->host != NULL) {
		gap_note(judge, &judge->copies_gap, claim);
	}
}

/* Returns how many copies could answer. A host that begins to fit restarts the times. */
static unsigned count_possible(
	struct sim_availability *judge, const struct blx__deployment *record, unsigned unit)
{
	struct sim_gap *gap = &judge->copies_gap;
	unsigned hosts = sim_fitting_hosts(judge, unit);
	unsigned count = (unsigned)__builtin_popcount(hosts);

	gap_pause(judge, gap, judge->conditions.since);
	sim_restart_merge(&gap->held, judge->disturbed[unit]);
	gap_pause(judge, gap, sim_shards_since(&judge->conditions, NULL));
	if (sim_shards_lag(
		    &judge->conditions, judge->conditions.leader)) { /* it makes the copies */
		sim_restart_at(&gap->paused, now_of(judge), SIM_EXCUSE_HOST_LAGS_IN_GROUP);
	}
	if ((hosts & ~gap->hosts) != 0) {
		sim_restart_at(&gap->held, now_of(judge), SIM_EXCUSE_NO_FIT);
	}
	gap->hosts = hosts;
	return !record->is_on_each_node && record->copies < count ? (unsigned)record->copies
								  : count;
}

/* The deployer judges rollouts, so this is about a version that is complete. */
static enum sim_excuse judge_deployment(
	struct sim_availability *judge, const struct blx__deployment *record)
{
	static struct blx__service template;
	const struct blx__version *target = blx__deployment_target(record);
	struct sim_gap *gap = &judge->copies_gap;
	unsigned possible;
	unsigned unit;

	if (target->state != BLX__VERSION_COMPLETE || record->paused ||
		blx__deployment_template(SIM_DEPLOYMENT, target, &template, NULL) != 0) {
		gap->since_ns = 0;
		return record->paused ? SIM_EXCUSE_MAINTENANCE : SIM_EXCUSE_ROLLOUT;
	}
	unit = (unsigned)sim_unit_number(template.unit);
	possible = count_possible(judge, record, unit);
	if (count_answering(judge, unit) >= possible) {
		gap_close(judge, gap);
	} else {
		gap_open(judge, gap);
		gap->since_ns = sim_later_ns(gap->since_ns, judge->lost_ns[unit]);
		gap_judge(judge, gap, "a copy of " SIM_DEPLOYMENT, &template, record->detail);
	}
	return possible > 0 ? gap_excuse(judge, gap) : excuse_no_fit(judge);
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

	if (exists) {
		excuse = judge_deployment(judge, &record);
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
