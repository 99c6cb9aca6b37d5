/* SPDX-License-Identifier: Apache-2.0 */
/* The status of the region, and its metrics. <blixard/region.h> describes the fields. */
#include "cluster/region/regions.h"

#include "cluster/region/fence.h"
#include "cluster/shard/replica.h"
#include "store/kv/json.h"

void blx__regions_answer_json(struct blx__request *request, json_t *root)
{
	BLX__CLEANUP_FREE char *text = blx__json_text(root, JSON_COMPACT);

	json_decref(root);
	if (text == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "region: out of memory");
		return;
	}
	blx__request_finish(request,
		&(struct blx__response){.body = (const uint8_t *)text, .body_len = strlen(text)});
}

static const char *const roles[] = {"primary", "demoted", "follower"};

/* Returns whether the last call to the other cluster has failed. */
static bool is_failing(const struct blx__pull *pull, const struct blx__region *region)
{
	return pull->term != 0 && pull->generation == region->generation && pull->error.code != 0;
}

static bool is_in_conflict(const struct blx__pull *pull, const struct blx__region *region)
{
	return is_failing(pull, region) && pull->has_rival;
}

static const char *state_of(const struct blx__pull *pull, const struct blx__region *region)
{
	bool has_shards = blx__group_inside(pull->system->group).holdings->count > 0;

	if (is_in_conflict(pull, region)) {
		return "conflict";
	}
	if (region->role == BLX__REGION_PRIMARY) {
		return blx__machine_is_fencing(blx__group_machine(pull->system->group))
			       ? "fencing"
			       : "writable";
	}
	if (has_shards) {
		return "folding";
	}
	if (region->role == BLX__REGION_DEMOTED) {
		return "read-only";
	}
	if ((region->flags & (BLX__REGION_HELD | BLX__REGION_PAUSED)) != 0) {
		return (region->flags & BLX__REGION_HELD) != 0 ? "diverged" : "paused";
	}
	if ((region->flags & BLX__REGION_PROMOTING) != 0) {
		return "promoting";
	}
	if (!pull->has_answer || pull->error.code != 0 ||
		(region->flags & BLX__REGION_BOUND) == 0) {
		return "connecting";
	}
	return region->staging.run != 0 ||
			       !blx__region_id_equal(
				       region->position.cluster, region->claim.primary) ||
			       region->position.epoch != region->claim.epoch
		       ? "installing"
		       : "streaming";
}

/* These return -1 if the lag is unknown. */
static int64_t lag_revisions(const struct blx__pull *pull, const struct blx__region *region)
{
	if (region->role != BLX__REGION_FOLLOWER || pull->term == 0 || !pull->has_answer ||
		region->staging.to.cut != 0 ||
		!blx__region_id_equal(region->position.cluster, region->claim.primary)) {
		return -1;
	}
	return pull->revision > region->position.revision
		       ? (int64_t)(pull->revision - region->position.revision)
		       : 0;
}

static int64_t lag_ms(const struct blx__pull *pull, const struct blx__region *region)
{
	uint64_t now = blx__group_now_ns(pull->system->group);

	return region->role == BLX__REGION_FOLLOWER && pull->current_ns != 0 &&
			       (region->flags & BLX__REGION_HELD) == 0
		       ? (int64_t)((now - pull->current_ns) / BLX__NS_PER_MS)
		       : -1;
}

static json_t *number_or_null(int64_t number)
{
	return number >= 0 ? json_integer(number) : json_null();
}

/* Texts from outside may not be UTF-8. */
static json_t *text_or_null(const char *text)
{
	json_t *json = text[0] != '\0' ? json_string(text) : NULL;

	return json != NULL ? json : json_null();
}

static json_t *id_json(struct blx__region_id id)
{
	char text[BLX__CLUSTER_ID_TEXT];

	blx__cluster_id_text(id.bytes, text);
	return json_string(text);
}

static json_t *position_json(const struct blx__region_position *position)
{
	if (position->revision == 0) {
		return json_null();
	}
	return json_pack("{s:o, s:I, s:I, s:b}", "cluster", id_json(position->cluster), "epoch",
		(json_int_t)position->epoch, "revision", (json_int_t)position->revision, "cut",
		position->cut != 0);
}

