/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/dump.h"

#include "core/base/error.h"
#include "ops/apply/copies.h"
#include "ops/apply/file_entry.h"
#include "ops/apply/files.h"
#include "ops/apply/jobs.h"
#include "ops/apply/nodes.h"
#include "ops/apply/shape.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <blixard/blixard.h>
#include <stdlib.h>
#include <string.h>

/* ---- from the cluster ------------------------------------------------------------- */

static bool is_wanted(const json_t *record)
{
	const char *wanted = blx__field_string(record, "wanted");

	return strcmp(wanted, "Running") == 0 || strcmp(wanted, "Stopped") == 0;
}

/* The leader derives the service of a VM, and a VM without "wanted" is a record of some program.
 * The service of a job is a part of that. */
static bool is_defined(const struct section *section, const json_t *record)
{
	return section->record == BLX_RECORD_VM
		       ? is_wanted(record)
		       : !json_is_true(json_object_get(record, "vm")) &&
				 strcmp(blx__field_string(record, "job_state"), "None") == 0;
}

/* Returns the record with all of its fields. */
static int record_whole(int kind, const json_t *value, json_t **ret_record, blx_error *error)
{
	blx_record *record = NULL;
	char *text = NULL;
	int rv = blx_record_create(
		kind, json_string_value(value), json_string_length(value), &record, error);

	rv = rv != 0 ? rv : blx_record_json(record, NULL, &text, error);
	*ret_record = rv == 0 ? json_loads(text, 0, NULL) : NULL;
	blx_free(text);
	blx_record_free(record);
	return rv == 0 && *ret_record == NULL ? BLX_ENOMEM : rv;
}

/* Returns the text for free(); NULL: out of memory. */
static char *definition_of(json_t *shape, const json_t *record)
{
	json_t *fields = json_object();
	char *text;
	int rv = 0;

	for (void *at = json_object_iter(shape); at != NULL;
		at = json_object_iter_next(shape, at)) {
		const char *name = json_object_iter_key(at);

		if (blx__row_is_of_record(json_object_iter_value(at)) &&
			(strcmp(name, "wanted") != 0 || is_wanted(record))) {
			rv |= json_object_set(fields, name, json_object_get(record, name));
		}
	}
	text = rv == 0 ? blx__json_text_dump(fields, JSON_COMPACT) : NULL;
	json_decref(fields);
	return text;
}

/* A plain put can store what no definition may have, such as a command with a relative path. */
static int definition_try(const struct section *section, const char *name, const char *definition,
	const json_t *value, blx_error *error)
{
	blx_define_opts opts = {sizeof opts, json_string_value(value), 1, NULL};
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	rv = rv != 0 ? rv
		     : blx_txn_define(txn, section->record, name, definition, &opts, NULL, error);
	blx_txn_free(txn);
	return rv;
}

/* *ret_entry stays NULL if the record is not one for files. */
static int record_entry(struct desired *desired, const struct section *section, const char *name,
	const json_t *value, json_t **ret_entry, blx_error *error)
{
	json_t *shape = blx__desired_shape(desired, section);
	json_t *record = NULL;
	char *text = NULL;
	int rv = shape != NULL ? record_whole(section->record, value, &record, error) : BLX_ENOMEM;

	if (rv == 0 && is_defined(section, record)) {
		text = definition_of(shape, record);
		rv = text != NULL ? definition_try(section, name, text, value, error) : BLX_ENOMEM;
		*ret_entry = rv == 0 ? json_pack("{s:s}", "value", text) : NULL;
		rv = rv == 0 && *ret_entry == NULL ? BLX_ENOMEM : rv;
	}
	free(text);
	json_decref(record);
	return rv;
}

static int deployment_entry(const json_t *value, json_t **ret_entry, blx_error *error)
{
	char *text = blx__copies_definition(value);

	if (text == NULL) {
		return blx__error_set(error, BLX_EINVAL, "its record cannot be read");
	}
	*ret_entry = json_pack("{s:s}", "value", text);
	free(text);
	return *ret_entry != NULL ? 0 : BLX_ENOMEM;
}

