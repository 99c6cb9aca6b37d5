/* SPDX-License-Identifier: Apache-2.0 */
/* kv get, kv ls. */
#include "kv_read.h"

#include "ctx.h"
#include "out.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* "/services" and "/:services" are different paths that are easily confused. If the first does
 * not exist but the second does, hint at the second. */
static void hint_twin(const struct ctx *ctx, const char *path)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	char twin[BLX_PATH_LEN_MAX + 2];
	blx_value *value = NULL;
	int code;

	if (ctx->json || path[0] != '/' || path[1] == ':' || path[1] == '\0' ||
		strlen(path) >= BLX_PATH_LEN_MAX) {
		return;
	}
	(void)snprintf(twin, sizeof twin, "/:%s", path + 1);
	if (twin[strlen(twin) - 1] == '/') {
		twin[strlen(twin) - 1] = '\0';
	}
	opts.timeout_ms = ctx_left_ms(ctx);
	code = blx_get(ctx->client, twin, &opts, &value, NULL, NULL);
	if (code == BLX_OK) {
		blx_value_free(value);
	}
	if (code == BLX_OK || code == BLX_ENOVALUE) {
		hint(ctx, "blixard: did you mean %s? System paths begin with \"/:\"", twin);
	}
}

/* ---- entries ------------------------------------------------------------------ */

static json_t *age_json(uint64_t age_ms)
{
	return age_ms == UINT64_MAX ? json_null() : json_integer((json_int_t)age_ms);
}

