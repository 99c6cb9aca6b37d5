/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/nodes.h"

#include "core/base/error.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>

#define FIELDS 3

static const char *const fields[FIELDS] = {"fence_agent", "fence_options", "fence_secret"};

static bool is_empty(const json_t *value)
{
	return json_string_length(value) + json_object_size(value) == 0;
}

/* ---- from a file ------------------------------------------------------------------ */

/* The record refuses what is no string. NULL: out of memory. */
static json_t *scalar_of(const struct node *node)
{
	return blx__node_text(node) != NULL ? json_string(blx__node_text(node)) : json_array();
}

static json_t *value_of(const struct node *node)
{
	json_t *map = node->kind == NODE_MAP ? json_object() : NULL;

	for (size_t i = 0; map != NULL && i < node->count; i += 2) {
		if (json_object_set_new(map, node->items[i]->text, scalar_of(node->items[i + 1])) !=
			0) {
			json_decref(map);
			return NULL;
		}
	}
	return node->kind == NODE_MAP ? map : scalar_of(node);
}

static int field_check(const char *name, const json_t *value, blx_error *error)
{
	char *text = blx__json_text_dump(value, JSON_COMPACT | JSON_ENCODE_ANY);
	blx_record *record = NULL;
	int rv = text != NULL ? blx_record_create(BLX_RECORD_HOST, "{}", 2, &record, error)
			      : blx__error_set(error, BLX_ENOMEM, "out of memory");

	rv = rv != 0 ? rv : blx_record_set_json(record, name, text, error);
	blx_record_free(record);
	free(text);
	return rv;
}

static int field_read(
	struct syntax *syntax, const char *node, struct node *const pair[2], json_t *typed)
{
	blx_error why = BLX_ERROR_INIT;
	json_t *value;
	size_t i = 0;
	int rv;

	while (i < FIELDS && strcmp(fields[i], pair[0]->text) != 0) {
		i++;
	}
	if (i == FIELDS) {
		return blx__syntax_refuse(syntax, pair[0]->line,
			"node %s: unknown field \"%.40s\"; a file has fence_agent, fence_options "
			"and fence_secret, and \"blixard node set\" sets the others",
			node, pair[0]->text);
	}
	if (blx__node_is_null(pair[1])) {
		return 0;
	}
	value = value_of(pair[1]);
	rv = field_check(fields[i], value, &why);
	if (rv != 0) {
		(void)blx__problems_add(syntax->problems,
			(struct place){syntax->file, pair[0]->line}, rv, "node %s: %s", node,
			why.message);
	} else if (!is_empty(value) && json_object_set(typed, fields[i], value) != 0) {
		rv = blx__problems_no_memory(syntax->problems);
	}
	json_decref(value);
	return rv;
}

json_t *blx__nodes_read(struct syntax *syntax, const struct node *const pair[2])
{
	json_t *entry = json_pack("{s:{}}", "typed");
	int rv = entry != NULL ? 0 : blx__problems_no_memory(syntax->problems);

	if (rv == 0 && pair[1]->kind != NODE_MAP) {
		rv = blx__syntax_refuse(syntax, pair[0]->line,
			"node %s: must be a mapping with its fence_agent, but is %s", pair[0]->text,
			blx__node_what(pair[1]));
	}
	for (size_t i = 0; rv == 0 && i < pair[1]->count; i += 2) {
		rv = field_read(
			syntax, pair[0]->text, &pair[1]->items[i], json_object_get(entry, "typed"));
	}
	if (rv != 0) {
		json_decref(entry);
		return NULL;
	}
	return entry;
}

/* ---- from the cluster ------------------------------------------------------------- */

int blx__nodes_dump(struct desired *desired, const struct stored *stored)
{
	const char *name;
	json_t *one;
	int rv = 0;

	json_object_foreach(stored->values[SECTION_NODES], name, one)
	{
		json_t *record = json_loads(blx__field_string(one, "value"), 0, NULL);

		if (blx__field_string(record, "fence_agent")[0] != '\0' &&
			json_object_get(desired->entries[SECTION_NODES], name) == NULL) {
			rv |= json_object_set_new(
				blx__desired_section(desired, &blx__apply_sections[SECTION_NODES]),
				name,
				json_pack("{s:{s:O, s:O*, s:O*}}", "typed", fields[0],
					json_object_get(record, fields[0]), fields[1],
					json_object_get(record, fields[1]), fields[2],
					json_object_get(record, fields[2])));
		}
		json_decref(record);
	}
	return rv;
}

/* ---- the plan --------------------------------------------------------------------- */

/* Gives the record the fields of typed, and notes each difference. Returns -1 if out of memory. */
static int record_change(json_t *record, const json_t *typed, json_t *differences)
{
	int rv = 0;

	for (size_t i = 0; i < FIELDS; i++) {
		json_t *before = json_object_get(record, fields[i]);
		json_t *after = json_object_get(typed, fields[i]);

		if ((is_empty(before) && after == NULL) || json_equal(before, after)) {
			continue;
		}
		rv |= json_object_set_new(differences, fields[i],
			json_pack("{s:O?, s:O?}", "from", before, "to", after));
		rv |= after != NULL ? json_object_set(record, fields[i], after)
				    : json_object_del(record, fields[i]);
		(void)json_object_del(record, "fencing"); /* the leader then tests the agent */
	}
	return rv;
}

int blx__plan_add_node(const struct plan *plan, blx_txn *txn, struct step *step,
	json_t **ret_change, blx_error *error)
{
	const json_t *stored = json_object_get(plan->stored->values[SECTION_NODES], step->name);
	json_t *record = json_loads(blx__field_string(stored, "value"), 0, NULL);
	json_t *differences = json_object();
	char path[PLAN_PATH_SIZE];
	char *text = NULL;
	bool ok = record != NULL && differences != NULL &&
		  record_change(record, json_object_get(step->entry, "typed"), differences) == 0;

	(void)snprintf(path, sizeof path, "%s/%s", step->section->directory, step->name);
	if (ok) {
		(void)blx_txn_if_revision(txn, path, blx__stored_opts(stored).revision);
	}
	if (ok && json_object_size(differences) > 0) {
		text = blx__json_text_dump(record, JSON_COMPACT);
		*ret_change = text == NULL ? NULL
					   : json_pack("{s:s, s:s, s:s, s:O}", "action", "change",
						     "kind", step->section->kind, "name",
						     step->name, "fields", differences);
		ok = *ret_change != NULL;
	}
	if (ok && text != NULL) {
		step->bytes = strlen(text);
		(void)blx_txn_put(txn, path, text, step->bytes);
	}
	free(text);
	json_decref(differences);
	json_decref(record);
	if (json_object_get(stored, "value") == NULL) { /* without a cluster, any node exists */
		return plan->stored->values[SECTION_NODES] == NULL || step->entry == NULL
			       ? 0
			       : blx__error_set(error, BLX_ENOENT,
					 "there is no node %s; start its member first", step->name);
	}
	return ok ? 0 : blx__error_set(error, BLX_ENOMEM, "out of memory");
}
