/* SPDX-License-Identifier: Apache-2.0 */
/* config get, set, unset, ls: the values below /:config. */
#include "cli.h"
#include "kv_read.h"

#define DIRECTORY "/:config"

/* A group may have its own list, with its number at the end of this name. */
#define PREFER "leader.prefer"

/* Returns a setting without a name after the last one. config may be NULL. */
static blx_setting setting_at(const blx_config *config, size_t i)
{
	blx_setting setting = BLX_SETTING_INIT;

	(void)blx_setting_at(config, i, &setting, NULL);
	return setting;
}

static const char *settings_name(size_t i)
{
	return setting_at(NULL, i).name;
}

static size_t index_of(const char *name)
{
	size_t i = 0;

	while (settings_name(i) != NULL && strcmp(settings_name(i), name) != 0) {
		i++;
	}
	return i;
}

/* The lists of names follow the numbers, and have no default to show. */
static bool is_number(size_t i)
{
	return settings_name(i) != NULL && setting_at(NULL, i).kind != BLX_SETTING_NAMES;
}

static const char *what_is(const char *name)
{
	return setting_at(
		NULL, index_of(strncmp(name, PREFER, strlen(PREFER)) == 0 ? PREFER : name))
		.description;
}

/* Replaces the first argument by the path of its setting, as kv verbs and messages need it. Returns
 * the name. */
static const char *use_path(struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	const char *path = ctx_format(ctx, DIRECTORY "/%s", name);

	REFUSE_IF(ctx,
		name[0] == '\0' || strchr(name, '/') != NULL || strlen(path) > BLX_PATH_LEN_MAX,
		"\"%.80s\": a setting is a name without \"/\"", name);
	ctx->args.words[0] = path;
	return name;
}

/* Formats the value as "config set" accepts it: 30s, 1500ms, 2. */
static const char *effective_text(const struct ctx *ctx, const blx_config *config, size_t i)
{
	blx_setting setting = setting_at(config, i);

	if (setting.kind != BLX_SETTING_DURATION) {
		return ctx_format(ctx, "%" PRIu64, setting.value);
	}
	return setting.value % 1000 == 0 ? ctx_format(ctx, "%" PRIu64 "s", setting.value / 1000)
					 : ctx_format(ctx, "%" PRIu64 "ms", setting.value);
}

/* The effective value, with the path and the revisions of the stored one. NULL: out of memory. */
static json_t *setting_json(
	const char *path, const char *effective, const blx_value *stored, const blx_read_info *info)
{
	json_t *root = json_pack("{s:s, s:s, s:b}", "name", path + sizeof DIRECTORY, "value",
		effective, "set", stored != NULL);
	json_t *more = stored != NULL ? kv_value_json(path, stored, info) : json_object();

	(void)json_object_del(more, "value_base64");
	if (json_object_update_missing(root, more) != 0) {
		json_decref(root);
		root = NULL;
	}
	json_decref(more);
	return root;
}

/* Prints a hint for a name that no member acts on. A program may use it, or it is a typing error.
 */
static void hint_unknown(const struct ctx *ctx, const char *name)
{
	char *value = NULL;

	if (what_is(name) == NULL && blx_parse_setting(name, "", &value, NULL, ctx->error) != 0) {
		hint(ctx, "blixard: %s", ctx->error->message);
	}
	blx_free(value);
}

static int get_stored(struct ctx *ctx)
{
	const char *name = use_path(ctx);
	int rv = kv_get(ctx);

	if (rv == EXIT_NOTFOUND) {
		hint_unknown(ctx, name);
	}
	return rv;
}

