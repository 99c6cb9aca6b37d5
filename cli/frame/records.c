/* SPDX-License-Identifier: Apache-2.0 */
/* ls and show of services, nodes, placements, reservations, machines and migrations. */
#include "cli.h"

#include "../../lib/ops/base/vip.h"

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

static bool ask(int (*question)(const blx_record *, int *, blx_error *), const blx_record *service)
{
	int answer = 0;

	return question(service, &answer, NULL) == 0 && answer;
}

static json_t *add_verdict(json_t *root, const struct verdict *verdict)
{
	if (root != NULL && blx__verdicts_put(root, verdict) != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

json_t *record_service_json(const blx_record *service, const struct verdict *verdict)
{
	json_t *root = out_json_add(add_verdict(record_whole(service), verdict), "ready",
		json_boolean(verdict->verdict == BLX_VERDICT_READY));

	return out_json_add(root, "restart_pending",
		json_boolean(ask(blx_service_is_restart_pending, service)));
}

/* For a table: adds to the written fields only what is remarkable. */
static void add_remarks(json_t *root, const blx_record *record, const struct verdict *verdict)
{
	if (ask(blx_service_is_restart_pending, record)) {
		(void)json_object_set_new(root, "restart_pending", json_true());
	}
	if (!blx__verdicts_is_well(verdict->verdict)) {
		(void)json_object_set_new(root, "ready", json_false());
		(void)blx__verdicts_put(root, verdict);
	}
}

/* Returns the record to print: with -o json all fields, in a table only those that were written.
 * Values that are not valid records are returned unchanged. */
static json_t *shown_json(
	const struct ctx *ctx, struct verdicts *verdicts, const blx_list_entry *entry)
{
	int kind = ctx->verb->code->record;
	bool has_verdict = kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM;
	struct verdict verdict;
	blx_record *record = NULL;
	json_t *root = NULL;

	if (ctx->json || has_verdict) {
		(void)blx_record_create(kind, entry->value, entry->value_len, &record, NULL);
	}
	if (record != NULL && has_verdict) {
		blx__verdicts_ask(verdicts, entry->name, record, &verdict);
	}
	if (record != NULL && ctx->json) {
		root = kind == BLX_RECORD_SERVICE ? record_service_json(record, &verdict)
		       : has_verdict              ? add_verdict(record_whole(record), &verdict)
						  : record_whole(record);
	}
	root = root != NULL ? root : record_json(kind, entry->value, entry->value_len);
	if (record != NULL && !ctx->json) {
		add_remarks(root, record, &verdict);
	}
	blx_record_free(record);
	return root;
}

/* shown_json() with the computed fields of the verb. data is from begin_output(). */
static json_t *entry_json(const struct ctx *ctx, struct verdicts *verdicts,
	const blx_list_entry *entry, const void *data)
{
	const struct record_more *more = ctx->verb->code->data;
	json_t *root = shown_json(ctx, verdicts, entry);

	if (more != NULL && json_is_object(root)) {
		more->fill(ctx, entry->name, root, data);
	}
	return root;
}

const char *record_detail(const json_t *record)
{
	bool is_well =
		status_is(record, "verdict", "Ready") || status_is(record, "verdict", "Idle");

	return is_well ? status_text(record, "detail") : "";
}

void record_add_verdict(struct out_table *table, const json_t *record)
{
	out_table_add(table, blx__verdicts_word(record));
}

bool record_is_paused(const json_t *record)
{
	return status_is(record, "state", "Running") && status_is(record, "reason", "GuestPaused");
}

const char *record_state(const json_t *record)
{
	bool is_own_report = status_is(record, "verdict", "Down") &&
			     (status_is(record, "readiness", "NotReady") ||
				     status_is(record, "reason", "CheckFailed"));

	if (status_is(record, "state", "Running") && status_is(record, "wanted", "Stopped")) {
		return "Stopping";
	}
	if (!status_is(record, "state", "Running") || is_own_report) {
		return status_text(record, "state");
	}
	if (status_is(record, "verdict", "Down")) {
		return "down";
	}
	return status_is(record, "verdict", "Unconfirmed")
		       ? "unknown; it was Running at its last report"
		       : "Running";
}

static bool is_unready(const json_t *record)
{
	return json_is_false(json_object_get(record, "ready"));
}

/* Returns what matters most about a record, or "". */
static const char *remark_of(const struct ctx *ctx, const json_t *record)
{
	bool is_pending = status_flag(record, "restart_pending");
	const char *pending = is_pending ? ", restart pending" : "";

	if (record_is_paused(record)) {
		return "paused";
	}
	if (is_unready(record) && status_is(record, "state", "Running")) {
		return ctx_format(ctx, "not ready%s", pending);
	}
	if (is_unready(record) && status_has_text(record, "cause")) {
		return ctx_format(ctx, "%s%s", status_text(record, "cause"), pending);
	}
	if (status_has_text(record, "reload_error")) {
		return "its files are outdated";
	}
	if (is_pending) {
		return "restart pending";
	}
	if (status_count(record, "unreachable_ports") > 0) {
		return ctx_fill(ctx, record, "not published: {unreachable_ports:list}");
	}
	if (status_is(json_object_get(record, "fencing"), "state", "Off")) {
		return "powered off by its fence agent";
	}
	if (status_is(json_object_get(record, "fencing"), "order", "Off")) {
		return "being powered off";
	}
	if (status_flag(record, "shutting_down")) {
		return "shutting down";
	}
	if (status_has_text(record, "probation_cause") &&
		!status_is(record, "probation", "Warned")) {
		return status_has_text(record, "lease_fault")
			       ? ctx_fill(ctx, record, "on probation, no lease: {lease_fault}")
			       : ctx_fill(ctx, record,
					 "on probation, kept losing its lease; the last time: "
					 "{probation_cause}");
	}
	if (status_has_text(record, "lease_fault")) {
		return ctx_fill(ctx, record, "no lease: {lease_fault}");
	}
	if (json_integer_value(json_object_get(record, "lagging_group")) != 0) {
		return ctx_fill(ctx, record, "lags in group {lagging_group}");
	}
	if (status_flag(record, "unconfirmed") && status_is(record, "health", "Healthy")) {
		return "does not confirm its reports";
	}
	return "";
}

/* Returns the text of the column NOTE: the remark, the maintenance, and the cause. */
static const char *note_of(const struct ctx *ctx, const json_t *record)
{
	const char *note = remark_of(ctx, record);
	const char *comma = note[0] != '\0' ? ", " : "";

	if (status_flag(record, "maintenance")) {
		note = ctx_format(ctx, "%s%sin maintenance", note, comma);
	} else if (status_flag(record, "node_maintenance")) {
		note = ctx_format(ctx, "%s%snode in maintenance", note, comma);
	}
	if (status_is(record, "state", "Running") &&
		(record_is_paused(record) || is_unready(record)) &&
		status_has_text(record, "cause")) {
		note = ctx_format(ctx, "%s: %s", note, status_text(record, "cause"));
	}
	return note;
}

/* The stored value has few fields. The record with all its defaults would cost ten times as much.
 */
const char *record_note(const struct ctx *ctx, const blx_list_entry *entry,
	const blx_record *record, const struct verdict *verdict)
{
	json_t *root = record_json(blx_record_kind_of(record), entry->value, entry->value_len);
	const char *note;

	add_remarks(root, record, verdict);
	note = note_of(ctx, root); /* it points to nothing in root */
	json_decref(root);
	return note;
}

/* The head of "cpu_free" is "CPU-FREE". */
static void add_head(const struct ctx *ctx, struct out_table *table, const char *field)
{
	char *head = ctx_format(ctx, "%s", field);

	for (char *at = head; *at != '\0'; at++) {
		*at = *at == '_' ? '-' : (char)(*at - 'a' + 'A');
	}
	out_table_add(table, head);
	table->columns++;
}

bool record_is_driven(const char *manager)
{
	return strncmp(manager, "driver:", strlen("driver:")) == 0;
}

/* The column NOTE is there only if a record needs it. */
static void print_table(
	const struct ctx *ctx, struct verdicts *verdicts, const blx_list *list, const void *data)
{
	struct out_table table = out_table_of("NAME", NULL);
	const char *const *field;

	for (field = kinds[ctx->verb->code->record].columns; *field != NULL; field++) {
		add_head(ctx, &table, *field);
	}
	add_head(ctx, &table, "note");
	table.hides_last = true;
	FOREACH_ENTRY (entry, list) {
		const char *note;
		json_t *root;

		if (!entry.has_value || blx__entry_is_vip(&entry)) {
			continue;
		}
		root = entry_json(ctx, verdicts, &entry, data);
		if (record_is_driven(status_text(root, "manager"))) {
			(void)json_object_set(root, "unit", json_object_get(root, "manager"));
		}
		out_table_add(&table, entry.name);
		for (field = kinds[ctx->verb->code->record].columns; *field != NULL; field++) {
			out_table_fill(&table, json_object_get(root, *field), "{:json}");
		}
		note = note_of(ctx, root);
		out_table_add(&table, note);
		table.hides_last &= note[0] == '\0';
		json_decref(root);
	}
	out_table_print(&table);
}

bool record_warn_elsewhere(struct ctx *ctx)
{
	const char *role = json_string_value(
		json_object_get(json_object_get(status_try(ctx), "region"), "role"));

	if (role == NULL || strcmp(role, "primary") == 0) {
		return false;
	}
	hint(ctx, "blixard: this cluster is %s",
		strcmp(role, "follower") == 0
			? "a follower and runs nothing; states and nodes are those of its primary"
			: "demoted and stops everything; states and nodes are those of before");
	return true;
}

struct verdicts record_begin_verdicts(struct ctx *ctx, const struct stale *stale)
{
	struct verdicts verdicts = {.client = ctx->client, .opts = *READ_OPTS(ctx)};

	blx__verdicts_note(&verdicts, &stale->state, status_try(ctx));
	return verdicts;
}

void record_end_verdicts(const struct ctx *ctx, struct verdicts *verdicts)
{
	if (verdicts->has_outdated && verdicts->flags == 0) {
		hint(ctx, "blixard: this member's replica of a group with services is outdated, so "
			  "some records may be old; see \"blixard shard status\"");
	}
	blx__verdicts_finish(verdicts);
}

bool record_judge(struct ctx *ctx, const blx_record *record, const struct stale *stale,
	struct verdict *ret_verdict)
{
	struct verdicts verdicts = record_begin_verdicts(ctx, stale);

	blx__verdicts_ask(&verdicts, ctx->args.words[0], record, ret_verdict);
	blx__verdicts_finish(&verdicts);
	return !record_warn_elsewhere(ctx) && blx__verdicts_is_well(ret_verdict->verdict) &&
	       strcmp(blx_record_text(record, "state"), blx_record_text(record, "wanted")) == 0;
}

static bool says_what_runs(int kind)
{
	return kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM ||
	       kind == BLX_RECORD_PLACEMENT || kind == BLX_RECORD_MIGRATION;
}

/* Connects, and warns if records that say what runs are stale. path: as for stale_check(). */
static struct stale begin_read(struct ctx *ctx, int kind, const char *path)
{
	ctx_connect(ctx);
	return says_what_runs(kind) || kind == BLX_RECORD_HOST ? stale_report(ctx, path)
							       : (struct stale){0};
}

/* Follows a successful read. Returns the data for the computed fields. */
static const void *begin_output(struct ctx *ctx)
{
	const struct record_more *more = ctx->verb->code->data;

	if (!ctx->json && says_what_runs(ctx->verb->code->record)) {
		(void)record_warn_elsewhere(ctx);
	}
	return more != NULL && more->begin != NULL ? more->begin(ctx) : NULL;
}

int record_verb_ls(struct ctx *ctx)
{
	struct stale stale = begin_read(ctx, ctx->verb->code->record, NULL);
	const blx_list *list = ctx_list(ctx, kinds[ctx->verb->code->record].dir);
	const void *data = begin_output(ctx);
	struct verdicts verdicts = record_begin_verdicts(ctx, &stale);
	json_t *root = ctx->json ? json_object() : NULL;

	if (!ctx->json) {
		print_table(ctx, &verdicts, list, data);
		record_end_verdicts(ctx, &verdicts);
		return EXIT_OK;
	}
	FOREACH_ENTRY (entry, list) {
		if (entry.has_value && !blx__entry_is_vip(&entry)) {
			root = out_json_add(root, entry.name,
				stale_add(ctx, &stale, entry_json(ctx, &verdicts, &entry, data)));
		}
	}
	record_end_verdicts(ctx, &verdicts);
	return out_json(ctx, root);
}

/* Prints one line per field. */
static void print_fields(const struct ctx *ctx, const json_t *root)
{
	struct out_table table = {.columns = 2};

	FOREACH_FIELD (key, value, root) {
		out_table_add(&table, key);
		out_table_fill(&table, value, "{:json}");
	}
	out_table_print(&table);
}

json_t *record_get(const struct ctx *ctx, const blx_record *record, const char *field)
{
	return KEEP(ctx, must_answer(ctx, blx_record_json(record, field, ctx->answer, ctx->error)));
}

void record_set(const struct ctx *ctx, blx_record *record, const char *field, const json_t *value)
{
	must(ctx, blx_record_set_json(record, field, ctx_dump(ctx, value), ctx->error));
}

const char *record_path(const struct ctx *ctx, int kind)
{
	return arg_path(ctx, kinds[kind].dir, "must be a name, without \"/\"");
}

int record_verb_show(struct ctx *ctx)
{
	const char *path = record_path(ctx, ctx->verb->code->record);
	struct stale stale = begin_read(ctx, ctx->verb->code->record, path);
	blx_list_entry entry = {.name = ctx->args.words[0]};
	struct verdicts verdicts = record_begin_verdicts(ctx, &stale);
	blx_value *value;
	json_t *root;

	CALL(ctx, blx_get, path, READ_OPTS(ctx), &value, NULL);
	entry.value = blx_value_data(KEEP(ctx, value));
	entry.value_len = blx_value_len(value);
	root = stale_add(ctx, &stale, entry_json(ctx, &verdicts, &entry, begin_output(ctx)));
	blx__verdicts_finish(&verdicts);
	return root != NULL || ctx->json ? out_show(ctx, root, print_fields) : EXIT_OK;
}
