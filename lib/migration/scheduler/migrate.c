/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Migrations advance one step each look. Each step is one transaction that requires the records
 * of the service and of the migration to be as they were read. A new leader therefore continues
 * where the last one stopped, and no step happens twice.
 *
 *	                   it accepts, there is room         it does not run any more
 *	Preparing ---------------------------------> Stopping -----------------------> Starting
 *	    | no, or the service is not what it was     | too long, undone       |         |
 *	    v                                           v                        |  ready  |
 *	(ended, with the error)                    RollingBack <-----------------+         v
 *	    ^                                           |            fails, lost   Finalizing
 *	    +-------------------------------------------+                                  |
 *	      runs at the source, or is free for any node                (ended) <---------+
 *
 * In Preparing, the service runs at the source as before. In Stopping, no node may run it. In
 * Starting, only the target may. In RollingBack, the target may no longer run it, and then the
 * source may again.
 *
 * A VM that moves live has the state Copying between Preparing and Stopping. The source still owns
 * the VM then, and the target holds a copy that is paused. The state ends when both report that the
 * guest is paused at the source and complete at the target. The rest is as in any migration: the
 * target gets the VM only when the source's process is gone, and then lets its copy continue.
 *data_copy.c has the same states for a service that takes its local data along.
 */
#include "migration/scheduler/migrate.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "migration/scheduler/colocation/migrate.h"
#include "migration/scheduler/data_copy.h"
#include "workload/leader/decide/place/moved_from.h"
#include "workload/leader/decide/deciders.h"
#include "migration/scheduler/migrate_step.h"
#include "migration/scheduler/target.h"
#include "workload/leader/decide/vm/live.h"
#include "placement/model.h"
#include "store/record/table/names.h"
#include "store/record/service/unit_report.h"

#include <stdio.h>
#include <string.h>

static void set_migration(struct blx__migration_step *step, const char *id)
{
	char *to = step->hand.service->migration;

	PRE(strlen(id) < BLX_NAME_SIZE);

	memset(to, 0, BLX_NAME_SIZE);
	memcpy(to, id, strlen(id));
}

/* ---- the current state ----------------------------------------------------------- */

static bool is_late(const struct blx__migration_step *step)
{
	return blx__migration_is_late(step, step->service->grace_ms);
}

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* True if the service's record names this migration. */
static bool is_ours(const struct blx__migration_step *step)
{
	return is(step->service->migration, step->seen->id);
}

static bool runs_at(const struct blx__migration_step *step, const char *node)
{
	return is(step->service->owner, node) && is(step->service->seen_node, node) &&
	       step->service->seen == BLX_SERVICE_RUNNING;
}

static bool failed_at(const struct blx__migration_step *step, const char *node)
{
	return is(step->service->owner, node) && is(step->service->seen_node, node) &&
	       step->service->seen == BLX_SERVICE_FAILED;
}

/* True if both hosts have agreed to copy the running guest. */
static bool is_live(const struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;

	return step->service->vm && record->mode != BLX_MIGRATION_COLD && record->cold[0] == '\0' &&
	       record->target_key[0] != '\0';
}

/* True if the node can still tell what has become of the guest, and has not. */
static bool awaits_outcome(const struct blx__migration_step *step, const char *node)
{
	return blx__live_awaits_outcome(step->scene, &step->seen->record) && !is_late(step) &&
	       step->service->wanted == BLX_SERVICE_RUNNING &&
	       !blx__scene_is_leaving(step->scene, node);
}

/* ---- the disks of a VM ---------------------------------------------------------- */

/* Returns the node that has the service's own disks; empty: it has none. */
static const char *home_of(const struct blx__migration_step *step)
{
	const struct blx__scene_vm *vm = blx__scene_vm_of(step->scene, step->service->name);

	return step->service->vm && vm != NULL ? vm->home : "";
}

static bool takes_disks_along(const struct blx__migration_step *step)
{
	return is_live(step) && step->seen->record.copy_disks && home_of(step)[0] != '\0';
}

/* ---- Preparing ------------------------------------------------------------------ */

