/* SPDX-License-Identifier: Apache-2.0 */
/* Makes, changes and deletes the record of a deployment's floating address (deployment/vip.h). */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/mem.h"
#include "store/record/deployment/vip.h"
#include "workload/leader/decide/place/vip.h"

#include <string.h>

/* Empty: no host is to have one. */
static const char *wanted_address(const struct blx__copies *copies)
{
	return copies->versions[BLX__TARGET] != NULL ? blx__deployment_address(&copies->record)
						     : "";
}

static void create(struct blx__copies *copies)
{
	BLX__CLEANUP_FREE struct blx__service *vip = blx__malloc(sizeof *vip);
	char name[BLX_NAME_SIZE];
	struct blx__hand hand;

	blx__vip_name(copies->name, name);
	if (vip == NULL || blx__copies_name_is_taken(copies, name)) {
		return;
	}
	blx__vip_make(&copies->templates[BLX__TARGET], wanted_address(copies),
		copies->scene->time_ns, vip);
	blx__hand_begin_for(&hand, copies->scene, name);
	blx__copies_rely_on_record(&hand, copies);
	blx__hand_put(&hand, BLX_RECORD_SERVICE, name, vip, 0);
	blx__hand_end(&hand, copies->moves, NULL);
}

/* The address of a service never changes while it may run, so a new one gets a new record. */
static void update(struct blx__copies *copies)
{
	struct blx__hand hand;

	if (!blx__hand_begin(&hand, copies->scene, copies->vip->name)) {
		return;
	}
	if (strcmp(hand.service->address, wanted_address(copies)) != 0) {
		hand.service->withdrawn = 1;
		hand.service->wanted = BLX_SERVICE_STOPPED;
	} else if (!blx__vip_follow(hand.service, &copies->templates[BLX__TARGET])) {
		blx__hand_drop(&hand);
		return;
	}
	blx__copies_rely_on_record(&hand, copies);
	blx__hand_end(&hand, copies->moves, NULL);
}

void blx__copies_keep_vip(struct blx__copies *copies)
{
	const struct blx__scene_service *vip = copies->vip;

	if (vip == NULL) {
		if (wanted_address(copies)[0] != '\0') {
			create(copies);
		}
	} else if (vip->notes->moved && !vip->is_foreign) {
		return;
	} else if (vip->wanted == BLX_SERVICE_RUNNING) {
		update(copies);
	} else if (blx__copy_is_at_rest(vip)) {
		blx__copies_delete(copies, vip);
	}
}

bool blx__copies_has_vip(const struct blx__copies *copies, const struct blx__copy *copy)
{
	return copies->vip != NULL && copies->vip->node[0] != '\0' &&
	       strcmp(copies->vip->node, copy->service->copy_node) == 0;
}

/* A chosen copy is still ready in this pass, so only the next one knows where the address goes. */
bool blx__copies_awaits_vip(const struct blx__copies *copies, const struct blx__copy *copy)
{
	const struct blx__scene_service *vip = copies->vip;

	return blx__copies_has_vip(copies, copy) && !vip->is_suspended &&
	       !blx__scene_is_lost(copies->scene, vip->node) &&
	       (copy->is_chosen || vip->owner[0] == '\0' || vip->wanted != BLX_SERVICE_RUNNING ||
		       blx__vip_why_leave(copies->scene, vip) != NULL);
}
