/* SPDX-License-Identifier: Apache-2.0 */
/* config get, set, unset, ls: the values below /:config. */
#include "cli.h"

#define DIRECTORY "/:config"

/* A group may have its own list, with its number at the end of this name. */
#define PREFER "leader.prefer"

/* Returns a setting without a name if there is no such one. config may be NULL. */
static blx_setting setting_of(const blx_config *config, const char *name)
{
	blx_setting setting = BLX_SETTING_INIT;

	for (size_t i = 0; blx_setting_at(config, i, &setting, NULL) == 0; i++) {
		if (strcmp(setting.name, name) == 0) {
			return setting;
		}
	}
	return (blx_setting)BLX_SETTING_INIT;
}

/* The lists of names follow the numbers, and have no default to show. */
static bool is_number(blx_setting setting)
{
	return setting.name != NULL && setting.kind != BLX_SETTING_NAMES;
}

static const char *what_is(const char *name)
{
	return setting_of(NULL, strncmp(name, PREFER, strlen(PREFER)) == 0 ? PREFER : name)
		.description;
}

/* Replaces the first argument by the path of its setting, as kv verbs and messages need it. Returns
 * the name. */
static const char *use_path(struct ctx *ctx)
{
	const char *name = ctx->args.words[0];

	ctx->args.words[0] = arg_path(ctx, DIRECTORY, "a setting is a name without \"/\"");
	return name;
}

/* Formats the value as "config set" accepts it: 30s, 1500ms, 2. */
static const char *effective_text(const struct ctx *ctx, blx_setting setting)
{
	if (setting.kind != BLX_SETTING_DURATION) {
		return ctx_format(ctx, "%" PRIu64, setting.value);
	}
	return setting.value % 1000 == 0 ? ctx_format(ctx, "%" PRIu64 "s", setting.value / 1000)
					 : ctx_format(ctx, "%" PRIu64 "ms", setting.value);
}

/* Only failover.time gives a setting that is not set another value than its default. */
static void note_source(json_t *unset, blx_setting setting)
{
	if (setting.value != setting.default_value) {
		(void)json_object_set_new(unset, "follows", json_string("failover.time"));
	}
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
	const char *name = ctx->args.words[0];
	const char *path = ctx_format(ctx, DIRECTORY "/%s", name);
	blx_config config = BLX_CONFIG_INIT;
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_value *stored = NULL;
	blx_read_opts opts;
	json_t *root;
	int rv;

	if (!is_number(setting_of(NULL, name))) {
		return get_stored(ctx);
	}
	opts = kv_get_begin(ctx);
	CALL(ctx, blx_config_get, &opts, &config);
	(void)blx_get(ctx->client, path, NULL, &stored, &info, NULL); /* no value: not set */
	KEEP(ctx, stored);
	root = json_pack("{s:s, s:s, s:b}", "name", name, "value",
		effective_text(ctx, setting_of(&config, name)), "set", stored != NULL);
	if (stored != NULL) { /* with its path and revisions */
		(void)json_object_update_missing(
			root, KEEP(ctx, kv_value_json(path, stored, &info)));
		(void)json_object_del(root, "value_base64");
	} else {
		note_source(root, setting_of(&config, name));
	}
	rv = out_say(ctx, json_incref(KEEP(ctx, root)), "{value}\n");
	kv_hint_rev_info(ctx, root);
	return rv;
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

	value = opt_flag(&ctx->args, OPT_FORCE) ? value : parse_setting(ctx, name, value);
	return out_revision(ctx, path, ctx_put(ctx, path, value.bytes, value.len));
}

VERB(config_unset, VERB_MEMBER)
{
	(void)use_path(ctx);
	return kv_rm(ctx);
}

/* Settings with and without a stored value have the same form. */
static json_t *add_setting(
	const struct ctx *ctx, json_t *root, const blx_list_entry *entry, bool is_set)
{
	json_t *one = out_add_value(
		ctx, json_pack("{s:b}", "set", is_set), entry->value, entry->value_len);
	const char *name =
		ctx->json ? json_string_value(KEEP(ctx, out_json_text(entry->name))) : entry->name;

	one = out_json_add_text(one, "meaning", ctx->json ? NULL : what_is(entry->name));
	must_have_memory(
		ctx, json_object_set_new_nocheck(root, name, one) == 0, "list the settings");
	return one;
}

/* Prints the settings that are set, then the defaults of the others. */
VERB(config_ls, VERB_MEMBER)
{
	static const struct status_column columns[] = {
		{"NAME"}, {"VALUE", "{value}"}, {"SET", "set"}, {"MEANING", "{meaning}"}, {0}};
	static const struct status_column with_source[] = {{"NAME"}, {"VALUE", "{value}"},
		{"SET", "set"}, {"FOLLOWS", "follows"}, {"MEANING", "{meaning}"}, {0}};
	const blx_list *list = ctx_list(ctx, DIRECTORY);
	blx_config config = BLX_CONFIG_INIT;
	blx_setting setting = BLX_SETTING_INIT;
	json_t *root = KEEP(ctx, json_object());

	CALL(ctx, blx_config_get, READ_OPTS(ctx), &config);
	FOREACH_ENTRY (entry, list) {
		(void)add_setting(ctx, root, &entry, true);
	}
	for (size_t i = 0; blx_setting_at(&config, i, &setting, NULL) == 0 && is_number(setting);
		i++) {
		const char *text = effective_text(ctx, setting);
		blx_list_entry usual = {
			.name = setting.name, .value = text, .value_len = strlen(text)};

		if (json_object_get(root, usual.name) == NULL) {
			note_source(add_setting(ctx, root, &usual, false), setting);
		}
	}
	FOREACH_ENTRY (entry, list) {
		if (ctx->json && !entry.has_value) { /* the table also shows directories */
			(void)json_object_del(root, entry.name);
		}
	}
	return status_show_rows(
		ctx, json_incref(root), NULL, config.failover_time_ms != 0 ? with_source : columns);
}
