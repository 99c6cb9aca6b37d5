/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/shutdown_delay.h"

#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"

/* For the host to announce its shutdown, and for the leader to withdraw its copies. */
#define WITHDRAWAL_MS 1000

uint32_t blx__shutdown_delay_ms(
	const struct blx__service *service, const struct blx__tree *tree, int64_t stop_ms)
{
	const struct blx__item *item = NULL;
	struct blx__deployment deployment;
	struct blx__key key;
	int64_t delay_ms;

	if (blx__service_is_copy(service) && service->shared &&
		blx__key_child(
			"a deployment", BLX__DEPLOYMENTS_DIR, service->copy_of, &key, NULL) == 0) {
		item = blx__tree_get(tree, key.bytes, key.len);
	}
	if (item == NULL || blx__deployment_decode(blx__item_value(item), item->value_len,
				    &deployment, NULL) != 0) {
		return 0;
	}
	delay_ms = deployment.update.shutdown_delay;
	blx__deployment_finish(&deployment);
	/* The agent and the handover wait for a stop only about twice its timeout. */
	delay_ms = delay_ms < stop_ms ? delay_ms : stop_ms;
	return delay_ms > 0 ? (uint32_t)(delay_ms + WITHDRAWAL_MS) : 0;
}
