/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rolls new secrets and files out to copies with "reload". Such a copy is not replaced: it gets the
 * digest of the target's template, its host reloads the contents of that version, and the copy then
 * proves itself as a new one would. So the pace, the canaries and the revert are those of any
 * rollout.
 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/assert.h"

bool blx__copies_can_reload(const struct blx__copies *copies, const struct blx__copy *copy)
{
	const struct blx__scene_service *service = copy->service;

	return copies->reload_digest != 0 &&
	       service->copy_digest != copies->versions[BLX__TARGET]->digest &&
	       service->copy_base != 0 &&
	       service->copy_base == copies->templates[BLX__TARGET].copy_base && copy->is_ready &&
	       !service->is_suspended;
}

void blx__copies_reload(struct blx__copies *copies, struct blx__copy *copy)
{
	const struct blx__scene_service *service = copy->service;
	struct blx__hand hand;

	PRE(blx__copies_can_reload(copies, copy));

	/* Also without the step, so that no further copy takes its turn. */
	blx__copies_count_reloaded(copies, copy);
	if ((service->notes->moved && !service->is_foreign) || blx__moves_full(copies->moves) ||
		!blx__hand_begin(&hand, copies->scene, service->name)) {
		return;
	}
	blx__copies_rely_on_record(&hand, copies);
	hand.service->copy_digest = copies->versions[BLX__TARGET]->digest;
	blx__hand_end(&hand, copies->moves, NULL);
}
