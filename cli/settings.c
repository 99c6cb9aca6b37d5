/* SPDX-License-Identifier: Apache-2.0 */
/* config get, set, unset, ls: the values below /:config. */
#include "settings.h"

#include "ctx.h"
#include "kv_read.h"
#include "near.h"
#include "out.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define DIRECTORY "/:config"

/* The settings that members act on, with their offsets in blx_config. */
static const struct {
	const char *name;
	size_t at;
	bool is_time; /* milliseconds */
	const char *what;
} known[] = {
	{"health.degraded_after", offsetof(blx_config, health_degraded_after_ms), true,
		"a member without contact for this long is Degraded"},
	{"health.failed_after", offsetof(blx_config, health_failed_after_ms), true,
		"a member without contact for this long is Failed"},
	{"quota.bytes", offsetof(blx_config, quota_bytes), false,
		"limit of the bytes of keys and values in the store; 0: no limit"},
	{"quota.keys", offsetof(blx_config, quota_keys), false,
		"limit of the number of keys in the store; 0: no limit"},
	{"host.lease", offsetof(blx_config, host_lease_ms), true,
		"a host that hears nothing from the leader for this long stops its exclusive "
		"services"},
	{"fence.margin", offsetof(blx_config, fence_margin_ms), true,
		"extra wait, after host.lease and the stop timeout, before another host starts "
		"them"},
	{"drain.parallel", offsetof(blx_config, drain_parallel), false,
		"limit of simultaneous migrations away from a drained node"},
	{"version", offsetof(blx_config, version), false,
		"the newest format version that all members support; only members write it"},
	{"acl.enabled", offsetof(blx_config, acl_enabled), false,
		"1: the access rules apply (\"blixard acl\"), also to those that no rule names"},
	{"groups.replicas", offsetof(blx_config, groups_replicas), false,
		"the number of voters of each group that holds shards"},
	{"groups.repair_after", offsetof(blx_config, groups_repair_after_ms), true,
		"a member without contact for this long is replaced in its groups; 0: never"},
	{"groups.learners", offsetof(blx_config, groups_learners), false,
		"1: learners of the cluster may be voters of groups, too"},
	{"groups.quota_bytes", offsetof(blx_config, groups_quota_bytes), false,
		"limit of the bytes of keys and values in each group; 0: no limit"},
	{"groups.quota_keys", offsetof(blx_config, groups_quota_keys), false,
		"limit of the number of keys in each group; 0: no limit"},
	{"leader.stable_after", offsetof(blx_config, leader_stable_after_ms), true,
		"a zone of leader.prefer that has lost leadership must be healthy for this long"},
	{"snapshot.install_rate", offsetof(blx_config, snapshot_install_rate), false,
		"limit of the bytes a second that a member sends of snapshots to learners; 0: "
		"none"},
	{"history.bytes", offsetof(blx_config, history_bytes), false,
		"memory of a member for the latest changes; 0: 16 MiB, or 256 MiB while paired"},
	{"autopilot.voters", offsetof(blx_config, autopilot_voters), false,
		"the leader promotes learners until there are this many voters; 0: autopilot is "
		"off"},
	{"autopilot.min_voters", offsetof(blx_config, autopilot_min_voters), false,
		"autopilot never leaves fewer voters"},
	{"autopilot.stable_after", offsetof(blx_config, autopilot_stable_after_ms), true,
		"autopilot relies on a member that has kept up for this long"},
	{"autopilot.demote_after", offsetof(blx_config, autopilot_demote_after_ms), true,
		"autopilot demotes a voter without contact for this long; 0: never"},
	{"autopilot.remove_after", offsetof(blx_config, autopilot_remove_after_ms), true,
		"autopilot removes a learner without contact for this long; 0: never"},
};

/* A list of zones, and not a number. A group may have its own, with its number at the end. */
#define PREFER "leader.prefer"

/* Likewise a list of names. */
#define EXEMPT "autopilot.exempt"

#define KNOWN  (sizeof known / sizeof known[0])

static const char *what_is(const char *name)
{
	size_t i;

	for (i = 0; i < KNOWN; i++) {
		if (strcmp(known[i].name, name) == 0) {
			return known[i].what;
		}
	}
	if (strcmp(name, EXEMPT) == 0) {
		return "the members, zones or regions that autopilot leaves alone";
	}
	return strncmp(name, PREFER, strlen(PREFER)) == 0
		       ? "the zones or regions that are to have the leader, the best one first"
		       : NULL;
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
	uint64_t value;

	memcpy(&value, (const char *)config + known[i].at, sizeof value);
	if (known[i].is_time) {
		bool whole = value % 1000 == 0;

		(void)snprintf(text, 32, "%" PRIu64 "%s", whole ? value / 1000 : value,
			whole ? "s" : "ms");
	} else {
		(void)snprintf(text, 32, "%" PRIu64, value);
	}
}

static size_t index_of(const char *name)
{
	size_t i = 0;

	while (i < KNOWN && strcmp(known[i].name, name) != 0) {
		i++;
	}
	return i;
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

const char *settings_name(size_t i)
{
	static const char *const lists[] = {PREFER, EXEMPT};

	if (i < KNOWN) {
		return known[i].name;
	}
	return i - KNOWN < sizeof lists / sizeof lists[0] ? lists[i - KNOWN] : NULL;
}

void settings_hint_unknown(const struct ctx *ctx, const char *name)
{
	const char *meant;
	struct near near;
	size_t i;

	if (what_is(name) != NULL) {
		return;
	}
	near_begin(&near, name, strlen(name));
	for (i = 0; settings_name(i) != NULL; i++) {
		near_try(&near, settings_name(i));
	}
	meant = near_best(&near);
	hint(ctx, "blixard: no member acts on %s: %s%s%s", name,
		meant != NULL ? "did you mean " : "see config ls", meant != NULL ? meant : "",
		meant != NULL ? "?" : "");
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

	if (i == KNOWN) {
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
	(void)snprintf(path, sizeof path, DIRECTORY "/%s", known[i].name);
	(void)blx_get(ctx->client, path, NULL, &value, &info, NULL); /* no value: not set */
	effective_text(&config, i, text);
	rv = print_setting(ctx, path, text, value, &info);
	blx_value_free(value);
	return rv;
}

const struct verb verb_config_get = {"config", "get", "NAME", 1, 1, VERB_MEMBER,
	.summary = "print a setting of the cluster", .opts = opts_get, .run = config_get};

static int config_set(struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	int rv = with_path(ctx, kv_put);

	if (rv == EXIT_OK) {
		settings_hint_unknown(ctx, name);
	}
	return rv;
}

const struct verb verb_config_set = {"config", "set", "NAME VALUE", 2, 2, VERB_MEMBER,
	.summary = "change a setting of the cluster",
	.notes = "Each member uses the new value as soon as it has applied the change.\n",
	.run = config_set};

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
	for (i = 0; rv == 0 && i < KNOWN; i++) {
		effective_text(config, i, text);
		if (!is_listed(list, known[i].name, &entry)) {
			rv = json_add(root, known[i].name, text, strlen(text), false);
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
	for (i = 0; i < KNOWN; i++) {
		effective_text(config, i, text);
		if (!is_listed(list, known[i].name, &entry)) {
			row(&table, known[i].name, NULL, text);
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
