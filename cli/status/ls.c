/* SPDX-License-Identifier: Apache-2.0 */
/* ls: one row for each service, deployment, job and VM. The records that the cluster derives from
 * these, such as the copies of a deployment, have no rows of their own. */
#include "cli.h"
#include "deploy/verdict.h"

/* A row of the table names this many nodes. */
#define NODES_SHOWN 4

struct overview {
	struct ctx *ctx;
	struct stale stale;
	const json_t *releases; /* of the run; NULL: they cannot be read */
	json_t *rows[KINDS];    /* of the run: for each kind, an object with its rows by name */
};

/* Returns the row, which the overview owns. */
static json_t *add_row(
	struct overview *overview, int kind, const char *name, const char *state, const char *note)
{
	json_t *row = json_pack("{s:o, s:s, s:s, s:[], s:o}", "name", out_json_text(name), "kind",
		name_kinds[kind].title, "state", state, "nodes", "note", out_json_text(note));

	must_have_memory(overview->ctx,
		json_object_set_new_nocheck(overview->rows[kind], name, row) == 0, "list them");
	return row;
}

static bool has_row(const struct overview *overview, int kind, const char *name)
{
	return json_object_get(overview->rows[kind], name) != NULL;
}

/* Adds the fields of an object to the row. Takes ownership of fields. */
static void add_fields(const struct ctx *ctx, json_t *row, json_t *fields)
{
	must_have_memory(ctx, json_object_update(row, KEEP(ctx, fields)) == 0, "list them");
}

static void add_node(const struct ctx *ctx, json_t *row, const char *node)
{
	json_t *nodes = json_object_get(row, "nodes");

	FOREACH_ITEM (known, nodes) {
		if (strcmp(json_string_value(known), node) == 0) {
			return;
		}
	}
	if (node[0] != '\0') {
		ctx_append_new(ctx, nodes, out_json_text(node));
	}
}

static const char *joined(const struct ctx *ctx, const char *first, const char *second)
{
	return ctx_format(
		ctx, "%s%s%s", first, first[0] != '\0' && second[0] != '\0' ? "; " : "", second);
}

/* The state is the verdict, and not what the record says: a service on a lost host is "Running"
 * there until it fails over. */
static const char *state_of(const char *verdict)
{
	return strcmp(verdict, blx__verdicts_name(BLX_VERDICT_IDLE)) == 0 ? "Stopped" : verdict;
}

/* ---- deployments ---------------------------------------------------------------- */

/* With "each-node" the leader has made a copy for each node that fits, and it wants at least one.
 */
static json_int_t copies_wanted(const json_t *status)
{
	const json_t *copies = json_object_get(json_object_get(status, "definition"), "copies");
	json_int_t active = 0;

	if (status_is(status, "rollout", "Stopped")) {
		return 0;
	}
	if (json_is_integer(copies)) {
		return json_integer_value(copies);
	}
	FOREACH_ITEM (copy, json_object_get(status, "copies")) {
		active += !status_flag(copy, "withdrawn");
	}
	return active > 0 ? active : 1;
}

static const char *deployment_note(const struct ctx *ctx, const json_t *status)
{
	const char *cause =
		status_is(status, "verdict", "Idle") ? "" : status_text(status, "cause");

	if (is_among(status_text(status, "rollout"), "Complete Stopped")) {
		return cause;
	}
	return joined(ctx, cause,
		ctx_fill(ctx, status,
			status_has_text(status, "failure") ? "rollout {rollout}: {failure}"
							   : "rollout {rollout}"));
}

/* A copy on a silent host counts as stopped, although nothing has stopped it. */
static const char *with_unconfirmed_stops(
	const struct ctx *ctx, const json_t *status, const char *note)
{
	FOREACH_ITEM (copy, json_object_get(status, "copies")) {
		if (status_flag(copy, "withdrawn") && status_count(copy, "left") > 0) {
			note = joined(ctx, note,
				ctx_fill(ctx, copy, "{name} may still run on {left:list}"));
		}
	}
	return note;
}

/* A copy names its node for life, also while it does not run there. */
static bool is_on_its_node(const struct ctx *ctx, const json_t *copy)
{
	const blx_record *node;

	if (is_among(status_text(copy, "state"), "Stopped Unknown")) {
		return false;
	}
	node = status_flag(copy, "ready") ? NULL
					  : ctx_record(ctx, BLX_RECORD_HOST,
						    status_text(copy, "node"), READ_OPTS(ctx));
	return node == NULL || blx_record_integer(node, "health") != BLX_HEALTH_FAILED;
}

