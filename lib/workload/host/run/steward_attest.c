/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers the evidence for this host's attestation (service/attestation.h). */
#include "workload/host/run/steward.h"

#include "cluster/group/contact.h"
#include "cluster/group/group.h"
#include "cluster/shard/replica.h"
#include "workload/host/run/agent_evidence.h"

struct blx__service_groups blx__steward_groups(const struct blx__steward *steward)
{
	const struct blx__shards *shards = blx__replica_of(steward->group)->shards;
	struct blx__service_groups groups = {.all = {{0}}};

	for (unsigned i = 1; shards->map != NULL && i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(shards->map, i) &&
			blx__shard_map_has_services(shards->map, i)) {
			blx__group_set_add(&groups.all, i);
			if (shards->reports[i].leader != 0) {
				blx__group_set_add(&groups.led, i);
			}
		}
	}
	return groups;
}

/* A confirmed replica has all reports of earlier runs, and the agent knows those of this run. So
 * the reports hold without a leader, until one is due. The host lease shows that the replica of
 * group 0 is recent. */
static struct blx__group_set current_groups(
	const struct blx__steward *steward, const struct blx__service_groups *groups)
{
	const struct blx__shards *shards = blx__replica_of(steward->group)->shards;
	struct blx__group_set current = {{0}};

	blx__group_set_add(&current, BLX__SYSTEM_GROUP);
	for (unsigned i = 1; shards->map != NULL && i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica =
			blx__group_set_has(&groups->all, i) ? blx__shards_replica(shards, i) : NULL;

		if (replica != NULL && shards->catalog.sources[i].is_confirmed &&
			!(blx__group_set_has(&groups->led, i) &&
				blx__currency_is_behind(blx__group_currency(replica->group)))) {
			blx__group_set_add(&current, i);
		}
	}
	return current;
}

static void add_reports(struct blx__steward *steward, struct blx__evidence *evidence, uint64_t now)
{
	struct blx__catalog *catalog = blx__group_info(steward->group)->catalog;
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, &steward->agent) {
		enum blx__report_state state = blx__agent_report_state(entry, now);
		unsigned group;

		if (state == BLX__REPORT_HOLDS) {
			continue;
		}
		group = blx__catalog_slot(catalog, entry->service).group;
		blx__group_set_add(state == BLX__REPORT_OPEN ? &evidence->open : &evidence->overdue,
			group != BLX__CATALOG_NOWHERE ? group : BLX__SYSTEM_GROUP);
	}
}

/* A process that has just started attests nothing until it knows something. Its predecessor's
 * attestation then lasts through a restart, but not through a series of crashes. */
void blx__steward_attest(struct blx__steward *steward, const struct blx__lease_facts *facts)
{
	struct blx__steward_status *status = &steward->status;
	struct blx__service_groups groups = blx__steward_groups(steward);
	uint64_t now = blx__group_now_ns(steward->group);
	struct blx__evidence evidence = {.has_lease = blx__agent_is_licensed(&steward->agent),
		.is_watching = !facts->has_lapsed && blx__agent_is_watching(&steward->agent, now),
		.current = current_groups(steward, &groups)};

	add_reports(steward, &evidence, now);
	blx__attestation_update(&status->attestation, &evidence);
	status->attestation.led = groups.led;
	status->has_evidence =
		status->has_evidence ||
		blx__group_set_has(&status->attestation.covered, BLX__SYSTEM_GROUP) ||
		blx__group_set_has(&evidence.overdue, BLX__SYSTEM_GROUP);
}
