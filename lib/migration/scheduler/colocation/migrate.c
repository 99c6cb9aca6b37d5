/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One migration moves all members that run, through the states of scheduler/migrate.c. It names
 * them in "services", and each of them names the migration.
 *
 *	Stopping     the members stop at the source, from the highest rank to the lowest
 *	Starting     all have stopped. Each rank starts at the target when the lower ones are ready
 *	RollingBack  the same in the other direction, if any member fails
 *
 * One transaction ends the migration for all. So they arrive together, or none does.
 */
#include "migration/scheduler/colocation/migrate.h"

#include "core/base/texts.h"
#include "workload/leader/decide/place/assign.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/place/moved_from.h"

#include <limits.h>
#include <string.h>

struct moving {
	struct blx__migration_step step; /* for no service */
	struct blx__colocation all;
	const char *from;
	const char *to;
	bool is_late;
	const char *unheard; /* as from of blx__hand_end() */
};

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static bool is_seen(const struct blx__colocated *member, const char *node, int state)
{
	return is(member->entry->owner, node) && is(member->entry->seen_node, node) &&
	       member->entry->seen == state;
}

static bool is_ready(const struct blx__colocated *member, const char *node)
{
	return is_seen(member, node, BLX_SERVICE_RUNNING) && member->entry->passes_check;
}

/* True if the member has no owner, and does not run. */
static bool has_left(const struct moving *moving, const struct blx__colocated *member)
{
	return blx__scene_is_clear(moving->step.scene, member->entry) &&
	       blx__scene_has_stopped(moving->step.scene, member->entry);
}

/* Returns the record, for a change. */
static struct blx__service *change(struct blx__colocated *member)
{
	member->is_changed = true;
	return member->hand.service;
}

static void set_state(struct blx__colocated *member, int state, const char *node)
{
	blx__service_set(change(member), state, node, member->hand.scene->time_ns);
}

/* name is that of the member with the fault; NULL: none. */
static void set_error(
	struct moving *moving, int reason, const char *what, const char *name, const char *why)
{
	blx__migration_set_error(&moving->step, reason, BLX__TEXT_MIGRATION_FAILED ": %s%s%s%s",
		what, name != NULL ? name : "", name != NULL ? ": " : "", why);
}

/* ---- Preparing ------------------------------------------------------------------ */

/* This function and those for the other states return whether the step is to be made. */
static bool refuse(struct moving *moving, int reason, const char *what, const char *why)
{
	set_error(moving, reason, what, NULL, why);
	blx__migration_end(&moving->step);
	return true;
}

/* A member that does not run cannot be awaited at the target. It is taken from the source first,
 * and joins the others when the migration has ended. Returns whether none of these can still run.
 */
static bool shed(struct moving *moving, bool *ret_has_changed)
{
	bool is_done = true;

	BLX__COLOCATION_FOREACH (member, &moving->all) {
		const struct blx__scene_service *entry = member->entry;

		if (is(entry->owner, moving->from) &&
			!(blx__scene_may_move(entry, BLX__MOVE_REQUESTED) &&
				is_seen(member, moving->from, BLX_SERVICE_RUNNING))) {
			blx__service_revoke(change(member));
			*ret_has_changed = true;
		}
		is_done = is_done && !member->is_changed &&
			  (entry->owner[0] != '\0' || has_left(moving, member));
	}
	return is_done;
}

static bool enlist(struct moving *moving)
{
	struct blx__migration *record = moving->step.record;

	BLX__COLOCATION_FOREACH (member, &moving->all) {
		if (is(member->entry->owner, moving->from) &&
			!blx__migration_reserve(&member->hand, moving->to)) {
			member->is_changed =
				true; /* its step guards the reservation that it has seen */
			set_error(moving, BLX_REASON_RESERVED, BLX__TEXT_RESERVATION_FAILED ": ",
				member->entry->name, "a reservation with that name exists already");
			blx__migration_end(&moving->step);
			return true;
		}
	}
	record->services_count = 0;
	BLX__COLOCATION_FOREACH (member, &moving->all) {
		if (is(member->entry->owner, moving->from)) {
			memcpy(record->services[record->services_count++], member->hand.name,
				BLX_NAME_SIZE);
			memcpy(change(member)->migration, moving->step.seen->id, BLX_NAME_SIZE);
			blx__hand_place(&member->hand);
			blx__hand_add_use(&member->hand, moving->to);
		}
	}
	blx__hand_occupy(&moving->step.hand, moving->to);
	blx__migration_enter(&moving->step, BLX_MIGRATION_STOPPING);
	return true;
}

