/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/shutdown_delay.h"

#include "core/base/mem.h"
#include "placement/order.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/definition.h"

/* For the host to announce its shutdown, and for the leader to withdraw its copies. */
#define WITHDRAWAL_MS 1000

/* False: the service is no copy, or out of memory. Otherwise finish the deployment. */
static bool deployment_read(const struct blx__service *service, const struct blx__tree *tree,
	struct blx__deployment *ret_deployment)
{
	const struct blx__item *item = NULL;
	struct blx__key key;

	if (blx__service_is_copy(service) && blx__key_child("a deployment", BLX__DEPLOYMENTS_DIR,
						     service->copy_of, &key, NULL) == 0) {
		item = blx__tree_get(tree, key.bytes, key.len);
	}
	return item != NULL && blx__deployment_decode(blx__item_value(item), item->value_len,
				       ret_deployment, NULL) == 0;
}

int64_t blx__deployment_stop_ms(const struct blx__service *copy, const struct blx__tree *tree)
{
	BLX__CLEANUP_FREE struct blx__service *template = blx__malloc(sizeof *template);
	struct blx__deployment deployment;
	int64_t stop_ms = blx__stop_agreed_ms(copy);

	if (template == NULL || !deployment_read(copy, tree, &deployment)) {
		return stop_ms;
	}
	if (blx__deployment_template(
		    copy->copy_of, blx__deployment_target(&deployment), template, NULL) == 0) {
		stop_ms =
			template->stop_timeout > 0 ? template->stop_timeout : BLX__STOP_TIMEOUT_MS;
	}
	blx__deployment_finish(&deployment);
	return stop_ms;
}

uint32_t blx__shutdown_delay_ms(
	const struct blx__service *service, const struct blx__tree *tree, int64_t stop_ms)
{
	struct blx__deployment deployment;
	int64_t delay_ms;

	if (!service->shared || !deployment_read(service, tree, &deployment)) {
		return 0;
	}
	delay_ms = deployment.update.shutdown_delay;
	blx__deployment_finish(&deployment);
	/* The agent and the handover wait for a stop only about twice its timeout. */
	delay_ms = delay_ms < stop_ms ? delay_ms : stop_ms;
	return delay_ms > 0 ? (uint32_t)(delay_ms + WITHDRAWAL_MS) : 0;
}