/* The column RELEASE has that of the latest version, which its copies may not have got. */
static const char *with_other_releases(
	const struct overview *overview, const json_t *status, const char *note)
{
	const struct ctx *ctx = overview->ctx;
	const json_t *entry = json_object_get(
		json_object_get(overview->releases, "entries"), status_text(status, "name"));
	const json_t *other = NULL;
	size_t count = 0;

	FOREACH_ITEM (copy, json_object_get(status, "copies")) {
		long long number = status_integer(
			json_object_get(entry, "versions"), ctx_fill(ctx, copy, "{version}"));

		if (!status_flag(copy, "withdrawn") && status_has(entry, "release") &&
			number != status_integer(entry, "release")) {
			const json_t *own = release_find(overview->releases, number);

			other = count++ == 0 || other == own ? own : NULL;
		}
	}
	if (count == 0) {
		return note;
	}
	return joined(ctx, note,
		ctx_format(ctx, "%zu %s %s%s", count, count == 1 ? "copy has" : "copies have",
			other != NULL ? "release " : "an earlier release",
			other != NULL ? release_title(ctx, other) : ""));
}

static void add_deployment(struct overview *overview, const json_t *status)
{
	const struct ctx *ctx = overview->ctx;
	const char *verdict = status_text(status, "verdict");
	json_int_t wanted = copies_wanted(status);
	json_t *row = add_row(overview, KIND_DEPLOYMENT, status_text(status, "name"),
		state_of(deployment_verdict(status)),
		with_other_releases(overview, status,
			with_unconfirmed_stops(ctx, status, deployment_note(ctx, status))));

	add_fields(ctx, row,
		json_pack("{s:s, s:b, s:s, s:I, s:I, s:s}", "verdict", verdict, "starting",
			status_flag(status, "starting"), "cause", status_text(status, "cause"),
			"ready", (json_int_t)status_integer(status, "ready"), "wanted", wanted,
			"rollout", status_text(status, "rollout")));
	FOREACH_ITEM (copy, json_object_get(status, "copies")) {
		if (is_on_its_node(ctx, copy)) {
			add_node(ctx, row, status_text(copy, "node"));
		}
	}
}

/* ---- jobs ----------------------------------------------------------------------- */

/* active is the run that has not ended, and last the latest one that has. Each may be NULL. */
static const char *job_note(
	const struct ctx *ctx, const json_t *job, const json_t *active, const json_t *last)
{
	const char *note = status_text(active, "detail");

	if (last != NULL) {
		note = joined(ctx, note,
			ctx_fill(ctx, last,
				status_flag(last, "superseded")
					? "a former definition has failed in run {number}"
				: status_has_text(last, "detail")
					? "last run {state} at {ended_at}: {detail}"
					: "last run {state} at {ended_at}"));
	}
	if (status_is(last, "state", "Succeeded") && !status_has_text(job, "calendar") &&
		status_integer(job, "definition_run") != status_integer(last, "number")) {
		note = ctx_format(ctx, "%s, with another definition", note);
	}
	if (status_flag(job, "suspended")) {
		return joined(ctx, note, "suspended");
	}
	return status_has_text(job, "next_at")
		       ? joined(ctx, note, ctx_fill(ctx, job, "next run at {next_at}"))
		       : note;
}

static void add_job(struct overview *overview, const json_t *job)
{
	const struct ctx *ctx = overview->ctx;
	json_t *active = NULL;
	json_t *last = NULL;
	const json_t *shown;
	json_t *row;

	FOREACH_ITEM (run, json_object_get(job, "runs")) {
		if (!is_among(status_text(run, "state"), "Queued Starting Running")) {
			last = run;
		} else if (active == NULL) { /* a queued run follows a started run */
			active = run;
		}
	}
	shown = active != NULL ? active : status_flag(last, "superseded") ? NULL : last;
	row = add_row(overview, KIND_JOB, status_text(job, "name"),
		shown != NULL ? status_text(shown, "state") : "Idle",
		job_note(ctx, job, active, last));
	add_fields(ctx, row,
		json_pack("{s:O?, s:s, s:b}", "last_run", last, "next_at",
			status_text(job, "next_at"), "suspended", status_flag(job, "suspended")));
	add_node(ctx, row, status_text(shown, "node"));
}

/* ---- services and VMs ----------------------------------------------------------- */

/* Returns whether another row stands for this record. A copy whose deployment is gone keeps its
 * row, because it may still run. */
static bool is_derived(
	const struct overview *overview, int kind, const char *name, const blx_record *record)
{
	if (has_row(overview, KIND_DEPLOYMENT, blx_record_text(record, "copy_of"))) {
		return true;
	}
	if (kind == KIND_VM) {
		return false;
	}
	if (blx_record_integer(record, "vm") == 1) {
		return has_row(overview, KIND_VM, name);
	}
	return strcmp(blx_record_text(record, "job_state"), "None") != 0 &&
	       has_row(overview, KIND_JOB, name);
}

