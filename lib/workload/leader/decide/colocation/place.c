/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member that needs a place goes where the others are. If it had to leave that node, it takes the
 * others from there. If none has a node, all get one in the same transaction, once none can run
 * anywhere. Their hosts then start them in the order of "after".
 */
#include "workload/leader/decide/colocation/colocation.h"

#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/gates.h"
#include "workload/leader/decide/place/data.h"
#include "workload/leader/decide/probation.h"
#include "workload/leader/decide/place/program.h"
#include "placement/place.h"
#include "store/record/service/address.h"
#include "store/record/service/explanation.h"

#include <stdio.h>
#include <string.h>

struct placing {
	const struct blx__scene *scene;
	struct blx__colocation all;
	struct blx__colocated *self; /* that needs the place */
	const char *home;            /* NULL: no member has a node that is not lost */
	const char *from;            /* the node that the step relies on not having heard */
	char node[BLX_NAME_SIZE];
	struct blx__why why;
};

enum verdict { WAIT, NO_PLACE, EVICT, GIVE };

static bool fits(struct placing *placing, struct blx__colocation_fit fit)
{
	return blx__colocation_fits(&placing->all, fit, placing->node, &placing->why);
}

/* ---- waiting for the others ----------------------------------------------------- */

static bool may_run_elsewhere(const struct placing *placing, const struct blx__scene_service *entry)
{
	const struct blx__scene *scene = placing->scene;
	bool is_owned = entry->owner[0] != '\0';

	if (placing->home != NULL &&
		strcmp(is_owned ? entry->owner : entry->seen_node, placing->home) == 0) {
		return false;
	}
	if (!is_owned) {
		return !blx__scene_is_clear(scene, entry) || !blx__scene_has_stopped(scene, entry);
	}
	if (!blx__scene_is_lost(scene, entry->owner)) {
		return entry->wanted != BLX_SERVICE_RUNNING;
	}
	return entry->is_suspended || entry->is_unfenced || entry->epoch == 0 ||
	       !blx__scene_is_fenced(scene, entry, entry->owner);
}

/* Returns GIVE if no member holds up the others. A wait that ends by itself is not written. */
static enum verdict await_others(struct placing *placing)
{
	enum verdict verdict = GIVE;

	BLX__COLOCATION_FOREACH (member, &placing->all) {
		const struct blx__scene_service *entry = member->entry;

		if (placing->home == NULL && !blx__data_is_located(placing->scene, entry, NULL)) {
			if (entry->reason == BLX_REASON_NO_DATA) {
				placing->why.reason = BLX_REASON_NO_PLACE;
				(void)snprintf(placing->why.text, sizeof placing->why.text,
					"waits for the data of %s of its colocation", entry->name);
				return NO_PLACE;
			}
			verdict = WAIT;
		}
		if (!may_run_elsewhere(placing, entry)) {
			continue;
		}
		if ((entry->awaits_host || entry->is_suspended) &&
			blx__scene_is_lost(placing->scene, entry->seen_node)) {
			placing->why.reason = BLX_REASON_NO_PLACE;
			(void)snprintf(placing->why.text, sizeof placing->why.text,
				"waits for %s of its colocation, which a silent host may still run",
				entry->name);
			return NO_PLACE;
		}
		verdict = WAIT;
	}
	return verdict;
}

/* ---- the others have a node ----------------------------------------------------- */

static bool prefers_other(const struct blx__colocated *member, const char *node)
{
	const char *prefer = member->hand.service->prefer;

	return prefer[0] != '\0' && strcmp(prefer, node) != 0;
}

/* A start moves no running service. A drain migrates them, so that it can roll back. */
static bool must_leave_home(struct placing *placing)
{
	const uint64_t status = UINT64_C(1) << BLX__REASON_STATUS | UINT64_C(1)
									    << BLX__REASON_PROGRAM;
	const struct blx__colocated *self = placing->self;

	return self->entry->node[0] != '\0' &&
	       (prefers_other(self, placing->home) ||
		       (blx__scene_fails_too_often(self->entry) &&
			       strcmp(self->entry->seen_node, placing->home) == 0) ||
		       ((blx__hand_reasons(&self->hand, placing->home) & ~status) != 0 &&
			       !fits(placing,
				       (struct blx__colocation_fit){.only = placing->home})));
}

static enum verdict join(struct placing *placing)
{
	const struct blx__colocated *self = placing->self;
	struct blx__why why = {BLX_REASON_NO_PLACE, "it was started on another node"};