static bool fits_on_target(struct blx__migration_step *step, struct blx__why *ret_why)
{
	bool fits;

	if (!takes_disks_along(step)) {
		return blx__hand_fits(&step->hand, step->record->to, ret_why);
	}
	blx__hand_pin(&step->hand, step->record->to);
	fits = blx__hand_fits(&step->hand, step->record->to, ret_why);
	blx__hand_pin(&step->hand, home_of(step));
	return fits;
}

/* The target has accepted. Checks that the service fits there, and takes it from the source or
 * lets both copy it. */
static void leave_source(struct blx__migration_step *step)
{
	struct blx__why why;
	bool fits;

	if (blx__migration_awaits_pass(step, true) || !blx__migration_begin(step)) {
		return;
	}
	fits = fits_on_target(step, &why);
	if (blx__migration_awaits_pass(step, fits)) {
		blx__migration_drop(step);
		return;
	}
	if (step->service->vm && step->hand.service->awaits_job && !is_live(step)) {
		/* Unlike a service, a VM has no former definition that the target could start. */
		blx__migration_set_error(step, BLX_REASON_REFUSED,
			BLX__TEXT_MIGRATION_FAILED ": " BLX__TARGET_HELD_BACK);
		blx__migration_end(step);
	} else if (!fits) {
		blx__migration_set_error(step, BLX_REASON_REFUSED,
			BLX__TEXT_MIGRATION_FAILED ": " BLX__TEXT_TARGET_CANNOT "%s", why.text);
		blx__migration_end(step);
	} else if (!blx__migration_reserve(&step->hand, step->record->to)) {
		blx__migration_set_error(step, BLX_REASON_RESERVED,
			BLX__TEXT_MIGRATION_FAILED
			": " BLX__TEXT_RESERVATION_FAILED
			": a reservation with the name of the service exists already");
		blx__migration_end(step);
	} else {
		blx__hand_add_use(&step->hand, step->record->to);
		blx__hand_occupy(&step->hand, step->record->to);
		set_migration(step, step->seen->id);
		step->record->services_count = 0; /* a client may have written some */
		if (is_live(step)) {
			blx__service_allow_copy(step->hand.service, step->record->to,
				blx__hand_revision(&step->hand));
		} else {
			blx__service_revoke(step->hand.service);
		}
		blx__service_set(step->hand.service, BLX_SERVICE_MIGRATING,
			step->hand.service->node, step->scene->time_ns);
		blx__hand_place(&step->hand);
		blx__migration_enter(
			step, is_live(step) ? BLX_MIGRATION_COPYING : BLX_MIGRATION_STOPPING);
	}
	blx__migration_finish(step, NULL);
}

static void choose_cold(struct blx__migration_step *step, const char *why)
{
	if (blx__migration_begin(step)) {
		(void)snprintf(step->record->cold, sizeof step->record->cold, "%s", why);
		blx__hand_put(&step->hand, BLX_RECORD_MIGRATION, step->seen->id, step->record,
			step->revision);
		blx__migration_finish(step, NULL);
	}
}

/* The service would leave discovery, and wait for a stop that does not come. */
static bool is_forbidden_at_source(struct blx__migration_step *step)
{
	const blx_place_model *model = blx__scene_model(step->scene);
	const struct blx__plan_node *node =
		model != NULL ? blx__model_node(model, step->seen->record.from) : NULL;

	return node != NULL && blx__model_unit_row(model, node, step->service->name).fault ==
				       BLX__UNIT_FAULT_FORBIDDEN;
}

