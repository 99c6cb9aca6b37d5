/* SPDX-License-Identifier: Apache-2.0 */
#include "plan.h"

#include "definition_next.h"

#include <blixard/record.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATH_SIZE (BLX_PATH_LEN_MAX + 32)

struct planner {
	const struct plan_input *input;
	const struct section *section;
	json_t *defaults; /* owned: an empty record of the section */
	json_t *writes;   /* owned: the text for each path; null: remove it */
	struct plan plan;
	char *fault;
};

static int no_memory(const struct planner *planner)
{
	return desired_refuse(planner->fault, BLX_ENOMEM, "out of memory");
}

/* Takes ownership of text. */
static int add_write(struct planner *planner, const char *directory, const char *name, json_t *text)
{
	char path[PATH_SIZE];

	(void)snprintf(path, sizeof path, "%s/%s", directory, name);
	return json_object_set_new(planner->writes, path, text) == 0 ? 0 : no_memory(planner);
}

/* Takes ownership of fields and text. */
static int add_change(
	struct planner *planner, const char *name, const char *action, json_t *fields, json_t *text)
{
	const struct section *section = planner->section;

	if (json_array_append_new(planner->plan.changes,
		    json_pack("{s:s, s:s, s:s, s:o}", "action", action, "kind", section->kind,
			    "name", name, "fields", fields)) != 0) {
		json_decref(text);
		return no_memory(planner);
	}
	return add_write(planner, section->directory, name, text);
}

static const char *action_of(const json_t *before, const json_t *after)
{
	return before == NULL ? "add" : (after == NULL ? "remove" : "change");
}

/* before or after is NULL if the setting is not set. */
static int plan_setting(struct planner *planner, const char *name, json_t *before, json_t *after)
{
	if (before == after || json_equal(before, after)) {
		return 0;
	}
	return add_change(planner, name, action_of(before, after),
		json_pack("{s:{s:O?, s:O?}}", "value", "from", before, "to", after),
		after != NULL ? json_incref(after) : json_null());
}

/* ---- records -------------------------------------------------------------------- */

/* Returns the fields of the definition that differ. A missing record shows as null, beside the
 * fields of the other one that are not the defaults. */
static json_t *difference(const struct planner *planner, const json_t *before, const json_t *after)
{
	json_t *fields = json_object();
	const char *const *field;

	for (field = planner->section->fields; *field != NULL; field++) {
		json_t *usual = json_object_get(planner->defaults, *field);
		json_t *from = json_object_get(before, *field);
		json_t *to = json_object_get(after, *field);

		if (!json_equal(from != NULL ? from : usual, to != NULL ? to : usual) &&
			json_object_set_new(fields, *field,
				json_pack("{s:O?, s:O?}", "from", from, "to", to)) != 0) {
			json_decref(fields);
			return NULL;
		}
	}
	return fields;
}

/* Writes a record as the library does: without defaults, except for the state and the node. Guards
 * and views of users rely on these two. */
static json_t *text_of(const struct planner *planner, json_t *record, bool is_new)
{
	json_t *result = NULL;
	const char *field;
	json_t *usual;
	char *text;

	json_object_foreach(planner->defaults, field, usual)
	{
		desired_drop_empty(json_object_get(record, field));
		if (json_equal(json_object_get(record, field), usual) &&
			strcmp(field, "state") != 0 && strcmp(field, "node") != 0) {
			(void)json_object_del(record, field);
		}
	}
	if (is_new &&
		json_object_set_new(record, "timestamp", json_string(planner->input->now)) != 0) {
		return NULL;
	}
	text = json_dumps(record, JSON_COMPACT);
	if (text != NULL) {
		result = json_string(text);
	}
	free(text);
	return result;
}

static int plan_definition(
	struct planner *planner, const char *name, const json_t *before, json_t *given)
{
	json_t *after = NULL;
	json_t *fields;
	int rv = definition_next(planner->section, name, before, given, &after, planner->fault);

	if (rv != 0) {
		return rv;
	}
	fields = difference(planner, before, after);
	if (fields != NULL && json_object_size(fields) == 0) {
		json_decref(fields);
	} else {
		rv = add_change(planner, name, action_of(before, after), fields,
			text_of(planner, after, before == NULL));
	}
	json_decref(after);
	return rv;
}

static int plan_removal(struct planner *planner, const char *name, const json_t *before)
{
	bool is_service = planner->section->record == BLX_RECORD_SERVICE;
	int rv;

	if (!definition_is_at_rest(planner->section, before)) {
		return desired_refuse(planner->fault, BLX_ECONFLICT,
			"it can only be pruned while it is stopped; run \"blixard %s stop --wait\" "
			"first",
			is_service ? "svc" : "vm");
	}
	rv = add_change(planner, name, "remove", difference(planner, before, NULL), json_null());
	return rv == 0 && is_service ? add_write(planner, "/:placement", name, json_null()) : rv;
}

/* given NULL: the record is to be pruned. The service of a VM belongs to the leader, and a VM that
 * the cluster does not run belongs to a program: neither is pruned. */
