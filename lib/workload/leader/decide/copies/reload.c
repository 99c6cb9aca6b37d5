/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rolls new secrets and files out to copies with "reload". Such a copy is not replaced: it gets the
 * digest of the target's template, its host reloads the contents of that version, and the copy then
 * proves itself as a new one would. So the pace, the canaries and the revert are those of any
 * rollout.
 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdio.h>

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
	if ((service->moved && !service->is_foreign) || blx__moves_full(copies->moves) ||
		!blx__hand_begin(&hand, copies->scene, service->name)) {
		return;
	}
	blx__copies_rely_on_record(&hand, copies);
	hand.service->copy_digest = copies->versions[BLX__TARGET]->digest;
	blx__hand_end(&hand, copies->moves, NULL);
}

static void explain(const struct blx__copies *copies, const struct blx__scene_service *copy,
	char ret_why[BLX__DETAIL_MAX])
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	int len = snprintf(ret_why, BLX__DETAIL_MAX, "%.63s has failed to reload on %.63s",
		copy->name, copy->copy_node);
	uint64_t revision;

	if (service != NULL && blx__scene_read(copies->scene, BLX_RECORD_SERVICE, copy->name,
				       service, &revision) == 0) {
		(void)snprintf(ret_why + len, BLX__DETAIL_MAX - (size_t)len, ": %.*s",
			BLX__DETAIL_MAX - len - (int)sizeof ": ", service->reload_error);
		blx__free(service->extra);
	}
}

/* One failure is enough: a further try would put the files in place on another host. */
bool blx__rollout_has_failed_reload(const struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX])
{
	if (copies->reload_digest == 0 || !blx__rollout_is_on_trial(copies)) {
		return false;
	}
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->role == BLX__TARGET &&
			(copy->phase == BLX__COPY_STAYING || copy->was_staying) &&
			!copy->is_reloaded &&
			copy->service->reload_failed == copies->reload_digest) {
			if (ret_why != NULL) {
				explain(copies, copy->service, ret_why);
			}
			return true;
		}
	}
	return false;
}