static void look_at_preparing(struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	unsigned obstacles = step->service->obstacles;
	const char *refusal = blx__move_refusal(obstacles, BLX__MOVE_REQUESTED);
	const char *why_cold = blx__live_why_futile(step->scene, record);
	bool is_accepted = record->answer_reason == BLX_REASON_ACCEPTED;
	bool is_refused = record->answer_reason != BLX_REASON_NONE && !is_accepted;
	bool is_at_rest = blx__data_copy_is_at_rest(step) && step->service->migration[0] == '\0';
	bool is_silent =
		!is_accepted && (is_late(step) || blx__scene_is_leaving(step->scene, record->to));
	struct blx__why why;

	if (record->abort) {
		blx__migration_give_up(step, BLX_REASON_ABORTED,
			BLX__TEXT_MIGRATION_FAILED ": aborted by an operator", "");
	} else if (blx__migration_is_overruled(step, &why)) {
		blx__migration_give_up(step, why.reason, BLX__TEXT_MIGRATION_FAILED ": ", why.text);
	} else if (is(record->from, record->to)) {
		blx__migration_give_up(step, BLX_REASON_REFUSED,
			BLX__TEXT_MIGRATION_FAILED ": " BLX__TEXT_TARGET_CANNOT,
			"it is also the source");
	} else if (refusal != NULL && (obstacles & BLX__OBSTACLES_LASTING) != 0) {
		blx__migration_give_up(
			step, BLX_REASON_REFUSED, BLX__TEXT_MIGRATION_FAILED ": ", refusal);
	} else if (!is_at_rest && (refusal != NULL || !runs_at(step, record->from))) {
		blx__migration_give_up(step, BLX_REASON_STATE_CHANGED, BLX__TEXT_STATE_CHANGED, "");
	} else if (is_refused && blx__migration_copies_data(step)) {
		blx__data_copy_step(step);
	} else if (is_refused) {
		blx__migration_give_up(step, BLX_REASON_REFUSED,
			BLX__TEXT_MIGRATION_FAILED ": " BLX__TEXT_TARGET_CANNOT, record->answer);
	} else if (record->mode == BLX_MIGRATION_LIVE &&
		   (record->cold[0] != '\0' || (is_accepted && !is_live(step)))) {
		blx__migration_give_up(step, BLX_REASON_REFUSED,
			BLX__TEXT_MIGRATION_FAILED ": it cannot move live: ",
			record->cold[0] != '\0' ? record->cold : "it is not a VM");
	} else if (is_accepted && is_forbidden_at_source(step)) {
		blx__migration_give_up(step, BLX_REASON_REFUSED, BLX__TEXT_MIGRATION_FAILED ": ",
			"the allow list of its host forbids the cluster to stop it; run \"blixard "
			"node check-list\" there");
	} else if (blx__migration_copies_data(step) && !is_silent) {
		blx__data_copy_step(step);
	} else if (why_cold != NULL) {
		choose_cold(step, why_cold);
	} else if (is_accepted && blx__scene_is_colocated(step->scene, step->service)) {
		blx__colocation_migrate(step);
	} else if (is_accepted) {
		leave_source(step);
	} else if (is_silent) {
		blx__migration_give_up(step, BLX_REASON_NODE_SILENT,
			BLX__TEXT_MIGRATION_FAILED ": " BLX__TEXT_TARGET_CANNOT,
			"it does not answer");
	}
}

/* ---- Copying and Stopping ------------------------------------------------------------------- */

/* Finishes a step that has begun. */
static void turn_back(
	struct blx__migration_step *step, int reason, const char *why, const char *detail)
{
	blx__migration_set_error(step, reason, BLX__TEXT_MIGRATION_FAILED ": %s%s", why, detail);
	if (blx__data_copy_is_final(step)) {
		blx__data_copy_stay(step);
		return;
	}
	if (step->record->state == BLX_MIGRATION_STARTING &&
		step->service->wanted == BLX_SERVICE_RUNNING) {
		blx__live_lose(step->scene, step->record);
	}
	if (is(step->hand.service->owner, step->record->to)) {
		blx__service_revoke(step->hand.service);
	}
	blx__service_drop_copy(step->hand.service);
	blx__migration_enter(step, BLX_MIGRATION_ROLLING_BACK);
	blx__migration_finish(step, NULL);
}

static void roll_back(
	struct blx__migration_step *step, int reason, const char *why, const char *detail)
{
	if (blx__migration_begin(step)) {
		turn_back(step, reason, why, detail);
	}
}

/* The target has tried to start the service. A VM remembers that, for target.h. */
static void roll_back_attempt(struct blx__migration_step *step, const char *detail)
{
	if (blx__migration_begin(step)) {
		if (step->service->vm) {
			(void)blx__hand_note_failure(&step->hand, step->record->to, detail);
		}
		turn_back(step, BLX_REASON_START_FAILED, BLX__TEXT_START_FAILED, detail);
	}
}

static void roll_back_start(struct blx__migration_step *step, const char *detail)
{
	roll_back(step, BLX_REASON_START_FAILED, BLX__TEXT_START_FAILED, detail);
}

static void roll_back_copy(struct blx__migration_step *step, const char *detail)
{
	roll_back(step, BLX_REASON_COPY_FAILED, "the running guest could not be copied: ", detail);
}