static bool prepare(struct moving *moving)
{
	bool has_changed = false;
	char node[BLX_NAME_SIZE];
	struct blx__why why;
	size_t size = 0;

	BLX__COLOCATION_FOREACH (member, &moving->all) {
		size += member->entry->size;
		if (member->entry->migration[0] != '\0') {
			return refuse(moving, BLX_REASON_STATE_CHANGED, "",
				"its colocation is being migrated");
		}
	}
	if (size > BLX__COLOCATION_BYTES_MAX) {
		return refuse(moving, BLX_REASON_REFUSED, "",
			"the records of its colocation are too large for one transaction");
	}
	if (!blx__colocation_fits(
		    &moving->all, (struct blx__colocation_fit){.only = moving->to}, node, &why)) {
		return !blx__migration_awaits_pass(&moving->step, false) &&
		       refuse(moving, BLX_REASON_REFUSED, BLX__TEXT_TARGET_CANNOT, why.text);
	}
	if (blx__colocation_is_busy(&moving->all) ||
		blx__scene_is_taken(moving->step.scene, moving->to)) {
		return false;
	}
	if (shed(moving, &has_changed)) {
		return enlist(moving);
	}
	return moving->is_late ? refuse(moving, BLX_REASON_STOP_FAILED, BLX__TEXT_STOP_FAILED,
					 "a service of its colocation did not stop in time")
			       : has_changed;
}

/* ---- moving to a node ----------------------------------------------------------- */

static bool is_away(
	const struct moving *moving, const struct blx__colocated *member, const char *node)
{
	const struct blx__scene_service *entry = member->entry;

	return entry->owner[0] != '\0' ? !is(entry->owner, node)
				       : !is(entry->seen_node, node) && !has_left(moving, member);
}

/* Takes the highest rank from other nodes. Returns a member of that rank; NULL: none is away. */
static const struct blx__colocated *stop_next(
	struct moving *moving, const char *node, bool *ret_has_changed)
{
	const struct blx__colocated *last = NULL;

	BLX__COLOCATION_FOREACH (member, &moving->all) {
		last = is_away(moving, member, node) ? member : last;
	}
	BLX__COLOCATION_FOREACH (member, &moving->all) {
		if (last != NULL && member->rank == last->rank && member->entry->owner[0] != '\0' &&
			is_away(moving, member, node)) {
			blx__service_revoke(change(member));
			set_state(member, BLX_SERVICE_MIGRATING, member->entry->node);
			*ret_has_changed = true;
		}
	}
	return last;
}

/* Gives the node the members up to that rank. False: it gets none. */
static bool start_next(struct moving *moving, const char *node, unsigned rank)
{
	bool has_changed = false;

	BLX__COLOCATION_FOREACH (member, &moving->all) {
		struct blx__hand *hand = &member->hand;

		if (member->rank > rank || member->entry->owner[0] != '\0' ||
			!blx__colocated_is_wanted(member)) {
			continue;
		}
		if (blx__scene_is_clear(hand->scene, member->entry)) {
			blx__service_forgive(change(member));
			blx__service_give(hand->service, node, blx__hand_revision(hand));
			blx__hand_stamp(hand);
			blx__hand_place(hand);
		} else {
			blx__service_return(change(member)); /* it may never have stopped there */
		}
		has_changed = true;
	}
	if (has_changed) {
		blx__hand_rely_on(&moving->step.hand, node);
		moving->unheard = is(node, moving->to) ? moving->from : moving->to;
	}
	return has_changed;
}

static bool end(struct moving *moving)
{
	BLX__COLOCATION_FOREACH (member, &moving->all) {
		memset(change(member)->migration, 0, BLX_NAME_SIZE);
		blx__hand_place(&member->hand);
		blx__hand_delete(&member->hand, BLX_RECORD_RESERVATION, member->hand.name);
	}
	blx__migration_end(&moving->step);
	return true;
}

