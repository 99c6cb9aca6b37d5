/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/start_order.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/deployment/vip.h"
#include "store/record/job/job.h"
#include "store/record/table/label.h"
#include "store/record/service/verdict.h"

#include <blixard/txn.h>
#include <stdio.h>
#include <string.h>

#define SERVICES_DIR ":services"
#define VMS_DIR      ":vms"

/* ---- whether a dependency is ready ---------------------------------------------- */

static bool decode(int kind, const struct blx__item *item, void *ret_record)
{
	return item != NULL && ret_record != NULL &&
	       blx__record_decode(blx__record_of(kind), blx__item_value(item), item->value_len,
		       ret_record, NULL) == 0;
}

static bool is_serving(const struct blx__tree *tree, const struct blx__service *service)
{
	BLX__CLEANUP_FREE struct blx__host *node = NULL;

	if (blx__service_verdict(service, NULL, 0, NULL) != BLX_VERDICT_READY) {
		return false;
	}
	node = blx__malloc(sizeof *node);
	if (!decode(BLX_RECORD_HOST, blx__tree_child(tree, ":nodes", service->owner), node)) {
		return false;
	}
	blx__free(node->extra);
	return blx__service_verdict(service, node, 0, NULL) == BLX_VERDICT_READY;
}

/* copy_of NULL: any service counts. */
static enum blx__dependency state_of(
	const struct blx__tree *tree, const struct blx__item *item, const char *copy_of)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);

	if (!decode(BLX_RECORD_SERVICE, item, service)) {
		return item != NULL ? BLX__DEPENDENCY_NOT_READY : BLX__DEPENDENCY_ABSENT;
	}
	blx__free(service->extra);
	if (copy_of != NULL &&
		(strcmp(service->copy_of, copy_of) != 0 || blx__service_is_vip(service))) {
		return BLX__DEPENDENCY_ABSENT;
	}
	if (service->wanted != BLX_SERVICE_RUNNING) {
		return BLX__DEPENDENCY_STOPPED;
	}
	if (is_serving(tree, service)) {
		return BLX__DEPENDENCY_READY;
	}
	return blx__service_verdict(service, NULL, BLX_VERDICT_ALLOW_START, NULL) ==
			       BLX_VERDICT_PENDING
		       ? BLX__DEPENDENCY_STARTING
		       : BLX__DEPENDENCY_NOT_READY;
}

/* Neither a run by the calendar nor its failure may keep a service from failing over. */
static enum blx__dependency state_of_calendar(const struct blx__job *job)
{
	if (job->succeeded_at != 0) {
		return BLX__DEPENDENCY_READY;
	}
	return job->runs_count > 0 && blx__run_has_ended(&job->runs[job->runs_count - 1])
		       ? BLX__DEPENDENCY_CALENDAR_FAILED
		       : BLX__DEPENDENCY_CALENDAR_PENDING;
}

enum blx__dependency blx__dependency_of_job(
	const struct blx__job *job, const struct blx__service *service)
{
	const struct blx__run *run;

	if (job->calendar[0] != '\0') {
		return state_of_calendar(job);
	}
	if (job->runs_count == 0) {
		return BLX__DEPENDENCY_JOB_IDLE;
	}
	if (service == NULL) {
		return BLX__DEPENDENCY_JOB_PENDING;
	}
	run = blx__job_definition_run(job, service);
	if (run == NULL) {
		return BLX__DEPENDENCY_JOB_OUTDATED;
	}
	if (!blx__run_has_ended(run)) {
		return BLX__DEPENDENCY_JOB_PENDING;
	}
	return run->state == BLX__RUN_SUCCEEDED ? BLX__DEPENDENCY_JOB_SUCCEEDED
						: BLX__DEPENDENCY_JOB_FAILED;
}

