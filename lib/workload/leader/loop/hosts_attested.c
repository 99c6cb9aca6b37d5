/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the groups that the attestations of the hosts must cover (decide/attested.h). */
#include "workload/leader/loop/hosts.h"

#include "cluster/group/group.h"
#include "cluster/group/leader_time.h"

/* The leader of a group may be cut off from this one, and still serve the members between them. */
static void add_witness(struct blx__hosts *hosts, const struct blx__host_kept *host,
	const struct blx__group_set *all)
{
	for (size_t i = 0; i < sizeof all->bits; i++) {
		uint8_t led = host->attester.last.led.bits[i] & all->bits[i];

		if ((led & ~hosts->needed.bits[i]) != 0 &&
			blx__group_reaches(hosts->group, host->member)) {
			hosts->needed.bits[i] |= led;
		}
	}
}

void blx__hosts_follow_groups(struct blx__hosts *hosts, const struct blx__service_groups *groups)
{
	uint64_t now = blx__leader_time_ns(hosts->group);

	if (hosts->term != blx__group_term(hosts->group)) {
		return; /* the list is that of an earlier term */
	}
	hosts->needed = groups->led;
	blx__group_set_add(&hosts->needed, BLX__SYSTEM_GROUP);
	for (unsigned i = 0; i < hosts->count; i++) {
		add_witness(hosts, &hosts->list[i], &groups->all);
	}
	for (unsigned i = 0; i < hosts->count; i++) {
		struct blx__host_kept *host = &hosts->list[i];
		struct blx__attester *attester = &host->attester;
		bool had_gap = attester->gap.since_ns != 0;
		bool counted = host->has_lasting_gap;

		if (!attester->has_attested) {
			continue;
		}
		blx__attestation_gap_follow(&attester->gap, &attester->last, &hosts->needed, now);
		host->has_lasting_gap = blx__attestation_gap_counts(&attester->gap, now);
		hosts->has_news = hosts->has_news || host->has_lasting_gap != counted ||
				  (had_gap && attester->gap.since_ns == 0);
	}
}
