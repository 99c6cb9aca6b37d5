/* SPDX-License-Identifier: Apache-2.0 */
/* trigger ls and rm. */
#include "cli.h"

/* Returns the trigger as ls prints it. A malformed value has nulls. */
static json_t *trigger_json(const blx_list_entry *entry, const blx_value *lock)
{
	json_t *mark = json_loadb(entry->value, entry->value_len, 0, NULL);
	char holder[BLX_LEASE_HOLDER_LEN_MAX + 1] = "";
	json_t *root;

	if (lock != NULL) {
		(void)snprintf(holder, sizeof holder, "%.*s", (int)blx_value_len(lock),
			(const char *)blx_value_data(lock));
	}
	root = json_pack("{s:s?, s:s?, s:I, s:I, s:o?}", "pattern",
		json_string_value(json_object_get(mark, "pattern")), "position",
		json_string_value(json_object_get(mark, "position")), "acked",
		status_integer(mark, "acked"), "gaps", status_integer(mark, "gaps"), "consumer",
		lock != NULL ? out_json_text(holder) : NULL);
	json_decref(mark);
	return root;
}

/* NULL: the trigger has no consumer. */
static const blx_value *lock_of(struct ctx *ctx, const char *name)
{
	const char *path = ctx_format(ctx, "/:locks/trigger:%s", name);
	blx_value *lock = NULL;
	int code = TRY(ctx, blx_get, path, READ_OPTS(ctx), &lock, NULL);

	must(ctx, code == BLX_ENOENT || code == BLX_ENOVALUE ? 0 : code);
	return KEEP(ctx, lock);
}

VERB(trigger_ls, VERB_MEMBER)
{
	static const struct status_column columns[] = {{"NAME"}, {"PATTERN", "pattern"},
		{"ACKED", "acked"}, {"GAPS", "gaps"}, {"CONSUMER", "consumer"}, {0}};
	json_t *root = KEEP(ctx, json_object());

	FOREACH_ENTRY (entry, ctx_list(ctx, "/:triggers")) {
		if (entry.has_value) {
			ctx_set(ctx, root, json_string_value(KEEP(ctx, out_json_text(entry.name))),
				KEEP(ctx, trigger_json(&entry, lock_of(ctx, entry.name))));
		}
	}
	return status_show_rows(ctx, json_incref(root), NULL, columns);
}

VERB_CALLS(trigger_rm, blx_trigger_remove);