/* A sharded service may reach the replica later than its job. */
static enum blx__dependency state_of_job(
	const struct blx__tree *tree, const char *name, const struct blx__job *job)
{
	BLX__CLEANUP_FREE struct blx__service *service =
		job->calendar[0] == '\0' ? blx__malloc(sizeof *service) : NULL;

	if (!decode(BLX_RECORD_SERVICE, blx__tree_child(tree, SERVICES_DIR, name), service)) {
		return blx__dependency_of_job(job, NULL);
	}
	blx__free(service->extra);
	return blx__dependency_of_job(job, service);
}

static enum blx__dependency state_of_instances(const struct blx__tree *tree, const char *name)
{
	enum blx__dependency best = state_of(tree, blx__tree_child(tree, SERVICES_DIR, name), NULL);
	char prefix[BLX_NAME_SIZE + 1];
	struct blx__cursor cursor;
	const struct blx__item *item;
	struct blx__key key;

	(void)snprintf(prefix, sizeof prefix, "%.*s.", BLX_NAME_SIZE - 1, name);
	if (blx__tree_child(tree, BLX__DEPLOYMENTS_DIR, name) == NULL ||
		blx__key_child("after", SERVICES_DIR, prefix, &key, NULL) != 0) {
		return best;
	}
	best = best != BLX__DEPENDENCY_ABSENT ? best : BLX__DEPENDENCY_NOT_READY;
	for (item = blx__cursor_seek(&cursor, tree, key.bytes, key.len);
		best != BLX__DEPENDENCY_READY && blx__item_begins(item, key.bytes, key.len);
		item = blx__cursor_next(&cursor)) {
		enum blx__dependency state = state_of(tree, item, name);

		best = state > best ? state : best;
	}
	return best;
}

enum blx__dependency blx__dependency_state(const struct blx__tree *tree, const char *name)
{
	const struct blx__item *item = blx__tree_child(tree, BLX__JOBS_DIR, name);
	BLX__CLEANUP_FREE struct blx__job *job = item != NULL ? blx__malloc(sizeof *job) : NULL;

	if (item == NULL) {
		return state_of_instances(tree, name);
	}
	if (job == NULL || blx__record_decode(&blx__job_record, blx__item_value(item),
				   item->value_len, job, NULL) != 0) {
		return BLX__DEPENDENCY_NOT_READY;
	}
	blx__free(job->extra);
	return state_of_job(tree, name, job);
}

void blx__dependency_explain(const char *name, enum blx__dependency state, char *text, size_t size)
{
	static const char *const texts[] = {[BLX__DEPENDENCY_ABSENT] = "does not exist",
		[BLX__DEPENDENCY_STOPPED] = "is stopped",
		[BLX__DEPENDENCY_JOB_FAILED] = "is a job whose last run has not succeeded",
		[BLX__DEPENDENCY_JOB_PENDING] = "is a job that has yet to succeed",
		[BLX__DEPENDENCY_JOB_IDLE] = "is a job that has never run",
		[BLX__DEPENDENCY_JOB_OUTDATED] = "is a job whose present definition has not run",
		[BLX__DEPENDENCY_CALENDAR_FAILED] = "is a job whose last run has not succeeded",
		[BLX__DEPENDENCY_CALENDAR_PENDING] = "is a job that has yet to succeed",
		[BLX__DEPENDENCY_NOT_READY] = "is not ready",
		[BLX__DEPENDENCY_STARTING] = "is not ready"};

	PRE(!blx__dependency_is_met(state));

	if (blx__dependency_is_hopeless(state) || state == BLX__DEPENDENCY_JOB_IDLE) {
		(void)snprintf(text, size,
			"waits for %.63s, which %s; use \"blixard job run %.63s\"", name,
			texts[state], name);
	} else {
		(void)snprintf(text, size, "waits for %.63s, which %s", name, texts[state]);
	}
}

/* ---- cycles --------------------------------------------------------------------- */

struct search {
	struct blx__txn_line *lines; /* borrowed; the writes of one branch */
	size_t count;
	const struct blx__tree *tree;
	blx_error *error;
	json_t *done; /* owned; its keys lead into no cycle */
	const char *path[BLX__START_ORDER_DEPTH_MAX];
	size_t depth;
	bool lacked_memory;
};

