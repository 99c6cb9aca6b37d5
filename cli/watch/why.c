/* SPDX-License-Identifier: Apache-2.0 */
/* why: the latest changes of a path or a service, and who made them. */
#include "cli.h"

static void print(const struct ctx *ctx, const json_t *history)
{
	FOREACH_ITEM (change, json_object_get(history, "changes")) {
		out_fill(change, "revision {revision:f0}");
		out_labelled(", ", status_text(change, "time"));
		out_labelled(", by ", status_text(change, "subject"));
		out_labelled(" at ", status_text(change, "origin"));
		out_labelled(", request ", status_text(change, "request"));
		out_labelled("\n  ", status_text(change, "operation"));
		out_labelled(" ", status_text(change, "path"));
		out_labelled(" because of ", status_text(change, "cause"));
		changes_print(json_object_get(change, "fields"), status_flag(change, "created"));
		printf("\n");
	}
}

VERB(why, VERB_MEMBER)
{
	uint64_t count = arg_number(ctx, OPT_COUNT, 1, 10000, 20);
	char *text = NULL;
	json_t *history;
	size_t found;
	double from;
	int rv;

	CALL(ctx, blx_history_get, ctx->args.words[0], count, ctx_left_ms(ctx), &text);
	history = status_parse(ctx, text);
	blx_free(text);
	found = json_array_size(json_object_get(history, "changes"));
	from = status_number(history, "from_revision");
	if (found == 0) {
		return fail_with(ctx, BLX_ENOENT, "%s has not changed since revision %.0f%s",
			ctx->args.words[0], from,
			from > 1 ? ", and the member keeps no older changes; try \"blixard debug "
				   "timeline\""
				 : "");
	}
	rv = out_show(ctx, json_incref(history), print);
	if (from > 1 && found < count) {
		hint(ctx, "changes before revision %.0f are no longer kept", from);
	}
	return rv;
}
