/* SPDX-License-Identifier: Apache-2.0 */
#include "svc/awaited.h"

#include <stdlib.h>

/* The wait only adds to an answer, so a command neither waits long nor fails for it. */
#define ASK_MS 500

void awaited_add(struct ctx *ctx, const char *service, json_t *root)
{
	json_t *question = json_pack("{s:{s:b}}", "waits", service, 1);
	char *asked = json_dumps(question, JSON_COMPACT);
	char *text = NULL;

	if (asked != NULL && blx_service_obstacles(ctx->client, asked, ASK_MS, &text, NULL) == 0) {
		json_t *answer = json_loads(text, 0, NULL);
		json_t *wait = json_object_get(json_object_get(answer, "waits"), service);

		if (wait != NULL) {
			(void)json_object_set(root, "wait", wait);
		}
		json_decref(answer);
	}
	blx_free(text);
	free(asked);
	json_decref(question);
}

const char *awaited_summary(const struct ctx *ctx, const json_t *root)
{
	const json_t *wait = json_object_get(root, "wait");

	if (json_object_get(wait, "left_ms") == NULL) {
		return status_text(wait, "text");
	}
	return ctx_format(ctx, "%s; %lld s left", status_text(wait, "text"),
		(long long)(status_integer(wait, "left_ms") + 999) / 1000);
}