static bool is_put(const struct blx__txn_line *line)
{
	return line->kind == BLX__TXN_PUT || line->kind == BLX__TXN_PUT_WHILE;
}

static bool is_deployment(const uint8_t *key, size_t key_len)
{
	return key_len > sizeof BLX__DEPLOYMENTS_DIR &&
	       memcmp(key, BLX__DEPLOYMENTS_DIR, sizeof BLX__DEPLOYMENTS_DIR) == 0;
}

static bool may_have_after(const uint8_t *value, size_t len)
{
	return len > 0 && memmem(value, len, "\"after\"", strlen("\"after\"")) != NULL;
}

bool blx__start_order_concerns(const struct blx__txn_line *line)
{
	const uint8_t *name;
	size_t len;
	int kind = blx__record_kind_of_key(line->key, line->key_len, &name, &len);

	return is_put(line) &&
	       (kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_VM ||
		       is_deployment(line->key, line->key_len)) &&
	       may_have_after(line->value, line->value_len);
}

/* Returns the list of a service, a VM, or the last version of a deployment. The caller owns it.
 * NULL: there is no valid one. The service of a VM may still have an earlier list. */
static json_t *after_of(struct search *search, bool has_versions, const uint8_t *value, size_t len)
{
	bool nomem = false;
	json_t *root = may_have_after(value, len) ? blx__json_parse(value, len, 0, &nomem) : NULL;
	const json_t *versions = json_object_get(root, "versions");
	const json_t *last = json_array_get(versions, json_array_size(versions) - 1);
	json_t *after =
		json_object_get(has_versions ? json_object_get(last, "template") : root, "after");

	search->lacked_memory = search->lacked_memory || nomem;
	after = !json_is_true(json_object_get(root, "vm")) &&
				blx__field_check_added(blx__record_of(BLX_RECORD_SERVICE), "after",
					after, NULL) == 0
			? json_incref(after)
			: NULL;
	json_decref(root);
	return after;
}

static json_t *after_stored(struct search *search, const uint8_t *key, size_t key_len)
{
	const struct blx__item *item = blx__tree_get(search->tree, key, key_len);

	return item != NULL ? after_of(search, is_deployment(key, key_len), blx__item_value(item),
				      item->value_len)
			    : NULL;
}

/* The same as it is after the transaction. */
static json_t *after_next(struct search *search, const uint8_t *key, size_t key_len)
{
	for (size_t i = search->count; i-- > 0;) {
		const struct blx__txn_line *line = &search->lines[i];

		if (line->key_len == key_len && memcmp(line->key, key, key_len) == 0) {
			return is_put(line) ? after_of(search, is_deployment(key, key_len),
						      line->value, line->value_len)
					    : NULL;
		}
	}
	return after_stored(search, key, key_len);
}

static int refuse_cycle(const struct search *search, size_t from)
{
	char text[BLX_ERROR_MESSAGE_SIZE / 2] = "";

	for (size_t i = from; i <= search->depth; i++) {
		size_t len = strlen(text);

		(void)snprintf(text + len, sizeof text - len, "%s%s", i > from ? " after " : "",
			search->path[i < search->depth ? i : from]);
	}
	return blx__error_set(search->error, BLX_EINVAL,
		"\"after\" has a cycle, so none of these could start: %s", text);
}

static int visit(struct search *search, const char *name);

