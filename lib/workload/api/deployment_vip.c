/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/deployment_vip.h"

#include <stdio.h>
#include <string.h>

void blx__vip_status_note(struct blx__vip_status *status, const char *name,
	const struct blx__service *service, int verdict, const char *cause)
{
	status->exists = true;
	if (!blx__service_is_vip(service)) {
		(void)snprintf(status->cause, sizeof status->cause,
			"a service has the name %s: remove it", name);
		return;
	}
	status->verdict = verdict;
	memcpy(status->address, service->address, sizeof status->address);
	(void)snprintf(status->cause, sizeof status->cause, "%s",
		service->reason == BLX_REASON_NO_PLACE ? service->detail : cause);
	if (service->seen == BLX_SERVICE_RUNNING) {
		memcpy(status->node, service->owner, sizeof status->node);
	}
}

const char *blx__ready_copy_on(const json_t *copies, const char *node)
{
	for (size_t i = 0; i < json_array_size(copies); i++) {
		const json_t *copy = json_array_get(copies, i);

		if (json_is_true(json_object_get(copy, "ready")) &&
			strcmp(json_string_value(json_object_get(copy, "node")), node) == 0) {
			return json_string_value(json_object_get(copy, "name"));
		}
	}
	return "";
}

const char *blx__vip_status_cause(const struct blx__vip_status *status,
	const struct blx__deployment *deployment, const json_t *copies)
{
	const char *wanted =
		blx__deployment_is_idle(deployment) ? "" : blx__deployment_address(deployment);

	if (status->address[0] != '\0' && strcmp(status->address, wanted) != 0) {
		return "the former address is being removed";
	}
	if (wanted[0] == '\0') {
		return "";
	}
	if (status->address[0] == '\0') {
		return status->exists ? status->cause : "the leader has yet to place it";
	}
	if (status->cause[0] != '\0') {
		return status->cause;
	}
	return blx__ready_copy_on(copies, status->node)[0] == '\0' ? "its node has no ready copy"
								   : "";
}

int blx__vip_status_verdict(const struct blx__vip_status *status,
	const struct blx__deployment *deployment, const json_t *copies)
{
	const char *wanted = blx__deployment_address(deployment);

	if (wanted[0] == '\0' || blx__deployment_is_idle(deployment) ||
		blx__vip_status_cause(status, deployment, copies)[0] == '\0') {
		return BLX_VERDICT_READY;
	}
	if (status->exists && status->address[0] == '\0') {
		return BLX_VERDICT_DOWN; /* its name is taken */
	}
	return strcmp(status->address, wanted) == 0 &&
			       (status->verdict == BLX_VERDICT_DOWN ||
				       status->verdict == BLX_VERDICT_UNCONFIRMED)
		       ? status->verdict
		       : BLX_VERDICT_PENDING;
}

json_t *blx__vip_status_add(const struct blx__vip_status *status,
	const struct blx__deployment *deployment, json_t *root)
{
	const json_t *copies = json_object_get(root, "copies");
	const char *address = blx__deployment_address(deployment);
	const char *node = strcmp(status->address, address) == 0 ? status->node : "";
	const char *cause = blx__deployment_is_idle(deployment)
				    ? "the deployment is stopped"
				    : blx__vip_status_cause(status, deployment, copies);

	if (address[0] != '\0' &&
		json_object_set_new(root, "address",
			json_pack("{s:s, s:s, s:s, s:s}", "address", address, "node", node, "copy",
				blx__ready_copy_on(copies, node), "cause", cause)) != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}
