/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rule of no harm. See availability.h. An instance can be taken away in three ways: its host
 * stops it, the leader takes its service from the host, or it is not reported as ready.
 *
 * A reason is a wish of an operator, or a fault that the host really has or just had. What the
 * cluster has concluded, such as that a node has failed, is no reason.
 */
#include "availability.h"

#include "cluster/member/impl.h"
#include "groups.h"
#include "listeners.h"
#include "store/record/cluster/probation.h"
#include "workload/member/module.h"
#include "workload/host/decide/agent.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/data.h"
#include "store/record/service/health_check.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* In leaving and rolling: the reason still holds. */
#define ONGOING UINT64_MAX

typedef unsigned long long ull;

static uint64_t now_of(const struct sim_availability *judge)
{
	return judge->cluster->world->now_ns;
}

/* Returns whether the cluster may still act on something that was true until then. */
static bool is_recent(const struct sim_availability *judge, uint64_t until_ns, uint64_t for_ns)
{
	return until_ns == ONGOING || (until_ns != 0 && !sim_is_late(judge, until_ns, for_ns));
}

static enum sim_excuse if_recent(
	const struct sim_availability *judge, struct sim_restart until, uint64_t for_ns)
{
	return is_recent(judge, until.at_ns, for_ns) ? until.excuse : SIM_JUDGED;
}

static void reason_set(
	const struct sim_availability *judge, struct sim_restart *until, enum sim_excuse excuse)
{
	if (excuse != SIM_JUDGED) {
		*until = (struct sim_restart){.at_ns = ONGOING, .excuse = excuse};
	} else if (until->at_ns == ONGOING) {
		until->at_ns = now_of(judge);
	}
}

/* Returns whether there is an excuse, which then takes the service's current interval. */
static bool is_excused(struct sim_availability *judge, const char *name, enum sim_excuse excuse)
{
	if (excuse != SIM_JUDGED) {
		sim_tally_book(&judge->tally, name, SIM_RULE_HARM, excuse);
	}
	return excuse != SIM_JUDGED;
}

static bool answers(const struct sim_availability *judge, struct sim_unit *unit)
{
	return sim_unit_answers(unit, judge->addresses[unit->number]) && !unit->is_foreign;
}

uint64_t sim_harm_aftermath_ns(const struct sim_availability *judge)
{
	return sim_later_ns(judge->times.lease_ns, judge->times.failed_ns) + SIM_REPORT_NS;
}

static enum sim_excuse disturbance_of(const struct sim_availability *judge, unsigned host)
{
	uint64_t for_ns = sim_harm_aftermath_ns(judge);
	enum sim_excuse excuse = sim_conditions_excuse(&judge->conditions, host, for_ns);

	excuse = sim_first_excuse(excuse, if_recent(judge, judge->leaving[host], for_ns));
	return sim_first_excuse(excuse, if_recent(judge, judge->unrenewed[host], for_ns));
}

/* The same between two polls. */
static enum sim_excuse disturbance_now(struct sim_availability *judge, unsigned host)
{
	sim_conditions_update(&judge->conditions);
	return disturbance_of(judge, host);
}

/* ---- what a host stops ---------------------------------------------------------- */

/* The leader renews no lease until its transaction that takes a service from the host is applied
 * (docs/design/fencing.md). Writes that wait for a snapshot may take longer than a short lease. */
static bool awaits_leaders_write(const struct sim_availability *judge, const char *name)
{
	const struct sim_member *leader = judge->conditions.leader;
	const struct blx__hosts *hosts;

	if (leader == NULL || !sim_member_is_up(leader)) {
		return false;
	}
	hosts = &blx__migration_add(leader->node)->hosts;
	for (unsigned i = 0; i < hosts->count; i++) {
		if (strcmp(hosts->list[i].name, name) == 0) {
			return hosts->list[i].taking > 0;
		}
	}
	return false;
}

/* A renewal takes effect only at a replica that has caught up. The log of a run may be so short
 * that its writes wait for a snapshot, and a lease may be shorter than the lag that counts as a
 * condition. */
