/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/workload_records.h"

#include "cluster/group/group.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/machine/shard/catalog.h"
#include "store/record/table/fields.h"
#include "workload/host/decide/agent.h"
#include "workload/host/run/shutdown.h"
#include "workload/leader/loop/hosts.h"

#include <blixard/workload.h>
#include <string.h>

static const char services_dir[] = ":services"; /* the NUL separates the components */

/* The caller frees the record's extra. */
static bool decode(int kind, const struct blx__item *item, void *ret_record)
{
	return item != NULL && blx__record_decode(blx__record_of(kind), blx__item_value(item),
				       item->value_len, ret_record, NULL) == 0;
}

static const struct blx__item *find(const struct blx__tree *tree, int kind, const char *name)
{
	const struct blx__record *of = blx__record_of(kind);
	struct blx__key key;

	return blx__key_child(of->what, of->dir, name, &key, NULL) == 0
		       ? blx__tree_get(tree, key.bytes, key.len)
		       : NULL;
}

/* ---- reasons --------------------------------------------------------------------- */

static int explain_migration(const struct blx__tree *tree, const char *id, const char *node,
	char ret_other[BLX_NAME_SIZE])
{
	struct blx__migration migration;

	if (decode(BLX_RECORD_MIGRATION, find(tree, BLX_RECORD_MIGRATION, id), &migration)) {
		memcpy(ret_other, strcmp(migration.from, node) == 0 ? migration.to : migration.from,
			BLX_NAME_SIZE);
		blx__free(migration.extra);
	}
	return BLX_WORKLOAD_BY_MIGRATION;
}

static int explain_start(const struct blx__tree *tree, const struct blx__service *service,
	struct blx__host_id host, char ret_other[BLX_NAME_SIZE])
{
	if (!blx__service_means(service, service->owner, host)) { /* can_accept is asked */
		memcpy(ret_other, service->owner, BLX_NAME_SIZE);
		return BLX_WORKLOAD_BY_MIGRATION;
	}
	if (service->seen != BLX_SERVICE_UNKNOWN) { /* this owner has reported an earlier run */
		return BLX_WORKLOAD_BY_RESTART;
	}
	if (service->migration[0] != '\0') {
		return explain_migration(tree, service->migration, host.name, ret_other);
	}
	memcpy(ret_other, service->start_from, BLX_NAME_SIZE);
	return service->start_reason;
}

static int explain_stop(const struct blx__tree *tree, const struct blx__service *service,
	struct blx__host_id host, char ret_other[BLX_NAME_SIZE])
{
	if (service->wanted != BLX_SERVICE_RUNNING) {
		return BLX_WORKLOAD_BY_REQUEST;
	}
	if (service->migration[0] != '\0') {
		return explain_migration(tree, service->migration, host.name, ret_other);
	}
	if (service->owner[0] == '\0' && service->restart > service->restarted &&
		service->reason == BLX_REASON_NONE) { /* with another stop timeout */
		return BLX_WORKLOAD_BY_RESTART;
	}
	return !blx__service_means(service, service->owner, host) ? BLX_WORKLOAD_BY_HAND_OVER
								  : BLX_WORKLOAD_BY_UNKNOWN;
}

int blx__workload_explain(
	void *group, const char *name, bool is_start, char ret_other[BLX_NAME_SIZE])
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__image *image = blx__catalog_pin(blx__group_info(group)->catalog);
	struct blx__host_id host = {blx__group_own_name(group), (int64_t)blx__group_own_id(group)};
	int reason = BLX_WORKLOAD_BY_UNKNOWN;

	ret_other[0] = '\0';
	if (service != NULL && image != NULL) {
		const struct blx__tree *tree = blx__image_tree(image);
		const struct blx__item *item = find(tree, BLX_RECORD_SERVICE, name);

		if (item == NULL) {
			reason = BLX_WORKLOAD_BY_REQUEST;
		} else if (decode(BLX_RECORD_SERVICE, item, service)) {
			reason = (is_start ? explain_start : explain_stop)(
				tree, service, host, ret_other);
			blx__free(service->extra);
		}
	}
	blx__image_unref(image);
	return reason;
}

/* ---- the majority ---------------------------------------------------------------- */

enum presence { ABSENT = 0, STAYS, HANDS_OVER };

struct census {
	enum presence presences[BLX__MEMBERS_MAX]; /* in the order of blx__group_members() */
	enum blx__majority majority;
};

