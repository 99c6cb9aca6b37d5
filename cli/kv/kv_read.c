/* SPDX-License-Identifier: Apache-2.0 */
/* kv get, kv ls. */
#include "cli.h"

/* "/services" and "/:services" are different paths that are easily confused. If the first does
 * not exist but the second does, hint at the second. */
static void hint_twin(const struct ctx *ctx, const char *path)
{
	size_t len = strlen(path);
	const char *twin;
	int code;

	if (ctx->json || path[0] != '/' || path[1] == ':' || len == 1 || len >= BLX_PATH_LEN_MAX) {
		return;
	}
	twin = ctx_format(ctx, "/:%.*s", (int)len - 1 - (path[len - 1] == '/'), path + 1);
	code = ctx_probe(ctx, twin, READ_AS(ctx, BLX_READ_LOCAL));
	if (code == BLX_OK || code == BLX_ENOVALUE) {
		hint(ctx, "blixard: did you mean %s? System paths begin with \"/:\"", twin);
	}
}

/* ---- entries ------------------------------------------------------------------ */

static json_t *age_json(uint64_t age_ms)
{
	return age_ms == UINT64_MAX ? json_null() : json_integer((json_int_t)age_ms);
}

/* Adds the entries to root. name is the key of an entry's name. */
static json_t *list_json(
	json_t *root, const blx_list *list, const char *name, bool with_values, bool with_children)
{
	json_t *entries = json_array();

	FOREACH_ENTRY (entry, list) {
		json_t *one = json_pack("{s:o, s:I, s:I, s:I, s:b, s:o*}", name,
			out_json_text(entry.name), "revision", (json_int_t)entry.revision,
			"create_revision", (json_int_t)entry.create_revision, "version",
			(json_int_t)entry.version, "has_value", entry.has_value, "has_children",
			with_children ? json_boolean(entry.has_children) : NULL);

		entries = out_json_append(
			entries, with_values && entry.has_value
					 ? out_json_add_value(one, entry.value, entry.value_len)
					 : one);
	}
	return out_json_revisions(out_json_add(root, "entries", entries), list);
}

/* name is the title of the first column. slash marks entries without a value. */
static void print_values(const blx_list *list, const char *name, const char *slash)
{
	struct out_table table = out_table_of(name, "REVISION", "VALUE", NULL);

	FOREACH_ENTRY (entry, list) {
		out_table_addf(&table, "%s%s", entry.name, entry.has_value ? "" : slash);
		out_table_addf(&table, entry.has_value ? "%" PRIu64 : "-", entry.revision);
		out_table_add_bytes(&table, entry.value, entry.value_len);
	}
	out_table_print(&table);
}

/* ---- get --------------------------------------------------------------------- */

json_t *kv_value_json(const char *path, const blx_value *value, const blx_read_info *info)
{
	json_t *root = out_json_add_text(json_object(), "path", path);

	root = out_json_add_value(root, blx_value_data(value), blx_value_len(value));
	root = out_json_add_number(root, "revision", blx_value_revision(value));
	root = out_json_add_number(root, "create_revision", blx_value_create_revision(value));
	root = out_json_add_number(root, "version", blx_value_version(value));
	root = out_json_add_number(root, "store_revision", info->revision);
	return out_json_add(root, "age_ms", age_json(info->age_ms));
}

void kv_hint_rev_info(const struct ctx *ctx, const json_t *value)
{
	if (opt_flag(&ctx->args, OPT_REV_INFO) && status_has(value, "revision")) {
		hint(ctx, "%s age-ms %s",
			ctx_fill(ctx, value,
				"revision {revision} created {create_revision} version {version} "
				"store-revision {store_revision}"),
			status_has(value, "age_ms") ? ctx_fill(ctx, value, "{age_ms}") : "never");
	}
}

static int print_value(const struct ctx *ctx, const blx_value *value, const blx_read_info *info)
{
	json_t *root = KEEP(ctx, kv_value_json(ctx->args.words[0], value, info));

	if (ctx->json) {
		return out_json(ctx, json_incref(root));
	}
	/* In a shell, the next line's output follows. */
	out_value(blx_value_data(value), blx_value_len(value), ctx->shared != NULL ? "\n" : "");
	kv_hint_rev_info(ctx, root);
	return EXIT_OK;
}