static bool lags_by_a_renewal(const struct sim_availability *judge, unsigned number)
{
	const struct sim_member *host = &judge->cluster->members[number];
	const struct sim_log *log = &judge->cluster->checks.logs[0];
	const struct sim_applied *lacked = NULL;
	uint64_t renewal_ns = judge->times.lease_ns / 4;
	uint64_t index;

	if (!sim_member_is_up(host)) {
		return false;
	}
	index = blx__raft_applied(blx__group_raft(host->node->group));
	while (lacked == NULL && index < log->last_index) {
		lacked = sim_log_applied(log, ++index);
	}
	return log->lags_ns[number] >= renewal_ns ||
	       (lacked != NULL && now_of(judge) - lacked->first_ns >= renewal_ns);
}

/* Returns whether the host has had the changes of all groups for the time of a report. */
static bool knows_all_groups(struct sim_availability *judge, const struct sim_member *host)
{
	const struct sim_conditions *conditions = &judge->conditions;
	uint64_t *since_ns = &judge->following_ns[host->number];

	if (sim_conditions_excuse(conditions, host->number, 0) != SIM_JUDGED ||
		sim_shards_lag(conditions, host)) {
		*since_ns = now_of(judge);
	}
	return *since_ns + SIM_REPORT_NS <= now_of(judge);
}

void sim_harm_poll(struct sim_availability *judge)
{
	struct sim_cluster *cluster = judge->cluster;

	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *host = &cluster->members[i];

		if (awaits_leaders_write(judge, host->name)) {
			sim_restart_at(
				&judge->unrenewed[i], now_of(judge), SIM_EXCUSE_LEADERS_WRITE);
		} else if (lags_by_a_renewal(judge, i)) {
			sim_restart_at(
				&judge->unrenewed[i], now_of(judge), SIM_EXCUSE_REPLICA_LAGS);
		}
		if (cluster->groups != NULL && sim_member_is_up(host) &&
			sim_lag_has_services(cluster->groups, host)) {
			judge->lagged_ns[i] = now_of(judge);
		}
		cluster->checks.logs[0].lags_ns[i] = 0;
		if (judge->mark_ns[i] < cluster->restored_ns) {
			judge->mark_index[i] = 0; /* the log has gone back */
		}
		if (cluster->groups != NULL) { /* the changes of several groups have no order */
			if (knows_all_groups(judge, host)) {
				judge->known_ns[i] = now_of(judge) - SIM_REPORT_NS;
			}
		} else if (judge->conditions.hosts[i].is == SIM_HOST_SOUND &&
			   !host->manager.holding.is_awaited &&
			   blx__raft_applied(blx__group_raft(host->node->group)) >=
				   judge->mark_index[i]) {
			judge->known_ns[i] = judge->mark_ns[i];
			judge->mark_ns[i] = now_of(judge);
			judge->mark_index[i] = cluster->checks.logs[0].last_index;
		}
	}
}

/* The restart after the end of an outdated guest may come just after that of systemd. */
static enum sim_excuse excuse_restart(struct sim_availability *judge, const struct sim_unit *unit)
{
	if (unit->discarded_ns != 0 && is_recent(judge, unit->discarded_ns, SIM_REPORT_NS)) {
		return SIM_EXCUSE_MIGRATION;
	}
	if (unit->probe_failed_ns < unit->began_ns) {
		return SIM_JUDGED;
	}
	return is_recent(judge, unit->probe_failed_ns, SIM_REPORT_NS)
		       ? SIM_EXCUSE_FAILED_CHECK
		       : disturbance_now(judge, unit->manager->env->host.number);
}

/* Only the end of its lease lets a host stop a unit. The guard takes a suspension off the next
 * leases, however late these come. */
static enum sim_excuse excuse_stop(struct sim_availability *judge, const struct sim_unit *unit)
{
	unsigned host = unit->manager->env->host.number;

	if (!unit->bound) {
		return SIM_JUDGED;
	}
	if (unit->manager->guard.doubts > 0) {
		return SIM_EXCUSE_SUSPENSION;
	}
	return lags_by_a_renewal(judge, host) ? SIM_EXCUSE_REPLICA_LAGS
					      : disturbance_now(judge, host);
}

