/* SPDX-License-Identifier: Apache-2.0 */
/*
 * After a recovery, a host of the old cluster may still run any service until the longest lease
 * has expired. Until then no node gets a service that is not shared.
 */
#include "workload/leader/decide/deciders.h"
#include "store/record/cluster/recover.h"

void blx__plan_recovered(struct blx__scene *scene, struct blx__moves *moves)
{
	struct blx__txn_line line = {.kind = BLX__TXN_DELETE,
		.key = (const uint8_t *)BLX__RECOVER_FENCE_KEY,
		.key_len = BLX__RECOVER_FENCE_LEN};
	int64_t stop_ms = BLX__STOP_TIMEOUT_MS;
	struct blx__hand hand;
	size_t i;

	if (!scene->recovered || scene->share.is_remote ||
		!blx__scene_has_outlived(scene, stop_ms)) {
		return;
	}
	for (i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];

		if (!service->shared && service->stop_agreed > stop_ms) {
			stop_ms = service->stop_agreed;
		}
	}
	if (blx__scene_has_outlived(scene, stop_ms) && !blx__moves_full(moves)) {
		blx__hand_begin_bare(&hand, scene);
		hand.code = blx__txn_add(&hand.txn, &line);
		blx__hand_end(&hand, moves, NULL);
	}
}
