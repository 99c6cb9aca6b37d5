/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	state      the service          ends when
 *	Preparing  runs at the source   both hosts have checked their directories
 *	Copying    runs at the source   the source has sent most of the data
 *	Stopping   stops, and its stamp both hosts report the verified copy. One
 *	           is marked as moved   transaction then changes data_nodes and the owner
 *	Starting   starts at the target as in any migration
 *
 * The source makes its last pass only under the mark, and flags its directory as sent. So does the
 * target. A flagged directory passes only on the node that the marked stamp names, so each end of
 * the migration leaves exactly one copy that can start.
 *
 * The target's first stamp replaces the mark, and is committed before its unit starts. While the
 * mark is there, a rollback may therefore still return to the source's copy.
 */
#include "migration/scheduler/data_copy.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "core/base/time.h"
#include "migration/scheduler/migrate.h"
#include "store/record/service/data_move.h"

#include <string.h>

/* The service runs meanwhile, so only a host that hangs needs a limit. */
#define FIRST_PASSES_MS (INT64_C(24) * 3600 * 1000)

#define NOT_COPIED      "the data could not be copied: "

static bool has_lasted(const struct blx__migration_step *step, int64_t default_ms)
{
	const struct blx__migration *record = &step->seen->record;
	int64_t limit_ms = record->copy_timeout > 0 ? record->copy_timeout : default_ms;

	return step->scene->time_ns - record->state_at >= limit_ms * BLX__NS_PER_MS;
}

/* The functions that return a bool work on a begun step, and say whether it is to be made. */
static bool enter(struct blx__migration_step *step, int state)
{
	blx__migration_enter(step, state);
	return true;
}

static bool end(struct blx__migration_step *step)
{
	if (step->record->state != BLX_MIGRATION_PREPARING) {
		memset(step->hand.service->migration, 0, BLX_NAME_SIZE);
		blx__hand_place(&step->hand);
		blx__hand_delete(&step->hand, BLX_RECORD_RESERVATION, step->hand.name);
	}
	blx__migration_end(step);
	return true;
}

/* Only a service that the migration has stopped needs a rollback. */
static bool fail(struct blx__migration_step *step, int reason, const char *why, const char *detail)
{
	const struct blx__migration *record = step->record;

	blx__migration_set_error(step, reason, BLX__TEXT_MIGRATION_FAILED ": %s%s", why, detail);
	if (record->copied > 0 || record->precopied) {
		blx__data_note_left(step->hand.service, record->to);
	}
	return record->state == BLX_MIGRATION_STOPPING && !blx__data_copy_is_at_rest(step)
		       ? enter(step, BLX_MIGRATION_ROLLING_BACK)
		       : end(step);
}

/* ---- Preparing ------------------------------------------------------------------ */

/* The target's refusal may advise to delete its files. That is in vain if the service does not fit
 * there, so the placement has the first word. */
static bool refuse(struct blx__migration_step *step)
{
	struct blx__why why;
	bool fits;

	step->hand.ignores_data = true;
	fits = blx__hand_fits(&step->hand, step->record->to, &why);
	return fail(step, BLX_REASON_REFUSED, BLX__TEXT_TARGET_CANNOT,
		fits ? step->record->answer : why.text);
}

