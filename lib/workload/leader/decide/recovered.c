/* SPDX-License-Identifier: Apache-2.0 */
/*
 * After a recovery, a host of the old cluster may still run any service until the longest lease
 * has expired. Until then no node gets a service that is not shared. After a restore, the services
 * also wait for each host (scene/recovery.h).
 */
#include "workload/leader/decide/deciders.h"
#include "store/record/cluster/recover.h"

#include <stdio.h>
#include <string.h>

static void describe_wait(const struct blx__scene *scene, char ret_text[BLX__DETAIL_MAX])
{
	const struct blx__scene_node *node = scene->recovery.awaited;

	if (node == NULL) {
		(void)snprintf(ret_text, BLX__DETAIL_MAX,
			BLX__RESTORE_FENCE_TEXT "; " BLX__RECOVER_FENCE_TEXT);
	} else if (node->evicted && !node->gone) {
		(void)snprintf(ret_text, BLX__DETAIL_MAX,
			BLX__RESTORE_FENCE_TEXT
			"; services wait for %s, which is given up; if that host runs: "
			"blixard node undrain %s; if it is off: blixard node confirm-off %s",
			node->name, node->name, node->name);
	} else if (node->gone) {
		(void)snprintf(ret_text, BLX__DETAIL_MAX,
			BLX__RESTORE_FENCE_TEXT
			"; services wait for %s to join; if that host is off: "
			"blixard node confirm-off %s",
			node->name, node->name);
	} else if (node->facts.lease_fault_sum != 0) {
		(void)snprintf(ret_text, BLX__DETAIL_MAX,
			BLX__RESTORE_FENCE_TEXT
			"; services wait for %s, which has no host lease; for the cause: "
			"blixard node show %s",
			node->name, node->name);
	} else {
		(void)snprintf(ret_text, BLX__DETAIL_MAX,
			BLX__RESTORE_FENCE_TEXT
			"; services wait for %s to stop the old cluster's units; "
			"if that host is off: blixard node confirm-off %s",
			node->name, node->name);
	}
}

/* The value of the key tells an operator what the services wait for. */
static void explain_wait(const struct blx__scene *scene, struct blx__moves *moves)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = (const uint8_t *)BLX__RECOVER_FENCE_KEY,
		.key_len = BLX__RECOVER_FENCE_LEN};
	const struct blx__item *fence = blx__tree_get(scene->tree, line.key, line.key_len);
	char text[BLX__DETAIL_MAX];
	struct blx__hand hand;

	describe_wait(scene, text);
	if (blx__moves_full(moves) ||
		(fence->value_len == strlen(text) &&
			memcmp(blx__item_value(fence), text, strlen(text)) == 0)) {
		return;
	}
	blx__hand_begin_bare(&hand, scene);
	line.revision = fence->mod_revision;
	blx__hand_note(&hand, blx__txn_add(&hand.txn, &line));
	line.kind = BLX__TXN_PUT;
	line.revision = 0;
	line.value = (const uint8_t *)text;
	line.value_len = strlen(text);
	blx__hand_note(&hand, blx__txn_add(&hand.txn, &line));
	blx__hand_end(&hand, moves, NULL);
}

void blx__plan_recovered(const struct blx__scene *scene, struct blx__moves *moves)
{
	struct blx__txn_line line = {.kind = BLX__TXN_DELETE,
		.key = (const uint8_t *)BLX__RECOVER_FENCE_KEY,
		.key_len = BLX__RECOVER_FENCE_LEN};
	int64_t stop_ms = BLX__STOP_TIMEOUT_MS;
	struct blx__hand hand;
	size_t i;

	if (!scene->recovered || scene->share.is_remote) {
		return;
	}
	for (i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];

		if (!service->shared && service->stop_agreed > stop_ms) {
			stop_ms = service->stop_agreed;
		}
	}
	if (scene->recovery.awaited == NULL && blx__scene_has_outlived(scene, stop_ms) &&
		!blx__moves_full(moves)) {
		blx__hand_begin_bare(&hand, scene);
		hand.code = blx__txn_add(&hand.txn, &line);
		blx__hand_end(&hand, moves, NULL);
	} else if (scene->recovery.revision != 0 && blx__restore_is_waiting(scene->tree)) {
		explain_wait(scene, moves);
	}
}