static json_t *entry_json(
	const char *name, const blx_list_entry *entry, bool with_value, bool with_children)
{
	json_t *root = json_pack("{s:o, s:I, s:I, s:I, s:b}", name, out_json_text(entry->name),
		"revision", (json_int_t)entry->revision, "create_revision",
		(json_int_t)entry->create_revision, "version", (json_int_t)entry->version,
		"has_value", entry->has_value);
	int rv = root == NULL ? -1 : 0;

	if (rv == 0 && with_children) {
		rv = json_object_set_new(root, "has_children", json_boolean(entry->has_children));
	}
	if (rv == 0 && with_value && entry->has_value) {
		rv = out_json_value(root, entry->value, entry->value_len);
	}
	if (rv != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

static void entry_at(const blx_list *list, size_t i, blx_list_entry *ret_entry)
{
	*ret_entry = (blx_list_entry){.size = sizeof *ret_entry};
	(void)blx_list_at(list, i, ret_entry); /* i is below the count */
}

static json_t *entries_json(
	const char *name, const blx_list *list, bool with_values, bool with_children)
{
	json_t *entries = json_array();
	blx_list_entry entry;
	size_t i;

	for (i = 0; entries != NULL && i < blx_list_count(list); i++) {
		entry_at(list, i, &entry);
		if (json_array_append_new(
			    entries, entry_json(name, &entry, with_values, with_children)) != 0) {
			json_decref(entries);
			return NULL;
		}
	}
	return entries;
}

static json_t *list_json(const char *path, const blx_list *list, bool with_values, bool tree)
{
	json_t *root = json_pack("{s:o, s:I, s:o, s:b, s:o}", "path", out_json_text(path),
		"revision", (json_int_t)blx_list_revision(list), "age_ms",
		age_json(blx_list_age_ms(list)), "more", blx_list_more(list), "entries",
		entries_json("name", list, with_values, !tree));

	return out_json_revisions(root, list);
}

static json_t *values_json(const blx_list *list)
{
	json_t *root = json_pack("{s:I, s:o, s:o}", "revision", (json_int_t)blx_list_revision(list),
		"age_ms", age_json(blx_list_age_ms(list)), "entries",
		entries_json("path", list, true, true));

	return out_json_revisions(root, list);
}

static void print_names(const blx_list *list)
{
	blx_list_entry entry;
	size_t i;

	for (i = 0; i < blx_list_count(list); i++) {
		entry_at(list, i, &entry);
		out_text(stdout, entry.name);
		printf("%s\n", entry.has_value ? "" : "/");
	}
}

/* name is the title of the first column. slash marks entries without a value. */
static int print_values(
	const struct ctx *ctx, const blx_list *list, const char *name, const char *slash)
{
	struct out_table table;
	blx_list_entry entry;
	size_t i;

	out_table_init(&table, 3);
	out_table_add(&table, name);
	out_table_add(&table, "REVISION");
	out_table_add(&table, "VALUE");
	for (i = 0; i < blx_list_count(list); i++) {
		char revision[24] = "-";
		char text[BLX_PATH_LEN_MAX + 2];

		entry_at(list, i, &entry);
		if (entry.has_value) {
			(void)snprintf(revision, sizeof revision, "%" PRIu64, entry.revision);
		}
		(void)snprintf(text, sizeof text, "%s%s", entry.name, entry.has_value ? "" : slash);
		out_table_add(&table, text);
		out_table_add(&table, revision);
		out_table_add_bytes(&table, entry.value, entry.value_len);
	}
	return out_table_finish(ctx, &table);
}

/* ---- get --------------------------------------------------------------------- */

json_t *kv_value_json(const char *path, const blx_value *value, const blx_read_info *info)
{
	json_t *root = json_pack("{s:o}", "path", out_json_text(path));

	if (root == NULL ||
		out_json_value(root, blx_value_data(value), blx_value_len(value)) != 0 ||
		json_object_set_new(root, "revision",
			json_integer((json_int_t)blx_value_revision(value))) != 0 ||
		json_object_set_new(root, "create_revision",
			json_integer((json_int_t)blx_value_create_revision(value))) != 0 ||
		json_object_set_new(
			root, "version", json_integer((json_int_t)blx_value_version(value))) != 0 ||
		json_object_set_new(
			root, "store_revision", json_integer((json_int_t)info->revision)) != 0 ||
		json_object_set_new(root, "age_ms", age_json(info->age_ms)) != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

void kv_print_rev_info(const blx_value *value, const blx_read_info *info)
{
	char age[24] = "never";

	if (info->age_ms != UINT64_MAX) {
		(void)snprintf(age, sizeof age, "%" PRIu64, info->age_ms);
	}
	fprintf(stderr,
		"revision %" PRIu64 " created %" PRIu64 " version %" PRIu64
		" store-revision %" PRIu64 " age-ms %s\n",
		blx_value_revision(value), blx_value_create_revision(value),
		blx_value_version(value), info->revision, age);
}

static int print_value(const struct ctx *ctx, const blx_value *value, const blx_read_info *info)
{
	if (ctx->json) {
		return out_json(ctx, kv_value_json(ctx->args.words[0], value, info));
	}
	if (isatty(STDOUT_FILENO)) {
		/* Escape control bytes for a terminal; programs get the exact bytes. */
		out_printable(stdout, blx_value_data(value), blx_value_len(value));
		printf("\n");
	} else {
		(void)fwrite(blx_value_data(value), 1, blx_value_len(value), stdout);
		printf("%s", ctx->shared != NULL ? "\n" : ""); /* the next line's output follows */
	}
	if (opt_flag(&ctx->args, "rev-info")) {
		kv_print_rev_info(value, info);
	}
	return EXIT_OK;
}

static int get_many(struct ctx *ctx, const blx_read_opts *opts)
{
	blx_error error = BLX_ERROR_INIT;
	blx_list *list = NULL;
	int rv;

	if (blx_get_many(ctx->client, ctx->args.words, ctx->args.words_count, opts, &list,
		    &error) != 0) {
		return fail(ctx, &error);
	}
	rv = ctx->json ? out_json(ctx, values_json(list)) : print_values(ctx, list, "PATH", "");
	hint_age(ctx, blx_list_age_ms(list));
	blx_list_free(list);
	return rv;
}

static int get_opts(const struct ctx *ctx, blx_read_opts *opts)
{
	char fault[OPT_FAULT_SIZE];
	uint64_t max_age_ms = 0;

	if (opt_flag(&ctx->args, "consistent") + opt_flag(&ctx->args, "local") +
			(opt_text(&ctx->args, "max-age-ms") != NULL) >
		1) {
		return fail_usage(ctx, "--consistent, --local and --max-age-ms exclude each other");
	}
	if (opt_flag(&ctx->args, "rev-info") && ctx->args.words_count > 1) {
		return fail_usage(ctx, "--rev-info is for one path");
	}
	if (opt_number(&ctx->args, "max-age-ms", 1, UINT32_MAX, &max_age_ms, fault) != 0 ||
		opt_number(&ctx->args, "min-revision", 1, UINT64_MAX, &opts->min_revision, fault) !=
			0) {
		return fail_usage(ctx, "%s", fault);
	}
	opts->max_age_ms = (uint32_t)max_age_ms;
	return 0;
}

int kv_get_begin(struct ctx *ctx, blx_read_opts *ret_opts)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv = get_opts(ctx, &opts);

	if (rv == 0) {
		rv = ctx_connect(ctx);
	}
	if (rv != 0) {
		return rv;
	}
	opts.timeout_ms = ctx_left_ms(ctx);
	opts.consistency = ctx_read_opts(ctx).consistency;
	*ret_opts = opts;
	return 0;
}

int kv_get(struct ctx *ctx)
{
	const char *path = ctx->args.words[0];
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_value *value = NULL;
	blx_read_opts opts;
	int rv = kv_get_begin(ctx, &opts);

	if (rv != 0) {
		return rv;
	}
	if (ctx->args.words_count > 1) {
		return get_many(ctx, &opts);
	}
	rv = blx_get(ctx->client, path, &opts, &value, &info, &error);
	if (rv != 0) {
		rv = fail(ctx, &error);
		if (error.code == BLX_ENOENT) {
			hint_twin(ctx, path);
		}
		return rv;
	}
	rv = print_value(ctx, value, &info);
	hint_age(ctx, info.age_ms);
	blx_value_free(value);
	return rv;
}

const struct verb verb_kv_get = {"kv", "get", "PATH ...", 1, VERB_WORDS_ANY,
	VERB_MEMBER | VERB_SAME, .summary = "write a value to standard output",
	.notes = "With several paths: a table of their values, all at one revision. Paths without "
		 "a\n"
		 "value have the revision \"-\".\n",
	.opts = opts_get, .run = kv_get};

/* ---- ls ---------------------------------------------------------------------- */

static int print_list(const struct ctx *ctx, const char *path, const blx_list *list)
{
	bool values = opt_flag(&ctx->args, "values");
	blx_list_entry last;
	int rv = EXIT_OK;

	if (ctx->json) {
		return out_json(ctx, list_json(path, list, values, opt_flag(&ctx->args, "tree")));
	}
	if (values) {
		rv = print_values(ctx, list, "NAME", "/");
	} else {
		print_names(list);
	}
	if (blx_list_count(list) == 0) {
		hint_twin(ctx, path);
	} else if (blx_list_more(list)) {
		entry_at(list, blx_list_count(list) - 1, &last);
		hint(ctx, "more: --after %s", last.name);
	}
	return rv;
}

static int list_opts(const struct ctx *ctx, blx_list_opts *opts)
{
	char fault[OPT_FAULT_SIZE];
	uint64_t limit = 0;

	if (opt_number(&ctx->args, "limit", 1, UINT32_MAX, &limit, fault) != 0) {
		return fail_usage(ctx, "%s", fault);
	}
	opts->limit = (uint32_t)limit;
	opts->after = opt_text(&ctx->args, "after");
	opts->flags = (opt_flag(&ctx->args, "values") ? 0u : (uint32_t)BLX_LIST_NO_VALUES) |
		      (opt_flag(&ctx->args, "tree") ? (uint32_t)BLX_LIST_TREE : 0u);
	return 0;
}

int kv_ls(struct ctx *ctx)
{
	const char *path = ctx->args.words_count > 0 ? ctx->args.words[0] : "/";
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_list *list = NULL;
	int rv = list_opts(ctx, &opts);

	if (rv == 0) {
		rv = ctx_connect(ctx);
	}
	if (rv != 0) {
		return rv;
	}
	opts.timeout_ms = ctx_left_ms(ctx);
	opts.consistency = ctx_read_opts(ctx).consistency;
	rv = blx_list_children(ctx->client, path, &opts, &list, &error);
	if (rv != 0) {
		return fail(ctx, &error);
	}
	rv = print_list(ctx, path, list);
	hint_age(ctx, blx_list_age_ms(list));
	blx_list_free(list);
	return rv;
}

const struct verb verb_kv_ls = {"kv", "ls", "[PATH]", 0, 1, VERB_MEMBER,
	.summary = "list the children of a path", .opts = opts_ls, .run = kv_ls};
