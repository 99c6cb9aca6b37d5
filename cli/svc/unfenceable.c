/* SPDX-License-Identifier: Apache-2.0 */
#include "svc/unfenceable.h"

#include <string.h>

/* The reports only add to an answer, so a command neither waits long nor fails for them. */
#define READ_MS 1000

/* Returns the cause in the report, borrowed; NULL: it has none. */
static const char *report_cause(const json_t *report, const char *service)
{
	const json_t *rows = json_object_get(report, "units");

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		if (strcmp(status_text(row, "service"), service) == 0) {
			return json_string_value(json_object_get(row, "unfenceable"));
		}
	}
	return NULL;
}

/* Returns the first node that reports a cause, with that cause; NULL: none does. */
static const char *cause_find(struct ctx *ctx, const char *service)
{
	blx_list_opts opts = {.size = sizeof opts, .timeout_ms = READ_MS};
	const char *text = NULL;
	blx_list *list = NULL;

	if (blx_list_children(ctx->client, "/:units", &opts, &list, NULL) != 0) {
		return NULL;
	}
	KEEP(ctx, list);
	FOREACH_ENTRY (entry, list) {
		json_t *report = text == NULL && entry.value != NULL
					 ? json_loadb(entry.value, entry.value_len, 0, NULL)
					 : NULL;
		const char *cause = report_cause(report, service);

		if (cause != NULL) {
			text = ctx_format(ctx, "on %s, %s", entry.name, cause);
		}
		json_decref(report);
	}
	return text;
}

void unfenceable_add(struct ctx *ctx, const char *service, json_t *root)
{
	const char *cause = cause_find(ctx, service);

	if (cause != NULL) {
		(void)json_object_set_new(root, "unfenceable", out_json_text(cause));
	}
}

void unfenceable_warn(struct ctx *ctx, const char *service)
{
	const char *cause = cause_find(ctx, service);

	if (cause != NULL) {
		hint(ctx, "blixard: warning: %s cannot be fenced, and may run twice: %s", service,
			cause);
	}
}