static void end_copy(struct blx__migration_step *step)
{
	if (blx__migration_begin(step)) {
		if (!is_live(step)) {
			blx__service_drop_copy(step->hand.service);
		}
		blx__service_revoke(step->hand.service);
		blx__migration_enter(step, BLX_MIGRATION_STOPPING);
		blx__migration_finish(step, NULL);
	}
}

/* A guest that was sent is paused, and still counts as ready. So it does not wait until a doubtful
 * target has failed. */
static bool is_target_lost(const struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;

	return blx__scene_is_leaving(step->scene, record->to) ||
	       (record->sent && blx__scene_node_of(step->scene, record->to)->condition >=
					BLX__NODE_UNHEALTHY);
}

/* Both reports are needed. Without that of the source, the guest may have continued there, and the
 * copy is outdated. Without that of the target, the source has the only good one. */
static void look_at_copying(struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	struct blx__why why;

	if (record->abort || step->service->wanted != BLX_SERVICE_RUNNING) {
		roll_back(step, BLX_REASON_ABORTED, "aborted by an operator", "");
	} else if (blx__migration_is_overruled(step, &why)) {
		roll_back(step, why.reason, why.text, "");
	} else if (record->start_failed) {
		roll_back_attempt(step, record->copy_error);
	} else if (record->copy_error[0] != '\0') {
		roll_back_copy(step, record->copy_error);
	} else if (!runs_at(step, record->from) ||
		   blx__scene_is_leaving(step->scene, record->from)) {
		roll_back_copy(step, "the source is lost, or no longer runs it");
	} else if (is_target_lost(step)) {
		roll_back_copy(step, "the target is lost");
	} else if ((record->sent && record->received) || blx__live_has_gone_cold(record)) {
		end_copy(step);
	} else if (is_late(step)) {
		roll_back_copy(step, "it took too long; allow more time, bandwidth or downtime");
	}
}

static void hand_over(struct blx__migration_step *step)
{
	const char *to = step->seen->record.to;

	if (!blx__migration_begin(step)) {
		return;
	}
	/* After a recovery, the copy of the disks no longer counts. */
	if (home_of(step)[0] != '\0' && !is(home_of(step), to) &&
		!(takes_disks_along(step) && is(step->hand.service->receiver, to))) {
		blx__migration_drop(step);
		roll_back_start(step, "it does not have the disks");
		return;
	}
	if (!blx__data_allows(step->hand.service, to, NULL)) {
		blx__migration_drop(step);
		roll_back_start(step, "its copy of the data was outdated meanwhile");
		return;
	}
	if (takes_disks_along(step)) {
		blx__hand_move_home(&step->hand, to);
	}
	blx__service_forgive(step->hand.service);
	blx__service_hand_over(step->hand.service, to, blx__hand_revision(&step->hand));
	blx__hand_stamp(&step->hand);
	blx__hand_rely_on(&step->hand, to);
	blx__hand_place(&step->hand);
	blx__migration_enter(step, BLX_MIGRATION_STARTING);
	blx__migration_finish(step, step->service->seen_node);
}

static void look_at_stopping(struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	struct blx__why why;

	if (record->abort || step->service->wanted != BLX_SERVICE_RUNNING) {
		roll_back(step, BLX_REASON_ABORTED, "aborted by an operator", "");
	} else if (blx__migration_is_overruled(step, &why)) {
		roll_back(step, why.reason, why.text, "");
	} else if (blx__scene_is_colocated(step->scene, step->service)) {
		roll_back(step, BLX_REASON_STATE_CHANGED, BLX__COLOCATION_CHANGED, "");
	} else if (blx__scene_is_clear(step->scene, step->service)) {
		if (!blx__scene_can_get(step->scene, record->to)) {
			roll_back_start(step, "it is lost");
		} else {
			hand_over(step);
		}
	} else if (is_late(step)) {
		roll_back(step, BLX_REASON_STOP_FAILED, BLX__TEXT_STOP_FAILED,
			"it did not stop in time");
	}
}

/* ---- Starting ------------------------------------------------------------------- */

