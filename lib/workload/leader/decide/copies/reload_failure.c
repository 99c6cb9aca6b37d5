/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the copy that has refused the files of the version on trial. */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/mem.h"

#include <stdio.h>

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
const struct blx__copy *blx__rollout_find_failed_reload(
	const struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX])
{
	if (copies->reload_digest == 0 || !blx__rollout_is_on_trial(copies)) {
		return NULL;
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
			return copy;
		}
	}
	return NULL;
}
