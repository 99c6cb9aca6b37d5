/* SPDX-License-Identifier: Apache-2.0 */
/* config get, set, unset, ls: the values below /:config. */
#include "settings.h"

#include "ctx.h"
#include "input.h"
#include "kv_read.h"
#include "out.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

const char *settings_name(size_t i)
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

/* Runs a kv verb on the path of the setting. */
static int with_path(struct ctx *ctx, int (*verb)(struct ctx *ctx))
{
	const char *name = ctx->args.words[0];
	char path[BLX_PATH_LEN_MAX + 1];
	int rv;

	if (name[0] == '\0' || strchr(name, '/') != NULL ||
		(size_t)snprintf(path, sizeof path, DIRECTORY "/%s", name) >= sizeof path) {
		return fail_usage(ctx, "\"%.80s\": a setting is a name without \"/\"", name);
	}
	ctx->args.words[0] = path;
	rv = verb(ctx);
	ctx->args.words[0] = name;
	return rv;
}

/* Formats the value as "config set" accepts it: 30s, 1500ms, 2. */
static void effective_text(const blx_config *config, size_t i, char text[32])
{
	blx_setting setting = setting_at(config, i);
	uint64_t value = setting.value;

	if (setting.kind == BLX_SETTING_DURATION) {
		bool whole = value % 1000 == 0;

		(void)snprintf(text, 32, "%" PRIu64 "%s", whole ? value / 1000 : value,
			whole ? "s" : "ms");
	} else {
		(void)snprintf(text, 32, "%" PRIu64, value);
	}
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

static int print_setting(const struct ctx *ctx, const char *path, const char *effective,
	const blx_value *stored, const blx_read_info *info)
{
	if (ctx->json) {
		return out_json(ctx, setting_json(path, effective, stored, info));
	}
	out_text(stdout, effective);
	printf("\n");
	if (stored != NULL && opt_flag(&ctx->args, "rev-info")) {
		kv_print_rev_info(stored, info);
	}
	return EXIT_OK;
}

void settings_hint_unknown(const struct ctx *ctx, const char *name)
{
	blx_error error = BLX_ERROR_INIT;
	char *value = NULL;

	if (what_is(name) == NULL && blx_parse_setting(name, "", &value, NULL, &error) != 0) {
		hint(ctx, "blixard: %s", error.message);
	}
	blx_free(value);
}

/* Prints the effective value, also of a setting that is not set. */
static int config_get(struct ctx *ctx)
{
	blx_config config = BLX_CONFIG_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_read_info info = BLX_READ_INFO_INIT;
	size_t i = index_of(ctx->args.words[0]);
	blx_read_opts opts;
	char path[BLX_PATH_LEN_MAX + 1];
	blx_value *value = NULL;
	char text[32];
	int rv;

	if (!is_number(i)) {
		rv = with_path(ctx, kv_get);
		if (rv == EXIT_NOTFOUND) {
			settings_hint_unknown(ctx, ctx->args.words[0]);
		}
		return rv;
	}
	rv = kv_get_begin(ctx, &opts);
	if (rv != 0) {
		return rv;
	}
	if (blx_config_get(ctx->client, &opts, &config, &error) != 0) {
		return fail(ctx, &error);
	}
	(void)snprintf(path, sizeof path, DIRECTORY "/%s", settings_name(i));
	(void)blx_get(ctx->client, path, NULL, &value, &info, NULL); /* no value: not set */
	effective_text(&config, i, text);
	rv = print_setting(ctx, path, text, value, &info);
	blx_value_free(value);
	return rv;
}

const struct verb verb_config_get = {"config", "get", "NAME", 1, 1, VERB_MEMBER,
	.summary = "print a setting of the cluster", .opts = opts_get, .run = config_get};

/* Sets *ret_value, to be freed with blx_free(), unless the value is to be stored as it is. */
static int parse_setting(
	const struct ctx *ctx, const char *name, const struct input *typed, char **ret_value)
{
	char warning[BLX_ERROR_MESSAGE_SIZE];
	blx_error error = BLX_ERROR_INIT;
	char *text = strndup(typed->len > 0 ? typed->bytes : "", typed->len);
	bool is_known = what_is(name) != NULL;
	bool is_text = text != NULL && strlen(text) == typed->len;
	int code = is_text ? blx_parse_setting(name, text, ret_value, warning, &error) : BLX_ENOENT;

	free(text);
	if (code == BLX_ENOENT) {
		settings_hint_unknown(ctx, name);
		return EXIT_OK;
	}
	return code == BLX_EINVAL && !is_known
		       ? fail_usage(ctx, "%s (--force stores it)", error.message)
		       : ctx_parsed(ctx, code == 0 ? name : "", warning, &error);
}

static int put_setting(struct ctx *ctx)
{
	const char *path = ctx->args.words[0];
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	uint64_t revision = 0;
	char *value = NULL;
	struct input typed;
	int rv = input_value(ctx, ctx->args.words[1], &typed);

	if (rv != EXIT_OK) {
		return rv;
	}
	if (!opt_flag(&ctx->args, "force")) {
		rv = parse_setting(ctx, path + sizeof DIRECTORY, &typed, &value);
	}
	ctx_restart(ctx);
	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	if (rv == EXIT_OK) {
		opts.timeout_ms = ctx_left_ms(ctx);
		rv = blx_put(ctx->client, path, value != NULL ? value : typed.bytes,
			     value != NULL ? strlen(value) : typed.len, &opts, &revision,
			     &error) == 0
			     ? out_revision(ctx, path, revision)
			     : fail(ctx, &error);
	}
	blx_free(value);
	input_finish(&typed);
	return rv;
}

static int config_set(struct ctx *ctx)
{
	return with_path(ctx, put_setting);
}

static const struct opt opts_set[] = {
	{"force", 0, NULL,
		"store the name and the value as typed, such as those of a newer release"},
	{0},
};

const struct verb verb_config_set = {"config", "set", "NAME VALUE", 2, 2, VERB_MEMBER,
	.summary = "change a setting of the cluster",
	.notes = "VALUE is like 90s, 1h30m, 1GiB, on, or eu/a,us. Each member uses the new value "
		 "as\n"
		 "soon as it has applied the change.\n",
	.opts = opts_set, .run = config_set};

static int config_unset(struct ctx *ctx)
{
	return with_path(ctx, kv_rm);
}

const struct verb verb_config_unset = {"config", "unset", "NAME", 1, 1, VERB_MEMBER,
	.summary = "return a setting to its default", .run = config_unset};

/* ---- ls ---------------------------------------------------------------------- */

static bool is_listed(const blx_list *list, const char *name, blx_list_entry *ret_entry)
{
	size_t i;

	for (i = 0; i < blx_list_count(list); i++) {
		*ret_entry = (blx_list_entry){.size = sizeof *ret_entry};
		(void)blx_list_at(list, i, ret_entry);
		if (strcmp(ret_entry->name, name) == 0) {
			return true;
		}
	}
	return false;
}

/* Adds name: {value, set}. Settings with and without a stored value have the same form. */
static int json_add(json_t *root, const char *name, const void *value, size_t len, bool is_set)
{
	json_t *one = json_pack("{s:b}", "set", is_set);

	if (one == NULL || out_json_value(one, value, len) != 0) {
		json_decref(one);
		return -1;
	}
	return out_json_set(root, name, one);
}

static json_t *settings_json(const blx_list *list, const blx_config *config)
{
	json_t *root = json_object();
	blx_list_entry entry;
	char text[32];
	int rv = root != NULL ? 0 : -1;
	size_t i;

	for (i = 0; rv == 0 && i < blx_list_count(list); i++) {
		entry = (blx_list_entry){.size = sizeof entry};
		(void)blx_list_at(list, i, &entry);
		rv = entry.has_value
			     ? json_add(root, entry.name, entry.value, entry.value_len, true)
			     : 0;
	}
	for (i = 0; rv == 0 && is_number(i); i++) {
		effective_text(config, i, text);
		if (!is_listed(list, settings_name(i), &entry)) {
			rv = json_add(root, settings_name(i), text, strlen(text), false);
		}
	}
	if (rv != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

static void row(struct out_table *table, const char *name, const blx_list_entry *entry,
	const char *otherwise)
{
	const char *what = what_is(name);

	out_table_add(table, name);
	if (entry != NULL) {
		out_table_add_bytes(table, entry->value, entry->value_len);
	} else {
		out_table_add(table, otherwise);
	}
	out_table_add(table, entry != NULL ? "yes" : "no");
	out_table_add(table, what != NULL ? what : "");
}

/* Prints the settings that are set, then the defaults of the others. */
static int print_settings(const struct ctx *ctx, const blx_list *list, const blx_config *config)
{
	static const char *const heads[] = {"NAME", "VALUE", "SET", "MEANING"};
	struct out_table table;
	blx_list_entry entry;
	char text[32];
	size_t i;

	if (ctx->json) {
		return out_json(ctx, settings_json(list, config));
	}
	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (i = 0; i < blx_list_count(list); i++) {
		entry = (blx_list_entry){.size = sizeof entry};
		(void)blx_list_at(list, i, &entry);
		row(&table, entry.name, &entry, "");
	}
	for (i = 0; is_number(i); i++) {
		effective_text(config, i, text);
		if (!is_listed(list, settings_name(i), &entry)) {
			row(&table, settings_name(i), NULL, text);
		}
	}
	return out_table_finish(ctx, &table);
}

static int config_ls(struct ctx *ctx)
{
	blx_config config = BLX_CONFIG_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_list *list = NULL;
	blx_read_opts opts;
	int rv = ctx_list(ctx, DIRECTORY, &list);

	if (rv != 0) {
		return rv;
	}
	opts = ctx_read_opts(ctx);
	if (blx_config_get(ctx->client, &opts, &config, &error) != 0) {
		rv = fail(ctx, &error);
	} else {
		rv = print_settings(ctx, list, &config);
	}
	blx_list_free(list);
	return rv;
}

const struct verb verb_config_ls = {"config", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the settings and their meaning", .run = config_ls};