static enum presence presence_of(struct blx__group *group, const struct blx__member *member)
{
	BLX__CLEANUP_FREE struct blx__host *host = NULL;
	uint64_t revision;

	if (!blx__peers_connected(blx__group_info(group)->peers, member->id)) {
		return ABSENT;
	}
	host = blx__malloc(sizeof *host);
	if (host == NULL || !blx__hosts_record(group, member->name, host, &revision)) {
		return STAYS;
	}
	blx__free(host->extra);
	return host->shutting_down ? HANDS_OVER : STAYS;
}

/* own: what this member does. */
static struct census take_census(struct blx__group *group, enum presence own)
{
	const struct blx__members *members = blx__group_members(group);
	unsigned voters = blx__members_voters(members);
	unsigned counts[HANDS_OVER + 1] = {0};
	struct census census = {0};

	for (unsigned i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		bool is_own = member->id == blx__group_own_id(group);
		enum presence presence = is_own ? own : presence_of(group, member);

		counts[presence] += member->role == BLX__VOTER;
		/* A handover does not wait for its own runs by their records. */
		census.presences[i] = is_own && own == HANDS_OVER ? ABSENT : presence;
	}
	census.majority = 2 * counts[STAYS] > voters     ? BLX__MAJORITY_STAYS
			  : 2 * counts[ABSENT] >= voters ? BLX__MAJORITY_LOST
			  : counts[STAYS] + 1 == voters  ? BLX__MAJORITY_RESTARTS
							 : BLX__MAJORITY_ENDS;
	return census;
}

/* Returns how long after its announcement a voter stays for the service. */
static uint64_t patience_ns(const struct blx__members *members, const struct census *census,
	const struct blx__service *service)
{
	const struct blx__member *member = blx__members_find_name(members, service->seen_node);
	enum presence presence =
		member != NULL ? census->presences[member - members->list] : ABSENT;
	bool has_ended =
		service->seen == BLX_SERVICE_STOPPED || service->seen == BLX_SERVICE_FAILED;
	struct blx__agent_wish wish;

	if (presence == ABSENT) {
		return 0;
	}
	blx__agent_wish_of(
		service, (struct blx__host_id){member->name, (int64_t)member->id}, &wish);
	if (!wish.here || !wish.is_workload || (!wish.owned && has_ended)) {
		return 0;
	}
	if (presence == STAYS &&
		(census->majority != BLX__MAJORITY_ENDS || !wish.may_rest || has_ended)) {
		return BLX__GRACE_NS;
	}
	/* The cluster does not take a workload in maintenance, so no record shows its end. */
	return BLX__GRACE_NS + (wish.is_suspended ? (uint64_t)wish.stop_ms * BLX__NS_PER_MS
						  : blx__shutdown_limit_ns(wish.stop_ms));
}

/* Returns the longest patience, or the first that exceeds enough_ns. */
static uint64_t longest_patience_ns(
	struct blx__group *group, const struct census *census, uint64_t enough_ns)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__image *image = blx__catalog_pin(blx__group_info(group)->catalog);
	struct blx__cursor cursor;
	const struct blx__item *item = NULL;
	uint64_t longest = 0;

	if (service != NULL && image != NULL) {
		item = blx__cursor_seek(&cursor, blx__image_tree(image),
			(const uint8_t *)services_dir, sizeof services_dir);
	}
	for (; longest <= enough_ns && blx__item_begins(item, services_dir, sizeof services_dir);
		item = blx__cursor_next(&cursor)) {
		if (decode(BLX_RECORD_SERVICE, item, service)) {
			uint64_t ns = patience_ns(blx__group_members(group), census, service);

			longest = ns > longest ? ns : longest;
			blx__free(service->extra);
		}
	}
	blx__image_unref(image);
	return longest;
}

bool blx__workloads_need_vote(struct blx__group *group, uint64_t waited_ns)
{
	struct census census = take_census(group, HANDS_OVER);

	return blx__group_is_voter(group) && census.majority != BLX__MAJORITY_STAYS &&
	       waited_ns < longest_patience_ns(group, &census, waited_ns);
}

enum blx__majority blx__workloads_majority(struct blx__group *group)
{
	return take_census(group, STAYS).majority;
}

uint64_t blx__workloads_patience_ns(struct blx__group *group)
{
	struct census census = take_census(group, STAYS);

	return longest_patience_ns(group, &census, UINT64_MAX);
}