void sim_harm_judge_stop(struct sim_availability *judge, struct sim_unit *unit, int verb)
{
	unsigned host = unit->manager->env->host.number;
	const struct sim_instance *instance = &judge->instances[host][unit->number];

	if (!answers(judge, unit) || sim_unit_is_of_job(unit)) {
		return;
	}
	judge->counters[SIM_COUNT_STOPS]++;
	if (instance->service[0] == '\0' || instance->epoch != unit->given_epoch) {
		return; /* sim_harm_see_service() has judged that change */
	}
	if (is_excused(judge, instance->service,
		    instance->settled_ns >= judge->known_ns[host] ? SIM_EXCUSE_NEW_RECORD
		    : verb == BLX_UNIT_RESTART                    ? excuse_restart(judge, unit)
								  : excuse_stop(judge, unit))) {
		return;
	}
	sim_fail(judge->cluster->world, "harm: %s answers on %s, and %s without a reason",
		instance->service, unit->manager->env->host.name,
		verb == 0                  ? "loses its lease"
		: verb == BLX_UNIT_RESTART ? "is restarted"
					   : "is stopped");
}

/* ---- what the leader takes ------------------------------------------------------ */

/* Returns whether the record lets its owner run the service on. A guest runs on while it is copied,
 * and when that is rolled back. */
static bool is_settled(const struct blx__service *service)
{
	return service->owner[0] != '\0' && service->epoch > 0 &&
	       service->wanted == BLX_SERVICE_RUNNING && service->restart <= service->restarted &&
	       (service->migration[0] == '\0' || service->vm) && !service->withdrawn;
}

/* A host has at most one copy of a version, and no run has zones. So the leader cannot spread the
 * copies better. */
static bool has_surplus(const struct sim_availability *judge)
{
	return judge->copies_wanted >= 0 && judge->copies_present > judge->copies_wanted;
}

/* The ids of operators begin with "m" and a number. Only a reassignment prefers a node. */
static enum sim_excuse excuse_by_wish(
	const struct sim_availability *judge, const struct blx__service *after)
{
	if (blx__service_is_copy(after) || after->unit[0] == '\0') {
		return sim_first_excuse(if_recent(judge, judge->rolling, SIM_REPORT_NS),
			is_recent(judge, judge->surplus_ns, SIM_REPORT_NS) || has_surplus(judge)
				? SIM_EXCUSE_SURPLUS
				: SIM_JUDGED);
	}
	return after->wanted != BLX_SERVICE_RUNNING || after->restart > after->restarted ||
			       (after->migration[0] == 'm' &&
				       isdigit((unsigned char)after->migration[1])) ||
			       after->prefer[0] != '\0' || after->data_accepted[0] != '\0'
		       ? SIM_EXCUSE_COMMAND
		       : SIM_JUDGED;
}

/* Returns why the leader may take the service from its host, whatever operators want. */
static enum sim_excuse excuse_by_state(const struct sim_availability *judge,
	const struct sim_member *host, unsigned unit, const struct blx__service *service)
{
	const struct sim_instance *instance = &judge->instances[host->number][unit];
	int64_t failures_max = blx__service_is_copy(service) && !blx__service_is_vip(service)
				       ? judge->copies_failures_max
				       : service->failures_max;

	if (service->seen == BLX_SERVICE_FAILED && failures_max > 0 &&
		service->failures >= failures_max) {
		return SIM_EXCUSE_FAILURES;
	}
	if (service->migration[0] != '\0') {
		return SIM_EXCUSE_MIGRATION;
	}
	if (judge->is_resyncing[host->number] &&
		(service->data.replicated || blx__data_kind(&service->data) == BLX__DATA_DRBD)) {
		return SIM_EXCUSE_PROBATION;
	}
	return is_recent(judge, instance->unfit_ns, SIM_CARRIER_NS + SIM_REPORT_NS)
		       ? SIM_EXCUSE_UNFIT_HOST
		       : sim_colocation_excuse_taking(judge, host, unit, service);
}

static void judge_taking(struct sim_availability *judge, const struct sim_member *host,
	const struct blx__service *before, const struct blx__service *after)
{
	unsigned unit = (unsigned)judge->cluster->copies.kind->number(before->unit);
	const struct sim_instance *instance = &judge->instances[host->number][unit];
	enum sim_excuse wish = blx__service_is_vip(before)
				       ? sim_vip_excuse_leaving(judge, host, after)
				       : excuse_by_wish(judge, after);

	judge->counters[SIM_COUNT_TAKINGS]++;
	if (is_excused(judge, instance->service, wish) ||
		is_excused(judge, instance->service, excuse_by_state(judge, host, unit, before)) ||
		is_excused(judge, instance->service, disturbance_now(judge, host->number))) {
		return;
	}
	sim_fail(judge->cluster->world,
		"harm: %s answers on %s, and is taken from there without a reason: %s",
		instance->service, host->name, after->detail);
}

