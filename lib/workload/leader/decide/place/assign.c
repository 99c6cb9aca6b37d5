/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/assign.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/format.h"
#include "core/base/time.h"
#include "workload/leader/decide/place/data.h"
#include "workload/leader/decide/place/moved_from.h"
#include "placement/place.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/driver_name.h"

#include <blixard/workload.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

bool blx__scene_has_stopped(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return blx__scene_is_down(service) ||
	       (blx__scene_is_clear(scene, service) &&
		       (!service->shared || blx__scene_is_lost(scene, service->seen_node)));
}

bool blx__scene_is_taken(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return node == NULL || node->notes->taken;
}

bool blx__hand_returns(const struct blx__hand *hand, const struct blx__scene_service *service,
	char ret_node[BLX_NAME_SIZE])
{
	const uint64_t barred = UINT64_C(1) << BLX__REASON_CPU | UINT64_C(1) << BLX__REASON_MEMORY |
				UINT64_C(1) << BLX__REASON_DATA;

	memcpy(ret_node, service->node, BLX_NAME_SIZE);
	return service->needs_agreement && service->owner[0] == '\0' &&
	       hand->service->prefer[0] == '\0' && hand->service->reason == BLX_REASON_NONE &&
	       blx__scene_can_get(hand->scene, service->node) &&
	       (blx__hand_reasons(hand, service->node) & barred) == 0;
}

/* Records a failover as a finished migration. */
static void remember_failover(struct blx__hand *hand, const char *from, const char *to)
{
	int64_t now = hand->scene->time_ns;
	struct blx__migration record = {.state = BLX_MIGRATION_FINALIZING,
		.started_at = now,
		.state_at = now,
		.ended_at = now,
		.reason = "failover"};
	char id[BLX_NAME_SIZE];

	PRE(strcmp(from, to) != 0);

	if (blx__setting_of(hand->scene->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_OUTCOMES) {
		record.result = BLX__RESULT_DONE;
	}
	(void)snprintf(record.service, sizeof record.service, "%s", hand->name);
	(void)snprintf(record.from, sizeof record.from, "%s", from);
	(void)snprintf(record.to, sizeof record.to, "%s", to);
	/* Like the ids of migrations, these sort by time. The token tells the failovers of one
	 * service apart. */
	(void)snprintf(id, sizeof id, "%012" PRIx64 "%016" PRIx64 "%04x",
		(uint64_t)now / BLX__NS_PER_MS & UINT64_C(0xffffffffffff),
		(uint64_t)hand->service->epoch,
		blx__crc32c(0, hand->name, strlen(hand->name)) & 0xffff);
	blx__hand_remember(hand, id, &record);
}

/* True if the service has lost its node without a stop, because that node cannot have it. A drain
 * or a shutdown that took the service may be over before the service gets another node. */
static bool is_displaced(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_node *node = blx__scene_last_node_of(scene, service);

	if (blx__scene_is_stranded(service)) {
		return true;
	}
	return !blx__scene_is_retired(service) && service->seen_node[0] != '\0' &&
	       (service->reason == BLX_REASON_NODE_DRAINED ||
		       blx__scene_node_is_lost(scene, node) || node->draining ||
		       node->shutting_down);
}

/* Tells the driver of a workload why it starts. service: as it was before it got its node. */
static void note_start_reason(
	const struct blx__hand *hand, const struct blx__scene_service *service, bool is_start)
{
	struct blx__service *record = hand->service;

	if (blx__manager_driver(record->manager) == NULL ||
		blx__setting_of(hand->scene->tree, BLX__SETTING_VERSION) <
			BLX__FORMAT_START_REASONS) {
		return;
	}
	if (is_start || service->seen_node[0] == '\0') {
		record->start_reason = BLX_WORKLOAD_BY_REQUEST;
	} else if (service->needs_agreement && strcmp(service->seen_node, record->owner) == 0) {
		record->start_reason = BLX_WORKLOAD_BY_RESTART;
	} else {
		bool has_stopped = service->owner[0] == '\0' && blx__scene_is_down(service) &&
				   !blx__scene_fails_too_often(service);

		record->start_reason =
			has_stopped ? BLX_WORKLOAD_BY_HAND_OVER : BLX_WORKLOAD_BY_FAILOVER;
		(void)snprintf(
			record->start_from, sizeof record->start_from, "%s", service->seen_node);
	}
}

bool blx__hand_assign(
	struct blx__hand *hand, const struct blx__scene_service *service, const char *node)
{
	bool is_start = blx__scene_is_retired(service) && !blx__scene_is_stranded(service);

	blx__hand_add_use(hand, node);
	if (hand->code != 0) {
		return false;
	}
	if (service->owner[0] != '\0') {
		/* The count would keep it for long on a host that it has left for its failures. */
		blx__service_forgive(hand->service);
	}
	blx__service_give(hand->service, node, blx__hand_revision(hand));
	blx__hand_stamp(hand);
	note_start_reason(hand, service, is_start);
	blx__comeback_note(
		hand, is_start ? "" : service->seen_node, is_displaced(hand->scene, service));
	blx__service_set(hand->service, BLX_SERVICE_STARTING, node, hand->scene->time_ns);
	blx__hand_place(hand);
	if (service->owner[0] != '\0') {
		remember_failover(hand, service->owner, node);
	}
	return true;
}

static enum blx__placed nowhere_of(const struct blx__service *service)
{
	size_t i;

	for (i = 0; i < service->constraints_count; i++) {
		if (blx__order_waits(service->constraints[i].kind)) {
			return BLX__PLACED_WAITS;
		}
	}
	return BLX__PLACED_NOWHERE;
}

/* The record is about to lose its node, and with it the difference to a service that was stopped.
 */
static void note_origin(const struct blx__hand *hand)
{
	const struct blx__scene_service *entry = blx__scene_service_of(hand->scene, hand->name);
	char *origin = hand->service->moved_from;

	if (!hand->scene->has_waivers) {
		return; /* older members lack the field */
	}
	if (!is_displaced(hand->scene, entry)) {
		memset(origin, 0, sizeof hand->service->moved_from);
	} else if (origin[0] == '\0') {
		blx__host_plain_name(entry->seen_node, origin);
	}
}

enum blx__placed blx__hand_no_place(struct blx__hand *hand, struct blx__moves *moves,
	const struct blx__why *why, const char *from)
{
	struct blx__service *service = hand->service;
	enum blx__placed placed = nowhere_of(service);
	struct blx__why cause = *why;
	bool is_new_reason;

	if (blx__data_kind(&service->data) != BLX__DATA_NONE) {
		blx__data_explain_wait(hand, &cause);
	}
	is_new_reason = blx__service_explain(service, cause.reason, cause.text);
	if (from == NULL && service->node[0] == '\0' && !is_new_reason) {
		blx__hand_drop(hand); /* the record already says so */
		return placed;
	}
	note_origin(hand);
	/* Without a node, the choice of a reassignment would count as an operator's order. */
	if (service->node[0] != '\0') {
		memset(service->prefer, 0, sizeof service->prefer);
	}
	if (from != NULL) {
		PRE(strcmp(service->owner, from) == 0);
		blx__service_revoke(service);
	}
	blx__service_set(service, from != NULL ? BLX_SERVICE_UNKNOWN : service->state, "",
		hand->scene->time_ns);
	blx__hand_place(hand);
	blx__hand_end(hand, moves, from);
	return placed;
}
