/* SPDX-License-Identifier: Apache-2.0 */
/* events --audit: prints who changed or asked for what, and when, one line for each path. */
#include "audit.h"
#include "ctx.h"
#include "out.h"
#include "utc.h"
#include "watch.h"

#include <stdio.h>
#include <string.h>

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

	if (root != NULL && event->time_ms != 0) {
		(void)json_object_set_new(
			root, "time", json_string(utc_text(event->time_ms, time)));
	}
	if (root != NULL && event->request[0] != '\0') {
		(void)json_object_set_new(root, "request", json_string(event->request));
	}
	if (root != NULL && event->path != NULL) {
		(void)json_object_set_new(root, "path", out_json_text(event->path));
	}
	if (root != NULL && event->cause != NULL) {
		(void)json_object_set_new(root, "cause", out_json_text(event->cause));
	}
	if (root != NULL && event->refusal != NULL) {
		(void)json_object_set_new(root, "reason", out_json_text(event->refusal));
	}
	return root;
}

static void print_line(const blx_event *event, const char *position)
{
	char time[UTC_SIZE];

	watch_print_place(event, position);
	if (event->time_ms != 0) { /* members of an older version do not report it */
		printf("%s ", utc_text(event->time_ms, time));
	}
	out_text(stdout, event->subject);
	printf(" at ");
	out_text(stdout, event->origin[0] != '\0' ? event->origin : "an unknown place");
	printf(event->kind == BLX_EVENT_REFUSED ? " was refused %s" : " %s", operation_of(event));
	if (event->path != NULL) {
		printf(" ");
		out_text(stdout, event->path);
	}
	if (event->cause != NULL) {
		printf(" because of ");
		out_text(stdout, event->cause);
	}
	if (event->refusal != NULL) {
		printf(": ");
		out_text(stdout, event->refusal);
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
