/* SPDX-License-Identifier: Apache-2.0 */
/* Below cluster version 6, the leader does not store whether a drain goes on. */
#include "migrate/drain_v5.h"

/* Returns whether a service on a draining node will leave it without an operator. */
static bool is_leaving(const struct ctx *ctx, const blx_record *service)
{
	const char *deployment = blx_record_text(service, "copy_of");
	char *text = NULL;
	json_t *status;
	bool is_replaced;

	if (deployment[0] != '\0') {
		(void)blx_deployment_status(ctx->client, deployment, READ_LATEST(ctx), &text, NULL);
	}
	status = status_take(text);
	is_replaced = status != NULL && blx__patience_with_rollout(status) == PATIENCE_ALL;
	json_decref(status);
	return is_replaced || blx_record_text(service, "migration")[0] != '\0' ||
	       blx_record_integer(service, "job_state") != 0 ||
	       blx_record_integer(service, "wanted") != BLX_SERVICE_RUNNING;
}

enum patience drain_v5_patience(const struct ctx *ctx, const char *node)
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = ctx_left_ms(ctx)};
	blx_list *list = NULL;
	bool moves = blx_list_children(ctx->client, "/:services", &opts, &list, NULL) != 0;

	FOREACH_ENTRY (entry, list) {
		blx_record *service = NULL;

		if (!moves && blx_record_create(BLX_RECORD_SERVICE, entry.value, entry.value_len,
				      &service, NULL) == 0) {
			moves = (strcmp(blx_record_text(service, "node"), node) == 0 ||
					strcmp(blx_record_text(service, "owner"), node) == 0) &&
				is_leaving(ctx, service);
		}
		blx_record_free(service);
	}
	blx_list_free(list);
	return moves ? PATIENCE_ALL : PATIENCE_LONG;
}
