/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/colocation/members.h"

#include "core/base/assert.h"
#include "core/base/texts.h"
#include "workload/leader/decide/scene/scene_index.h"
#include "placement/colocate.h"

#include <stdio.h>
#include <string.h>

#define FOREACH_OF(other, scene, service)                                                          \
	for (const struct blx__scene_service *(other) = next_of(scene, service, "");               \
		(other) != NULL; (other) = next_of(scene, service, (other)->name))

/* Returns the member of the service's colocation whose name follows the given one. */
static const struct blx__scene_service *next_of(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *after)
{
	const struct blx__scene_service *next = NULL;
	const struct blx__scene_service *other;

	BLX__FOREACH_INDEXED (
		other, scene, BLX__SERVICES_BY_COLOCATION, blx__index_key(service->colocation)) {
		if (other->has_colocation && strcmp(other->colocation, service->colocation) == 0 &&
			strcmp(other->name, after) > 0 &&
			(next == NULL || strcmp(other->name, next->name) < 0)) {
			next = other;
		}
	}
	return next;
}

/* ---- in the scene --------------------------------------------------------------- */

bool blx__colocation_has(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *name)
{
	const struct blx__scene_service *other =
		blx__scene_is_colocated(scene, service) ? blx__scene_service_of(scene, name) : NULL;

	return strcmp(service->name, name) == 0 ||
	       (other != NULL && strcmp(other->colocation, service->colocation) == 0);
}

enum blx__colocation_migration blx__colocation_migration_of(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	enum blx__colocation_migration found = BLX__COLOCATION_STAYS;

	for (size_t i = 0; i < scene->migrations_count; i++) {
		const struct blx__migration *record = &scene->migrations[i]->record;

		if (!blx__colocation_has(scene, service, record->service)) {
			continue;
		}
		if (record->state != BLX_MIGRATION_PREPARING ||
			record->answer_reason != BLX_REASON_NONE) {
			return BLX__COLOCATION_MOVES;
		}
		found = BLX__COLOCATION_ASKS;
	}
	return blx__scene_is_colocated(scene, service) && service->notes->is_planned
		       ? BLX__COLOCATION_MOVES
		       : found;
}

void blx__colocation_note_planned(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	FOREACH_OF (other, scene, service) {
		blx__scene_note_service(scene, other)->is_planned = true;
	}
}

/* ---- a step --------------------------------------------------------------------- */

static bool is_after(const struct blx__colocated *member, const struct blx__colocated *other)
{
	const struct blx__service *service = member->hand.service;

	for (size_t i = 0; i < service->after_count; i++) {
		if (strcmp(service->after[i], other->entry->name) == 0) {
			return true;
		}
	}
	return false;
}

/* The passes end also if "after" has a cycle. */
static void rank(struct blx__colocation *colocation)
{
	struct blx__colocated *members = colocation->members;

	for (size_t pass = 1; pass < colocation->count; pass++) {
		BLX__COLOCATION_FOREACH (member, colocation) {
			BLX__COLOCATION_FOREACH (other, colocation) {
				if (is_after(member, other) && member->rank <= other->rank) {
					member->rank = other->rank + 1;
				}
			}
		}
	}
	for (size_t i = 1; i < colocation->count; i++) {
		for (size_t k = i; k > 0 && members[k].rank < members[k - 1].rank; k--) {
			struct blx__colocated earlier = members[k];

			members[k] = members[k - 1];
			members[k - 1] = earlier;
		}
	}
}

bool blx__colocation_begin_with(struct blx__colocation *colocation, const struct blx__scene *scene,
	const struct blx__scene_service *const *entries, size_t count)
{
	PRE(count > 0 && count <= BLX__COLOCATION_MAX);

	*colocation = (struct blx__colocation){.scene = scene};
	for (; colocation->count < count; colocation->count++) {
		struct blx__colocated *member = &colocation->members[colocation->count];

		member->entry = entries[colocation->count];
		if (!blx__hand_begin(&member->hand, scene, member->entry->name)) {
			blx__colocation_drop(colocation);
			return false;
		}
	}
	rank(colocation);
	return true;
}

/* Two raft groups can each accept one service too many. The step then lacks the last ones. */
bool blx__colocation_begin(struct blx__colocation *colocation, const struct blx__scene *scene,
	const struct blx__scene_service *service)
{
	const struct blx__scene_service *entries[BLX__COLOCATION_MAX];
	size_t count = 0;

	PRE(blx__scene_is_colocated(scene, service));

	FOREACH_OF (other, scene, service) {
		if (other == service ||
			count + (strcmp(other->name, service->name) < 0) < BLX__COLOCATION_MAX) {
			entries[count++] = other;
		}
	}
	return blx__colocation_begin_with(colocation, scene, entries, count);
}

void blx__colocation_drop(struct blx__colocation *colocation)
{
	BLX__COLOCATION_FOREACH (member, colocation) {
		blx__hand_drop(&member->hand);
	}
}

void blx__colocation_end(struct blx__colocation *colocation, struct blx__hand *hand)
{
	BLX__COLOCATION_FOREACH (member, colocation) {
		if (member->is_changed) {
			blx__hand_write(&member->hand);
			blx__hand_join(hand, &member->hand);
		} else {
			blx__hand_rely_on_record(
				hand, BLX_RECORD_SERVICE, member->hand.name, member->hand.revision);
			blx__hand_drop(&member->hand);
		}
	}
}

bool blx__colocation_is_busy(struct blx__colocation *colocation)
{
	BLX__COLOCATION_FOREACH (member, colocation) {
		const struct blx__scene_service *entry = member->entry;

		if (entry->migration[0] != '\0' || (entry->notes->moved && !entry->is_foreign)) {
			return true;
		}
	}
	return false;
}