static int job_entry(struct desired *desired, const struct stored *stored, const char *name,
	json_t **ret_entry, blx_error *error)
{
	json_t *shape = blx__desired_shape(desired, &blx__apply_sections[SECTION_JOBS]);
	json_t *fields = shape != NULL ? blx__job_fields(stored, shape, name) : NULL;
	char *text = blx__json_text_dump(fields, JSON_COMPACT);
	blx_txn *txn = NULL;
	int rv = text != NULL ? blx_txn_create(&txn) : BLX_ENOMEM;

	rv = rv != 0 ? rv : blx__job_define(txn, stored, name, text, NULL, error);
	*ret_entry = rv == 0 ? json_pack("{s:s}", "value", text) : NULL;
	blx_txn_free(txn);
	json_decref(fields);
	free(text);
	return rv == 0 && *ret_entry == NULL ? BLX_ENOMEM : rv;
}

static int leave_out(
	struct desired *desired, const struct section *section, const char *name, const char *why)
{
	blx__problems_warn(&desired->problems, (struct place){0},
		"%s %.64s is left out, so --prune would remove it: %s", section->kind, name, why);
	if (desired->left_out == NULL) {
		desired->left_out = json_array();
	}
	return json_array_append_new(desired->left_out, json_sprintf("%s %s", section->kind, name));
}

static int dump_add_one(struct desired *desired, const struct stored *stored,
	const struct section *section, const char *name, json_t *value)
{
	json_t *entries = blx__desired_section(desired, section);
	blx_error why = BLX_ERROR_INIT;
	json_t *entry = NULL;
	int rv;

	if (blx__section_has_files(section)) {
		return json_object_get(entries, name) == NULL
			       ? json_object_set_new(
					 entries, name, json_pack("{s:O}", "content", value))
			       : 0;
	}
	if (value == NULL || (section->record < 0 && blx__setting_is_of_cluster(name)) ||
		(section->record >= 0 && blx__copies_is_copy(value))) {
		return 0;
	}
	if (!blx__desired_is_name(name) ||
		strlen(json_string_value(value)) != json_string_length(value)) {
		return leave_out(
			desired, section, name, "a file cannot have its name or its value");
	}
	if (json_object_get(entries, name) != NULL) {
		return 0;
	}
	if (section->record < 0) {
		entry = json_pack("{s:O, s:O}", "value", value, "typed", value);
		return json_object_set_new(entries, name, entry);
	}
	rv = blx__section_has_copies(section) ? deployment_entry(value, &entry, &why)
	     : blx__section_has_jobs(section)
		     ? job_entry(desired, stored, name, &entry, &why)
		     : record_entry(desired, section, name, value, &entry, &why);
	if (rv != 0 && rv != BLX_ENOMEM) {
		return leave_out(desired, section, name, why.message);
	}
	return entry != NULL ? json_object_set_new(entries, name, entry) : rv;
}

int blx__dump_add_entry(
	struct desired *desired, const struct stored *stored, size_t section, const char *name)
{
	json_t *value = json_object_get(json_object_get(stored->values[section], name), "value");

	return value != NULL && dump_add_one(desired, stored, &blx__apply_sections[section], name,
					value) != 0
		       ? -1
		       : 0;
}

void blx__dump_add(struct desired *desired, const struct stored *stored)
{
	int rv = blx__nodes_dump(desired, stored);

	for (size_t i = 0; rv == 0 && i < SECTIONS; i++) {
		const char *name;
		json_t *one;

		if (i == SECTION_NODES || ((i == SECTION_JOBS || i == SECTION_FILES) &&
						  json_object_size(stored->values[i]) == 0)) {
			continue;
		}
		rv = blx__desired_section(desired, &blx__apply_sections[i]) == NULL;
		json_object_foreach(stored->values[i], name, one)
		{
			rv = rv != 0 ? rv
				     : dump_add_one(desired, stored, &blx__apply_sections[i], name,
					       json_object_get(one, "value"));
		}
	}
	if (rv != 0) {
		(void)blx__problems_no_memory(&desired->problems);
	}
}

/* ---- to a file -------------------------------------------------------------------- */

static json_t *fields_shown(json_t *shape, const json_t *fields);

/* A bare number is valid too, but is easily misread, and a small one gets a warning. */
static json_t *number_shown(const json_t *row, json_t *number)
{
	int quantity = (int)blx__row_integer(row, "quantity");
	char text[BLX_QUANTITY_SIZE];

	return quantity != BLX_QUANTITY_COUNT &&
			       blx_format_quantity(
				       (uint64_t)json_integer_value(number), quantity, text) == 0
		       ? json_string(text)
		       : json_incref(number);
}

