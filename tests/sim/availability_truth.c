/* SPDX-License-Identifier: Apache-2.0 */
/* The rule of truth. See availability.h. */
#include "availability.h"

#include "availability_vm.h"
#include "cluster/group/contact.h"
#include "cluster/member/impl.h"
#include "core/base/format.h"
#include "meddler.h"
#include "store/kv/path.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/health_check.h"
#include "store/record/service/unit_report.h"

#define LIST_NS (5 * SIM_S)

/* The time that an attestation adds to a report, in docs/design/services.md#further-times. */
#define ATTESTATION_NS (2 * SIM_S)

typedef unsigned long long ull;

/* The column "the report is right within". */
static uint64_t report_ns(
	const struct sim_times *times, const struct blx__service *service, enum sim_cause cause)
{
	switch (cause) {
	case SIM_CAUSE_HANG:
	case SIM_CAUSE_PORT:
		return sim_check_ns(service) + SIM_REPORT_NS;
	case SIM_CAUSE_SILENT:
		return times->degraded_ns + SIM_S + SIM_REPORT_NS;
	case SIM_CAUSE_DISK:
		return times->lease_ns + SIM_S + SIM_REPORT_NS;
	case SIM_CAUSE_CARRIER:
		return SIM_CARRIER_NS + SIM_REPORT_NS;
	default:
		return SIM_REPORT_NS;
	}
}

/* Without a check, a service is ready while its unit is active. */
static bool is_invisible(const struct sim_claim *claim, enum sim_cause cause)
{
	return sim_cause_as_seen(claim->service, cause) == SIM_CAUSE_HANG &&
	       !blx__check_has_probe(&claim->service->check) &&
	       claim->host->manager.list[claim->unit].has_process;
}

/* After a suspension, the guard may refuse the lease. Before cluster version 5 the host cannot
 * report that, so the leader notices only that the renewals have ended. */
static bool has_untold_lapse(const struct sim_claim *claim)
{
	struct sim_manager *manager = &claim->host->manager;
	const struct blx__tree *tree = blx__group_inside(claim->member->node->group).tree;

	return manager->guard.doubts > 0 &&
	       manager->guard.until_ns <= sim_manager_boot_ns(manager) &&
	       blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_FITNESS;
}

static uint64_t current_ms_of(const struct sim_member *member)
{
	return 4 * blx__group_timeout_ns(member->node->group) / SIM_MS;
}

/* Such a member says so, and reports nothing as ready. */
static bool is_outdated(const struct sim_claim *claim)
{
	return claim->has_outdated_group ||
	       blx__currency_is_outdated(blx__group_currency(claim->member->node->group));
}

/* The row "the quorum is lost". A majority with erratic members has no documented time. */
static enum sim_excuse judge_without_quorum(struct sim_availability *judge,
	const struct sim_claim *claim, const struct sim_quorum *quorum)
{
	struct sim_restart since = {.at_ns = quorum->possible_ns, .excuse = SIM_EXCUSE_NO_QUORUM};
	uint64_t bound_ns = current_ms_of(claim->member) * SIM_MS +
			    blx__group_timeout_ns(claim->member->node->group) + SIM_S;

	if (is_outdated(claim)) {
		return SIM_JUDGED;
	}
	judge->counters[SIM_COUNT_CLAIMS] += claim->verdict == BLX_VERDICT_READY;
	if (claim->verdict == BLX_VERDICT_READY && sim_is_late(judge, since.at_ns, bound_ns)) {
		sim_fail(judge->cluster->world,
			"truth: %s reports %s as ready, but the quorum is lost for more than %llu "
			"ms",
			claim->member->name, claim->name, (ull)(bound_ns / SIM_MS));
	}
	return sim_tally_excuse_of(&judge->tally, since);
}

/* The time counts from since, but not before from_ns. */
static enum sim_excuse judge_ready(struct sim_availability *judge, const struct sim_claim *claim,
	struct sim_restart since, uint64_t from_ns)
{
	const struct sim_member *member = claim->member;
	struct sim_instance *instance = &judge->instances[claim->host->number][claim->unit];
	enum sim_cause cause = sim_cause_of(judge, claim->host, claim->unit);
	uint64_t bound_ns = report_ns(&judge->times, claim->service, cause);
	enum sim_excuse excuse;