static int plan_record(struct planner *planner, const char *name, json_t *stored, json_t *given)
{
	int kind = planner->section->record;
	json_t *whole = NULL;
	int rv = stored != NULL ? desired_whole(kind, stored, &whole, planner->fault) : 0;
	bool is_derived = kind == BLX_RECORD_SERVICE && json_is_true(json_object_get(whole, "vm"));
	bool is_foreign =
		kind == BLX_RECORD_VM && json_equal(json_object_get(whole, "wanted"),
						 json_object_get(planner->defaults, "wanted"));

	if (rv == 0 && given != NULL && is_derived) {
		rv = desired_refuse(planner->fault, BLX_ECONFLICT, "a VM has this name");
	} else if (rv == 0 && given != NULL) {
		rv = plan_definition(planner, name, is_foreign ? NULL : whole, given);
	} else if (rv == 0 && whole != NULL && !is_derived && !is_foreign) {
		rv = plan_removal(planner, name, whole);
	}
	json_decref(whole);
	return rv;
}

/* ---- sections ------------------------------------------------------------------- */

/* Things without a change get a guard, too: the whole file holds at the revision of the commit. */
static int plan_thing(struct planner *planner, const char *name, json_t *stored, json_t *given)
{
	const struct section *section = planner->section;
	json_int_t revision = json_integer_value(json_object_get(stored, "revision"));
	json_t *value = json_object_get(stored, "value");
	char path[PATH_SIZE];
	int rv;

	(void)snprintf(path, sizeof path, "%s/%s", section->directory, name);
	(void)(revision > 0 ? blx_txn_if_revision(planner->plan.txn, path, (uint64_t)revision)
			    : blx_txn_if_absent(planner->plan.txn, path));
	rv = section->record < 0
		     ? plan_setting(planner, name, value, json_is_null(given) ? NULL : given)
		     : plan_record(planner, name, value, given);
	return rv == 0 ? 0
		       : desired_refuse(planner->fault, rv, "%s %.64s: %s", section->kind, name,
				 planner->fault);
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
	if (section->record >= 0) {
		rv = desired_whole(section->record, NULL, &planner->defaults, planner->fault);
	}
	if (rv == 0 && given != NULL && planner->input->prunes) {
		rv = prune(planner, stored, given);
	}
	json_object_foreach(given, name, thing)
	{
		rv = rv != 0 ? rv : plan_thing(planner, name, json_object_get(stored, name), thing);
	}
	json_decref(planner->defaults);
	planner->defaults = NULL;
	return rv;
}

/* ---- the transaction ------------------------------------------------------------ */

static int add_writes(struct planner *planner)
{
	blx_txn *txn = planner->plan.txn;
	size_t bytes = 0;
	const char *path;
	json_t *text;
	int rv;

	json_object_foreach(planner->writes, path, text)
	{
		bytes += json_string_length(text);
		(void)(json_is_null(text) ? blx_txn_delete(txn, path)
					  : blx_txn_put(txn, path, json_string_value(text),
						    json_string_length(text)));
	}
	/* The else-branch tells a failed guard from a write that the store refuses. This call also
	 * returns the first error of the earlier ones. */
	(void)blx_txn_else(txn);
	rv = blx_txn_get(txn, "/:config/version");
	if (json_object_size(planner->writes) == 0) {
		return 0; /* nothing will be committed */
	}
	if (rv == BLX_ETOOBIG || bytes > BLX_TXN_RECORDS_MAX) {
		return desired_refuse(planner->fault, BLX_ETOOBIG,
			"one transaction has at most %d guards and writes, and %d bytes of "
			"records; "
			"split the file",
			BLX_TXN_OPS_MAX, BLX_TXN_RECORDS_MAX);
	}
	return rv == 0 ? 0 : desired_refuse(planner->fault, rv, "build the transaction");
}

static int name_plan(struct planner *planner)
{
	char *text = json_dumps(planner->plan.changes, JSON_COMPACT | JSON_SORT_KEYS);
	unsigned char hash[SHA256_DIGEST_LENGTH];
	bool is_hashed = text != NULL && SHA256((unsigned char *)text, strlen(text), hash) != NULL;
	size_t i;

	free(text);
	for (i = 0; is_hashed && i < PLAN_ID_SIZE / 2; i++) {
		(void)snprintf(planner->plan.id + 2 * i, 3, "%02x", hash[i]);
	}
	return is_hashed ? 0 : no_memory(planner);
}

int plan_make(const struct plan_input *input, struct plan *ret_plan, char fault[DESIRED_FAULT_SIZE])
{
	struct planner planner = {.input = input,
		.writes = json_object(),
		.plan.changes = json_array(),
		.fault = fault};
	int rv = blx_txn_create(&planner.plan.txn) == 0 ? 0 : no_memory(&planner);
	size_t i;

	for (i = 0; rv == 0 && i < SECTIONS; i++) {
		rv = plan_section(&planner, &sections[i]);
	}
	rv = rv != 0 ? rv : add_writes(&planner);
	rv = rv != 0 ? rv : name_plan(&planner);
	json_decref(planner.writes);
	if (rv != 0) {
		plan_finish(&planner.plan);
		return rv;
	}
	*ret_plan = planner.plan;
	return 0;
}

void plan_finish(struct plan *plan)
{
	json_decref(plan->changes);
	blx_txn_free(plan->txn);
	*plan = (struct plan){0};
}
