/* SPDX-License-Identifier: Apache-2.0 */
/* Corrects those fields of a record that follow from the owner and the reported state. */
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/settled.h"
#include "store/record/service/outcome.h"
#include "workload/leader/decide/recovery.h"
#include "core/base/assert.h"
#include "workload/leader/decide/gates.h"
#include "workload/leader/decide/heal.h"
#include "workload/leader/decide/service/situation.h"
#include "store/kv/path.h"

#include <string.h>

/* Returns the state that follows from the reported one. */
static int state_of(const struct blx__scene_service *service)
{
	return service->seen == BLX_SERVICE_UNKNOWN ? BLX_SERVICE_STARTING : service->seen;
}

static bool is_misnamed(const struct blx__scene_service *service)
{
	return service->owner[0] != '\0' && service->migration[0] == '\0' &&
	       (service->state != state_of(service) || strcmp(service->node, service->owner) != 0);
}

static bool is_misplaced(const struct blx__scene_service *service)
{
	const struct blx__scene_placement *placement = service->placement;

	if (placement == NULL || service->node[0] == '\0') {
		return placement != NULL || (service->node[0] != '\0' && service->epoch > 0);
	}
	return strcmp(placement->node, service->node) != 0 ||
	       strcmp(placement->migration, service->migration) != 0 ||
	       placement->epoch != service->epoch;
}

bool blx__heal_is_due(const struct blx__scene_service *service)
{
	return is_misnamed(service) || is_misplaced(service) || blx__heal_is_adopted(service);
}

/* The group of a sharded service could not check its node and its unit when it was adopted. And the
 * node may have lost its member while the adoption waited for the host's report. */
static bool may_accept(struct blx__hand *hand, struct blx__why *ret_why)
{
	const struct blx__scene_node *node = blx__scene_node_of(hand->scene, hand->service->owner);

	blx__hand_rely_on_view(hand, hand->service->owner);
	if ((hand->scene->share.is_sharded || hand->scene->has_unit_reports) &&
		(node == NULL || !node->claimed)) {
		*ret_why = (struct blx__why){
			BLX_REASON_REFUSED, "not adopted: no member has written its node's record"};
		return false;
	}
	return blx__hand_take_unit(hand, ret_why);
}

/* Gives an adopted service its token, or takes it from its node. */
static void accept(struct blx__hand *hand, enum blx__adoption adoption)
{
	struct blx__service *record = hand->service;
	struct blx__why why;

	PRE(adoption != BLX__ADOPTION_PENDING);

	record->stop_agreed = blx__stop_agreed_ms(record);
	if (record->reason == BLX_REASON_GATE_PENDING) {
		(void)blx__service_explain(record, BLX_REASON_NONE, "");
	}
	if (adoption == BLX__ADOPTION_VOID) {
		(void)blx__service_explain(record, BLX_REASON_REFUSED,
			"not adopted: the unit is not known to run on that node");
	} else if (may_accept(hand, &why)) {
		record->epoch = blx__service_next_epoch(record, blx__hand_revision(hand));
		if (hand->scene->has_unit_reports && blx__service_needs_gates(record)) {
			record->gate_digest =
				BLX__GATE_DIGEST_STALE; /* until its host has bound it */
		}
	} else {
		(void)blx__service_explain(record, why.reason, why.text);
	}
	blx__hand_stamp(hand);
	if (record->epoch == 0) {
		blx__service_revoke(record);
	}
}

/* A record with an owner and without a reason reads as a start in progress. After a recovery, the
 * wait for the token may last until an operator acts. */
static void explain_adoption(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves)
{
	struct blx__hand hand;

	if (scene->has_unit_reports && service->wanted == BLX_SERVICE_RUNNING &&
		service->reason != BLX_REASON_GATE_PENDING && blx__recovery_holds(scene, service) &&
		blx__hand_begin(&hand, scene, service->name)) {
		(void)blx__service_explain(hand.service, BLX_REASON_GATE_PENDING,
			"its adoption waits, because a host of the former cluster may still run "
			"it; see \"blixard status\"");
		blx__hand_end(&hand, moves, NULL);
	}
}