/* ---- Stopping and Starting ------------------------------------------------------ */

static bool enter(struct moving *moving, int state)
{
	blx__migration_enter(&moving->step, state);
	return true;
}

static bool roll_back(struct moving *moving, int reason, const char *what,
	const struct blx__colocated *member, const char *why)
{
	set_error(moving, reason, what, member != NULL ? member->entry->name : NULL, why);
	return enter(moving, BLX_MIGRATION_ROLLING_BACK);
}

/* A copy may be outdated at any time. Returns NULL if the node has the data of all members. */
static const struct blx__colocated *lacking_data(struct moving *moving, const char *node)
{
	BLX__COLOCATION_FOREACH (member, &moving->all) {
		if (!blx__data_allows(member->hand.service, node, NULL)) {
			return member;
		}
	}
	return NULL;
}

/* True if a client has put a member into another colocation. */
static bool is_mixed(struct moving *moving)
{
	const char *common = "";

	BLX__COLOCATION_FOREACH (member, &moving->all) {
		const char *own = member->hand.service->colocation;

		if (own[0] != '\0' && common[0] != '\0' && !is(own, common)) {
			return true;
		}
		common = own[0] != '\0' ? own : common;
	}
	return false;
}

/* Returns false if nothing is wrong. */
static bool roll_back_for_fault(struct moving *moving)
{
	const struct blx__colocated *outdated = lacking_data(moving, moving->to);
	struct blx__why why;

	if (blx__migration_is_overruled(&moving->step, &why)) {
		return roll_back(moving, why.reason, "", NULL, why.text);
	}
	if (is_mixed(moving)) {
		return roll_back(
			moving, BLX_REASON_STATE_CHANGED, "", NULL, BLX__COLOCATION_CHANGED);
	}
	if (outdated != NULL) {
		return roll_back(moving, BLX_REASON_START_FAILED, BLX__TEXT_START_FAILED, outdated,
			"its copy of the data was outdated meanwhile");
	}
	BLX__COLOCATION_FOREACH (member, &moving->all) {
		if (moving->step.record->abort || !blx__colocated_is_wanted(member)) {
			return roll_back(
				moving, BLX_REASON_ABORTED, "", NULL, "aborted by an operator");
		}
		if (is(member->entry->owner, moving->from) &&
			member->entry->state != BLX_SERVICE_RUNNING) {
			return roll_back(moving, BLX_REASON_STATE_CHANGED, "", member,
				"it no longer runs at the source");
		}
		if (is_seen(member, moving->to, BLX_SERVICE_FAILED)) {
			return roll_back(moving, BLX_REASON_START_FAILED, BLX__TEXT_START_FAILED,
				member, member->hand.service->detail);
		}
	}
	return !blx__scene_can_get(moving->step.scene, moving->to) &&
	       roll_back(
		       moving, BLX_REASON_START_FAILED, BLX__TEXT_START_FAILED, NULL, "it is lost");
}

static bool arrive(struct moving *moving)
{
	BLX__COLOCATION_FOREACH (member, &moving->all) {
		set_state(member, BLX_SERVICE_RUNNING, moving->to);
		blx__comeback_note(
			&member->hand, moving->from, is(moving->step.record->reason, "drain"));
	}
	moving->step.record->state = BLX_MIGRATION_FINALIZING;
	return end(moving);
}

static bool go_on(struct moving *moving)
{
	const struct blx__colocated *awaited = NULL;
	const struct blx__colocated *away;
	bool has_changed = false;

	BLX__COLOCATION_FOREACH (member, &moving->all) {
		awaited = awaited != NULL || is_ready(member, moving->to) ? awaited : member;
	}
	if (awaited == NULL) {
		return arrive(moving);
	}
	if (roll_back_for_fault(moving)) {
		return true;
	}
	away = stop_next(moving, moving->to, &has_changed);
	if (away != NULL) {
		return has_changed ? enter(moving, moving->step.record->state)
				   : moving->is_late && roll_back(moving, BLX_REASON_STOP_FAILED,
								BLX__TEXT_STOP_FAILED, away,
								"it did not stop in time");
	}
	if (start_next(moving, moving->to, awaited->rank)) {
		return enter(moving, BLX_MIGRATION_STARTING);
	}
	return moving->is_late && roll_back(moving, BLX_REASON_START_FAILED, BLX__TEXT_START_FAILED,
					  awaited, "it did not get ready in time");
}