	if (must_leave_home(placing) &&
		blx__colocation_may_leave(&placing->all, placing->home, placing->node)) {
		return EVICT;
	}
	(void)snprintf(placing->node, sizeof placing->node, "%s", placing->home);
	if (!(blx__scene_is_retired(self->entry) && prefers_other(self, placing->home)) &&
		blx__hand_fits(&self->hand, placing->home, &why)) {
		return GIVE;
	}
	placing->why.reason = why.reason;
	(void)snprintf(placing->why.text, sizeof placing->why.text,
		"its colocation is on %s, but %.160s", placing->home, why.text);
	return NO_PLACE;
}

/* True if the step gives the colocation a node, and leaves this member with its lost host. The
 * member would run there if that host returned, so it must lose the host in a step before. */
static bool is_left_behind(const struct placing *placing, const struct blx__colocated *member)
{
	return placing->home == NULL && !member->is_changed && blx__colocated_is_wanted(member) &&
	       member->entry->owner[0] != '\0';
}

static void evict(struct placing *placing)
{
	char text[BLX__DETAIL_MAX];

	(void)snprintf(
		text, sizeof text, "moving to another node with %s", placing->self->entry->name);
	BLX__COLOCATION_FOREACH (member, &placing->all) {
		member->is_changed = placing->home != NULL
					     ? strcmp(member->entry->owner, placing->home) == 0
					     : is_left_behind(placing, member);
		if (member->is_changed) {
			blx__service_revoke(member->hand.service);
			blx__explanations_clear(member->hand.service);
			(void)blx__service_explain(member->hand.service, BLX_REASON_NONE, text);
		}
	}
}

/* ---- none has a node ------------------------------------------------------------ */

/* Each member comes to the same choice. */
static bool choose(struct placing *placing)
{
	const struct blx__colocated *preferring = NULL;
	const char *avoid = NULL;
	char last[BLX_NAME_SIZE];
	bool has_last = false;
	bool is_start = false;

	BLX__COLOCATION_FOREACH (member, &placing->all) {
		const struct blx__scene_service *entry = member->entry;
		bool prefers = prefers_other(member, entry->owner);

		if (blx__colocated_is_wanted(member)) {
			preferring = prefers ? member : preferring;
			avoid = prefers || blx__scene_fails_too_often(entry) ? entry->seen_node
									     : avoid;
			is_start = is_start || blx__scene_is_retired(entry);
			has_last = has_last || blx__scene_last_host(entry, last);
		}
	}
	if (preferring != NULL) {
		bool found = fits(placing,
			(struct blx__colocation_fit){
				.only = preferring->hand.service->prefer, .ignores_units = true});

		/* "svc reassign" has chosen its node for one service, so another one will do. */
		if (found || blx__scene_is_retired(preferring->entry)) {
			return found;
		}
	}
	if (has_last && avoid == NULL && !blx__scene_is_on_probation(placing->scene, last) &&
		fits(placing, (struct blx__colocation_fit){.only = last, .with_stopped = true})) {
		return true;
	}
	/* The stopped members may be started next. An operator may just have installed a unit. */
	return (is_start && fits(placing, (struct blx__colocation_fit){.avoid = avoid,
						  .with_stopped = true})) ||
	       (avoid != NULL && fits(placing, (struct blx__colocation_fit){.avoid = avoid})) ||
	       fits(placing, (struct blx__colocation_fit){.only = NULL}) ||
	       (is_start && fits(placing, (struct blx__colocation_fit){.ignores_units = true}));
}

static bool is_released(const struct blx__scene_service *entry)
{
	return entry->owner[0] == '\0' && blx__scene_is_down(entry);
}

/* Lets the members of a lost host go along with one that was stopped. */
static void choose_from(struct placing *placing)
{
	BLX__COLOCATION_FOREACH (member, &placing->all) {
		if (is_released(placing->self->entry) && blx__colocated_is_wanted(member) &&
			member->entry->owner[0] != '\0') {
			placing->from = member->entry->seen_node;
		}
	}
}

/* The move can name only one node that was not heard. It cannot see a unit or an address that it
 * takes twice. A member that is left out for such a reason joins the others afterwards. */
static bool goes_along(struct placing *placing, struct blx__colocated *member)
{
	struct blx__why why;
	const struct blx__scene_service *entry = member->entry;
	size_t size = entry->size;

	BLX__COLOCATION_FOREACH (other, &placing->all) {
		size += other->is_changed ? other->entry->size : 0;
		if (other->is_changed && (other->entry->unit_hash == entry->unit_hash ||
						 blx__address_is_same(other->hand.service->address,
							 member->hand.service->address))) {
			return false;
		}
	}
	return blx__colocated_is_wanted(member) && size <= BLX__COLOCATION_BYTES_MAX &&
	       (entry->owner[0] != '\0' || blx__gates_are_confirmed(placing->scene, entry)) &&
	       (is_released(entry) || strcmp(entry->seen_node, placing->from) == 0) &&
	       blx__hand_take_unit(&member->hand, &why);
}