/* Prints the effective value, also of a setting that is not set. */
VERB(config_get, VERB_MEMBER)
{
	const char *path = ctx_format(ctx, DIRECTORY "/%s", ctx->args.words[0]);
	blx_config config = BLX_CONFIG_INIT;
	blx_read_info info = BLX_READ_INFO_INIT;
	size_t i = index_of(ctx->args.words[0]);
	blx_value *stored = NULL;
	blx_read_opts opts;

	if (!is_number(i)) {
		return get_stored(ctx);
	}
	opts = kv_get_begin(ctx);
	must(ctx, blx_config_get(ctx->client, &opts, &config, ctx->error));
	(void)blx_get(ctx->client, path, NULL, &stored, &info, NULL); /* no value: not set */
	KEEP(ctx, stored);
	if (ctx->json) {
		return out_json(
			ctx, setting_json(path, effective_text(ctx, &config, i), stored, &info));
	}
	out_printf("%s\n", effective_text(ctx, &config, i));
	if (stored != NULL && opt_flag(&ctx->args, "rev-info")) {
		kv_print_rev_info(stored, &info);
	}
	return EXIT_OK;
}

/* Returns the value to store. */
static struct input parse_setting(const struct ctx *ctx, const char *name, struct input typed)
{
	const char *text = ctx_format(ctx, "%.*s", (int)typed.len, typed.bytes);
	char warning[BLX_ERROR_MESSAGE_SIZE];
	char *value = NULL;
	int code = strlen(text) == typed.len
			   ? blx_parse_setting(name, text, &value, warning, ctx->error)
			   : BLX_ENOENT;

	if (code == BLX_ENOENT) {
		hint_unknown(ctx, name);
		return typed;
	}
	REFUSE_IF(ctx, code == BLX_EINVAL && what_is(name) == NULL, "%s (--force stores it)",
		ctx->error->message);
	arg_parsed(ctx, code == 0 ? name : "", warning, code);
	return (struct input){KEEP(ctx, value), strlen(value)};
}

VERB(config_set, VERB_MEMBER)
{
	const char *name = use_path(ctx);
	const char *path = ctx->args.words[0];
	struct input value = input_value(ctx, ctx->args.words[1]);

	value = opt_flag(&ctx->args, "force") ? value : parse_setting(ctx, name, value);
	return out_revision(ctx, path, ctx_put(ctx, path, value.bytes, value.len));
}

VERB(config_unset, VERB_MEMBER)
{
	(void)use_path(ctx);
	return kv_rm(ctx);
}

/* ---- ls ---------------------------------------------------------------------- */

static bool is_listed(const blx_list *list, const char *name)
{
	FOREACH_ENTRY (entry, list) {
		if (strcmp(entry.name, name) == 0) {
			return true;
		}
	}
	return false;
}

/* Adds a row, and name: {value, set}. Settings with and without a stored value have the same form.
 */
static void add_setting(
	struct out_table *table, json_t **root, const blx_list_entry *entry, bool is_set)
{
	const char *what = what_is(entry->name);

	out_table_add(table, entry->name);
	out_table_add_bytes(table, entry->value, entry->value_len);
	out_table_add(table, is_set ? "yes" : "no");
	out_table_add(table, what != NULL ? what : "");
	if (entry->has_value || !is_set) {
		*root = out_json_add(*root, entry->name,
			out_json_add_value(
				json_pack("{s:b}", "set", is_set), entry->value, entry->value_len));
	}
}

/* Prints the settings that are set, then the defaults of the others. */
VERB(config_ls, VERB_MEMBER)
{
	const blx_list *list = ctx_list(ctx, DIRECTORY);
	blx_config config = BLX_CONFIG_INIT;
	struct out_table table;
	json_t *root;

	must(ctx, blx_config_get(ctx->client, READ_OPTS(ctx), &config, ctx->error));
	table = out_table_of("NAME", "VALUE", "SET", "MEANING", NULL);
	root = json_object();
	FOREACH_ENTRY (entry, list) {
		add_setting(&table, &root, &entry, true);
	}
	for (size_t i = 0; is_number(i); i++) {
		const char *text = effective_text(ctx, &config, i);
		blx_list_entry usual = {
			.name = settings_name(i), .value = text, .value_len = strlen(text)};

		if (!is_listed(list, usual.name)) {
			add_setting(&table, &root, &usual, false);
		}
	}
	return out_either(ctx, root, &table);
}
