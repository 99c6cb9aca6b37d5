/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/plan.h"

#include "ops/base/json_text.h"

#include <blixard/blixard.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATH_SIZE (BLX_PATH_LEN_MAX + 32)

struct planner {
	const struct plan_input *input;
	const struct section *section;
	size_t bytes; /* of the values to put */
	struct plan plan;
	char *fault;
};

static int no_memory(const struct planner *planner)
{
	return blx__desired_refuse(planner->fault, BLX_ENOMEM, "out of memory");
}

/* before or after is NULL if the setting is not set. */
static int plan_setting(
	struct planner *planner, const char *name, uint64_t revision, json_t *before, json_t *after)
{
	blx_txn *txn = planner->plan.txn;
	char path[PATH_SIZE];

	(void)snprintf(path, sizeof path, "%s/%s", planner->section->directory, name);
	(void)(revision > 0 ? blx_txn_if_revision(txn, path, revision)
			    : blx_txn_if_absent(txn, path));
	if (before == after || json_equal(before, after)) {
		return 0;
	}
	planner->bytes += json_string_length(after);
	(void)(after != NULL ? blx_txn_put(txn, path, json_string_value(after),
				       json_string_length(after))
			     : blx_txn_delete(txn, path));
	return json_array_append_new(planner->plan.changes,
		       json_pack("{s:s, s:s, s:s, s:{s:{s:O?, s:O?}}}", "action",
			       before == NULL ? "add" : (after == NULL ? "remove" : "change"),
			       "kind", planner->section->kind, "name", name, "fields", "value",
			       "from", before, "to", after)) == 0
		       ? 0
		       : no_memory(planner);
}

/* given NULL: the record is to be pruned. */
static int plan_record(
	struct planner *planner, const char *name, uint64_t revision, json_t *stored, json_t *given)
{
	char *before = blx__json_text_dump(stored, JSON_COMPACT);
	char *definition = blx__json_text_dump(given, JSON_COMPACT);
	blx_define_opts opts = {sizeof opts, before, revision, "blixard apply"};
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;
	int rv = 0;

	if ((stored != NULL && before == NULL) || (given != NULL && definition == NULL)) {
		rv = no_memory(planner);
	} else if (blx_txn_define(planner->plan.txn, planner->section->record, name, definition,
			   &opts, &text, &error) != 0) {
		rv = blx__desired_refuse(planner->fault, error.code, "%s", error.message);
	} else if (text != NULL) {
		json_t *change = json_loads(text, 0, NULL);

		planner->bytes += (size_t)json_integer_value(json_object_get(change, "bytes"));
		(void)json_object_del(change, "bytes");
		rv = json_array_append_new(planner->plan.changes, change) == 0 ? 0
									       : no_memory(planner);
	}
	blx_free(text);
	free(definition);
	free(before);
	return rv;
}

/* Things without a change get a guard, too: the whole file holds at the revision of the commit. */
static int plan_thing(struct planner *planner, const char *name, json_t *stored, json_t *given)
{
	uint64_t revision = (uint64_t)json_integer_value(json_object_get(stored, "revision"));
	json_t *value = json_object_get(stored, "value");

	return planner->section->record < 0 ? plan_setting(planner, name, revision, value,
						      json_is_null(given) ? NULL : given)
					    : plan_record(planner, name, revision, value, given);
}

/* Members own the version. And a file that forgets the access rules must not turn them off. */
static bool is_spared(const struct section *section, const char *name)
{
	return section->record < 0 &&
	       (strcmp(name, "version") == 0 || strcmp(name, "acl.enabled") == 0);
}

static int prune(struct planner *planner, json_t *stored, const json_t *given)
{
	const char *name;
	json_t *thing;
	int rv = 0;

	/* A new thing would have to be pruned as well. */
	if (planner->section->record < 0 || !planner->input->is_sharded) {
		(void)blx_txn_if_children(planner->plan.txn, planner->section->directory,
			BLX_COMPARE_EQUAL, json_object_size(stored));
	}
	json_object_foreach(stored, name, thing)
	{
		if (rv == 0 && json_object_get(given, name) == NULL &&
			!is_spared(planner->section, name)) {
			rv = plan_thing(planner, name, thing, NULL);
		}
	}
	return rv;
}

/* Removals come first, so that a new service can take the unit of a pruned one. */
static int plan_section(struct planner *planner, const struct section *section)
{
	json_t *given = json_object_get(planner->input->desired, section->name);
	json_t *stored = json_object_get(planner->input->stored, section->name);
	const char *name;
	json_t *thing;
	int rv = 0;

	planner->section = section;
	if (given != NULL && planner->input->prunes) {
		rv = prune(planner, stored, given);
	}
	json_object_foreach(given, name, thing)
	{
		rv = rv != 0 ? rv : plan_thing(planner, name, json_object_get(stored, name), thing);
	}
	return rv;
}

/* ---- the transaction ------------------------------------------------------------ */

static int end_txn(struct planner *planner)
{
	blx_txn *txn = planner->plan.txn;
	int rv;

	/* The else-branch tells a failed guard from a write that the store refuses. This call also
	 * returns the first error of the earlier ones. */
	(void)blx_txn_else(txn);
	rv = blx_txn_get(txn, "/:config/version");
	if (json_array_size(planner->plan.changes) == 0) {
		return 0; /* nothing will be committed */
	}
	if (rv == BLX_ETOOBIG || planner->bytes > BLX_TXN_RECORDS_MAX) {
		return blx__desired_refuse(planner->fault, BLX_ETOOBIG,
			"one transaction has at most %d guards and writes, and %d bytes of "
			"records; "
			"split the file",
			BLX_TXN_OPS_MAX, BLX_TXN_RECORDS_MAX);
	}
	return rv == 0 ? 0 : blx__desired_refuse(planner->fault, rv, "build the transaction");
}

static int name_plan(struct planner *planner)
{
	char *text = blx__json_text_dump(planner->plan.changes, JSON_COMPACT | JSON_SORT_KEYS);
	unsigned char hash[SHA256_DIGEST_LENGTH];
	bool is_hashed = text != NULL && SHA256((unsigned char *)text, strlen(text), hash) != NULL;
	size_t i;

	free(text);
	for (i = 0; is_hashed && i < PLAN_ID_SIZE / 2; i++) {
		(void)snprintf(planner->plan.id + 2 * i, 3, "%02x", hash[i]);
	}
	return is_hashed ? 0 : no_memory(planner);
}

int blx__apply_plan_make(
	const struct plan_input *input, struct plan *ret_plan, char fault[DESIRED_FAULT_SIZE])
{
	struct planner planner = {.input = input, .plan.changes = json_array(), .fault = fault};
	int rv = blx_txn_create(&planner.plan.txn) == 0 ? 0 : no_memory(&planner);
	size_t i;

	for (i = 0; rv == 0 && i < SECTIONS; i++) {
		rv = plan_section(&planner, &blx__apply_sections[i]);
	}
	rv = rv != 0 ? rv : end_txn(&planner);
	rv = rv != 0 ? rv : name_plan(&planner);
	if (rv != 0) {
		blx__apply_plan_finish(&planner.plan);
		return rv;
	}
	*ret_plan = planner.plan;
	return 0;
}

void blx__apply_plan_finish(struct plan *plan)
{
	json_decref(plan->changes);
	blx_txn_free(plan->txn);
	*plan = (struct plan){0};
}
