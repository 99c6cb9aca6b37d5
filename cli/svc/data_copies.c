/* SPDX-License-Identifier: Apache-2.0 */
/* What each host has in the directory of a service's data, and which copy is known to be newer. */
#include "svc/data.h"

#include "cli.h"

#include <pthread.h>
#include <stdatomic.h>

#define ASKERS_MAX 16
#define ASK_MS     5000 /* a host counts the files for at most 2 s */

/* ---- asking the hosts ------------------------------------------------------------- */

struct question {
	const char *node;
	char *answer; /* owned; NULL: error says why */
	blx_error error;
};

struct inquiry {
	blx_client *client;
	const char *service;
	struct question *questions;
	size_t count;
	atomic_size_t next;
};

static void *ask_hosts(void *data)
{
	struct inquiry *inquiry = data;

	for (size_t i; (i = atomic_fetch_add(&inquiry->next, 1)) < inquiry->count;) {
		struct question *question = &inquiry->questions[i];

		if (question->error.code == 0) {
			(void)blx_service_inspect_data(inquiry->client, inquiry->service,
				question->node, ASK_MS, &question->answer, &question->error);
		}
	}
	return NULL;
}

/* Hosts that do not answer then cost one timeout together. */
static void ask_in_parallel(struct inquiry *inquiry)
{
	pthread_t threads[ASKERS_MAX - 1];
	size_t count = 0;

	while (count + 1 < inquiry->count && count < COUNT(threads) &&
		pthread_create(&threads[count], NULL, ask_hosts, inquiry) == 0) {
		count++;
	}
	(void)ask_hosts(inquiry);
	while (count > 0) {
		(void)pthread_join(threads[--count], NULL);
	}
}

/* A removed node may have its host back already, as after a restore. */
static struct question question_for(const json_t *node)
{
	struct question question = {.node = status_text(node, "name"), .error = BLX_ERROR_INIT};

	if (!status_flag(node, "gone") && status_is(node, "health", "Failed")) {
		question.error.code = BLX_ECONNECT;
		(void)snprintf(question.error.message, sizeof question.error.message,
			"its node is Failed");
	}
	return question;
}

/* Takes the answer. NULL: out of memory. */
static json_t *copy_of(struct question *question)
{
	static const char *const keys[] = {
		"stamp", "files", "bytes", "changed_ms", "complete", "lasting_locks"};
	json_t *answer = status_take(question->answer);
	json_t *copy = json_pack("{s:o, s:s, s:o}", "node", out_json_text(question->node),
		"content",
		status_has_text(answer, "content") ? status_text(answer, "content") : "unknown",
		"problem", out_json_text(answer == NULL ? question->error.message : ""));

	for (size_t i = 0; i < COUNT(keys); i++) {
		if (status_has(answer, keys[i])) {
			copy = out_json_add(
				copy, keys[i], json_incref(json_object_get(answer, keys[i])));
		}
	}
	json_decref(answer);
	return copy;
}

/* Returns an empty list if the client may not read the nodes. */
static json_t *read_nodes(struct ctx *ctx)
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = ctx_left_ms(ctx)};
	json_t *nodes = KEEP(ctx, json_array());
	blx_list *list = NULL;

	if (blx_list_children(ctx->client, "/:nodes", &opts, &list, NULL) != 0) {
		return nodes;
	}
	FOREACH_ENTRY (entry, KEEP(ctx, list)) {
		blx_record *record = NULL;

		if (entry.has_value && blx_record_create(BLX_RECORD_HOST, entry.value,
					       entry.value_len, &record, NULL) == 0) {
			json_t *node = record_get(ctx, KEEP(ctx, record), NULL);

			ctx_append_new(ctx, nodes,
				out_json_add_text(json_incref(node), "name", entry.name));
		}
	}
	return nodes;
}