static int get_many(struct ctx *ctx, const blx_read_opts *opts)
{
	blx_list *list = NULL;

	CALL(ctx, blx_get_many, ctx->args.words, ctx->args.words_count, opts, &list);
	KEEP(ctx, list);
	if (ctx->json) {
		json_t *root =
			json_pack("{s:I, s:o}", "revision", (json_int_t)blx_list_revision(list),
				"age_ms", age_json(blx_list_age_ms(list)));

		return out_json(ctx, list_json(root, list, "path", true, true));
	}
	print_values(list, "PATH", "");
	hint_age(ctx, blx_list_age_ms(list));
	return EXIT_OK;
}

blx_read_opts kv_get_begin(struct ctx *ctx)
{
	blx_read_opts opts = {sizeof opts, .consistency = ctx_consistency(ctx)};
	int modes = opt_flag(&ctx->args, OPT_CONSISTENT) + opt_flag(&ctx->args, OPT_LOCAL) +
		    opt_flag(&ctx->args, OPT_MAX_AGE_MS);

	REFUSE_IF(ctx, modes > 1, "--consistent, --local and --max-age-ms exclude each other");
	REFUSE_IF(ctx, opt_flag(&ctx->args, OPT_REV_INFO) && ctx->args.words_count > 1,
		"--rev-info is for one path");
	opts.max_age_ms =
		(uint32_t)arg_quantity(ctx, OPT_MAX_AGE_MS, BLX_QUANTITY_MS, 1, UINT32_MAX, 0);
	opts.min_revision = arg_number(ctx, OPT_MIN_REVISION, 1, UINT64_MAX, 0);
	opts.timeout_ms = ctx_connect_left_ms(ctx);
	return opts;
}

int kv_get(struct ctx *ctx)
{
	blx_read_opts opts = kv_get_begin(ctx);
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_value *value = NULL;
	int rv;

	if (ctx->args.words_count > 1) {
		return get_many(ctx, &opts);
	}
	if (TRY(ctx, blx_get, ctx->args.words[0], &opts, &value, &info) != 0) {
		rv = fail(ctx, ctx->error);
		if (ctx->error->code == BLX_ENOENT) {
			hint_twin(ctx, ctx->args.words[0]);
		}
		return rv;
	}
	rv = print_value(ctx, KEEP(ctx, value), &info);
	hint_age(ctx, info.age_ms);
	return rv;
}

VERB_BY(kv_get, kv_get, VERB_MEMBER | VERB_SAME);

/* ---- ls ---------------------------------------------------------------------- */

static int print_list(const struct ctx *ctx, const char *path, const blx_list *list)
{
	bool values = opt_flag(&ctx->args, OPT_VALUES);
	blx_list_entry last = BLX_LIST_ENTRY_INIT;

	if (ctx->json) {
		json_t *root = json_pack("{s:o, s:I, s:o, s:b}", "path", out_json_text(path),
			"revision", (json_int_t)blx_list_revision(list), "age_ms",
			age_json(blx_list_age_ms(list)), "more", blx_list_more(list));

		return out_json(ctx,
			list_json(root, list, "name", values, !opt_flag(&ctx->args, OPT_TREE)));
	}
	if (values) {
		print_values(list, "NAME", "/");
	} else {
		FOREACH_ENTRY (entry, list) {
			out_printf("%s%s\n", entry.name, entry.has_value ? "" : "/");
		}
	}
	if (blx_list_count(list) == 0) {
		hint_twin(ctx, path);
	} else if (blx_list_more(list)) {
		(void)blx_list_at(list, blx_list_count(list) - 1, &last);
		hint(ctx, "more: --after %s", last.name);
	}
	hint_age(ctx, blx_list_age_ms(list));
	return EXIT_OK;
}

blx_list_opts kv_list_begin(struct ctx *ctx)
{
	uint32_t limit = (uint32_t)arg_number(ctx, OPT_LIMIT, 1, UINT32_MAX, 0);

	return (blx_list_opts){sizeof(blx_list_opts), .limit = limit,
		.after = opt_text(&ctx->args, OPT_AFTER), .timeout_ms = ctx_connect_left_ms(ctx),
		.consistency = ctx_consistency(ctx)};
}

int kv_ls(struct ctx *ctx)
{
	const char *path = arg_word(ctx, 0, "/");
	blx_list_opts opts = kv_list_begin(ctx);
	blx_list *list = NULL;

	opts.flags = (opt_flag(&ctx->args, OPT_VALUES) ? 0u : (uint32_t)BLX_LIST_NO_VALUES) |
		     (opt_flag(&ctx->args, OPT_TREE) ? (uint32_t)BLX_LIST_TREE : 0u);
	CALL(ctx, blx_list_children, path, &opts, &list);
	return print_list(ctx, path, KEEP(ctx, list));
}

VERB_BY(kv_ls, kv_ls, VERB_MEMBER);