	if (is_outdated(claim)) {
		return SIM_JUDGED;
	}
	judge->counters[SIM_COUNT_CLAIMS]++;
	sim_restart_merge(&since, judge->conditions.hosts[member->number].member.since);
	excuse = sim_tally_excuse_of(&judge->tally, since);
	if (is_invisible(claim, cause) && instance->answering_ns == 0) {
		instance->answered_ns = judge->cluster->world->now_ns;
		return SIM_EXCUSE_NO_CHECK;
	}
	if (instance->answered_ns == judge->cluster->world->now_ns) {
		return excuse;
	}
	if (member == judge->conditions.leader) {
		instance->is_misreported = true;
		judge->is_truthful = false;
	}
	if (cause == SIM_CAUSE_EXIT && has_untold_lapse(claim)) {
		bound_ns += judge->times.lease_ns + SIM_S;
		excuse = sim_first_excuse(excuse, SIM_EXCUSE_OLD_VERSION);
	}
	if (!judge->conditions.hosts[member->number].has_sound_member ||
		judge->stale_ns[member->number] > instance->answered_ns) {
		bound_ns += current_ms_of(member) * SIM_MS;
	}
	since.at_ns = sim_later_ns(sim_later_ns(since.at_ns, from_ns),
		judge->conditions.hosts[claim->host->number].blind_ns);
	if (sim_is_late(judge, sim_later_ns(since.at_ns, instance->answered_ns), bound_ns)) {
		sim_fail(judge->cluster->world,
			"truth: %s reports %s as ready on %s, but clients have got no answer for "
			"more than %llu ms, because of %s",
			member->name, claim->name, claim->host->name, (ull)(bound_ns / SIM_MS),
			sim_cause_name(cause));
	}
	return excuse;
}

static enum sim_excuse excuse_cause(const struct sim_claim *claim)
{
	if (claim->service->withdrawn || claim->service->wanted != BLX_SERVICE_RUNNING) {
		return SIM_EXCUSE_NOT_WANTED;
	}
	return claim->service->migration[0] != '\0' ? SIM_EXCUSE_MIGRATION : SIM_JUDGED;
}

/* A download that has not failed is no fault, and each here ends before the host calls it slow. */
static bool is_fault(const struct sim_claim *claim, enum sim_cause cause)
{
	return cause != SIM_CAUSE_EXIT &&
	       (cause != SIM_CAUSE_PROGRAM ||
		       !sim_programs_are_on_their_way(&claim->host->manager.list[claim->unit]));
}

/* Pending says that no fault is known. A new run may take its grace to show one. */
static enum sim_excuse judge_cause(
	struct sim_availability *judge, const struct sim_claim *claim, struct sim_restart since)
{
	struct sim_instance *instance = &judge->instances[claim->host->number][claim->unit];
	enum sim_cause cause = sim_cause_of(judge, claim->host, claim->unit);
	const struct blx__service *service = claim->service;
	struct blx__check check = service->check;
	uint64_t bound_ns = report_ns(&judge->times, service, cause) + sim_move_ns(service);
	uint64_t since_ns = sim_later_ns(since.at_ns, instance->answered_ns);
	bool has_fault = is_fault(claim, cause) && instance->answering_ns == 0;
	enum sim_excuse excuse = has_fault ? excuse_cause(claim) : SIM_JUDGED;

	sim_restart_at(&since, judge->stale_ns[claim->member->number], SIM_EXCUSE_REPLICA_LAGS);
	since_ns = sim_later_ns(sim_later_ns(since_ns, since.at_ns),
		judge->conditions.hosts[claim->host->number].blind_ns);
	blx__check_fill_defaults(&check);
	bound_ns += blx__check_has_probe(&check) ? (uint64_t)check.grace * SIM_MS : 0;
	judge->counters[SIM_COUNT_CORRECTED] += instance->is_misreported;
	instance->is_misreported = false;
	if (!has_fault || excuse != SIM_JUDGED) {
		instance->pending_ns = 0;
	} else if (claim->cause[0] != '\0' && (claim->verdict == BLX_VERDICT_DOWN ||
						      claim->verdict == BLX_VERDICT_UNCONFIRMED)) {
		judge->counters[SIM_COUNT_CAUSES]++;
		instance->pending_ns = 0;
	} else if (instance->pending_ns == 0) {
		instance->pending_ns = judge->cluster->world->now_ns;
	} else if (sim_is_late(judge,
			   sim_later_ns(sim_later_ns(since_ns, instance->pending_ns),
				   instance->settled_ns),
			   bound_ns)) {
		sim_fail(judge->cluster->world,
			"truth: %s does not answer on %s because of %s, but no fault is reported "
			"within %llu ms: %s",
			claim->name, claim->host->name, sim_cause_name(cause),
			(ull)(bound_ns / SIM_MS), claim->cause);
	}
	return sim_first_excuse(excuse, sim_tally_excuse_of(&judge->tally, since));
}