static json_t *unfenced_json(const struct blx__replica *system)
{
	struct blx__group_set groups = blx__fence_open_groups(system);
	json_t *list = json_array();
	unsigned group;

	for (group = 0; group < BLX__GROUPS_MAX; group++) {
		if (blx__group_set_has(&groups, group) &&
			json_array_append_new(list, json_integer(group)) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

/* Returns what keeps the cluster from its next state, or an empty string. */
static const char *error_of(const struct blx__pull *pull, blx_error *why)
{
	const struct blx__region *region =
		blx__machine_region(blx__group_machine(pull->system->group));

	if (region->role != BLX__REGION_PRIMARY && !blx__fence_is_complete(pull->system)) {
		(void)blx__fence_explain(pull->system, why);
		return why->message;
	}
	return is_failing(pull, region) ? pull->error.message : "";
}

void blx__regions_answer_status(struct blx__regions *regions, struct blx__request *request)
{
	const struct blx__pull *pull = &regions->pull;
	const struct blx__group *group = pull->system->group;
	const struct blx__region *region = blx__machine_region(blx__group_machine(group));
	blx_error why = BLX_ERROR_INIT;

	blx__regions_answer_json(request,
		json_pack("{s:o, s:s, s:s, s:I, s:o, s:o, s:o, s:o, s:o, s:o, s:I, s:o, s:o}",
			"cluster",
			id_json(blx__region_id_of(blx__group_info(group)->identity->cluster_id)),
			"role", roles[region->role], "state", state_of(pull, region), "epoch",
			(json_int_t)region->claim.epoch, "primary", id_json(region->claim.primary),
			"source", text_or_null(region->addresses), "position",
			position_json(&region->position), "fork",
			position_json(&region->origin.fork), "lag_revisions",
			number_or_null(lag_revisions(pull, region)), "lag_ms",
			number_or_null(lag_ms(pull, region)), "bytes_per_s",
			(json_int_t)pull->bytes_per_s, "unfenced_groups",
			unfenced_json(pull->system), "error", text_or_null(error_of(pull, &why))));
}

void blx__regions_add_summary(const struct blx__regions *regions, json_t *status)
{
	const struct blx__region *region =
		blx__machine_region(blx__group_machine(regions->pull.system->group));

	if (region->generation != 0) {
		(void)json_object_set_new(status, "region",
			json_pack("{s:s, s:I}", "role", roles[region->role], "epoch",
				(json_int_t)region->claim.epoch));
	}
}

void blx__regions_metrics(struct blx__regions *regions, struct blx__metrics *out)
{
	const struct blx__pull *pull = &regions->pull;
	const struct blx__group *group = pull->system->group;
	const struct blx__region *region = blx__machine_region(blx__group_machine(group));
	bool leads = blx__group_is_leader(group);

	blx__metric_gauge(out, "region_is_primary", region->role == BLX__REGION_PRIMARY,
		"1 if the cluster takes writes; 0 if it is demoted or follows another.");
	blx__metric_gauge(out, "region_epoch", region->claim.epoch,
		"The highest epoch that the cluster knows. Each promotion raises it.");
	blx__metric_gauge(out, "region_diverged", (region->flags & BLX__REGION_HELD) != 0,
		"1 if a follower has stopped, because it has writes that its source lacks.");
	blx__metric_gauge(out, "region_conflict", is_in_conflict(pull, region),
		"1 if another cluster is the primary of the same epoch. Only on the leader.");
	blx__metric_gauge(out, "region_link_failing", is_failing(pull, region),
		"1 if the last call to the other cluster has failed. Only on the leader.");
	blx__metric_begin(out, BLX__GAUGE, "region_lag_revisions",
		"Revisions of the source that a follower lacks. Only on its leader.");
	if (leads && lag_revisions(pull, region) >= 0) {
		blx__metric_value(out, NULL, lag_revisions(pull, region));
	}
	blx__metric_begin(out, BLX__GAUGE, "region_lag_seconds",
		"Time since a follower was last known to be current. Only on its leader.");
	if (leads && lag_ms(pull, region) >= 0) {
		blx__metric_value(out, NULL, lag_ms(pull, region) * (int64_t)BLX__NS_PER_MS);
	}
	blx__metric_counter(out, "region_received_bytes_total", pull->bytes,
		"Bytes that this member has got from the source of its cluster.");
	blx__metric_counter(out, "region_sent_bytes_total", regions->feed.bytes,
		"Bytes that this member has sent to follower clusters.");
}
