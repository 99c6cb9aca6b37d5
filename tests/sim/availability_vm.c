/* SPDX-License-Identifier: Apache-2.0 */
#include "availability_vm.h"

#include "meddler.h"
#include "store/record/service/verdict.h"
#include "store/record/service/waiver.h"
#include "vms.h"

typedef unsigned long long ull;

/* ---- the hosts ------------------------------------------------------------------ */

/* NULL: the run has no VMs. */
static const struct sim_site *site_of(const struct sim_member *host, unsigned unit)
{
	const struct sim_vms *vms = host->cluster->vms;

	return vms != NULL ? &vms->list[unit].sites[host->number] : NULL;
}

bool sim_vm_lacks_files(const struct sim_member *host, unsigned unit)
{
	const struct sim_site *site = site_of(host, unit);
	const struct sim_vm_records *records;

	if (site == NULL) {
		return false;
	}
	records = &site->vm->records;
	return site->hash == 0 || (records->hash != 0 && site->hash != records->hash) ||
	       (records->home != 0 && !site->has_disk);
}

bool sim_vm_may_live_on(const struct sim_member *host, unsigned unit)
{
	const struct sim_site *site = site_of(host, unit);

	return site == NULL ||
	       (sim_vm_has_capacity_on(site->vm, host->name[0]) && !sim_site_is_unfit(site));
}

struct sim_restart sim_vm_last_fault(const struct sim_cluster *cluster, unsigned unit)
{
	return (struct sim_restart){
		.at_ns = cluster->vms != NULL ? cluster->vms->list[unit].fault_ns : 0,
		.excuse = SIM_EXCUSE_VM_FAULT};
}

/* ---- truth ---------------------------------------------------------------------- */

/* The status gives a VM the verdict of its service. But the VM's record has a verdict of its own,
 * which shows no migration (blixard/service.h). */
static void judge_record(struct sim_availability *judge, const struct sim_claim *of_service)
{
	static struct blx__vm record;
	static struct blx__host node;
	struct sim_vm *vm = &judge->cluster->vms->list[of_service->unit];
	struct sim_claim claim = *of_service;

	if (claim.service->migration[0] != '\0' || claim.service->epoch > vm->token) {
		vm->migrating_ns = judge->cluster->world->now_ns;
	}
	vm->token = claim.service->epoch > vm->token ? claim.service->epoch : vm->token;
	if (sim_record_read(claim.member, BLX_RECORD_VM, claim.name, &record) == 0 ||
		record.state != BLX_VM_RUNNING) {
		return;
	}
	claim.host = sim_host_named(judge->cluster, record.host_node);
	if (sim_record_read(claim.member, BLX_RECORD_HOST, record.host_node, &node) == 0) {
		return; /* client/kit/verdict.c and ops/base/verdicts.h call it Unconfirmed */
	}
	claim.node = claim.host != NULL ? &node : NULL;
	claim.verdict = blx__verdict_of(
		blx__verdict_decide(blx__vm_facts_of(&record), blx__node_facts_of(claim.node), 0));
	if (claim.verdict != BLX_VERDICT_READY ||
		(of_service->verdict == BLX_VERDICT_READY && of_service->host == claim.host)) {
		return;
	}
	/* The leader of the VM's group writes that record after the service's. */
	if (claim.host != NULL) {
		sim_restart_merge(&judge->instances[claim.host->number][claim.unit].unheard,
			sim_shard_examine(&judge->conditions, claim.name, NULL).steps);
	}
	if (sim_shards_lag(&judge->conditions, claim.member)) {
		judge->stale_ns[claim.member->number] = judge->cluster->world->now_ns;
	}
	sim_tally_book(&judge->tally, claim.name, SIM_RULE_TRUTH,
		vm->migrating_ns != 0 && !sim_is_late(judge, vm->migrating_ns, SIM_REPORT_NS)
			? SIM_EXCUSE_MIGRATION
			: sim_truth_judge(judge, &claim));
}

/* ---- no harm -------------------------------------------------------------------- */

static bool has_paused_guest(const struct sim_site *site)
{
	enum sim_process_state state = site->process.state;

	return (state == SIM_PROCESS_RECEIVED || state == SIM_PROCESS_SWITCHING ||
		       state == SIM_PROCESS_SENT) &&
	       site->process.version == site->vm->version;
}

/* A live migration pauses the guest for three writes, and the stop of the unit at the source. */
static void judge_pause(struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct sim_cluster *cluster = judge->cluster;
	const struct sim_vm *vm = &cluster->vms->list[claim->unit];
	uint64_t bound_ns = 3 * SIM_REPORT_NS + sim_move_ns(claim->service);
	struct sim_restart since = sim_vm_last_fault(cluster, claim->unit);
	const struct sim_member *owner =
		sim_host_named(judge->cluster, blx__service_host(claim->service));
	const struct sim_member *host = NULL;
	enum sim_excuse excuse = SIM_JUDGED;

	for (unsigned i = 0; vm->running == NULL && i < cluster->count; i++) {
		bool has_guest = has_paused_guest(&vm->sites[i]);

		if (has_guest || &cluster->members[i] == owner) {
			struct sim_restart *steps = &judge->instances[i][claim->unit].unreported;

			sim_restart_merge(steps, sim_shard_examine(&judge->conditions, claim->name,
							 &cluster->members[i])
							 .steps);
			sim_restart_merge(&since, *steps);
			sim_restart_merge(&since, sim_conditions_since(&judge->conditions, i));
			excuse = sim_first_excuse(excuse, judge->conditions.hosts[i].excuse);
		}
		host = has_guest ? &cluster->members[i] : host;
	}
	if (host == NULL) {
		return;
	}
	if (blx__service_is_suspended(claim->service)) {
		excuse = SIM_EXCUSE_MAINTENANCE;
	}
	sim_tally_book(&judge->tally, claim->name, SIM_RULE_HARM,
		sim_first_excuse(excuse, sim_tally_excuse_of(&judge->tally, since)));
	if (excuse == SIM_JUDGED &&
		sim_is_late(judge, sim_later_ns(since.at_ns, vm->ended_ns), bound_ns)) {
		sim_fail(cluster->world,
			"harm: the guest of %s is paused on %s for more than %llu ms: %s",
			claim->name, host->name, (ull)(bound_ns / SIM_MS), claim->cause);
	}
}

void sim_vm_judge(struct sim_availability *judge, const struct sim_claim *claim)
{
	if (claim->service->vm) {
		judge_record(judge, claim);
		judge_pause(judge, claim);
	}
}