/* The member that is last in placement/order.h acts for all, so that the result does not depend on
 * when the looks are. */
static enum verdict place_all(struct placing *placing)
{
	struct blx__order own = blx__scene_order_of(placing->self->entry);

	if (!choose(placing)) {
		return NO_PLACE;
	}
	choose_from(placing);
	BLX__COLOCATION_FOREACH (member, &placing->all) {
		struct blx__order order = blx__scene_order_of(member->entry);

		member->is_changed = member->is_changed || goes_along(placing, member);
		if (member->is_changed && blx__order_compare(&order, &own) > 0) {
			return WAIT;
		}
	}
	return GIVE;
}

/* ---- the step ------------------------------------------------------------------- */

static enum verdict choose_verdict(struct placing *placing)
{
	struct blx__colocated *self = placing->self;
	enum verdict verdict = await_others(placing);

	if (verdict != GIVE) {
		return verdict;
	}
	if (blx__hand_returns(&self->hand, self->entry, placing->node) &&
		(placing->home == NULL || strcmp(placing->home, placing->node) == 0)) {
		self->is_changed = true;
		return GIVE;
	}
	verdict = placing->home != NULL ? join(placing) : GIVE;
	self->is_changed = verdict == GIVE;
	return placing->home != NULL ? verdict : place_all(placing);
}

/* A migration holds up nothing until it begins. But no start fails while it may bring a node. */
static enum verdict decide(struct placing *placing)
{
	enum blx__colocation_migration migration =
		blx__colocation_migration_of(placing->scene, placing->self->entry);
	enum verdict verdict;

	if (blx__colocation_is_busy(&placing->all) || migration == BLX__COLOCATION_MOVES) {
		return WAIT;
	}
	placing->home = blx__colocation_home(&placing->all);
	verdict = choose_verdict(placing);
	BLX__COLOCATION_FOREACH (member, &placing->all) {
		verdict = verdict == GIVE && is_left_behind(placing, member) ? EVICT : verdict;
	}
	return migration == BLX__COLOCATION_ASKS && verdict == NO_PLACE ? WAIT : verdict;
}

/* No start fails while a member's program is on its way. */
static void note_programs(struct placing *placing)
{
	BLX__COLOCATION_FOREACH (member, &placing->all) {
		if (blx__colocated_is_wanted(member) &&
			blx__program_is_awaited(&member->hand, &placing->why)) {
			return;
		}
	}
}

/* Returns BLX__PLACED_GIVEN if the members that are changed have the node. */
static enum blx__placed assign(struct placing *placing)
{
	if (blx__scene_is_taken(placing->scene, placing->node)) {
		return BLX__PLACED_LATER;
	}
	BLX__COLOCATION_FOREACH (member, &placing->all) {
		if (!member->is_changed) {
			continue;
		}
		blx__gates_stamp(placing->scene, member->hand.name, member->hand.service);
		if (!blx__hand_assign(&member->hand, member->entry, placing->node)) {
			return BLX__PLACED_LATER;
		}
	}
	return BLX__PLACED_GIVEN;
}

enum blx__placed blx__colocation_place(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves)
{
	struct placing placing = {.scene = scene, .from = service->seen_node};
	enum blx__placed placed = BLX__PLACED_NOWHERE;
	struct blx__hand hand;
	enum verdict verdict;

	if (!blx__colocation_begin(&placing.all, scene, service)) {
		return BLX__PLACED_LATER;
	}
	for (placing.self = placing.all.members; placing.self->entry != service; placing.self++) {
	}
	verdict = decide(&placing);
	if (verdict == NO_PLACE) {
		note_programs(&placing);
	}
	verdict = verdict != GIVE || blx__hand_take_unit(&placing.self->hand, &placing.why)
			  ? verdict
			  : NO_PLACE;
	if (verdict == EVICT) {
		evict(&placing);
	} else if (verdict != GIVE || (placed = assign(&placing)) != BLX__PLACED_GIVEN) {
		blx__colocation_drop(&placing.all);
		return verdict == NO_PLACE && blx__hand_begin(&hand, scene, service->name)
			       ? blx__hand_no_place(&hand, moves, &placing.why,
					 service->owner[0] != '\0' ? service->owner : NULL)
			       : placed;
	}
	blx__hand_begin_for(&hand, scene, service->name);
	if (verdict == GIVE) {
		blx__hand_occupy(&hand, placing.node);
		blx__hand_rely_on_no_recovery(&hand);
	}
	blx__colocation_end(&placing.all, &hand);
	blx__hand_end(&hand, moves, verdict == GIVE ? placing.from : NULL);
	return placed;
}