/* ---- RollingBack ---------------------------------------------------------------- */

/* A member without an owner then gets a place like any other. */
static bool end_back(struct moving *moving)
{
	BLX__COLOCATION_FOREACH (member, &moving->all) {
		if (member->entry->owner[0] == '\0') {
			set_state(member, BLX_SERVICE_UNKNOWN, "");
		} else if (member->entry->state == BLX_SERVICE_MIGRATING) {
			set_state(member,
				member->entry->seen == BLX_SERVICE_RUNNING ? BLX_SERVICE_RUNNING
									   : BLX_SERVICE_FAILED,
				moving->from);
		}
	}
	return end(moving);
}

/* A member that fails at the source, or takes too long, does not keep the next ones down. */
static bool go_back(struct moving *moving)
{
	bool has_changed = false;
	unsigned rank = UINT_MAX;
	bool is_done = true;

	if (stop_next(moving, moving->from, &has_changed) != NULL) {
		return has_changed && enter(moving, BLX_MIGRATION_ROLLING_BACK);
	}
	BLX__COLOCATION_FOREACH (member, &moving->all) {
		bool is_given_up = !blx__colocated_is_wanted(member) ||
				   is_seen(member, moving->from, BLX_SERVICE_FAILED) ||
				   (moving->is_late && member->entry->owner[0] != '\0');

		if (!is_given_up && !is_ready(member, moving->from) && member->rank < rank) {
			rank = member->rank;
		}
		is_done = is_done &&
			  (is_given_up || is_seen(member, moving->from, BLX_SERVICE_RUNNING));
	}
	if (is_done || !blx__scene_can_get(moving->step.scene, moving->from) ||
		lacking_data(moving, moving->from) != NULL || is_mixed(moving)) {
		return end_back(moving);
	}
	return start_next(moving, moving->from, rank) && enter(moving, BLX_MIGRATION_ROLLING_BACK);
}

/* ---- all states ----------------------------------------------------------------- */

/* False: out of memory, or a record does not name the migration. Its replica may lag. */
static bool begin_enlisted(struct moving *moving)
{
	const struct blx__scene_migration *seen = moving->step.seen;
	const struct blx__scene_service *entries[BLX__COLOCATION_MAX];

	for (size_t i = 0; i < seen->record.services_count; i++) {
		entries[i] = blx__scene_service_of(moving->step.scene, seen->record.services[i]);
		if (entries[i] == NULL || !is(entries[i]->migration, seen->id)) {
			if (blx__migration_is_late(&moving->step, 0)) {
				blx__migration_give_up(&moving->step, BLX_REASON_STATE_CHANGED,
					BLX__TEXT_STATE_CHANGED, "");
			}
			return false;
		}
	}
	return blx__colocation_begin_with(
		&moving->all, moving->step.scene, entries, seen->record.services_count);
}

void blx__colocation_migrate(const struct blx__migration_step *step)
{
	const struct blx__migration *record = &step->seen->record;
	struct moving moving = {.step = *step, .from = record->from, .to = record->to};
	bool is_preparing = record->state == BLX_MIGRATION_PREPARING;
	int64_t grace_ms = 0;

	moving.step.service = NULL;
	if (!(is_preparing ? blx__colocation_begin(&moving.all, step->scene, step->service)
			   : begin_enlisted(&moving))) {
		return;
	}
	if (!blx__migration_begin(&moving.step)) {
		blx__colocation_drop(&moving.all);
		return;
	}
	BLX__COLOCATION_FOREACH (member, &moving.all) {
		grace_ms = member->entry->grace_ms > grace_ms ? member->entry->grace_ms : grace_ms;
	}
	moving.is_late = blx__migration_is_late(step, grace_ms);
	if (is_preparing                                      ? prepare(&moving)
		: record->state == BLX_MIGRATION_ROLLING_BACK ? go_back(&moving)
							      : go_on(&moving)) {
		blx__colocation_end(&moving.all, &moving.step.hand);
		blx__migration_finish(&moving.step, moving.unheard);
	} else {
		blx__colocation_drop(&moving.all);
		blx__migration_drop(&moving.step);
	}
}
