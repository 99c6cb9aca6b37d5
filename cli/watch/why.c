/* SPDX-License-Identifier: Apache-2.0 */
/* why: the latest changes of a path or a service, and who made them. */
#include "cli.h"
#include "watch.h"

static void print_field(const char *before, const json_t *change, const char *field)
{
	if (status_text(change, field)[0] != '\0') {
		printf("%s", before);
		out_text(stdout, status_text(change, field));
	}
}

static void print_changes(const json_t *changes)
{
	FOREACH_ITEM (change, changes) {
		printf("revision %.0f", status_number(change, "revision"));
		print_field(", ", change, "time");
		print_field(", by ", change, "subject");
		print_field(" at ", change, "origin");
		print_field(", request ", change, "request");
		print_field("\n  ", change, "operation");
		print_field(" ", change, "path");
		print_field(" because of ", change, "cause");
		changes_print(json_object_get(change, "fields"), status_flag(change, "created"));
		printf("\n");
	}
}

static int print(const struct ctx *ctx, json_t *history, uint64_t count)
{
	const json_t *changes = json_object_get(history, "changes");
	double from = status_number(history, "from_revision");

	if (json_array_size(changes) == 0) {
		return fail_with(ctx, BLX_ENOENT, "%s has not changed since revision %.0f%s",
			ctx->args.words[0], from,
			from > 1 ? ", and the member keeps no older changes; try \"blixard debug "
				   "timeline\""
				 : "");
	}
	if (ctx->json) {
		return out_json(ctx, json_incref(history));
	}
	print_changes(changes);
	if (from > 1 && json_array_size(changes) < count) {
		hint(ctx, "changes before revision %.0f are no longer kept", from);
	}
	return EXIT_OK;
}

VERB(why, VERB_MEMBER)
{
	uint64_t count = arg_number(ctx, "count", 1, 10000, 20);
	char *text = NULL;
	json_t *history;

	ctx_connect(ctx);
	must(ctx, blx_history_get(ctx->client, ctx->args.words[0], count, ctx_left_ms(ctx), &text,
			  ctx->error));
	history = status_parse(ctx, text);
	blx_history_free(text);
	return print(ctx, history, count);
}