void blx__plan_heal(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	bool stray = blx__heal_is_stray(scene, service);
	struct blx__hand hand;
	struct blx__service *record;
	enum blx__adoption adoption = blx__heal_is_adopted(service)
					      ? blx__gates_judge_adoption(scene, service)
					      : BLX__ADOPTION_VALID;

	if (adoption == BLX__ADOPTION_PENDING) {
		explain_adoption(scene, service, moves);
		return;
	}
	if (!blx__hand_begin(&hand, scene, service->name)) {
		return;
	}
	record = hand.service;
	if (stray) { /* also deletes the reservation on the migration's target */
		if (scene->share.is_sharded) { /* that of a colocation may be in another group */
			blx__hand_rely_on_record(&hand, BLX_RECORD_MIGRATION, record->migration, 0);
		}
		memset(record->migration, 0, sizeof record->migration);
		blx__service_drop_copy(record);
		blx__hand_delete(&hand, BLX_RECORD_RESERVATION, service->name);
	}
	if (blx__heal_is_adopted(service)) {
		accept(&hand, adoption);
	} else if (blx__heal_has_returned(service, blx__scene_owner_of(scene, service))) {
		blx__hand_stamp(&hand);
	}
	if (record->owner[0] != '\0' && record->migration[0] == '\0') {
		blx__service_set(record, state_of(service), record->owner, scene->time_ns);
	}
	blx__hand_place(&hand);
	blx__hand_end(&hand, moves, NULL);
}

/* Removes nodes whose members were removed from the service's list "left". An operator who removes
 * a member confirms that its host is off; nobody else could report that the service has stopped
 * there. */
static void forget_departed(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves)
{
	struct blx__hand hand;
	bool changed = false;
	size_t i;

	PRE(scene->has_member != NULL);

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return;
	}
	for (i = hand.service->left_count; i-- > 0;) {
		const struct blx__scene_node *node =
			blx__scene_node_of(scene, hand.service->left[i]);

		if ((node != NULL && node->gone) ||
			!scene->has_member(hand.service->left[i], scene->data)) {
			blx__hand_rely_on_view(&hand, hand.service->left[i]); /* or it may be new */
			changed |= blx__service_forget_left(hand.service, hand.service->left[i]);
		}
	}
	if (changed) {
		hand.forgets_host = true;
		blx__hand_end(&hand, moves, NULL);
	} else {
		blx__hand_drop(&hand);
	}
}

void blx__plan_words(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__scene_service *service;

	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, !blx__moves_full(moves)) {
		if (blx__service_needs_upkeep(service, BLX__UPKEEP_STATE)) {
			blx__plan_heal(scene, service, moves);
		} else if (blx__service_needs_upkeep(service, BLX__UPKEEP_LEFT) &&
			   scene->has_member != NULL) {
			forget_departed(scene, service, moves);
		}
	}
}

static void delete_placement(const struct blx__scene *scene,
	const struct blx__scene_placement *placement, struct blx__moves *moves)
{
	struct blx__hand hand;

	blx__hand_begin_for(&hand, scene, placement->name);
	blx__hand_rely_on_record(&hand, BLX_RECORD_SERVICE, placement->name, 0);
	blx__hand_rely_on_record(&hand, BLX_RECORD_PLACEMENT, placement->name, placement->revision);
	blx__hand_delete(&hand, BLX_RECORD_PLACEMENT, placement->name);
	blx__hand_end(&hand, moves, NULL);
}

/* The scene omits a service whose record is invalid, but that record still stops the step. */
static bool is_unreadable(const struct blx__scene *scene, const char *name)
{
	struct blx__key key;

	return blx__key_child("heal", ":services", name, &key, NULL) != 0 ||
	       blx__tree_get(scene->tree, key.bytes, key.len) != NULL;
}

/* Clients may keep placements without a token for services of their own. */
bool blx__placement_is_settled(
	const struct blx__scene *scene, const struct blx__scene_placement *placement)
{
	return placement->epoch <= 0 || blx__scene_service_of(scene, placement->name) != NULL;
}

void blx__plan_orphans(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__scene_placement *placement;

	BLX__FOREACH_DUE (placement, scene, BLX__SCENE_PLACEMENTS, !blx__moves_full(moves)) {
		if (!blx__placement_is_settled(scene, placement) &&
			blx__scene_holds(scene, placement->name) &&
			!is_unreadable(scene, placement->name)) {
			delete_placement(scene, placement, moves);
		}
	}
}

void blx__plan_outcomes(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__scene_service *service;
	struct blx__hand hand;

	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, !blx__moves_full(moves)) {
		if (!blx__service_needs_upkeep(service, BLX__UPKEEP_OUTCOME) ||
			!blx__hand_begin(&hand, scene, service->name)) {
			continue;
		}
		if (service->blocks_reports ||
			!blx__recovery_doubts_stop(scene, service->wanted, service->shared) ||
			blx__requests_overrule(&hand.service->requests)) {
			blx__hand_end(&hand, moves, NULL); /* each write adds what is due */
		} else {
			blx__hand_drop(&hand);
		}
	}
}