json_t *data_copies_ask(struct ctx *ctx, const char *name)
{
	const json_t *nodes = read_nodes(ctx);
	struct inquiry inquiry = {ctx->client, name,
		ctx_alloc(ctx, (json_array_size(nodes) + 1) * sizeof(struct question))};
	json_t *copies = json_array();

	FOREACH_ITEM (node, nodes) {
		inquiry.questions[inquiry.count++] = question_for(node);
	}
	ask_in_parallel(&inquiry);
	ctx_restart(ctx);
	for (size_t i = 0; i < inquiry.count; i++) {
		copies = out_json_append(copies, copy_of(&inquiry.questions[i]));
	}
	must_have_memory(ctx, KEEP(ctx, copies) != NULL, "list the copies");
	return copies;
}

/* ---- comparing -------------------------------------------------------------------- */

static const json_t *copy_find(const json_t *copies, const char *node)
{
	FOREACH_ITEM (copy, copies) {
		if (status_is(copy, "node", node)) {
			return copy;
		}
	}
	return NULL;
}

/* Returns the stamp of a whole copy on which this service has run. NULL: it is none. */
static const json_t *own_stamp(const json_t *copy, const char *name)
{
	const json_t *stamp = json_object_get(copy, "stamp");

	return status_is(copy, "content", "files") && status_is(stamp, "service", name) &&
			       is_among(status_text(stamp, "state"), "current sent")
		       ? stamp
		       : NULL;
}

/* Serials order the stamps of one id. An acceptance makes a new id, so the clocks order those. But
 * a plain copy of old data has a new time too: against the record's id, both must be ahead. */
static bool is_later(const json_t *service, const json_t *stamp, const json_t *other)
{
	long long recorded = status_integer(json_object_get(service, "data_stamp"), "id");
	bool has_serial = status_integer(stamp, "serial") > status_integer(other, "serial");
	bool has_time = status_integer(stamp, "written_ms") > status_integer(other, "written_ms");

	if (stamp == NULL || other == NULL) {
		return stamp != NULL;
	}
	if (status_integer(stamp, "id") == status_integer(other, "id")) {
		return has_serial;
	}
	if (status_integer(stamp, "id") == recorded) {
		return has_time ||
		       status_integer(stamp, "serial") >= status_integer(other, "serial");
	}
	return has_time && (has_serial || status_integer(other, "id") != recorded);
}

/* NULL: no host has answered with a stamp of the service. */
static const json_t *latest_stamped(const json_t *copies, const char *name, const json_t *service)
{
	const json_t *latest = NULL;

	FOREACH_ITEM (copy, copies) {
		if (is_later(service, own_stamp(copy, name), own_stamp(latest, name))) {
			latest = copy;
		}
	}
	return latest;
}

bool data_copies_lack_stamp(const json_t *copies, const char *node)
{
	bool lacks = false;

	FOREACH_ITEM (copy, copies) {
		if (node != NULL && !status_is(copy, "node", node)) {
			continue;
		}
		if (status_has(copy, "stamp") ||
			!is_among(status_text(copy, "content"), "missing empty files")) {
			return false;
		}
		lacks = true;
	}
	return lacks;
}

static bool is_listed(const json_t *service, const char *node)
{
	FOREACH_ITEM (current, json_object_get(service, "data_nodes")) {
		if (json_is_string(current) && strcmp(json_string_value(current), node) == 0) {
			return true;
		}
	}
	return false;
}

/* Returns a node that the record lists as current, unless its host shows that the data is gone. */
static const char *listed_node(const json_t *service, const json_t *copies)
{
	FOREACH_ITEM (current, json_object_get(service, "data_nodes")) {
		const char *node = json_string_value(current);

		if (node != NULL && !is_among(status_text(copy_find(copies, node), "content"),
					    "missing empty")) {
			return node;
		}
	}
	return NULL;
}

const char *data_copies_newer(
	const json_t *copies, const char *name, const json_t *service, const char *node)
{
	const json_t *data = json_object_get(service, "data");
	const json_t *latest = latest_stamped(copies, name, service);
	const json_t *stamp = own_stamp(copy_find(copies, node), name);
	bool has_replicas = status_flag(data, "replicated") || status_has_text(data, "drbd");
	const char *listed = is_listed(service, node) ? NULL : listed_node(service, copies);
	const json_t *of_listed =
		listed != NULL ? own_stamp(copy_find(copies, listed), name) : NULL;

	/* Shared data has one copy. Replicas need not have the stamp. */
	if (status_flag(data, "shared") || (has_replicas && is_listed(service, node))) {
		return NULL;
	}
	/* After a recovery an operator may have listed the wrong node. The stamps then know better.
	 */
	if (listed != NULL && (of_listed == NULL || !is_later(service, stamp, of_listed))) {
		return listed;
	}
	return is_later(service, own_stamp(latest, name), stamp) ? status_text(latest, "node")
								 : NULL;
}