/* Group 0 alone tells of a host that is lost. All else needs the group of the service. */
static struct sim_restart restart_of(
	const struct sim_availability *judge, const struct sim_claim *claim)
{
	unsigned host = claim->host->number;
	enum sim_condition condition = judge->conditions.hosts[host].is;
	struct sim_restart since = judge->conditions.since;

	sim_restart_merge(&since, judge->conditions.hosts[host].sight.since);
	if (condition != SIM_HOST_SILENT && condition != SIM_HOST_DISKLESS) {
		sim_restart_merge(&since, judge->instances[host][claim->unit].unheard);
	}
	return since;
}

/* A bad link to the leader of the service's group does not hold the time of a claim of readiness,
 * because the host's attestation takes another way. No attestation is needed for a group that has
 * just gone out of reach, until the reader's replica is outdated. */
static enum sim_excuse judge_attested(struct sim_availability *judge, const struct sim_claim *claim,
	const struct sim_quorum *quorum, struct sim_restart held)
{
	unsigned host = claim->host->number;
	struct sim_restart since = judge->conditions.since;
	uint64_t told_ns;

	sim_restart_merge(&since, judge->conditions.hosts[host].sight.since);
	sim_restart_merge(&since, quorum->since);
	told_ns = sim_later_ns(sim_later_ns(since.at_ns, judge->conditions.hosts[host].blind_ns),
			  judge->instances[host][claim->unit].answered_ns) +
		  ATTESTATION_NS + current_ms_of(claim->member) * SIM_MS;
	return judge_ready(judge, claim, since, told_ns < held.at_ns ? told_ns : held.at_ns);
}

enum sim_excuse sim_truth_judge(struct sim_availability *judge, const struct sim_claim *claim)
{
	const struct sim_quorum *quorum;
	struct sim_restart since;

	if (claim->host == NULL) {
		if (claim->verdict == BLX_VERDICT_READY) {
			sim_fail(judge->cluster->world, "truth: %s reports %s as ready on no host",
				claim->member->name, claim->name);
		}
		return SIM_JUDGED;
	}
	if (judge->conditions.leader == NULL) {
		return judge_without_quorum(judge, claim, &judge->conditions.groups[0]);
	}
	quorum = sim_shard_examine(&judge->conditions, claim->name, NULL).quorum;
	if (quorum != NULL && quorum->leader == NULL) {
		return judge_without_quorum(judge, claim, quorum);
	}
	since = restart_of(judge, claim);
	if (claim->verdict == BLX_VERDICT_READY) {
		return quorum != NULL && since.excuse == SIM_EXCUSE_BAD_LINK &&
				       !judge->cluster->plan->upgrade
			       ? judge_attested(judge, claim, quorum, since)
			       : judge_ready(judge, claim, since, 0);
	}
	/* The host may not know yet that it has the service. */
	if (quorum != NULL && judge->conditions.hosts[claim->host->number].has_sound_member) {
		sim_restart_at(&since, quorum->lagged_ns[claim->host->number],
			SIM_EXCUSE_HOST_LAGS_IN_GROUP);
	}
	return claim->member == judge->conditions.leader ? judge_cause(judge, claim, since)
							 : SIM_JUDGED;
}

/* ---- lists ---------------------------------------------------------------------- */

/* The doctor's finding is this field of the host's report. */
static bool reports_list(const struct sim_member *leader, const char *node)
{
	static struct blx__unit_report report;
	struct blx__image *image = sim_catalog_pin(leader);
	const struct blx__item *item = NULL;
	struct blx__key key;
	bool reports;

	if (blx__key_child("a report", BLX__UNITS_DIR, node, &key, NULL) == 0) {
		item = blx__tree_get(blx__image_tree(image), key.bytes, key.len);
	}
	reports = item != NULL &&
		  blx__record_decode(&blx__unit_report_record, blx__item_value(item),
			  item->value_len, &report, NULL) == 0 &&
		  report.list_fault[0] != '\0';
	blx__image_unref(image);
	return reports;
}

void sim_truth_judge_lists(struct sim_availability *judge)
{
	struct sim_cluster *cluster = judge->cluster;

	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *host = &cluster->members[i];

		if (!host->manager.has_broken_list ||
			judge->conditions.hosts[i].is != SIM_HOST_SOUND) {
			judge->good_list_ns[i] = cluster->world->now_ns;
		} else if (reports_list(judge->conditions.leader, host->name)) {
			judge->counters[SIM_COUNT_MISTAKES]++;
		} else if (sim_is_late(judge,
				   sim_later_ns(judge->good_list_ns[i],
					   sim_conditions_since(&judge->conditions, i).at_ns),
				   LIST_NS)) {
			sim_fail(cluster->world,
				"truth: the list of %s has a mistake, which is not reported",
				host->name);
		} else {
			judge->is_truthful = false;
		}
	}
}
