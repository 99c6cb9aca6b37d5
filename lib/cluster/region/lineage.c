/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/lineage.h"

#include "cluster/group/own_write.h"
#include "cluster/group/version.h"
#include "cluster/shard/replica.h"
#include "store/kv/json.h"
#include "store/machine/region/region_base.h"
#include "store/machine/region/region_timeline.h"

#include <jansson.h>

/* ---- writing ---------------------------------------------------------------------- */

static void on_written(int code, void *data, uint64_t revisions)
{
	struct blx__lineage *lineage = data;

	lineage->is_writing = false;
	if (code == 0) {
		lineage->revisions = revisions;
	}
}

static void write_value(struct blx__lineage *lineage, struct blx__span key,
	const struct blx__buf *value, uint64_t revisions)
{
	struct blx__group *group = lineage->system->group;
	const struct blx__item *old =
		blx__tree_get(blx__group_inside(group).tree, key.data, key.len);
	struct blx__own_write_opts opts = {
		.here_only = true, .cb = on_written, .data = lineage, .number = revisions};
	struct blx__txn_line guard = {
		.kind = old != NULL ? BLX__TXN_IF_REVISION : BLX__TXN_IF_ABSENT,
		.key = key.data,
		.key_len = key.len,
		.revision = old != NULL ? old->mod_revision : 0};
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = key.data,
		.key_len = key.len,
		.value = value->data,
		.value_len = value->len};
	struct blx__txn txn;

	blx__txn_init(&txn);
	lineage->is_writing = blx__buf_ok(value) && blx__txn_add(&txn, &guard) == 0 &&
			      blx__txn_add(&txn, &put) == 0 &&
			      blx__own_write(group, &txn, &opts) == 0;
	blx__txn_finish(&txn);
}

static uint64_t shard_revisions(const struct blx__shards *shards)
{
	uint64_t sum = 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica = blx__shards_replica(shards, i);
		uint64_t here =
			replica != NULL ? blx__group_inside(replica->group).meta->revision : 0;

		sum += here > shards->reports[i].revision ? here : shards->reports[i].revision;
	}
	return sum;
}

void blx__lineage_tick(struct blx__lineage *lineage, bool has_fed)
{
	struct blx__group *group = lineage->system->group;
	struct blx__machine_inside inside = blx__group_inside(group);
	struct blx__buf value = {0};
	uint64_t revisions;

	if (lineage->is_writing || !blx__group_leads(lineage->system->group) ||
		!blx__machine_is_primary(blx__group_machine(group)) ||
		!(has_fed || blx__machine_has_pairs(blx__group_machine(group))) ||
		blx__group_version(group) < BLX__FORMAT_LINEAGE) {
		return;
	}
	revisions = inside.holdings->count > 0 ? shard_revisions(lineage->system->shards)
					       : lineage->revisions;
	if (!blx__timeline_exists(inside.tree)) {
		blx__timeline_extend(inside.tree,
			(struct blx__timeline_run){
				.stamp = blx__random_u64(blx__group_env(group)) | 1},
			&value);
		write_value(lineage,
			(struct blx__span){
				(const uint8_t *)BLX__TIMELINE_RUNS_KEY, BLX__TIMELINE_RUNS_LEN},
			&value, lineage->revisions);
	} else if (revisions != lineage->revisions) {
		blx__put_u64(&value, revisions);
		write_value(lineage,
			(struct blx__span){(const uint8_t *)BLX__TIMELINE_SHARDS_KEY,
				BLX__TIMELINE_SHARDS_LEN},
			&value, revisions);
	}
	blx__buf_finish(&value);
}

/* ---- reading ---------------------------------------------------------------------- */

/* The note of a recovery has no epoch, so the follower's counts if it has the old cluster's data.
 */
struct blx__region_origin blx__lineage_origin(
	const struct blx__machine *machine, const struct blx__region_position *position)
{
	struct blx__region_origin origin = blx__machine_region(machine)->origin;
	const struct blx__item *note = blx__tree_get(blx__machine_inside(machine).tree,
		(const uint8_t *)BLX__RECOVERY_NOTE_KEY, BLX__RECOVERY_NOTE_LEN);
	struct blx__region_id old;
	json_int_t revision;
	const char *id;
	json_t *root;

	if (origin.revision != 0 || note == NULL) {
		return origin;
	}
	root = blx__json_loadb((const char *)blx__item_value(note), note->value_len, 0);
	if (root != NULL &&
		json_unpack(root, "{s:s, s:I}", "from_cluster", &id, "from_revision", &revision) ==
			0 &&
		blx__cluster_id_parse(id, old.bytes) && revision >= 0 &&
		(uint64_t)revision < note->mod_revision &&
		note->mod_revision <= BLX__REGION_NUMBER_MAX) {
		origin = (struct blx__region_origin){.revision = note->mod_revision,
			.fork = {.cluster = old, .revision = (uint64_t)revision}};
		if (blx__region_id_equal(old, position->cluster)) {
			origin.fork.epoch = position->epoch;
		}
	}
	json_decref(root);
	return origin;
}

bool blx__lineage_has(const struct blx__machine *machine, const struct blx__feed_ask *ask)
{
	struct blx__machine_inside inside = blx__machine_inside(machine);
	struct blx__timeline_point point = {.stamp = ask->stamp,
		.revision =
			blx__region_system_revision(&ask->cursor.position, &ask->cursor.points)};

	return blx__timeline_has(inside.tree, inside.meta->revision, point);
}