static bool is_serving_copy(const struct blx__service *service)
{
	return blx__service_is_copy(service) && !blx__service_is_vip(service) &&
	       service->wanted == BLX_SERVICE_RUNNING && !service->withdrawn;
}

void sim_harm_see_service(struct sim_availability *judge, const char *name,
	const struct blx__service *before, const struct blx__service *after)
{
	struct sim_member *from = sim_host_named(judge->cluster, before->owner);
	struct sim_member *to = sim_host_named(judge->cluster, after->owner);
	int unit = judge->cluster->copies.kind->number(before->unit);
	struct sim_instance *instance;

	judge->surplus_ns = has_surplus(judge) ? now_of(judge) : judge->surplus_ns;
	judge->copies_present += (int)is_serving_copy(after) - (int)is_serving_copy(before);
	if (blx__service_is_job(before) || blx__service_is_job(after) ||
		(is_settled(before) && is_settled(after) && from == to &&
			before->epoch == after->epoch &&
			strcmp(before->migration, after->migration) == 0)) {
		return;
	}
	instance = from != NULL && unit >= 0 ? &judge->instances[from->number][unit] : NULL;
	if (instance != NULL && strcmp(instance->service, name) == 0 &&
		(from != to || !is_settled(after)) && answers(judge, &from->manager.list[unit])) {
		judge_taking(judge, from, before, after);
	}
	/* With a clone, the owner's name may have passed from one machine to another. */
	for (unsigned host = 0; unit >= 0 && host < SIM_HOSTS_MAX; host++) {
		instance = &judge->instances[host][unit];
		if (strcmp(instance->service, name) == 0) {
			instance->service[0] = '\0';
		}
	}
	unit = judge->cluster->copies.kind->number(after->unit);
	if (to != NULL && unit >= 0 && is_settled(after)) {
		instance = &judge->instances[to->number][unit];
		(void)snprintf(instance->service, sizeof instance->service, "%s", name);
		instance->epoch = (uint64_t)after->epoch;
		instance->settled_ns = now_of(judge);
	}
}

static enum sim_excuse excuse_refusal(const struct blx__host *node)
{
	if (node->fencing.order == BLX__FENCE_ORDER_OFF && node->fencing.claimed) {
		return SIM_EXCUSE_FENCE_AGENT;
	}
	return node->probation == BLX__PROBATION_FENCING ? SIM_EXCUSE_PROBATION : SIM_JUDGED;
}

void sim_harm_see_node(
	struct sim_availability *judge, const char *name, const struct blx__item *item)
{
	static struct blx__host node;
	const struct sim_member *host = sim_host_named(judge->cluster, name);
	bool is_read =
		item != NULL && blx__record_decode(blx__record_of(BLX_RECORD_HOST),
					blx__item_value(item), item->value_len, &node, NULL) == 0;

	if (host != NULL) {
		bool was_leaving = judge->leaving[host->number].at_ns == ONGOING;

		reason_set(judge, &judge->leaving[host->number],
			!is_read || node.draining || node.evicted || node.gone ? SIM_EXCUSE_DRAIN
									       : SIM_JUDGED);
		if (was_leaving != (judge->leaving[host->number].at_ns == ONGOING)) {
			judge->conditions.injected_ns = now_of(judge);
		}
		judge->is_resyncing[host->number] =
			is_read && node.probation == BLX__PROBATION_RESYNCING;
		judge->conditions.hosts[host->number].refusal =
			is_read ? excuse_refusal(&node) : SIM_JUDGED;
	}
}