static void arrive(struct blx__migration_step *step)
{
	if (blx__migration_begin(step)) {
		blx__service_set(step->hand.service, BLX_SERVICE_RUNNING, step->record->to,
			step->scene->time_ns);
		blx__hand_place(&step->hand);
		blx__hand_delete(&step->hand, BLX_RECORD_RESERVATION, step->hand.name);
		blx__comeback_note(
			&step->hand, step->record->from, is(step->record->reason, "drain"));
		if (step->service->vm) {
			blx__hand_arrive(&step->hand);
			blx__live_arrive(step->scene, step->record);
		}
		blx__migration_enter(step, BLX_MIGRATION_FINALIZING);
		blx__migration_finish(step, NULL);
	}
}

static void look_at_starting(struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	uint64_t revision;

	/* Before the cluster version of checks, no host runs one. */
	if (runs_at(step, record->to) &&
		(step->service->passes_check || !step->scene->has_unit_reports)) {
		if (!awaits_outcome(step, record->to)) {
			arrive(step);
		}
	} else if (record->abort || step->service->wanted != BLX_SERVICE_RUNNING) {
		roll_back(step, BLX_REASON_ABORTED, "aborted by an operator", "");
	} else if (failed_at(step, record->to) || (runs_at(step, record->to) && is_late(step))) {
		service = blx__malloc(sizeof *service);
		if (service != NULL && blx__scene_read(step->scene, BLX_RECORD_SERVICE,
					       record->service, service, &revision) == 0) {
			roll_back_attempt(step, service->seen == BLX_SERVICE_RUNNING &&
								service->reason == BLX_REASON_NONE
							? "it did not get ready in time"
							: service->detail);
			blx__free(service->extra);
		}
	} else if (blx__scene_is_leaving(step->scene, record->to)) {
		roll_back_start(step, "it is lost");
	} else if (is_late(step)) {
		roll_back_attempt(step, "it did not run in time");
	}
}

/* ---- Finalizing ----------------------------------------------------------------- */

static void look_at_finalizing(struct blx__migration_step *step)
{
	if (blx__migration_begin(step)) {
		set_migration(step, "");
		blx__hand_place(&step->hand);
		blx__migration_end(step);
		blx__migration_finish(step, NULL);
	}
}

/* ---- RollingBack ---------------------------------------------------------------- */

/* Ends the rollback. The service is at the source again, or on no node; it then gets a place
 * like any other service. */
static void end_back(struct blx__migration_step *step, bool at_source)
{
	struct blx__service *service;

	if (!blx__migration_begin(step)) {
		return;
	}
	service = step->hand.service;
	set_migration(step, "");
	if (at_source) {
		int state = step->service->seen == BLX_SERVICE_RUNNING ? BLX_SERVICE_RUNNING
								       : BLX_SERVICE_FAILED;

		blx__service_set(service, state, step->record->from, step->scene->time_ns);
	} else {
		blx__service_set(service, BLX_SERVICE_UNKNOWN, "", step->scene->time_ns);
	}
	blx__live_end_rollback(step->scene, step->service, step->record);
	blx__hand_place(&step->hand);
	blx__hand_delete(&step->hand, BLX_RECORD_RESERVATION, step->hand.name);
	blx__migration_end(step);
	blx__migration_finish(step, NULL);
}

static void give_back(struct blx__migration_step *step)
{
	if (!blx__migration_begin(step)) {
		return;
	}
	if (blx__scene_is_clear(step->scene, step->service)) {
		blx__data_copy_undo(step);
		blx__service_forgive(step->hand.service);
		blx__service_give(
			step->hand.service, step->record->from, blx__hand_revision(&step->hand));
		blx__hand_stamp(&step->hand);
		blx__hand_place(&step->hand);
	} else {
		blx__service_return(step->hand.service);
	}
	blx__hand_rely_on(&step->hand, step->record->from);
	blx__migration_enter(step, BLX_MIGRATION_ROLLING_BACK);
	blx__migration_finish(step, step->service->seen_node);
}

/* The target may have written what the source lacks. A copy of local data has its own way back. */
static bool source_is_outdated(const struct blx__migration_step *step)
{
	struct blx__hand hand;
	bool is_outdated;

	if (!step->service->has_data || step->seen->record.copy_disks) {
		return false;
	}
	if (!blx__hand_begin(&hand, step->scene, step->service->name)) {
		return true;
	}
	is_outdated = !blx__data_allows(hand.service, step->seen->record.from, NULL);
	blx__hand_drop(&hand);
	return is_outdated;
}