/* ---- printing --------------------------------------------------------------------- */

static const char *stamp_text(const struct ctx *ctx, const json_t *copy, const char *name)
{
	const json_t *stamp = json_object_get(copy, "stamp");

	if (stamp == NULL) {
		return is_among(status_text(copy, "content"), "files empty") ? "none" : "-";
	}
	if (status_is(stamp, "state", "damaged")) {
		return "damaged";
	}
	return ctx_format(ctx, "serial %lld, %.19sZ%s%s%s%s", status_integer(stamp, "serial"),
		ctx_fill(ctx, stamp, "{written_ms:utc}"),
		status_is(stamp, "state", "current") ? "" : ", ",
		status_is(stamp, "state", "current") ? "" : status_text(stamp, "state"),
		status_is(stamp, "service", name) ? "" : ", of ",
		status_is(stamp, "service", name) ? "" : status_text(stamp, "service"));
}

static const char *size_text(const struct ctx *ctx, const json_t *copy)
{
	static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
	double size = status_number(copy, "bytes");
	size_t unit = 0;

	if (!status_is(copy, "content", "files")) {
		return status_text(copy, "content");
	}
	if (!status_has(copy, "bytes")) {
		return "in use";
	}
	for (; size >= 1024 && unit + 1 < COUNT(units); unit++) {
		size /= 1024;
	}
	return ctx_format(ctx, "%s%.*f %s in %lld file%s",
		status_flag(copy, "complete") ? "" : "at least ", unit > 0, size, units[unit],
		status_integer(copy, "files"), status_integer(copy, "files") == 1 ? "" : "s");
}

static const char *change_text(const struct ctx *ctx, const json_t *copy)
{
	return status_integer(copy, "changed_ms") > 0
		       ? ctx_format(ctx, "%.19sZ%s", ctx_fill(ctx, copy, "{changed_ms:utc}"),
				 status_flag(copy, "complete") ? "" : " or later")
		       : "-";
}

static const char *note_text(const struct ctx *ctx, const json_t *copy)
{
	if (status_has_text(copy, "problem")) {
		return status_text(copy, "problem");
	}
	if (status_flag(copy, "lasting_locks")) {
		return "NFS 3 keeps the locks of a dead host; use NFS 4, or local_lock=all";
	}
	return status_has_text(copy, "older_than") && status_is(copy, "content", "files")
		       ? ctx_fill(ctx, copy, "older than {older_than}")
		       : "";
}

void data_copies_print(const struct ctx *ctx, FILE *to, const json_t *copies, const char *name)
{
	struct out_table table = {.columns = 5};
	json_t *cells =
		KEEP(ctx, json_pack("[sssss]", "NODE", "STAMP", "SIZE", "LAST CHANGE", "NOTE"));

	FOREACH_ITEM (copy, copies) {
		const char *const row[] = {status_text(copy, "node"), stamp_text(ctx, copy, name),
			size_text(ctx, copy), change_text(ctx, copy), note_text(ctx, copy)};

		for (size_t i = 0; i < COUNT(row); i++) {
			ctx_append_new(ctx, cells, out_json_text(row[i]));
		}
	}
	FOREACH_ITEM (cell, cells) { /* nothing may quit while the table has memory */
		out_table_add(&table, json_string_value(cell));
	}
	out_table_write(to, &table);
}

const char *data_copies_describe(
	const struct ctx *ctx, const json_t *copies, const char *name, const char *node)
{
	const json_t *copy = copy_find(copies, node);

	if (copy == NULL || status_is(copy, "content", "unknown")) {
		return "not inspected";
	}
	if (!status_is(copy, "content", "files")) {
		return status_text(copy, "content");
	}
	return ctx_format(ctx, "%s, stamp: %s", size_text(ctx, copy), stamp_text(ctx, copy, name));
}