void sim_harm_see_deployment(struct sim_availability *judge, const struct blx__item *item)
{
	struct blx__deployment record;
	int64_t failures_max;
	int64_t wanted;

	if (blx__deployment_decode(blx__item_value(item), item->value_len, &record, NULL) != 0) {
		return;
	}
	reason_set(judge, &judge->rolling,
		blx__deployment_target(&record)->state == BLX__VERSION_COMPLETE ? SIM_JUDGED
		: record.paused ? SIM_EXCUSE_MAINTENANCE
				: SIM_EXCUSE_ROLLOUT);
	wanted = record.is_on_each_node ? -1 : record.copies;
	if (wanted != judge->copies_wanted) {
		judge->surplus_ns = has_surplus(judge) ? now_of(judge) : judge->surplus_ns;
		judge->conditions.injected_ns = now_of(judge);
		sim_restart_at(&judge->copies_gap.held, now_of(judge), SIM_EXCUSE_COMMAND);
	}
	judge->copies_wanted = wanted;
	failures_max = json_integer_value(
		json_object_get(blx__deployment_target(&record)->template, "failures_max"));
	judge->copies_failures_max = failures_max > 0 ? failures_max : BLX__COPY_FAILURES_MAX;
	blx__deployment_finish(&record);
}

/* ---- what is not reported as ready ---------------------------------------------- */

/* After a failure, a host waits before it starts the unit, and again before it trusts the run. */
static uint64_t trust_ns(const struct blx__service *service)
{
	struct blx__agent_wish wish = {.failures = service->failures};
	struct blx__check check = service->check;
	uint64_t ns = SIM_REPORT_NS;

	blx__check_fill_defaults(&check);
	ns += blx__check_has_probe(&check) ? (uint64_t)(check.rise * check.every) * SIM_MS : 0;
	if (service->seen != BLX_SERVICE_RUNNING) {
		ns += blx__agent_backoff_ns(service->failures) + blx__agent_proof_ns(&wish);
	}
	return ns;
}

/* One late heartbeat makes a node Degraded if the limit for a silent node is less than two. */
static bool has_short_limit(const struct sim_availability *judge)
{
	return !judge->cluster->plan->has_failover_time &&
	       judge->times.degraded_ns < 2 * SIM_MS * judge->cluster->plan->heartbeat_ms;
}

/* After a suspension the guard waits for four renewals (docs/design/fencing.md). It counts only
 * those that end later than the last lease, which may be from before the setting was lowered. */
static bool outlasts_longer_lease(const struct sim_member *host)
{
	const struct blx__lease_length *length = &blx__migration_add(host->node)->steward.length;

	return host->manager.guard.doubts > 0 && length->recorded_ns > length->set_ns;
}

/* Returns from when on the verdict must follow an instance that answers. */
static struct sim_restart report_restart(
	const struct sim_availability *judge, const struct sim_claim *claim)
{
	unsigned host = claim->host->number;
	struct sim_restart since = sim_conditions_since(&judge->conditions, host);

	sim_restart_at(&since, claim->host->manager.list[claim->unit].probe_failed_ns,
		SIM_EXCUSE_FAILED_CHECK);
	sim_restart_merge(&since, judge->leaving[host]);
	sim_restart_merge(&since, judge->unrenewed[host]);
	sim_restart_at(&since, judge->stale_ns[claim->member->number], SIM_EXCUSE_REPLICA_LAGS);
	if (claim->has_outdated_group) {
		sim_restart_merge(&since,
			sim_shard_examine(&judge->conditions, claim->name, claim->member).reads);
	}
	sim_restart_merge(&since, judge->instances[host][claim->unit].unreported);
	/* A report that is stuck in one group leaves all services of the host unconfirmed. */
	if (claim->node != NULL && (claim->node->unconfirmed || claim->node->lagging_group != 0)) {
		sim_restart_at(&since, judge->lagged_ns[host], SIM_EXCUSE_HOST_LAGS_IN_GROUP);
		sim_restart_at(&since, judge->conditions.held_ns, SIM_EXCUSE_REPLICA_LAGS);
		sim_restart_merge(&since, sim_shards_since(&judge->conditions, claim->host));
		for (unsigned i = 0; i < judge->cluster->copies.count; i++) {
			sim_restart_merge(&since, judge->instances[host][i].unheard);
		}
	}
	return since;
}

