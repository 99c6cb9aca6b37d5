/* SPDX-License-Identifier: Apache-2.0 */
/* ls and show of services, nodes, placements, reservations, machines and migrations. */
#include "records.h"

#include "ctx.h"
#include "out.h"
#include "stale.h"
#include "status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COLUMNS_MAX 8

/* The columns of the tables. */
static const struct {
	const char *dir;
	const char *columns[COLUMNS_MAX + 1];
} kinds[BLX_RECORD_KINDS] = {
	[BLX_RECORD_SERVICE] = {"/:services", {"state", "node", "unit", "cpu", "memory", NULL}},
	[BLX_RECORD_HOST] = {"/:nodes",
		{"status", "health", "zone", "cpu", "cpu_free", "memory", "memory_free", NULL}},
	[BLX_RECORD_PLACEMENT] = {"/:placement", {"node", "epoch", "timestamp", NULL}},
	[BLX_RECORD_RESERVATION] = {"/:reservations", {"state", "node", "cpu", "memory", NULL}},
	[BLX_RECORD_VM] = {"/:vms", {"state", "host_node", "cpu", "memory", NULL}},
	[BLX_RECORD_MIGRATION] = {"/:migrations", {"state", "service", "from", "to", NULL}},
	[BLX_RECORD_MIGRATED] = {"/:migrated",
		{"service", "from", "to", "reason", "ended_at", "error", NULL}},
	[BLX_RECORD_TOKEN] = {"/:tokens", {"role", "state", "expires_at", "address", NULL}},
	[BLX_RECORD_CLIENT] = {"/:clients", {"timestamp", "trusted", "pins", NULL}},
	[BLX_RECORD_POOL] = {"/:pools", {"kind", "first", "last", NULL}},
};

/* A placement may be a plain name. NULL: there is no value, or it is not JSON. */
static json_t *record_json(int kind, const void *value, size_t len)
{
	json_t *root = value != NULL ? json_loadb(value, len, 0, NULL) : NULL;

	if (value != NULL && !json_is_object(root) && kind == BLX_RECORD_PLACEMENT) {
		json_decref(root);
		return json_pack("{s:s%}", "node", value, len);
	}
	return root;
}

json_t *record_whole(const blx_record *record)
{
	char *text = NULL;

	(void)blx_record_json(record, NULL, &text, NULL);
	return status_take(text);
}

json_t *record_service_json(const blx_record *service)
{
	json_t *root = record_whole(service);
	int is_pending = 0;
	int is_ready = 0;

	(void)blx_service_is_ready(service, &is_ready, NULL);
	(void)json_object_set_new(root, "ready", json_boolean(is_ready));
	(void)blx_service_is_restart_pending(service, &is_pending, NULL);
	(void)json_object_set_new(root, "restart_pending", json_boolean(is_pending));
	return root;
}

/* Returns the record to print: with -o json all fields, in a table only those that were written.
 * Values that are not valid records are returned unchanged. */
static json_t *shown_json(const struct ctx *ctx, int kind, const void *value, size_t len)
{
	bool is_service = kind == BLX_RECORD_SERVICE;
	blx_record *record = NULL;
	json_t *root = NULL;
	int is_pending = 0;
	int is_ready = 0;

	if (ctx->json && blx_record_create(kind, value, len, &record, NULL) == 0) {
		root = is_service ? record_service_json(record) : record_whole(record);
	}
	root = root != NULL ? root : record_json(kind, value, len);
	if (!ctx->json && is_service && json_object_get(root, "owner") != NULL &&
		blx_record_create(kind, value, len, &record, NULL) == 0) {
		if (blx_service_is_restart_pending(record, &is_pending, NULL) == 0 && is_pending) {
			(void)json_object_set_new(root, "restart_pending", json_true());
		}
		if (blx_service_is_ready(record, &is_ready, NULL) == 0 && !is_ready) {
			(void)json_object_set_new(root, "ready", json_false());
		}
	}
	blx_record_free(record);
	return root;
}

static void add_cell(struct out_table *table, const json_t *json)
{
	char *text;

	if (json_is_string(json)) {
		out_table_add(table, json_string_value(json));
	} else {
		text = json != NULL && !json_is_null(json)
			       ? json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT)
			       : NULL;
		out_table_add(table, text != NULL ? text : "");
		free(text);
	}
}

