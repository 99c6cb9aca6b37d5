/* SPDX-License-Identifier: Apache-2.0 */
/* events --audit: prints who changed or asked for what, and when, one line for each path. */
#include "cli.h"
#include "watch.h"

static const char *operation_of(const blx_event *event)
{
	if (event->kind == BLX_EVENT_REFUSED) {
		return event->operation;
	}
	return event->kind == BLX_EVENT_PUT ? "put" : "delete";
}

json_t *audit_json(const blx_event *event)
{
	json_t *root = json_pack("{s:I, s:o, s:o, s:s, s:b}", "revision",
		(json_int_t)event->revision, "subject", out_json_text(event->subject), "origin",
		out_json_text(event->origin), "operation", operation_of(event), "allowed",
		event->kind != BLX_EVENT_REFUSED);
	char time[UTC_SIZE];

	root = out_json_add_text(
		root, "time", event->time_ms != 0 ? utc_text(event->time_ms, time) : NULL);
	root = out_json_add_text(
		root, "request", event->request[0] != '\0' ? event->request : NULL);
	root = out_json_add_text(root, "path", event->path);
	root = out_json_add_text(root, "cause", event->cause);
	return out_json_add_text(root, "reason", event->refusal);
}

static void print_line(const blx_event *event, const char *position)
{
	char time[UTC_SIZE];

	watch_print_place(event, position);
	if (event->time_ms != 0) { /* members of an older version do not report it */
		printf("%s ", utc_text(event->time_ms, time));
	}
	out_printf("%s at %s", event->subject,
		event->origin[0] != '\0' ? event->origin : "an unknown place");
	printf(event->kind == BLX_EVENT_REFUSED ? " was refused %s" : " %s", operation_of(event));
	if (event->path != NULL) {
		out_printf(" %s", event->path);
	}
	if (event->cause != NULL) {
		out_printf(" because of %s", event->cause);
	}
	if (event->refusal != NULL) {
		out_printf(": %s", event->refusal);
	}
	printf("\n");
}

int audit_show(const struct ctx *ctx, const blx_event *event, const char *position)
{
	if (ctx->json) {
		return out_json(ctx, watch_json_place(audit_json(event), event, position));
	}
	print_line(event, position);
	return EXIT_OK;
}
