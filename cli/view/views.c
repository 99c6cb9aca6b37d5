/* SPDX-License-Identifier: Apache-2.0 */
/* view declare, get, ls, rm. */
#include "cli.h"

#define DIRECTORY "/:views"

VERB(view_declare, VERB_MEMBER)
{
	blx_view_declare_opts opts = BLX_VIEW_DECLARE_OPTS_INIT;
	const char *sums[BLX_VIEW_SUMS_MAX + 1];

	opts.sums_count = opt_values(&ctx->args, OPT_SUM, sums, COUNT(sums));
	REFUSE_IF(ctx, opts.sums_count > BLX_VIEW_SUMS_MAX, "--sum: at most %d times",
		BLX_VIEW_SUMS_MAX);
	opts.sums = sums;
	opts.timeout_ms = ctx_connect_left_ms(ctx);
	CALL(ctx, blx_view_declare, ctx->args.words[0], ctx->args.words[1],
		opt_text(&ctx->args, OPT_BY), &opts);
	return out_done(ctx);
}

VERB(view_ls, VERB_MEMBER)
{
	ctx->args.words[ctx->args.words_count++] = DIRECTORY; /* noun and verb have left space */
	return kv_ls(ctx);
}

/* ---- get ------------------------------------------------------------------------ */

static json_t *entry_json(const struct ctx *ctx, const blx_list_entry *entry, bool group)
{
	json_t *root = out_add_text(ctx, json_object(), group ? "path" : "group", entry->name);

	if (group) {
		root = out_json_add_number(root, "revision", entry->revision);
	} else {
		json_t *sums = json_array();

		for (size_t i = 0; i < entry->sums_count; i++) {
			sums = out_json_append(sums, json_integer(entry->sums[i]));
		}
		root = out_json_add(out_json_add_number(root, "count", entry->count), "sums", sums);
	}
	return entry->value != NULL ? out_add_value(ctx, root, entry->value, entry->value_len)
				    : root;
}

static json_t *view_json(const struct ctx *ctx, const blx_list *list, bool group)
{
	json_t *entries = json_array();

	FOREACH_ENTRY (entry, list) {
		entries = out_json_append(entries, entry_json(ctx, &entry, group));
	}
	return out_json_revisions(
		json_pack("{s:I, s:I, s:b, s:o}", "revision", (json_int_t)blx_list_revision(list),
			"total", (json_int_t)blx_list_total(list), "more", blx_list_more(list),
			"entries", entries),
		list);
}

static int print_view(const struct ctx *ctx, const blx_list *list, bool group)
{
	static const struct status_column values[] = {
		{"PATH", "path"}, {"REVISION", "revision"}, {"VALUE", "{value}"}, {0}};
	struct status_column groups[BLX_VIEW_SUMS_MAX + 3] = {
		{"GROUP", "group"}, {"COUNT", "count"}};
	blx_list_entry first = BLX_LIST_ENTRY_INIT;
	json_t *root = KEEP(ctx, view_json(ctx, list, group));
	int rv;

	(void)blx_list_at(list, 0, &first);
	for (size_t i = 0; i < first.sums_count; i++) {
		groups[2 + i] = (struct status_column){
			"SUM(INTEGERS)", ctx_format(ctx, "{sums.%zu:json}", i)};
	}
	if (blx_list_more(list)) {
		hint_fill(ctx, root,
			group ? "more: --after {entries.-1.path}"
			      : "more: --after {entries.-1.group}");
	}
	rv = status_show_rows(ctx, json_incref(root), "entries", group ? values : groups);
	hint_age(ctx, blx_list_age_ms(list));
	return rv;
}

VERB(view_get, VERB_MEMBER)
{
	const char *name = ctx->args.words[0];
	const char *group = arg_word(ctx, 1, NULL);
	blx_list_opts opts = kv_list_begin(ctx);
	blx_list *list;

	must(ctx, group != NULL ? TRY(ctx, blx_view_values, name, group, &opts, &list)
				: TRY(ctx, blx_view_groups, name, &opts, &list));
	return print_view(ctx, KEEP(ctx, list), group != NULL);
}

VERB_CALLS(view_rm, blx_view_drop);
