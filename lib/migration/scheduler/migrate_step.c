/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/scheduler/migrate_step.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "core/base/time.h"
#include "migration/scheduler/migrate.h"
#include "store/record/service/host_id.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool blx__migration_begin(struct blx__migration_step *step)
{
	step->record = blx__malloc(sizeof *step->record);
	if (step->record == NULL) {
		return false;
	}
	if (blx__scene_read(step->scene, BLX_RECORD_MIGRATION, step->seen->id, step->record,
		    &step->revision) != 0 ||
		step->revision == 0) {
		blx__free(step->record);
		return false;
	}
	if (step->service == NULL) {
		blx__hand_begin_for(&step->hand, step->scene, step->record->service);
	} else if (!blx__hand_begin(&step->hand, step->scene, step->service->name)) {
		blx__free(step->record->extra);
		blx__free(step->record);
		return false;
	}
	return true;
}

void blx__migration_drop(struct blx__migration_step *step)
{
	blx__hand_drop(&step->hand);
	blx__free(step->record->extra);
	blx__free(step->record);
}

static bool is_before_stop(const struct blx__migration *record)
{
	return record->state == BLX_MIGRATION_PREPARING || record->state == BLX_MIGRATION_COPYING;
}

/* The leader of another group may have old records of the nodes. */
static void rely_on_nodes(struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;

	if (is_before_stop(record) && blx__migration_is_planned(record)) {
		blx__hand_rely_on_view(&step->hand, record->from);
	}
	if (record->error_reason == BLX_REASON_NONE &&
		step->record->error_reason == BLX_REASON_NODE_DRAINED) {
		blx__hand_rely_on_view(&step->hand, record->to);
	}
}

void blx__migration_finish(struct blx__migration_step *step, const char *from)
{
	rely_on_nodes(step);
	blx__hand_end(&step->hand, step->moves, from);
	blx__free(step->record->extra);
	blx__free(step->record);
}

#define TO(state) (1u << BLX_MIGRATION_##state)

void blx__migration_enter(struct blx__migration_step *step, int state)
{
	static const unsigned follows[] = {[BLX_MIGRATION_PREPARING] = TO(COPYING) | TO(STOPPING),
		[BLX_MIGRATION_COPYING] = TO(STOPPING) | TO(ROLLING_BACK),
		[BLX_MIGRATION_STOPPING] = TO(STOPPING) | TO(STARTING) | TO(ROLLING_BACK),
		[BLX_MIGRATION_STARTING] = TO(STARTING) | TO(FINALIZING) | TO(ROLLING_BACK),
		[BLX_MIGRATION_ROLLING_BACK] = TO(ROLLING_BACK)};

	PRE((follows[step->record->state] >> state & 1) != 0);

	step->record->state = state;
	step->record->state_at = step->scene->time_ns;
	blx__hand_put(
		&step->hand, BLX_RECORD_MIGRATION, step->seen->id, step->record, step->revision);
}

static int result_of(const struct blx__migration_step *step)
{
	switch (step->record->error_reason) {
	case BLX_REASON_NONE:
		return BLX__RESULT_DONE;
	case BLX_REASON_ABORTED:
	case BLX_REASON_NODE_DRAINED:
	case BLX_REASON_SERVICE_GONE:
		return BLX__RESULT_OVERRULED;
	case BLX_REASON_STATE_CHANGED:
		return step->service != NULL && step->service->wanted != BLX_SERVICE_RUNNING
			       ? BLX__RESULT_OVERRULED
			       : BLX__RESULT_FAILED;
	default:
		return BLX__RESULT_FAILED;
	}
}

void blx__migration_end(struct blx__migration_step *step)
{
	if (blx__setting_of(step->scene->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_OUTCOMES) {
		step->record->result = result_of(step);
	}
	step->record->ended_at = step->scene->time_ns;
	blx__hand_delete(&step->hand, BLX_RECORD_MIGRATION, step->seen->id);
	blx__hand_remember(&step->hand, step->seen->id, step->record);
}

void blx__migration_set_error(struct blx__migration_step *step, int reason, const char *format, ...)
{
	va_list args;

	if (step->record->error_reason == BLX_REASON_NONE) { /* the first error is the cause */
		step->record->error_reason = reason;
		va_start(args, format);
		(void)vsnprintf(step->record->error, sizeof step->record->error, format, args);
		va_end(args);
		blx__text_cut_whole(step->record->error);
	}
}

/* A host kills a unit after twice its stop timeout and 5 s, and then reports the stop. */
#define STOP_SLACK_MS 15000

/* Returns the time that the service may take to stop. 0: it cannot be read. */
static int64_t stop_limit_ms(const struct blx__scene *scene, const char *name)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	uint64_t revision;

	if (service == NULL ||
		blx__scene_read(scene, BLX_RECORD_SERVICE, name, service, &revision) != 0) {
		return 0;
	}
	blx__free(service->extra);
	return STOP_SLACK_MS + 2 * (service->stop_timeout > service->stop_agreed
						   ? service->stop_timeout
						   : service->stop_agreed);
}

static bool may_still_stop(const struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	int64_t lasts_ms = (step->scene->time_ns - record->state_at) / BLX__NS_PER_MS;
	bool may = lasts_ms < stop_limit_ms(step->scene, record->service);

	for (size_t i = 0; !may && i < record->services_count; i++) {
		may = lasts_ms < stop_limit_ms(step->scene, record->services[i]);
	}
	return may;
}

