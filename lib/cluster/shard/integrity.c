/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/integrity.h"

#include "cluster/group/compare.h"
#include "cluster/group/divergence.h"
#include "cluster/group/rollback.h"
#include "cluster/group/stats.h"
#include "cluster/shard/replica.h"
#include "core/base/metric.h"

/* Returns the member's replica of the group if raft runs there. NULL: it does not. */
static struct blx__group *running_group(const struct blx__integrity *integrity, unsigned number)
{
	struct blx__replica *replica = blx__shards_replica(integrity->shards, number);

	return replica != NULL && blx__group_info(replica->group)->raft_started &&
			       !blx__group_info(integrity->shards->system)->failed
		       ? replica->group
		       : NULL;
}

int blx__integrity_open(struct blx__integrity *integrity, const struct blx__shards *shards,
	const char *watermark_path)
{
	integrity->shards = shards;
	return blx__watermark_open(&integrity->watermark, shards->system, watermark_path);
}

void blx__integrity_finish(struct blx__integrity *integrity)
{
	blx__watermark_finish(&integrity->watermark);
}

void blx__integrity_begin(struct blx__integrity *integrity)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		struct blx__group *group = running_group(integrity, i);

		if (group != NULL) {
			blx__watermark_check(&integrity->watermark, group);
		}
	}
}

void blx__integrity_stop(struct blx__integrity *integrity)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		struct blx__group *group = running_group(integrity, i);

		if (group != NULL) {
			blx__watermark_note(&integrity->watermark, group);
		}
	}
}

bool blx__integrity_drain(struct blx__integrity *integrity)
{
	return blx__watermark_flush(&integrity->watermark);
}

void blx__integrity_tick(struct blx__integrity *integrity)
{
	uint64_t now = blx__group_now_ns(integrity->shards->system);
	struct blx__group *system = running_group(integrity, BLX__SYSTEM_GROUP);
	unsigned i;

	if (now < integrity->due_ns) {
		if (system != NULL) { /* new voters do not wait for the interval */
			blx__watermark_note_voters(&integrity->watermark, system);
			(void)blx__watermark_flush(&integrity->watermark);
		}
		return;
	}
	integrity->due_ns = now + blx__shards_timeout_ns(integrity->shards);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		struct blx__group *group = running_group(integrity, i);

		if (group != NULL) {
			blx__watermark_note(&integrity->watermark, group);
			blx__compare_tick(group);
		}
	}
	(void)blx__watermark_flush(&integrity->watermark);
}

void blx__integrity_on_link(struct blx__integrity *integrity, uint64_t id)
{
	unsigned i;

	blx__divergence_on_link(integrity->shards->system, id);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		struct blx__group *group = running_group(integrity, i);

		if (group != NULL) {
			blx__rollback_on_link(group, id);
			blx__compare_on_link(group, id);
		}
	}
}

static void add_peers(struct blx__group *system, struct blx__metrics *out)
{
	const struct blx__members *members = blx__group_members(system);
	unsigned i;

	blx__metric_begin(out, BLX__GAUGE, "peer_diverged",
		"1 if another member has stopped because its replica has diverged, by peer.");
	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->id != blx__group_own_id(system)) {
			blx__metric_value(out, BLX__LABELS("peer", member->name),
				blx__divergence_has_peer(system, member->id));
		}
	}
}

void blx__integrity_metrics(const struct blx__integrity *integrity, struct blx__metrics *out)
{
	uint64_t disputed = 0;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct blx__group *group = running_group(integrity, i);

		disputed += group != NULL && blx__compare_is_disputed(group);
	}
	blx__metric_counter(out, "replica_matches_total",
		blx__group_counters(integrity->shards->system)->matches,
		"Comparisons in which a replica of this member was equal to those of a majority.");
	blx__metric_gauge(out, "groups_disputed", disputed,
		"Groups that this member leads, whose voters differ without a majority.");
	add_peers(integrity->shards->system, out);
	blx__metric_gauge(out, "disk_went_back",
		blx__group_disk_stats(integrity->shards->system).went_back,
		"1 if this member has found that its disk went back in time.");
}