/* ---- a node for all ------------------------------------------------------------- */

bool blx__colocation_fits(struct blx__colocation *colocation, struct blx__colocation_fit fit,
	char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why)
{
	blx_place_model *model = blx__scene_model(colocation->scene);
	struct blx__colocate colocate = {.only = fit.only, .avoid = fit.avoid};

	BLX__COLOCATION_FOREACH (member, colocation) {
		if (fit.with_stopped || blx__colocated_is_wanted(member)) {
			colocate.requests[colocate.count] =
				blx__place_request_of(member->hand.name, member->hand.service);
			colocate.requests[colocate.count++].ignores_units = fit.ignores_units;
		}
	}
	*ret_why = (struct blx__why){BLX_REASON_OUT_OF_MEMORY, "out of memory"};
	if (model == NULL || blx__colocate(model, &colocate) != 0) {
		return false;
	}
	if (colocate.node != NULL) {
		(void)snprintf(ret_node, BLX_NAME_SIZE, "%s", colocate.node);
		return true;
	}
	ret_why->reason = BLX_REASON_NO_PLACE;
	(void)snprintf(ret_why->text, sizeof ret_why->text,
		"%sthe colocation %.32s as a whole: %.32s%s%.128s",
		fit.only != NULL ? "" : BLX__TEXT_NO_SUITABLE_NODES " for ",
		colocation->members[0].entry->colocation,
		colocate.nearest != NULL ? colocate.nearest : "",
		colocate.nearest != NULL ? " " : "", colocate.why);
	return false;
}

static bool is_settled(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return (service->obstacles & BLX__OBSTACLE_UNPLACED) == 0 &&
	       !blx__scene_is_lost(scene, service->owner);
}

/* Returns the first node except avoid that has a member, and fits all. NULL: there is none. */
static const char *fitting_owner(struct blx__colocation *colocation, const char *avoid)
{
	char node[BLX_NAME_SIZE];
	struct blx__why why;

	BLX__COLOCATION_FOREACH (member, colocation) {
		const char *owner = member->entry->owner;

		if (is_settled(colocation->scene, member->entry) && strcmp(owner, avoid) != 0 &&
			blx__colocation_fits(colocation,
				(struct blx__colocation_fit){.only = owner}, node, &why)) {
			return owner;
		}
	}
	return NULL;
}

const char *blx__colocation_home(struct blx__colocation *colocation)
{
	const char *home = NULL;

	BLX__COLOCATION_FOREACH (member, colocation) {
		if (!is_settled(colocation->scene, member->entry)) {
			continue;
		}
		if (home != NULL && strcmp(home, member->entry->owner) != 0) {
			const char *fitting = fitting_owner(colocation, "");

			return fitting != NULL ? fitting : home;
		}
		home = member->entry->owner;
	}
	return home;
}

bool blx__colocation_may_leave(
	struct blx__colocation *colocation, const char *node, char ret_other[BLX_NAME_SIZE])
{
	const char *other;
	struct blx__why why;

	BLX__COLOCATION_FOREACH (member, colocation) {
		if (blx__colocated_is_wanted(member) && strcmp(member->entry->owner, node) == 0 &&
			!blx__scene_may_move(member->entry, BLX__MOVE_REPLACED)) {
			return false;
		}
	}
	other = fitting_owner(colocation, node);
	return blx__colocation_fits(colocation,
		(struct blx__colocation_fit){.only = other, .avoid = node}, ret_other, &why);
}

bool blx__colocation_is_astray(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	struct blx__colocation colocation;
	bool is_split = false;
	const char *home;

	if (!blx__scene_is_colocated(scene, service)) {
		return false;
	}
	FOREACH_OF (other, scene, service) {
		is_split = is_split ||
			   (strcmp(other->owner, service->owner) != 0 && is_settled(scene, other));
	}
	if (!is_split || !blx__colocation_begin(&colocation, scene, service)) {
		return false;
	}
	home = blx__colocation_home(&colocation);
	blx__colocation_drop(&colocation);
	return home != NULL && strcmp(home, service->owner) != 0;
}

bool blx__choose_other(const struct blx__scene *scene, const struct blx__scene_service *service,
	char ret_node[BLX_NAME_SIZE])
{
	struct blx__colocation colocation;
	struct blx__why why;
	struct blx__hand hand;
	bool found = false;

	if (!blx__scene_is_colocated(scene, service)) {
		if (blx__hand_begin(&hand, scene, service->name)) {
			found = blx__hand_choose(&hand, service->owner, ret_node, &why);
			blx__hand_drop(&hand);
		}
	} else if (blx__colocation_begin(&colocation, scene, service)) {
		found = blx__colocation_may_leave(&colocation, service->owner, ret_node);
		blx__colocation_drop(&colocation);
	}
	return found;
}

bool blx__is_alternative(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node)
{
	struct blx__colocation colocation;
	char chosen[BLX_NAME_SIZE];
	struct blx__why why;
	struct blx__hand hand;
	bool is = false;

	if (!blx__scene_is_colocated(scene, service)) {
		if (blx__hand_begin(&hand, scene, service->name)) {
			const char *prefer = hand.service->prefer;

			is = (prefer[0] == '\0' || strcmp(prefer, service->owner) == 0) &&
			     blx__hand_reasons(&hand, node) == 0;
			blx__hand_drop(&hand);
		}
	} else if (blx__colocation_begin(&colocation, scene, service)) {
		is = fitting_owner(&colocation, service->owner) == NULL &&
		     blx__colocation_fits(
			     &colocation, (struct blx__colocation_fit){.only = node}, chosen, &why);
		blx__colocation_drop(&colocation);
	}
	return is;
}
