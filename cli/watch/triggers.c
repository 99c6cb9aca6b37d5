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
		json_integer_value(json_object_get(mark, "acked")), "gaps",
		json_integer_value(json_object_get(mark, "gaps")), "consumer",
		lock != NULL ? out_json_text(holder) : NULL);
	json_decref(mark);
	return root;
}

static int add_trigger(struct ctx *ctx, json_t *root, const blx_list_entry *entry)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	blx_error error = BLX_ERROR_INIT;
	char path[BLX_PATH_LEN_MAX + 32];
	blx_value *lock = NULL;
	int rv;

	(void)snprintf(path, sizeof path, "/:locks/trigger:%s", entry->name);
	rv = blx_get(ctx->client, path, &opts, &lock, NULL, &error);
	if (rv != 0 && rv != BLX_ENOENT && rv != BLX_ENOVALUE) {
		return fail(ctx, &error);
	}
	rv = out_json_set(root, entry->name, trigger_json(entry, lock));
	blx_value_free(lock);
	return rv == 0 ? EXIT_OK : fail_with(ctx, BLX_ENOMEM, "out of memory");
}

static int print_triggers(const struct ctx *ctx, json_t *root)
{
	static const char *const heads[] = {"NAME", "PATTERN", "ACKED", "GAPS", "CONSUMER"};
	struct out_table table;
	const char *name;
	json_t *trigger;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	json_object_foreach(root, name, trigger)
	{
		out_table_add(&table, name);
		status_add_cell(&table, json_object_get(trigger, "pattern"));
		status_add_cell(&table, json_object_get(trigger, "acked"));
		status_add_cell(&table, json_object_get(trigger, "gaps"));
		status_add_cell(&table, json_object_get(trigger, "consumer"));
	}
	return out_table_finish(ctx, &table);
}

static int trigger_ls(struct ctx *ctx)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv = ctx_list(ctx, "/:triggers", &list);
	json_t *root = json_object();
	size_t i;

	for (i = 0; rv == EXIT_OK && blx_list_at(list, i, &entry) == 0; i++) {
		rv = entry.has_value ? add_trigger(ctx, root, &entry) : EXIT_OK;
	}
	if (rv == EXIT_OK) {
		rv = ctx->json ? out_json(ctx, json_incref(root)) : print_triggers(ctx, root);
	}
	json_decref(root);
	blx_list_free(list);
	return rv;
}

const struct verb verb_trigger_ls = {"trigger", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the triggers that \"watch --ack\" has made", .opts = opts_consistent,
	.run = trigger_ls};

const struct verb verb_trigger_rm = {"trigger", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a trigger", .notes = "It is refused while a consumer runs.\n",
	.call = blx_trigger_remove};
