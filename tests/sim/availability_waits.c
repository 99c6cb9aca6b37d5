/* SPDX-License-Identifier: Apache-2.0 */
/* For the rule of recovery: the hosts that fit a service, and why it may wait. See availability.h.
 */
#include "availability.h"

#include "availability_vm.h"
#include "cluster/member/impl.h"
#include "datasets.h"
#include "scenarios.h"
#include "meddler.h"
#include "store/record/service/health_check.h"
#include "store/record/service/host_id.h"
#include "store/record/service/ready.h"
#include "store/record/service/on_node.h"
#include "store/record/service/verdict.h"
#include "store/record/service/waiver.h"

#include <string.h>

/* A host reports a download as Slow after this time: docs/design/programs.md. */
#define SLOW_FETCH_NS (20 * SIM_S)

/* ---- hosts that fit ------------------------------------------------------------- */

bool sim_host_doubts_lease(const struct sim_availability *judge, unsigned host)
{
	struct sim_manager *manager = &judge->cluster->members[host].manager;

	return manager->guard.doubts > 0 && manager->guard.until_ns <= sim_manager_boot_ns(manager);
}

void sim_waits_poll(struct sim_availability *judge)
{
	static struct blx__host node;

	judge->takes_work = 0;
	judge->is_gray = 0;
	judge->unsound_node = SIM_JUDGED;
	for (unsigned i = 0; i < judge->cluster->count; i++) {
		const struct sim_member *host = &judge->cluster->members[i];
		const struct sim_host_condition *condition = &judge->conditions.hosts[i];
		enum sim_excuse excuse = sim_first_excuse(
			condition->excuse, sim_tally_excuse_of(&judge->tally, condition->since));

		if (!sim_availability_read(judge, BLX_RECORD_HOST, host->name, &node)) {
			continue;
		}
		if (excuse == SIM_JUDGED && sim_host_doubts_lease(judge, i)) {
			excuse = SIM_EXCUSE_SUSPENSION;
		}
		if (excuse != SIM_JUDGED) {
			judge->unsound_node = excuse;
			judge->is_gray |=
				(unsigned)(condition->changed_to == SIM_HOST_SOUND &&
					   condition->changed.at_ns <= judge->tally.closed_ns &&
					   !sim_host_doubts_lease(judge, i))
				<< i;
		} else if ((uint64_t)node.member == host->node->identity.id && !node.draining &&
			   !node.evicted && !node.maintenance) {
			judge->takes_work |= 1U << i;
		}
	}
}

bool sim_host_fits(const struct sim_availability *judge, struct sim_member *host, unsigned unit)
{
	uint64_t unfit_ns = judge->instances[host->number][unit].unfit_ns;
	/* A carrier that has just returned may flap. */
	bool is_doubted = judge->addresses[unit][0] != '\0' && unfit_ns != 0 &&
			  !sim_is_late(judge, unfit_ns, SIM_CARRIER_NS);

	return !is_doubted && (judge->takes_work >> host->number & 1) != 0 &&
	       sim_vm_may_live_on(host, unit) && sim_host_suits(judge, host, unit) &&
	       sim_cause_of(judge, host, unit) == SIM_CAUSE_EXIT;
}

unsigned sim_fitting_hosts(const struct sim_availability *judge, unsigned unit)
{
	unsigned hosts = 0;

	for (unsigned i = 0; i < judge->cluster->count; i++) {
		hosts |= (unsigned)sim_host_fits(judge, &judge->cluster->members[i], unit) << i;
	}
	return hosts;
}

/* ---- waits ---------------------------------------------------------------------- */

enum sim_cause sim_cause_as_seen(const struct blx__service *service, enum sim_cause cause)
{
	bool hides_port = service->check.command_count > 0 ||
			  (service->ports_count == 0 && !blx__check_has_probe(&service->check));

	return cause == SIM_CAUSE_PORT && hides_port ? SIM_CAUSE_HANG : cause;
}

/* A service may wait for a host that no longer owns it. A new member may have taken its name, and
 * cannot write the node's record until that wait is over. */
enum sim_cause sim_cause_of_claim(
	const struct sim_availability *judge, const struct sim_claim *claim)
{
	const char *name = blx__service_host(claim->service);
	struct sim_member *host = sim_host_named(judge->cluster, name);
	bool is_named = name[0] != '\0' && !blx__host_is_former(name);

	if (claim->node == NULL ? is_named
				: (uint64_t)claim->node->member !=
					  blx__group_member_id(claim->member->node->group, name)) {
		return SIM_CAUSE_SILENT;
	}
	/* blx_host_failover() waits for the fence, also if the host is alive. */
	if (claim->node != NULL && claim->node->evicted) {
		return SIM_CAUSE_SILENT;
	}
	return host != NULL ? sim_cause_of(judge, host, claim->unit) : SIM_CAUSE_EXIT;
}

/* A dependency is ready if clients are told so. Its own record may say Running long after its node
 * has failed. The other rules judge whether that verdict is true, and whether it recovers. */
