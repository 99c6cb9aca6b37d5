/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/workload_records.h"

#include "cluster/group/group.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/machine/shard/catalog.h"
#include "store/record/table/fields.h"
#include "workload/host/decide/agent.h"
#include "workload/host/run/shutdown.h"
#include "workload/leader/loop/hosts.h"

#include <blixard/workload.h>
#include <string.h>

/* How long the majority stays for a node that has not begun to hand over. */
#define GRACE_NS (3 * BLX__NS_PER_S)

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
	const char *node, char ret_other[BLX_NAME_SIZE])
{
	if (strcmp(service->owner, node) != 0) { /* can_accept is asked */
		memcpy(ret_other, service->owner, BLX_NAME_SIZE);
		return BLX_WORKLOAD_BY_MIGRATION;
	}
	if (service->seen != BLX_SERVICE_UNKNOWN) { /* this owner has reported an earlier run */
		return BLX_WORKLOAD_BY_RESTART;
	}
	if (service->migration[0] != '\0') {
		return explain_migration(tree, service->migration, node, ret_other);
	}
	memcpy(ret_other, service->start_from, BLX_NAME_SIZE);
	return service->start_reason;
}

static int explain_stop(const struct blx__tree *tree, const struct blx__service *service,
	const char *node, char ret_other[BLX_NAME_SIZE])
{
	if (service->wanted != BLX_SERVICE_RUNNING) {
		return BLX_WORKLOAD_BY_REQUEST;
	}
	if (service->migration[0] != '\0') {
		return explain_migration(tree, service->migration, node, ret_other);
	}
	if (service->owner[0] == '\0' && service->restart > service->restarted &&
		service->reason == BLX_REASON_NONE) { /* with another stop timeout */
		return BLX_WORKLOAD_BY_RESTART;
	}
	return strcmp(service->owner, node) != 0 ? BLX_WORKLOAD_BY_HAND_OVER
						 : BLX_WORKLOAD_BY_UNKNOWN;
}

int blx__workload_explain(
	void *group, const char *name, bool is_start, char ret_other[BLX_NAME_SIZE])
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__image *image = blx__catalog_pin(blx__group_info(group)->catalog);
	int reason = BLX_WORKLOAD_BY_UNKNOWN;

	ret_other[0] = '\0';
	if (service != NULL && image != NULL) {
		const struct blx__tree *tree = blx__image_tree(image);
		const struct blx__item *item = find(tree, BLX_RECORD_SERVICE, name);

		if (item == NULL) {
			reason = BLX_WORKLOAD_BY_REQUEST;
		} else if (decode(BLX_RECORD_SERVICE, item, service)) {
			reason = (is_start ? explain_start : explain_stop)(
				tree, service, blx__group_own_name(group), ret_other);
			blx__free(service->extra);
		}
	}
	blx__image_unref(image);
	return reason;
}

/* ---- the majority ---------------------------------------------------------------- */

/* What the other members do, in the order of blx__group_members(). */
enum presence { ABSENT = 0, STAYS, HANDS_OVER };

/* Returns whether the voters that stay are a majority. */
static bool find_presences(struct blx__group *group, enum presence ret_presences[BLX__MEMBERS_MAX])
{
	const struct blx__members *members = blx__group_members(group);
	BLX__CLEANUP_FREE struct blx__host *host = blx__malloc(sizeof *host);
	unsigned staying = 0;
	uint64_t revision;

	for (unsigned i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		bool is_present = member->id != blx__group_own_id(group) &&
				  blx__peers_connected(blx__group_info(group)->peers, member->id);

		ret_presences[i] = is_present ? STAYS : ABSENT;
		if (is_present && host != NULL &&
			blx__hosts_record(group, member->name, host, &revision)) {
			ret_presences[i] = host->shutting_down ? HANDS_OVER : STAYS;
			blx__free(host->extra);
		}
		staying += member->role == BLX__VOTER && ret_presences[i] == STAYS;
	}
	return 2 * staying > blx__members_voters(members);
}

/* Returns how long after its announcement this member stays for the service. */
static uint64_t patience_ns(const struct blx__members *members, const enum presence *presences,
	const struct blx__service *service)
{
	const struct blx__member *member = blx__members_find_name(members, service->seen_node);
	enum presence presence = member != NULL ? presences[member - members->list] : ABSENT;
	struct blx__agent_wish wish;

	blx__agent_wish_of(service, service->seen_node, &wish);
	if (presence == ABSENT || !wish.is_workload ||
		(!wish.owned &&
			(wish.seen == BLX_SERVICE_STOPPED || wish.seen == BLX_SERVICE_FAILED))) {
		return 0;
	}
	/* The cluster does not take a workload in maintenance, so no record shows its end. */
	return GRACE_NS + (presence == STAYS          ? 0
				  : wish.is_suspended ? (uint64_t)wish.stop_ms * BLX__NS_PER_MS
						      : blx__shutdown_limit_ns(wish.stop_ms));
}

bool blx__workloads_need_vote(struct blx__group *group, uint64_t waited_ns)
{
	enum presence presences[BLX__MEMBERS_MAX];
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	struct blx__image *image;
	struct blx__cursor cursor;
	const struct blx__item *item = NULL;
	bool is_needed = false;

	if (!blx__group_is_voter(group) || find_presences(group, presences)) {
		return false;
	}
	service = blx__malloc(sizeof *service);
	image = blx__catalog_pin(blx__group_info(group)->catalog);
	if (service != NULL && image != NULL) {
		item = blx__cursor_seek(&cursor, blx__image_tree(image),
			(const uint8_t *)services_dir, sizeof services_dir);
	}
	for (; !is_needed && blx__item_begins(item, services_dir, sizeof services_dir);
		item = blx__cursor_next(&cursor)) {
		if (decode(BLX_RECORD_SERVICE, item, service)) {
			is_needed = waited_ns <
				    patience_ns(blx__group_members(group), presences, service);
			blx__free(service->extra);
		}
	}
	blx__image_unref(image);
	return is_needed;
}