static bool prepare(struct blx__migration_step *step)
{
	struct blx__migration *record = step->record;
	struct blx__hand *hand = &step->hand;
	struct blx__why why;
	bool fits;

	if (!blx__data_may_move(hand->name, hand->service, record->from, why.text)) {
		return fail(step, BLX_REASON_REFUSED, "", why.text);
	}
	if (record->answer_reason != BLX_REASON_NONE &&
		record->answer_reason != BLX_REASON_ACCEPTED) {
		return refuse(step);
	}
	if (record->copy_error[0] != '\0') {
		return fail(step, BLX_REASON_COPY_FAILED, NOT_COPIED, record->copy_error);
	}
	if (record->source_key[0] == '\0' || record->target_key[0] == '\0') {
		return (blx__migration_is_late(step, 0) ||
			       blx__scene_is_leaving(step->scene, record->from)) &&
		       fail(step, BLX_REASON_NODE_SILENT, NOT_COPIED, "the source does not answer");
	}
	hand->ignores_data = true;
	fits = blx__hand_fits(hand, record->to, &why);
	if (blx__migration_awaits_pass(step, fits)) {
		return false;
	}
	if (!fits) {
		return fail(step, BLX_REASON_REFUSED, BLX__TEXT_TARGET_CANNOT, why.text);
	}
	if (!blx__migration_reserve(hand, record->to)) {
		return fail(step, BLX_REASON_RESERVED, BLX__TEXT_RESERVATION_FAILED ": ",
			"a reservation with the name of the service exists already");
	}
	blx__hand_add_use(hand, record->to);
	blx__hand_occupy(hand, record->to);
	memcpy(hand->service->migration, step->seen->id, BLX_NAME_SIZE);
	record->services_count = 0; /* a client may have written these */
	record->precopied = 0;
	blx__hand_place(hand);
	return enter(step, BLX_MIGRATION_COPYING);
}

/* ---- Copying and Stopping ------------------------------------------------------- */

/* Returns false if nothing is wrong. */
static bool fail_for_fault(struct blx__migration_step *step)
{
	const struct blx__migration *record = step->record;
	const struct blx__service *service = step->hand.service;
	struct blx__why why;

	if (record->abort ||
		(service->wanted != BLX_SERVICE_RUNNING && !blx__data_copy_is_at_rest(step))) {
		return fail(step, BLX_REASON_ABORTED, "aborted by an operator", "");
	}
	if (blx__migration_is_overruled(step, &why)) {
		return fail(step, why.reason, why.text, "");
	}
	if (service->data_accepted[0] != '\0' || !blx__data_is_current(service, record->from)) {
		return fail(step, BLX_REASON_STATE_CHANGED, NOT_COPIED,
			"an operator has accepted a copy meanwhile");
	}
	if (blx__scene_is_colocated(step->scene, step->service) &&
		!blx__data_copy_is_at_rest(step)) {
		return fail(step, BLX_REASON_STATE_CHANGED, BLX__COLOCATION_CHANGED, "");
	}
	if (record->copy_error[0] != '\0') {
		return fail(step, BLX_REASON_COPY_FAILED, NOT_COPIED, record->copy_error);
	}
	if (!blx__scene_can_get(step->scene, record->to)) {
		return fail(step, BLX_REASON_COPY_FAILED, NOT_COPIED, "the target is lost");
	}
	return !record->sent && blx__scene_is_leaving(step->scene, record->from) &&
	       fail(step, BLX_REASON_COPY_FAILED, NOT_COPIED, "the source is lost");
}

/* The deadline of a drain stops the service, and leaves more for the last pass. */
static bool is_overdue(const struct blx__migration_step *step)
{
	const struct blx__scene_node *from = blx__scene_node_of(step->scene, step->record->from);

	return from != NULL && from->draining && from->drain_deadline != 0 &&
	       step->scene->time_ns >= from->drain_deadline && step->record->address[0] != '\0';
}

static bool copy(struct blx__migration_step *step)
{
	struct blx__service *service = step->hand.service;
	bool is_at_rest = blx__data_copy_is_at_rest(step);

	if (!is_at_rest && service->seen != BLX_SERVICE_RUNNING) {
		return fail(step, BLX_REASON_COPY_FAILED, NOT_COPIED,
			"the service no longer runs at the source");
	}
	if (!step->record->precopied && (is_at_rest || !is_overdue(step))) {
		return has_lasted(step, FIRST_PASSES_MS) &&
		       fail(step, BLX_REASON_COPY_FAILED, NOT_COPIED,
			       "it took too long; allow more time or bandwidth");
	}
	if (!is_at_rest) {
		blx__service_revoke(service);
		blx__service_set(
			service, BLX_SERVICE_MIGRATING, service->node, step->scene->time_ns);
		blx__hand_place(&step->hand);
	}
	return enter(step, BLX_MIGRATION_STOPPING);
}