static json_t *entry_json(const struct ctx *ctx, int kind, const struct record_more *more,
	const blx_list_entry *entry)
{
	json_t *root = shown_json(ctx, kind, entry->value, entry->value_len);

	if (more != NULL && json_is_object(root)) {
		more->fill(entry->name, root, more->data);
	}
	return root;
}

static bool is_text(const json_t *root, const char *key, const char *text)
{
	const char *value = json_string_value(json_object_get(root, key));

	return value != NULL && strcmp(value, text) == 0;
}

/* Returns what the column NOTE says of a record. */
static const char *note_of(const json_t *root)
{
	bool is_pending = status_flag(root, "restart_pending");

	if (is_text(root, "state", "Running") && is_text(root, "reason", "GuestPaused")) {
		return "paused";
	}
	if (is_text(root, "state", "Running") && json_is_false(json_object_get(root, "ready"))) {
		return is_pending ? "not ready, restart pending" : "not ready";
	}
	return is_pending                           ? "restart pending"
	       : status_flag(root, "shutting_down") ? "shutting down"
						    : "";
}

static void add_heads(struct out_table *table, const char *const *column, bool has_notes)
{
	out_table_add(table, "NAME");
	for (; *column != NULL; column++) {
		char head[32];
		char *at;

		(void)snprintf(head, sizeof head, "%s", *column);
		for (at = head; *at != '\0'; at++) {
			*at = *at == '_' ? '-' : (char)(*at >= 'a' && *at <= 'z' ? *at - 32 : *at);
		}
		out_table_add(table, head);
	}
	if (has_notes) {
		out_table_add(table, "NOTE");
	}
}

/* A workload has no unit, so that column names its driver. */
static void show_driver(json_t *root)
{
	json_t *manager = json_object_get(root, "manager");

	if (json_is_string(manager) &&
		strncmp(json_string_value(manager), "driver:", strlen("driver:")) == 0) {
		(void)json_object_set(root, "unit", manager);
	}
}

/* Fills the table. Returns false if a record has a note, and the table has no column for it. */
static bool fill_table(const struct ctx *ctx, struct out_table *table, int kind,
	const struct record_more *more, const blx_list *list, bool has_notes)
{
	blx_list_entry entry = {.size = sizeof entry};
	bool fits = true;
	size_t count = 0;
	size_t i;

	while (kinds[kind].columns[count] != NULL) {
		count++;
	}
	out_table_init(table, 1 + count + has_notes);
	add_heads(table, kinds[kind].columns, has_notes);
	for (i = 0; fits && blx_list_at(list, i, &entry) == 0; i++) {
		json_t *root;
		size_t k;

		if (!entry.has_value) {
			continue;
		}
		root = entry_json(ctx, kind, more, &entry);
		show_driver(root);
		out_table_add(table, entry.name);
		for (k = 0; k < count; k++) {
			add_cell(table, json_object_get(root, kinds[kind].columns[k]));
		}
		if (has_notes) {
			out_table_add(table, note_of(root));
		}
		fits = has_notes || note_of(root)[0] == '\0';
		json_decref(root);
	}
	return fits;
}

/* The column NOTE is there only if a record needs it. */
static int print_table(
	const struct ctx *ctx, int kind, const struct record_more *more, const blx_list *list)
{
	struct out_table table;

	if (!fill_table(ctx, &table, kind, more, list, false)) {
		out_table_discard(&table);
		(void)fill_table(ctx, &table, kind, more, list, true);
	}
	return out_table_finish(ctx, &table);
}

static int print_json(const struct ctx *ctx, int kind, const struct record_more *more,
	const blx_list *list, const struct stale *stale)
{
	blx_list_entry entry = {.size = sizeof entry};
	json_t *root = json_object();
	size_t i;

	for (i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		if (entry.has_value) {
			root = out_json_add(root, entry.name,
				stale_add(ctx, stale, entry_json(ctx, kind, more, &entry)));
		}
	}
	return out_json(ctx, root);
}

bool record_warn_elsewhere(struct ctx *ctx)
{
	json_t *status;
	const char *role;
	bool is_elsewhere;

	(void)status_read(ctx->client, ctx_left_ms(ctx), &status, NULL);
	role = json_string_value(json_object_get(json_object_get(status, "region"), "role"));
	is_elsewhere = role != NULL && strcmp(role, "primary") != 0;
	if (is_elsewhere) {
		hint(ctx, "blixard: %s",
			strcmp(role, "follower") == 0 ? "this cluster is a follower and runs "
							"nothing; states and nodes are "
							"those of its primary"
						      : "this cluster is demoted and stops "
							"everything; states and nodes are "
							"those of before");
	}
	json_decref(status);
	return is_elsewhere;
}