/* NOLINTNEXTLINE(misc-no-recursion): to BLX__START_ORDER_DEPTH_MAX */
static int visit_record(struct search *search, const char *dir, const char *name)
{
	struct blx__key key;
	json_t *after;
	int rv = 0;

	if (blx__key_child("after", dir, name, &key, NULL) != 0) {
		return blx__error_set(search->error, BLX_EINVAL,
			"%.64s: \"after\" has \"%.64s\", which no service can be named",
			search->path[search->depth - 1 - (search->depth > 1)], name);
	}
	after = after_next(search, key.bytes, key.len);
	for (size_t i = 0; rv == 0 && i < json_array_size(after); i++) {
		rv = visit(search, json_string_value(json_array_get(after, i)));
	}
	json_decref(after);
	return rv;
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static int visit(struct search *search, const char *name)
{
	int rv;

	for (size_t i = 0; i < search->depth; i++) {
		if (strcmp(search->path[i], name) == 0) {
			return refuse_cycle(search, i);
		}
	}
	if (json_object_get(search->done, name) != NULL) {
		return 0;
	}
	if (search->depth == BLX__START_ORDER_DEPTH_MAX ||
		json_object_size(search->done) >= BLX__START_ORDER_NAMES_MAX) {
		return blx__error_set(search->error, BLX_EINVAL,
			"\"after\" leads to %.64s through more than %d services in a row, or %d in "
			"all",
			name, BLX__START_ORDER_DEPTH_MAX, BLX__START_ORDER_NAMES_MAX);
	}
	search->path[search->depth++] = name;
	rv = visit_record(search, SERVICES_DIR, name);
	rv = rv != 0 ? rv : visit_record(search, VMS_DIR, name);
	rv = rv != 0 ? rv : visit_record(search, BLX__DEPLOYMENTS_DIR, name);
	search->depth--;
	if (rv == 0 && json_object_set_new_nocheck(search->done, name, json_true()) != 0) {
		rv = BLX_ENOMEM;
	}
	return rv;
}

/* A record whose list stays can be written whatever it leads to, so that it can be stopped. */
static int check_line(struct search *search, const struct blx__txn_line *line)
{
	size_t at = strnlen((const char *)line->key, line->key_len) + 1; /* behind the directory */
	json_t *before = after_stored(search, line->key, line->key_len);
	json_t *after = after_next(search, line->key, line->key_len);
	bool is_new = json_array_size(after) > 0 && !json_equal(before, after);
	char name[BLX__PATH_TEXT_SIZE];
	int rv;

	json_decref(before);
	json_decref(after);
	(void)blx__path_format_name(line->key + at, line->key_len - at, name);
	rv = is_new ? visit(search, name) : 0;
	if (rv == BLX_EINVAL && search->error != NULL) {
		blx_error why = BLX_ERROR_INIT;

		blx__error_copy(&why, search->error);
		(void)blx__error_set(search->error, rv, "%.80s: %.400s",
			blx__key_label(line->key, line->key_len, name), why.message);
	}
	return rv;
}

static int take_line(void *data, const struct blx__txn_line *line)
{
	struct search *search = data;

	if (line->kind != BLX__TXN_GET) {
		INVARIANT(search->count < BLX_TXN_OPS_MAX);
		search->lines[search->count++] = *line;
	}
	return 0;
}

static int check_branch(struct search *search, const void *txn, size_t len, bool is_else)
{
	int rv;

	search->count = 0;
	(void)json_object_clear(search->done);
	rv = blx__txn_each_op(txn, len, is_else, take_line, search);
	for (size_t i = 0; rv == 0 && i < search->count; i++) {
		const struct blx__txn_line *line = &search->lines[i];

		rv = blx__start_order_concerns(line) ? check_line(search, line) : 0;
	}
	return rv;
}

int blx__start_order_check(
	const void *txn, size_t len, const struct blx__tree *tree, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__txn_line *lines = blx__calloc(BLX_TXN_OPS_MAX, sizeof *lines);
	struct search search = {
		.lines = lines, .tree = tree, .error = error, .done = json_object()};
	int rv = lines != NULL && search.done != NULL ? check_branch(&search, txn, len, false)
						      : BLX_ENOMEM;

	rv = rv != 0 ? rv : check_branch(&search, txn, len, true);
	json_decref(search.done);
	return rv == BLX_ENOMEM || (rv == 0 && search.lacked_memory)
		       ? blx__error_set(error, BLX_ENOMEM, "check \"after\": out of memory")
		       : rv;
}