static bool hand_over(struct blx__migration_step *step)
{
	struct blx__hand *hand = &step->hand;
	const char *to = step->record->to;

	PRE(blx__data_stamp_is_moved(&hand->service->data_stamp));

	blx__data_move(hand->service, to);
	blx__hand_rely_on(hand, to);
	if (blx__data_copy_is_at_rest(step)) {
		return end(step);
	}
	blx__service_forgive(hand->service);
	blx__service_give(hand->service, to, blx__hand_revision(hand));
	blx__hand_stamp(hand);
	blx__hand_place(hand);
	return enter(step, BLX_MIGRATION_STARTING);
}

/* A fence is not enough here: only the source can send the rest. */
static bool stop(struct blx__migration_step *step)
{
	const struct blx__migration *record = step->record;
	struct blx__service *service = step->hand.service;

	if (!blx__scene_has_ended(step->service) ||
		!blx__scene_is_clear(step->scene, step->service)) {
		return blx__migration_is_late(step, 0) &&
		       fail(step, BLX_REASON_STOP_FAILED, BLX__TEXT_STOP_FAILED,
			       "it did not stop in time");
	}
	if (!blx__data_stamp_is_moved(&service->data_stamp)) {
		blx__data_move(service, record->from);
		return enter(step, BLX_MIGRATION_STOPPING);
	}
	if (record->sent && record->received) {
		return hand_over(step);
	}
	return has_lasted(step, BLX__MIGRATION_COPY_MS) &&
	       fail(step, BLX_REASON_COPY_FAILED, NOT_COPIED,
		       "the last pass took too long; allow more time");
}

void blx__data_copy_step(struct blx__migration_step *step)
{
	int state = step->seen->record.state;

	PRE(blx__migration_copies_data(step));

	if (!blx__migration_begin(step)) {
		return;
	}
	if (state == BLX_MIGRATION_PREPARING
			? prepare(step)
			: fail_for_fault(step) ||
				  (state == BLX_MIGRATION_COPYING ? copy(step) : stop(step))) {
		blx__migration_finish(step, NULL);
	} else {
		blx__migration_drop(step);
	}
}

/* ---- after the target has got the data ------------------------------------------- */

/* The transaction that relies on the answer guards the service's record, and so the stamp. A host
 * with a waiver may start without the quorum. */
bool blx__data_copy_is_final(const struct blx__migration_step *step)
{
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	uint64_t revision;
	bool is_final;

	if (!blx__migration_copies_data(step)) {
		return false;
	}
	service = blx__malloc(sizeof *service);
	if (service == NULL || blx__scene_read(step->scene, BLX_RECORD_SERVICE, step->service->name,
				       service, &revision) != 0) {
		return true;
	}
	is_final = !blx__data_allows(service, step->seen->record.from, NULL) &&
		   (!blx__data_stamp_is_moved(&service->data_stamp) ||
			   service->data_accepted[0] != '\0' || service->waiver != BLX_WAIVER_NONE);
	blx__free(service->extra);
	return is_final;
}

/* A stop would help nobody: the service may only be slow, and no other node can have it. */
void blx__data_copy_stay(struct blx__migration_step *step)
{
	static const char stays[] = "; it stays on the target, which has its data now";
	struct blx__service *service = step->hand.service;
	char *error = step->record->error;

	error[sizeof step->record->error - sizeof stays] = '\0';
	blx__text_cut_whole(error);
	memcpy(error + strlen(error), stays, sizeof stays);
	blx__service_set(service,
		service->seen != BLX_SERVICE_UNKNOWN ? service->seen : BLX_SERVICE_STARTING,
		step->record->to, step->scene->time_ns);
	(void)end(step);
	blx__migration_finish(step, NULL);
}

void blx__data_copy_undo(struct blx__migration_step *step)
{
	struct blx__service *service = step->hand.service;

	if (blx__migration_copies_data(step) &&
		!blx__data_is_current(service, step->record->from) &&
		service->data_accepted[0] == '\0') {
		PRE(blx__data_stamp_is_moved(&service->data_stamp)); /* the target has never run */
		blx__data_move(service, step->record->from);
	}
}
