/* SPDX-License-Identifier: Apache-2.0 */
/* view declare, get, ls, rm. */
#include "cli.h"
#include "kv_read.h"

#define DIRECTORY "/:views"

VERB(view_declare, VERB_MEMBER)
{
	blx_view_declare_opts opts = BLX_VIEW_DECLARE_OPTS_INIT;
	const char *sums[BLX_VIEW_SUMS_MAX + 1];

	opts.sums_count = opt_values(&ctx->args, "sum", sums, COUNT(sums));
	REFUSE_IF(ctx, opts.sums_count > BLX_VIEW_SUMS_MAX, "--sum: at most %d times",
		BLX_VIEW_SUMS_MAX);
	opts.sums = sums;
	ctx_connect(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	must(ctx, blx_view_declare(ctx->client, ctx->args.words[0], ctx->args.words[1],
			  opt_text(&ctx->args, "by"), &opts, ctx->error));
	return out_done(ctx);
}

VERB(view_ls, VERB_MEMBER)
{
	ctx->args.words[ctx->args.words_count++] = DIRECTORY; /* noun and verb have left space */
	return kv_ls(ctx);
}

/* ---- get ------------------------------------------------------------------------ */

static json_t *entry_json(const blx_list_entry *entry, bool group)
{
	json_t *root = out_json_add_text(json_object(), group ? "path" : "group", entry->name);

	if (group) {
		root = out_json_add_number(root, "revision", entry->revision);
	} else {
		json_t *sums = json_array();

		for (size_t i = 0; i < entry->sums_count; i++) {
			sums = out_json_append(sums, json_integer(entry->sums[i]));
		}
		root = out_json_add(out_json_add_number(root, "count", entry->count), "sums", sums);
	}
	return entry->value != NULL ? out_json_add_value(root, entry->value, entry->value_len)
				    : root;
}

static json_t *view_json(const blx_list *list, bool group)
{
	json_t *entries = json_array();

	FOREACH_ENTRY (entry, list) {
		entries = out_json_append(entries, entry_json(&entry, group));
	}
	return out_json_revisions(
		json_pack("{s:I, s:I, s:b, s:o}", "revision", (json_int_t)blx_list_revision(list),
			"total", (json_int_t)blx_list_total(list), "more", blx_list_more(list),
			"entries", entries),
		list);
}

static void row(struct out_table *table, const blx_list_entry *entry, bool group, size_t sums)
{
	size_t i;

	out_table_add(table, entry->name);
	if (group) {
		out_table_add_number(table, entry->revision);
		out_table_add_bytes(table, entry->value, entry->value_len);
		return;
	}
	out_table_add_number(table, entry->count);
	for (i = 0; i < sums; i++) {
		out_table_addf(table, "%" PRId64, entry->sums[i]);
	}
}

static int print_view(const struct ctx *ctx, const blx_list *list, bool group)
{
	blx_list_entry entry = {.size = sizeof entry};
	struct out_table table;
	size_t sums;
	size_t i;

	if (ctx->json) {
		return out_json(ctx, view_json(list, group));
	}
	sums = !group && blx_list_at(list, 0, &entry) == 0 ? entry.sums_count : 0;
	table = group ? out_table_of("PATH", "REVISION", "VALUE", NULL)
		      : out_table_of("GROUP", "COUNT", NULL);
	for (i = 0; i < sums; i++, table.columns++) {
		out_table_add(&table, "SUM(INTEGERS)");
	}
	for (i = 0; i < blx_list_count(list); i++) {
		(void)blx_list_at(list, i, &entry);
		row(&table, &entry, group, sums);
	}
	if (blx_list_more(list)) {
		hint(ctx, "more: --after %s", entry.name);
	}
	out_table_print(&table);
	hint_age(ctx, blx_list_age_ms(list));
	return EXIT_OK;
}

VERB(view_get, VERB_MEMBER)
{
	const char *name = ctx->args.words[0];
	const char *group = arg_word(ctx, 1, NULL);
	blx_list_opts opts = kv_list_begin(ctx);
	blx_list *list;

	must(ctx, group != NULL
			  ? blx_view_values(ctx->client, name, group, &opts, &list, ctx->error)
			  : blx_view_groups(ctx->client, name, &opts, &list, ctx->error));
	return print_view(ctx, KEEP(ctx, list), group != NULL);
}

VERB_CALLS(view_rm, blx_view_drop);