static json_t *value_shown(const json_t *row, json_t *value)
{
	json_t *item_shape = json_object_get(row, "fields");
	json_t *list;

	if (item_shape == NULL) {
		return json_is_integer(value) ? number_shown(row, value) : json_incref(value);
	}
	if (json_is_object(value)) {
		return fields_shown(item_shape, value);
	}
	list = json_array();
	for (size_t i = 0; i < json_array_size(value); i++) {
		if (json_array_append_new(
			    list, fields_shown(item_shape, json_array_get(value, i))) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

static json_t *fields_shown(json_t *shape, const json_t *fields)
{
	json_t *shown = json_object();
	const char *name;
	json_t *row;

	json_object_foreach(shape, name, row)
	{
		json_t *value = json_object_get(fields, name);
		bool is_default = json_is_array(value) || json_is_object(value)
					  ? json_array_size(value) + json_object_size(value) == 0
					  : value == NULL || json_equal(value, json_object_get(row,
										       "default"));

		if (!is_default && json_object_set_new(shown, name, value_shown(row, value)) != 0) {
			json_decref(shown);
			return NULL;
		}
	}
	return shown;
}

/* Returns the section in which a file has the entry. */
static const struct section *parent_of(const struct section *section, const json_t *entry)
{
	return blx__section_has_copies(section) ? &blx__apply_sections[blx__copies_section(
							  blx__field_string(entry, "value"))]
						: section;
}

/* Returns -1 if out of memory. */
static int spell_for_people(json_t *fields)
{
	json_t *ports = json_object_get(fields, "ports");

	for (void *at = json_object_iter(ports); at != NULL;
		at = json_object_iter_next(ports, at)) {
		if (json_integer_value(json_object_iter_value(at)) == 0 &&
			json_object_iter_set_new(ports, at, json_string("auto")) != 0) {
			return -1;
		}
	}
	return blx__file_entries_show(fields);
}

static json_t *entry_shown(struct desired *desired, const struct section *section, const char *name,
	bool is_for_people)
{
	const json_t *entry = json_object_get(blx__desired_section(desired, section), name);
	json_t *typed = json_object_get(entry, "typed");
	json_t *absent = json_object_get(entry, "absent");
	json_t *shape;
	json_t *fields;
	json_t *shown;
	const char *unit;

	if (blx__section_has_files(section)) {
		return blx__file_shown(entry);
	}
	if (section->record < 0) {
		return typed != NULL ? json_incref(typed) : json_null();
	}
	shape = blx__desired_shape(desired, parent_of(section, entry));
	fields = json_loads(blx__field_string(entry, "value"), 0, NULL);
	unit = blx__field_string(fields, "unit");
	/* Copies of a command have units of their own, unless they name one. */
	if (!blx__section_has_copies(section) && strncmp(unit, name, strlen(name)) == 0 &&
		strcmp(unit + strlen(name), ".service") == 0) {
		(void)json_object_del(fields, "unit");
	}
	shown = shape != NULL && fields != NULL && (!is_for_people || spell_for_people(fields) == 0)
			? fields_shown(shape, fields)
			: NULL;
	json_decref(fields);
	if (absent != NULL &&
		json_object_set_new(shown, "program", json_pack("{s:O}", "path", absent)) != 0) {
		json_decref(shown);
		return NULL;
	}
	return shown;
}

/* Returns the object of that name, which is added if necessary. NULL: out of memory. */
static json_t *part_of(json_t *document, const char *name)
{
	if (json_object_get(document, name) == NULL) {
		(void)json_object_set_new(document, name, json_object());
	}
	return json_object_get(document, name);
}

/* Returns -1 if out of memory. */
static int add_section(json_t *document, struct desired *desired, const struct section *section,
	bool is_for_people)
{
	json_t *entries = blx__desired_section(desired, section);
	const char **names = blx__names_sorted(entries);
	int rv = names != NULL && (blx__section_has_copies(section) ||
					  part_of(document, section->name) != NULL)
			 ? 0
			 : -1;

	for (size_t i = 0; rv == 0 && names[i] != NULL; i++) {
		const struct section *parent =
			parent_of(section, json_object_get(entries, names[i]));

		rv = json_object_set_new(part_of(document, parent->name), names[i],
			entry_shown(desired, section, names[i], is_for_people));
	}
	free(names);
	return rv;
}

json_t *blx__dump_document(struct desired *desired, bool is_for_people)
{
	json_t *document = json_pack("{s:O*}", "x-left-out", desired->left_out);

	for (size_t i = 0; i < SECTIONS; i++) {
		const struct section *section = &blx__apply_sections[i];

		if (desired->entries[i] != NULL &&
			add_section(document, desired, section, is_for_people) != 0) {
			json_decref(document);
			return NULL;
		}
	}
	return document;
}