static bool is_of_former_cluster(const struct blx__migration_step *step, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(step->scene, name);

	return node != NULL && node->facts.member == BLX__MEMBER_RECOVERED;
}

bool blx__migration_is_late(const struct blx__migration_step *step, int64_t grace_ms)
{
	const struct blx__migration *record = &step->seen->record;
	int64_t timeout_ms = record->timeout > 0 ? record->timeout : BLX__MIGRATION_STATE_MS;

	/* No host continues a migration from before a recovery. It keeps both nodes from their new
	 * members, for which a restored cluster waits. */
	if (is_of_former_cluster(step, record->from) || is_of_former_cluster(step, record->to)) {
		return true;
	}
	/* The time of this state may be from the clock of a client, which may be wrong. */
	if (record->state == BLX_MIGRATION_PREPARING) {
		return blx__waits_is_over(step->scene->waits, BLX__WAIT_PREPARING, step->seen->id,
			step->seen->revision, timeout_ms * BLX__NS_PER_MS);
	}
	if (record->state == BLX_MIGRATION_COPYING) {
		timeout_ms = blx__migration_copy_ms(record);
	} else if (record->state == BLX_MIGRATION_STARTING && record->timeout == 0) {
		timeout_ms += grace_ms;
	}
	return step->scene->time_ns - record->state_at >= timeout_ms * BLX__NS_PER_MS &&
	       !(record->state == BLX_MIGRATION_STOPPING && record->timeout == 0 &&
		       may_still_stop(step));
}

/* A migration of the leader loses its purpose. */
static const char *why_obsolete(const struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	const struct blx__scene_node *from = blx__scene_node_of(step->scene, record->from);

	if (!is_before_stop(record) || !blx__migration_is_planned(record) || from == NULL) {
		return NULL;
	}
	if (from->maintenance || (step->service != NULL && step->service->is_suspended)) {
		return "a maintenance has begun on";
	}
	return strcmp(record->reason, "drain") == 0 && !from->draining ? "the drain has ended on"
								       : NULL;
}

/* In Preparing, an operator's migration is refused like any other that does not fit. In Starting,
 * the target has the service already. A guest that was copied has lost its process at the source,
 * so a rollback would boot it again. */
static const char *why_closed(const struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	const struct blx__scene_node *to = blx__scene_node_of(step->scene, record->to);
	bool is_copied = step->service != NULL && step->service->vm && record->received;
	bool may_end = record->state == BLX_MIGRATION_PREPARING
			       ? blx__migration_is_planned(record)
			       : record->state == BLX_MIGRATION_COPYING ||
					 (record->state == BLX_MIGRATION_STOPPING && !is_copied);

	if (to == NULL || !may_end) {
		return NULL;
	}
	return to->draining      ? BLX__TEXT_TARGET_CANNOT "a drain has begun on"
	       : to->maintenance ? BLX__TEXT_TARGET_CANNOT "a maintenance has begun on"
				 : NULL;
}

bool blx__migration_is_overruled(const struct blx__migration_step *step, struct blx__why *ret_why)
{
	const char *obsolete = why_obsolete(step);
	const char *why = obsolete != NULL ? obsolete : why_closed(step);

	if (why != NULL) {
		ret_why->reason = BLX_REASON_NODE_DRAINED;
		(void)snprintf(ret_why->text, sizeof ret_why->text, "%s %s", why,
			obsolete != NULL ? step->seen->record.from : step->seen->record.to);
	}
	return why != NULL;
}

bool blx__migration_awaits_pass(const struct blx__migration_step *step, bool fits)
{
	const struct blx__scene_node *to = blx__scene_node_of(step->scene, step->seen->record.to);

	return to != NULL && (to->notes->taken || (!fits && to->notes->chain.length > 0));
}

bool blx__migration_reserve(struct blx__hand *hand, const char *to)
{
	const struct blx__service *service = hand->service;
	struct blx__reservation reservation;
	uint64_t revision;
	int rv = blx__scene_read(
		hand->scene, BLX_RECORD_RESERVATION, hand->name, &reservation, &revision);

	blx__free(reservation.extra);
	if (rv != 0 || (revision != 0 && !reservation.vm)) {
		/* The scene may have the reservation of an earlier migration, from another group.
		 */
		blx__hand_rely_on_record(hand, BLX_RECORD_RESERVATION, hand->name, revision);
		return false;
	}
	reservation = (struct blx__reservation){.cpu = service->cpu,
		.memory = service->memory,
		.state = BLX_RESERVATION_BOUND,
		.timestamp = hand->scene->time_ns};
	(void)snprintf(reservation.node, sizeof reservation.node, "%s", to);
	memcpy(reservation.group, service->group, sizeof reservation.group);
	blx__hand_put(hand, BLX_RECORD_RESERVATION, hand->name, &reservation, revision);
	return true;
}

void blx__migration_give_up(
	struct blx__migration_step *step, int reason, const char *why, const char *detail)
{
	if (blx__migration_begin(step)) {
		blx__migration_set_error(step, reason, "%s%s", why, detail);
		blx__migration_end(step);
		blx__migration_finish(step, NULL);
	}
}