static bool says_what_runs(int kind)
{
	return kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM ||
	       kind == BLX_RECORD_PLACEMENT || kind == BLX_RECORD_MIGRATION;
}

static void warn_of_kind(struct ctx *ctx, int kind)
{
	if (!ctx->json && says_what_runs(kind)) {
		(void)record_warn_elsewhere(ctx);
	}
}

/* Connects, and warns if records that say what runs are stale. path: as for stale_check(). */
static int begin_read(struct ctx *ctx, int kind, const char *path, struct stale *ret_stale)
{
	int rv = ctx_connect(ctx);

	*ret_stale = (struct stale){.state = BLX_STALENESS_INIT};
	if (rv == EXIT_OK && (says_what_runs(kind) || kind == BLX_RECORD_HOST)) {
		stale_check(ctx, path, ret_stale);
		stale_warn(ctx, ret_stale);
	}
	return rv;
}

int record_ls(struct ctx *ctx, int kind, const struct record_more *more)
{
	blx_list *list = NULL;
	struct stale stale;
	int rv = begin_read(ctx, kind, NULL, &stale);

	rv = rv != 0 ? rv : ctx_list(ctx, kinds[kind].dir, &list);
	if (rv != 0) {
		return rv;
	}
	warn_of_kind(ctx, kind);
	rv = more != NULL ? more->begin(ctx, more->data) : 0;
	if (rv == 0) {
		rv = ctx->json ? print_json(ctx, kind, more, list, &stale)
			       : print_table(ctx, kind, more, list);
	}
	blx_list_free(list);
	return rv;
}

/* Prints one line per field. */
static int print_fields(const struct ctx *ctx, const json_t *root)
{
	struct out_table table;
	const char *key;
	json_t *value;

	out_table_init(&table, 2);
	json_object_foreach((json_t *)(uintptr_t)root, key, value)
	{
		out_table_add(&table, key);
		add_cell(&table, value);
	}
	return out_table_finish(ctx, &table);
}

int record_path(const struct ctx *ctx, int kind, char ret_path[BLX_PATH_LEN_MAX + 1])
{
	const char *name = ctx->args.words[0];

	if (name[0] == '\0' || strchr(name, '/') != NULL ||
		snprintf(ret_path, BLX_PATH_LEN_MAX + 1, "%s/%s", kinds[kind].dir, name) >
			BLX_PATH_LEN_MAX) {
		return fail_usage(ctx, "\"%.80s\": must be a name, without \"/\"", name);
	}
	return EXIT_OK;
}

int record_show(struct ctx *ctx, int kind, const struct record_more *more)
{
	const char *name = ctx->args.words[0];
	char path[BLX_PATH_LEN_MAX + 1];
	blx_error error = BLX_ERROR_INIT;
	blx_read_opts opts;
	struct stale stale;
	blx_value *value;
	json_t *root;
	int rv;

	rv = record_path(ctx, kind, path);
	if (rv == 0) {
		rv = begin_read(ctx, kind, path, &stale);
	}
	if (rv != 0) {
		return rv;
	}
	opts = ctx_read_opts(ctx);
	if (blx_get(ctx->client, path, &opts, &value, NULL, &error) != 0) {
		return fail(ctx, &error);
	}
	warn_of_kind(ctx, kind);
	root = shown_json(ctx, kind, blx_value_data(value), blx_value_len(value));
	blx_value_free(value);
	if (more != NULL && json_is_object(root)) {
		rv = more->begin != NULL ? more->begin(ctx, more->data) : 0;
		if (rv != 0) {
			json_decref(root);
			return rv;
		}
		more->fill(name, root, more->data);
	}
	if (ctx->json) {
		return out_json(ctx, stale_add(ctx, &stale, root));
	}
	rv = print_fields(ctx, root);
	json_decref(root);
	return rv;
}

int record_verb_ls(struct ctx *ctx)
{
	return record_ls(ctx, ctx->verb->record, NULL);
}

int record_verb_show(struct ctx *ctx)
{
	return record_show(ctx, ctx->verb->record, NULL);
}
