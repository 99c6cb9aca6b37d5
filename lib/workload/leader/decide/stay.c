/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/stay.h"

#include "core/base/assert.h"
#include "store/record/service/waiver.h"

#include <stdio.h>

bool blx__stay_awaits_host(const struct blx__scene_service *service)
{
	return service->awaits_host;
}

/* A promotion below cluster version 4 clears the node, and leaves the waiver. */
bool blx__stay_is_untraced(const struct blx__scene_service *service)
{
	return service->waiver == BLX_WAIVER_UNTRACED ||
	       (blx__waiver_is_granted(service->waiver) && service->seen_node[0] == '\0');
}

/* Returns whether the record must say that the service waits for an operator. */
static bool is_waiting(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return blx__stay_is_untraced(service) ||
	       (service->awaits_host && service->seen_node[0] != '\0' &&
		       (service->owner[0] != '\0' || !blx__scene_has_ended(service)) &&
		       blx__scene_node_is_lost(scene, blx__scene_last_node_of(scene, service)));
}

/* Returns whether a fence agent stands in for the operator's confirmation. A host that is back
 * may have an old record of a sharded service, so only a lapse keeps it from starting that. */
static bool is_powered_off(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_node *node = scene->has_agents && service->awaits_host &&
							     !service->is_suspended &&
							     !blx__stay_is_untraced(service)
						     ? blx__scene_last_node_of(scene, service)
						     : NULL;

	return node != NULL && node->power.is_off && !node->maintenance &&
	       (!scene->share.is_sharded || blx__scene_has_lapsed(service, node));
}

/* Nobody could end the maintenance of a node whose record was deleted. That of a removed member
 * would keep the node from a new member, so it holds only what the old host may run without a
 * lease. */
static bool is_in_maintenance(
	const struct blx__scene_service *service, const struct blx__scene_node *owner)
{
	return owner != NULL && owner->maintenance && (!owner->gone || service->awaits_host);
}

/* From cluster version 6 on, an owner writes its waiver itself (host/decide/stay_host.c). */
static bool grants_waiver_v5(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return !scene->has_outcomes && service->waiver == BLX_WAIVER_NONE;
}

static void explain(struct blx__hand *hand, bool waits)
{
	struct blx__service *record = hand->service;
	char text[BLX__DETAIL_MAX] = "";

	if (waits && record->waiver == BLX_WAIVER_UNTRACED) {
		(void)snprintf(text, sizeof text,
			"a host of the former cluster may still run it; if none does: \"blixard "
			"svc "
			"confirm-stopped %s\"",
			hand->name);
	} else if (waits) {
		(void)snprintf(text, sizeof text,
			"its silent host may still run it; if that host is off: \"blixard node "
			"confirm-off %s\"",
			record->seen_node);
	}
	if (waits || record->reason == BLX_REASON_NODE_SILENT) {
		(void)blx__service_explain(
			record, waits ? BLX_REASON_NODE_SILENT : BLX_REASON_NONE, text);
	}
}

/* What the record should say. */
struct stay {
	bool in_maintenance;
	bool is_cut; /* by a fence agent */
	bool is_off; /* an owner is, by an agent's or an operator's word */
	bool grants;
	bool waits;
};

static struct stay stay_of(const struct blx__scene *scene, const struct blx__scene_service *service,
	const struct blx__scene_node *owner)
{
	bool is_owned = service->owner[0] != '\0';
	bool is_cut = is_powered_off(scene, service);

	return (struct stay){.in_maintenance = is_owned ? is_in_maintenance(service, owner)
							: service->node_maintenance,
		.is_cut = is_cut,
		.is_off = is_owned && (is_cut || service->waiver == BLX_WAIVER_HOST_OFF),
		.grants = is_owned && grants_waiver_v5(scene, service),
		.waits = !is_cut && is_waiting(scene, service)};
}

static bool is_concerned(
	const struct blx__scene_service *service, const struct blx__scene_node *owner)
{
	return service->awaits_host || service->waiver != BLX_WAIVER_NONE ||
	       service->is_suspended || service->reason == BLX_REASON_NODE_SILENT ||
	       (owner != NULL && owner->maintenance);
}

enum blx__stay_state blx__stay_state_of(const struct blx__scene *scene,
	const struct blx__scene_service *service, const struct blx__scene_node *owner)
{
	if (scene->has_waivers && is_concerned(service, owner)) {
		struct stay stay = stay_of(scene, service, owner);

		if (stay.is_cut || stay.is_off) {
			return BLX__STAY_IS_OFF;
		}
		if ((stay.grants && service->awaits_host) ||
			stay.in_maintenance != service->node_maintenance ||
			stay.waits != (service->reason == BLX_REASON_NODE_SILENT)) {
			return BLX__STAY_IS_OUTDATED;
		}
	}
	return service->is_suspended ? BLX__STAY_IS_SUSPENDED : BLX__STAY_IS_NONE;
}

void blx__plan_stay(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	const struct blx__scene_node *node = blx__scene_owner_of(scene, service);
	struct stay stay = stay_of(scene, service, node);
	struct blx__hand hand;

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return;
	}
	if (service->owner[0] != '\0' && node == NULL) {
		blx__hand_rely_on_view(&hand, service->owner);
	}
	hand.service->node_maintenance = stay.in_maintenance;
	if (stay.is_cut) {
		blx__hand_rely_on(&hand, blx__scene_last_node_of(scene, service)->name);
		hand.service->waiver = BLX_WAIVER_HOST_OFF;
	}
	if (blx__stay_is_untraced(service)) {
		hand.service->waiver = BLX_WAIVER_UNTRACED;
	} else if (stay.is_off) {
		blx__service_revoke(
			hand.service); /* a host that is alive after all then stops it */
	} else if (stay.grants && blx__waiver_is_asked(hand.service)) {
		hand.service->waiver = BLX_WAIVER_GRANTED;
	}
	explain(&hand, stay.waits);
	blx__hand_end(&hand, moves, NULL);
}

void blx__plan_maintenance_end(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves)
{
	struct blx__hand hand;

	PRE(blx__scene_is_clear(
		scene, service)); /* the maintenance may be what makes others wait */

	if (blx__hand_begin(&hand, scene, service->name)) {
		hand.service->node_maintenance = 0;
		blx__hand_end(&hand, moves, NULL);
	}
}