static bool awaits_dependency(const struct sim_availability *judge, const struct sim_claim *claim)
{
	static struct blx__service first;
	static struct blx__host node;
	const struct blx__service *service = claim->service;

	return service->after_count > 0 &&
	       (!sim_availability_read(judge, BLX_RECORD_SERVICE, service->after[0], &first) ||
		       !blx__service_is_ready(&first) ||
		       !sim_availability_read(judge, BLX_RECORD_HOST, first.owner, &node) ||
		       blx__service_verdict(&first, &node, 0, NULL) != BLX_VERDICT_READY);
}

/* Two groups can each accept a service with one floating address. One of them must get it, and the
 * other must be refused a place. */
static bool awaits_address(const struct sim_availability *judge, const struct sim_claim *claim)
{
	static struct blx__service holder;
	const struct blx__service *service = claim->service;

	if (!judge->cluster->plan->has_sharded_services || service->address[0] == '\0' ||
		service->reason != BLX_REASON_NO_PLACE || !blx__service_has_ended(service)) {
		return false;
	}
	for (unsigned i = 0; i < SIM_UNITS; i++) {
		if (i != claim->unit && judge->has_record[i] &&
			strcmp(judge->addresses[i], service->address) == 0 &&
			sim_availability_read(
				judge, BLX_RECORD_SERVICE, judge->partners[i].name, &holder) &&
			!blx__service_has_ended(&holder)) {
			return true;
		}
	}
	return false;
}

bool sim_service_flees(const struct sim_availability *judge, unsigned unit)
{
	const struct sim_gap *gap = &judge->gaps[unit];

	return gap->since_ns != 0 && (gap->causes >> SIM_CAUSE_CARRIER & 1) != 0;
}

/* A host prepares and reports a service from its own replica of that service's group. */
static enum sim_excuse excuse_first_start(
	const struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct sim_conditions *conditions = &judge->conditions;
	const struct sim_quorum *quorum = sim_shard_examine(conditions, claim->name, NULL).quorum;

	if (judge->unsound_node != SIM_JUDGED) {
		return SIM_EXCUSE_GATE;
	}
	for (unsigned i = 0; quorum != NULL && i < judge->cluster->count; i++) {
		if (sim_cluster_has(judge->cluster, &judge->cluster->members[i]) &&
			quorum->lagged_ns[i] == conditions->updated_ns) {
			return SIM_EXCUSE_HOST_LAGS_IN_GROUP;
		}
	}
	return SIM_JUDGED;
}

/* After a command, a service that is new or has stopped waits for the download of a better host. */
static bool awaits_download(const struct sim_availability *judge, const struct sim_claim *claim)
{
	bool is_fetched = false;

	for (unsigned i = 0; i < judge->cluster->count; i++) {
		is_fetched |=
			(judge->takes_work >> i & 1) != 0 &&
			sim_programs_lack(&judge->cluster->members[i].manager.list[claim->unit]);
	}
	return is_fetched && claim->service->reason == BLX_REASON_PROGRAM_PENDING &&
	       (claim->service->epoch == 0 || claim->service->seen == BLX_SERVICE_STOPPED) &&
	       judge->cluster->world->now_ns - judge->disturbed[claim->unit].at_ns < SLOW_FETCH_NS;
}

enum sim_excuse sim_excuse_placement(
	const struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct blx__service *service = claim->service;
	enum sim_cause cause = sim_cause_of_claim(judge, claim);

	if (sim_awaits_old_cluster(claim->member, service->shared)) {
		return SIM_EXCUSE_RESTORED;
	}
	if (service->waiver == BLX_WAIVER_UNTRACED) {
		return SIM_EXCUSE_STAY;
	}
	if (blx__service_is_suspended(service)) {
		return SIM_EXCUSE_MAINTENANCE;
	}
	if (blx__waiver_awaits_host(service) &&
		(cause == SIM_CAUSE_SILENT || cause == SIM_CAUSE_DISK)) {
		return SIM_EXCUSE_STAY;
	}
	if (sim_data_may_wait(&judge->cluster->copies, claim->unit)) {
		return SIM_EXCUSE_DATA;
	}
	if (service->migration[0] != '\0' && !sim_service_flees(judge, claim->unit)) {
		return SIM_EXCUSE_MIGRATION;
	}
	if (awaits_download(judge, claim)) {
		return SIM_EXCUSE_COMMAND;
	}
	return service->reason == BLX_REASON_GATE_PENDING ? excuse_first_start(judge, claim)
							  : SIM_JUDGED;
}

enum sim_excuse sim_excuse_wait(const struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct blx__service *service = claim->service;

	if (service->wanted != BLX_SERVICE_RUNNING) {
		return SIM_EXCUSE_NOT_WANTED;
	}
	if (sim_cause_as_seen(service, sim_cause_of_claim(judge, claim)) == SIM_CAUSE_HANG &&
		(service->failures_max == 0 || !blx__check_has_probe(&service->check))) {
		return SIM_EXCUSE_NO_CHECK;
	}
	return awaits_dependency(judge, claim) || awaits_address(judge, claim)
		       ? SIM_EXCUSE_DEPENDENCY
		       : sim_excuse_placement(judge, claim);
}