static void add_record(struct overview *overview, int kind, const blx_list_entry *entry,
	const blx_record *record, const struct verdict *verdict)
{
	const struct ctx *ctx = overview->ctx;
	const char *verdict_name = blx__verdicts_name(verdict->verdict);
	json_t *row = add_row(overview, kind, entry->name, state_of(verdict_name),
		record_note(ctx, entry, record, verdict));

	add_fields(ctx, row,
		json_pack("{s:s, s:b, s:o, s:i, s:i}", "verdict", verdict_name, "starting",
			verdict->is_starting, "cause", out_json_text(verdict->cause), "ready",
			verdict->verdict == BLX_VERDICT_READY, "wanted",
			strcmp(blx_record_text(record, "wanted"), "Running") == 0));
	add_node(ctx, row, blx_record_text(record, kind == KIND_VM ? "host_node" : "node"));
}

static void add_records(struct overview *overview, int kind, int record_kind)
{
	struct ctx *ctx = overview->ctx;
	const blx_list *list = ctx_list(ctx, name_kinds[kind].directory);
	struct verdicts verdicts = record_begin_verdicts(ctx, &overview->stale);

	FOREACH_ENTRY (entry, list) {
		blx_record *record = NULL;
		struct verdict verdict;

		if (!entry.has_value) {
			continue;
		}
		if (blx_record_create(
			    record_kind, entry.value, entry.value_len, &record, ctx->error) != 0) {
			(void)add_row(overview, kind, entry.name, "Invalid", ctx->error->message);
		} else if (!is_derived(overview, kind, entry.name, record)) {
			blx__verdicts_ask(&verdicts, entry.name, record, &verdict);
			add_record(overview, kind, &entry, record, &verdict);
		}
		blx_record_free(record);
	}
	record_end_verdicts(ctx, &verdicts);
}

/* ---- the verb ------------------------------------------------------------------- */

static void add_state(struct out_table *table, const json_t *row)
{
	out_table_add(table,
		status_flag(row, "starting") ? blx__verdicts_word(row) : status_text(row, "state"));
}

static void add_ready(struct out_table *table, const json_t *row)
{
	if (status_has(row, "wanted")) {
		out_table_fill(table, row, "{ready}/{wanted}");
	} else {
		out_table_add(table, "-");
	}
}

static void add_release(struct out_table *table, const json_t *row)
{
	const json_t *release = json_object_get(row, "release");

	if (release == NULL) {
		out_table_add(table, "-");
	} else {
		out_table_fill(table, release, release_template(release));
	}
}

static void add_where(struct out_table *table, const json_t *row)
{
	size_t count = status_count(row, "nodes");

	if (count > NODES_SHOWN) {
		out_table_addf(table, "%zu nodes", count);
	} else if (count > 0) {
		out_table_fill(table, row, "{nodes}");
	} else {
		out_table_add(table, "-");
	}
}

/* Reads the kinds in the order that is_derived() needs. */
static void read_rows(struct overview *overview)
{
	struct ctx *ctx = overview->ctx;

	for (size_t kind = 0; kind < KINDS; kind++) {
		overview->rows[kind] = KEEP(ctx, json_object());
	}
	FOREACH_ITEM (
		status, KEEP(ctx, CALL_JSON(ctx, blx_deployment_status, NULL, READ_OPTS(ctx)))) {
		add_deployment(overview, status);
	}
	FOREACH_ITEM (job, KEEP(ctx, CALL_JSON(ctx, blx_job_status, NULL, READ_OPTS(ctx)))) {
		add_job(overview, job);
	}
	add_records(overview, KIND_VM, BLX_RECORD_VM);
	add_records(overview, KIND_SERVICE, BLX_RECORD_SERVICE);
}

VERB(ls, VERB_CONNECTED)
{
	struct status_column columns[] = {{"NAME", "name"}, {"KIND", "kind"},
		{"STATE", .add = add_state}, {"READY", .add = add_ready},
		{"WHERE", .add = add_where}, {"RELEASE", .add = add_release}, {"NOTE", "{note}"},
		{0}};
	struct status_column *release_column = &columns[COUNT(columns) - 3];
	static const int order[] = {KIND_SERVICE, KIND_DEPLOYMENT, KIND_JOB, KIND_VM};
	struct overview overview = {.ctx = ctx, .stale = stale_report(ctx, NULL)};
	json_t *items = KEEP(ctx, json_array());
	json_t *root;

	overview.releases = releases_read(ctx);
	read_rows(&overview);
	if (status_count(overview.releases, "releases") == 0) {
		memmove(release_column, release_column + 1, 2 * sizeof *release_column);
	}
	for (size_t i = 0; i < COUNT(order); i++) {
		FOREACH_FIELD (name, row, overview.rows[order[i]]) {
			release_add(ctx, row, release_of(overview.releases, name));
			ctx_append_new(ctx, items, json_incref(row));
		}
	}
	root = json_pack("{s:O, s:b}", "items", items, "primary", !record_warn_elsewhere(ctx));
	return status_show_rows(ctx, stale_add(ctx, &overview.stale, root), "items", columns);
}