/* Returns why the instance need not be reported as ready at all. */
static enum sim_excuse excuse_report(
	const struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct sim_instance *instance =
		claim->host != NULL ? &judge->instances[claim->host->number][claim->unit] : NULL;

	if (claim->service->wanted != BLX_SERVICE_RUNNING || claim->service->withdrawn) {
		return SIM_EXCUSE_NOT_WANTED;
	}
	if (instance == NULL || instance->answering_ns == 0) {
		return SIM_EXCUSE_NO_INSTANCE;
	}
	if (strcmp(instance->service, claim->name) != 0 || claim->service->migration[0] != '\0') {
		return claim->service->migration[0] != '\0' ? SIM_EXCUSE_MIGRATION
							    : SIM_EXCUSE_COMMAND;
	}
	if (judge->leaving[claim->host->number].at_ns == ONGOING) {
		return SIM_EXCUSE_DRAIN;
	}
	return claim->host->manager.list[claim->unit].is_forbidden
		       ? SIM_EXCUSE_UNFIT_HOST
		       : judge->conditions.hosts[claim->host->number].excuse;
}

/* Returns what would excuse a stop or a taking of the instance now. */
static enum sim_excuse excuse_in_force(
	const struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct blx__service *service = claim->service;
	unsigned host = claim->host->number;
	const struct sim_instance *instance = &judge->instances[host][claim->unit];
	enum sim_excuse excuse = blx__service_is_vip(service)
					 ? sim_vip_excuse_leaving(judge, claim->host, service)
					 : excuse_by_wish(judge, service);

	excuse =
		sim_first_excuse(excuse, excuse_by_state(judge, claim->host, claim->unit, service));
	excuse = sim_first_excuse(excuse, disturbance_of(judge, host));
	return sim_first_excuse(excuse,
		instance->settled_ns >= judge->known_ns[host] ? SIM_EXCUSE_NEW_RECORD : SIM_JUDGED);
}

static enum sim_excuse judge_unready(struct sim_availability *judge, const struct sim_claim *claim)
{
	unsigned host = claim->host->number;
	struct sim_instance *instance = &judge->instances[host][claim->unit];
	uint64_t since_ns = sim_later_ns(instance->answering_ns, instance->settled_ns);
	bool is_brief = has_short_limit(judge) && instance->ready_ns > since_ns;

	since_ns = is_brief ? instance->ready_ns : since_ns;
	sim_restart_merge(&instance->unreported,
		sim_shard_examine(&judge->conditions, claim->name, claim->host).steps);
	/* The group that the node lags in may lose its services before the node's next report. */
	if (claim->node != NULL && claim->node->lagging_group != 0) {
		sim_restart_merge(
			&instance->unreported, sim_shards_since(&judge->conditions, claim->host));
	}
	if (claim->node != NULL && claim->node->member == 0) { /* an operator has replaced it */
		sim_restart_at(&instance->unreported, now_of(judge), SIM_EXCUSE_DRAIN);
	}
	if (outlasts_longer_lease(claim->host)) {
		sim_restart_at(&judge->unrenewed[host], now_of(judge), SIM_EXCUSE_SUSPENSION);
	}
	judge->is_truthful = judge->is_truthful && claim->service->seen != BLX_SERVICE_RUNNING;
	since_ns = sim_later_ns(since_ns, report_restart(judge, claim).at_ns);
	if (sim_is_late(judge, since_ns, trust_ns(claim->service))) {
		sim_fail(judge->cluster->world,
			"harm: %s answers on %s, but is not reported as ready within %llu ms: %s",
			claim->name, claim->host->name, (ull)(trust_ns(claim->service) / SIM_MS),
			claim->cause);
	}
	return is_brief ? SIM_EXCUSE_SHORT_LIMIT : SIM_JUDGED;
}

enum sim_excuse sim_harm_judge_report(struct sim_availability *judge, const struct sim_claim *claim)
{
	enum sim_excuse excuse = excuse_report(judge, claim);

	if (excuse != SIM_JUDGED) {
		return excuse;
	}
	if (claim->verdict == BLX_VERDICT_READY) {
		if (claim->host->manager.guard.doubts > 0) { /* it comes off a later lease */
			sim_restart_at(&judge->unrenewed[claim->host->number], now_of(judge),
				SIM_EXCUSE_SUSPENSION);
		}
		judge->instances[claim->host->number][claim->unit].ready_ns = now_of(judge);
		judge->counters[SIM_COUNT_KEPT]++;
		judge->counters[SIM_COUNT_KEPT_LIST] += claim->host->manager.has_broken_list;
	} else {
		excuse = judge_unready(judge, claim);
	}
	return sim_first_excuse(sim_first_excuse(excuse_in_force(judge, claim), excuse),
		sim_tally_excuse_of(&judge->tally, report_restart(judge, claim)));
}