static void look_at_rolling_back(struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	bool wanted = step->service->wanted == BLX_SERVICE_RUNNING;
	/* Once the target has had the disks, those of the source are outdated. */
	bool lost = !blx__scene_can_get(step->scene, record->from) ||
		    blx__data_copy_is_final(step) ||
		    (home_of(step)[0] != '\0' && !is(home_of(step), record->from));

	if (is(step->service->owner, record->from)) {
		/* From here on the migration is not responsible for the service at the source. */
		bool has_reported = runs_at(step, record->from) || failed_at(step, record->from);

		if ((has_reported && !awaits_outcome(step, record->from)) || lost || !wanted ||
			is_late(step)) {
			end_back(step, true);
		}
	} else if (step->service->owner[0] == '\0' &&
		   (lost || !wanted || blx__scene_is_colocated(step->scene, step->service) ||
			   source_is_outdated(step))) {
		end_back(step, false);
	} else if (step->service->owner[0] == '\0' &&
		   (blx__scene_is_clear(step->scene, step->service) ||
			   is(step->service->seen_node, record->from))) {
		give_back(step); /* the service may never have stopped at the source */
	}
}

/* ---- all states ------------------------------------------------------------------ */

static void look_at(struct blx__migration_step *step)
{
	int state = step->seen->record.state;

	if (step->service == NULL) {
		blx__migration_give_up(
			step, BLX_REASON_SERVICE_GONE, BLX__TEXT_SERVICE_NOT_FOUND, "");
		return;
	}
	if (state != BLX_MIGRATION_PREPARING && !is_ours(step)) {
		blx__migration_give_up(step, BLX_REASON_STATE_CHANGED, BLX__TEXT_STATE_CHANGED, "");
		return;
	}
	if (blx__migration_copies_data(step) &&
		(state == BLX_MIGRATION_COPYING || state == BLX_MIGRATION_STOPPING)) {
		blx__data_copy_step(step);
		return;
	}
	if (step->seen->record.services_count > 0 && !step->service->vm &&
		step->scene->has_waivers &&
		(state == BLX_MIGRATION_STOPPING || state == BLX_MIGRATION_STARTING ||
			state == BLX_MIGRATION_ROLLING_BACK)) {
		blx__colocation_migrate(step);
		return;
	}
	switch (state) {
	case BLX_MIGRATION_PREPARING:
		look_at_preparing(step);
		break;
	case BLX_MIGRATION_COPYING:
		look_at_copying(step);
		break;
	case BLX_MIGRATION_STOPPING:
		look_at_stopping(step);
		break;
	case BLX_MIGRATION_STARTING:
		look_at_starting(step);
		break;
	case BLX_MIGRATION_FINALIZING:
		look_at_finalizing(step);
		break;
	case BLX_MIGRATION_ROLLING_BACK:
		look_at_rolling_back(step);
		break;
	default:
		IMPOSSIBLE("a migration in no known state"); /* its record was checked */
	}
}

/* Each step rewrites the record of its service, so a second one for that service would fail. Many
 * requests for one service would thus use up the moves of each pass, and starve later deciders. */
static void step_each(const struct blx__scene *scene, struct blx__moves *moves, bool is_preparing)
{
	for (size_t i = 0; i < scene->migrations_count && !blx__moves_full(moves); i++) {
		struct blx__migration_step step = {.scene = scene,
			.seen = scene->migrations[i],
			.service =
				blx__scene_service_of(scene, scene->migrations[i]->record.service),
			.moves = moves};

		/* The leader of the system group records this wait for all shard groups. */
		if (step.seen->record.state == BLX_MIGRATION_PREPARING) {
			(void)blx__migration_is_late(&step, 0);
		}
		if ((step.seen->record.state == BLX_MIGRATION_PREPARING) == is_preparing &&
			(step.service == NULL || !step.service->notes->moved) &&
			blx__scene_holds(scene, step.seen->record.service)) {
			look_at(&step);
		}
	}
}

void blx__plan_migrations(const struct blx__scene *scene, struct blx__moves *moves)
{
	step_each(scene, moves, false); /* first, because their services may be down */
	step_each(scene, moves, true);
}
