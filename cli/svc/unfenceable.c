/* SPDX-License-Identifier: Apache-2.0 */
#include "svc/unfenceable.h"

#include <string.h>

/* The reports only add to an answer, so a command neither waits long nor fails for them. */
#define READ_MS 1000

/* Returns a string of the service's row, borrowed; NULL: it has none. */
static const char *report_string(const json_t *report, const char *service, const char *key)
{
	const json_t *rows = json_object_get(report, "units");

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		if (strcmp(status_text(row, "service"), service) == 0) {
			return json_string_value(json_object_get(row, key));
		}
	}
	return NULL;
}

/* NULL: none is reported. */
struct reported {
	const char *unfenceable; /* the first node that reports a cause, with that cause */
	const char *replaced;    /* the file that the owner reports */
};

static struct reported reported_find(struct ctx *ctx, const char *service, const char *owner)
{
	blx_list_opts opts = {.size = sizeof opts, .timeout_ms = READ_MS};
	struct reported reported = {NULL, NULL};
	blx_list *list = NULL;

	if (blx_list_children(ctx->client, "/:units", &opts, &list, NULL) != 0) {
		return reported;
	}
	KEEP(ctx, list);
	FOREACH_ENTRY (entry, list) {
		json_t *report = entry.value != NULL
					 ? json_loadb(entry.value, entry.value_len, 0, NULL)
					 : NULL;
		const char *cause = report_string(report, service, "unfenceable");
		const char *file = report_string(report, service, "replaced");

		if (cause != NULL && reported.unfenceable == NULL) {
			reported.unfenceable = ctx_format(ctx, "on %s, %s", entry.name, cause);
		}
		if (file != NULL && strcmp(entry.name, owner) == 0) {
			reported.replaced = ctx_format(ctx, "%s", file);
		}
		json_decref(report);
	}
	return reported;
}

void unfenceable_add(struct ctx *ctx, const char *service, json_t *root)
{
	struct reported reported = reported_find(ctx, service, status_text(root, "owner"));

	if (reported.unfenceable != NULL) {
		(void)json_object_set_new(root, "unfenceable", out_json_text(reported.unfenceable));
	}
	if (reported.replaced != NULL) {
		(void)json_object_set_new(root, "replaced", out_json_text(reported.replaced));
	}
}

void unfenceable_warn(struct ctx *ctx, const char *service)
{
	const char *cause = reported_find(ctx, service, "").unfenceable;

	if (cause != NULL) {
		hint(ctx, "blixard: warning: %s cannot be fenced, and may run twice: %s", service,
			cause);
	}
}
