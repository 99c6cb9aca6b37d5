/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/desired.h"

#include "ops/apply/copies.h"
#include "ops/apply/definition.h"
#include "ops/apply/files.h"
#include "ops/apply/jobs.h"
#include "ops/apply/nodes.h"
#include "ops/apply/on.h"
#include "ops/apply/program_files.h"
#include "ops/apply/programs.h"
#include "ops/apply/shape.h"
#include "ops/apply/slips.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct section blx__apply_sections[SECTIONS] = {
	[SECTION_SETTINGS] = {"settings", "setting", "/:config", -1},
	[SECTION_FILES] = {"files", "file", "/:files", -1},
	[SECTION_NODES] = {"nodes", "node", "/:nodes", -1},
	[SECTION_SERVICES] = {"services", "service", "/:services", BLX_RECORD_SERVICE},
	[SECTION_DEPLOYMENTS] = {"services", "deployment", "/:deployments", BLX_RECORD_SERVICE},
	[SECTION_VMS] = {"vms", "vm", "/:vms", BLX_RECORD_VM},
	[SECTION_JOBS] = {"jobs", "job", "/:jobs", BLX_RECORD_SERVICE},
};

/* The reading of one file. */
struct reading {
	struct desired *desired;
	struct syntax syntax;
	json_t *file;     /* owned: its name, or null */
	const char *base; /* as for blx__files_read() */
};

static bool may_have_copies(const struct section *section)
{
	return section == &blx__apply_sections[SECTION_SERVICES] ||
	       section == &blx__apply_sections[SECTION_VMS];
}

json_t *blx__desired_section(struct desired *desired, const struct section *section)
{
	json_t **entries = &desired->entries[section - blx__apply_sections];

	if (*entries == NULL) {
		*entries = json_object();
	}
	if (may_have_copies(section) &&
		blx__desired_section(desired, &blx__apply_sections[SECTION_DEPLOYMENTS]) == NULL) {
		return NULL;
	}
	return *entries;
}

json_t *blx__desired_shape(struct desired *desired, const struct section *section)
{
	json_t **shape = &desired->shapes[section - blx__apply_sections];

	if (*shape == NULL) {
		*shape = blx__shape_create(section->record, blx__section_has_jobs(section));
	}
	return *shape;
}

/* Such a name needs no escape in a path, and is valid in a unit's name. */
bool blx__desired_is_name(const char *name)
{
	size_t len =
		strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-@:");

	return len > 0 && len < BLX_NAME_SIZE && name[len] == '\0' && name[0] != '.';
}

struct place blx__entry_place(const json_t *entry)
{
	return (struct place){json_string_value(json_object_get(entry, "file")),
		(size_t)json_integer_value(json_object_get(entry, "line"))};
}

/* ---- settings --------------------------------------------------------------------- */

/* Returns the enum blx_setting_kind; -1: there is no such setting. */
static int setting_kind(const char *name)
{
	blx_setting setting = BLX_SETTING_INIT;

	for (size_t i = 0; blx_setting_at(NULL, i, &setting, NULL) == 0; i++) {
		size_t len = strlen(setting.name);

		/* A group has its own leader.prefer, with its number at the end. */
		if (strncmp(name, setting.name, len) == 0 &&
			(name[len] == '\0' ||
				(name[len] == '.' && setting.kind == BLX_SETTING_NAMES))) {
			return setting.kind;
		}
	}
	return -1;
}

/* Returns the items with commas between them. NULL: one is no scalar, or out of memory. */
static json_t *list_joined(const struct node *list)
{
	char *text = calloc(1, list->weight); /* each item weighs more than its text and a comma */
	char *end = text;
	json_t *joined;

	for (size_t i = 0; end != NULL && i < list->count; i++) {
		const char *item = blx__node_text(list->items[i]);

		end = item != NULL ? stpcpy(stpcpy(end, i > 0 ? "," : ""), item) : NULL;
	}
	joined = end != NULL ? json_string(text) : NULL;
	free(text);
	return joined;
}

static json_t *setting_parse(struct reading *reading, const struct node *key, json_t *typed)
{
	struct place at = {reading->syntax.file, key->line};
	char warning[BLX_ERROR_MESSAGE_SIZE] = "";
	blx_error why = BLX_ERROR_INIT;
	char *value = NULL;
	int rv = blx_parse_setting(key->text, json_string_value(typed), &value, warning, &why);
	json_t *entry = json_pack(
		"{s:s, s:o}", "value", rv == 0 ? value : json_string_value(typed), "typed", typed);

	blx_free(value);
	if (rv == BLX_ENOENT || warning[0] != '\0') {
		blx__problems_warn(reading->syntax.problems, at, "setting %s: %s", key->text,
			rv == 0 ? warning
				: "there is no such setting, so the value is only stored; see "
				  "\"blixard config ls\"");
	}
	if (rv == BLX_EINVAL) {
		bool is_known = setting_kind(key->text) >= 0; /* or the message has the name */
		char fault[2 * BLX_ERROR_MESSAGE_SIZE];

		(void)snprintf(fault, sizeof fault, "%s%.64s%s%s", is_known ? "setting " : "",
			is_known ? key->text : "", is_known ? ": " : "", why.message);
		(void)blx__problems_add(&reading->desired->faults, at, rv, "%s", fault);
		rv = json_object_set_new(entry, "fault", blx__json_escaped(fault));
	}
	if (entry == NULL || (rv != 0 && rv != BLX_ENOENT)) {
		json_decref(entry);
		(void)blx__problems_no_memory(reading->syntax.problems);
		return NULL;
	}
	return entry;
}

/* Returns the entry; NULL after an error. */
static json_t *setting_read(
	struct reading *reading, const struct node *key, const struct node *value)
{
	json_t *typed = NULL;

	if (strcmp(key->text, "version") == 0) {
		(void)blx__syntax_refuse(
			&reading->syntax, key->line, "setting version: only members write it");
		return NULL;
	}
	if (value->kind == NODE_EMPTY) {
		blx__problems_warn(reading->syntax.problems,
			(struct place){reading->syntax.file, key->line},
			"setting %s: the value is empty, so the setting is unset; write null if "
			"that is meant",
			key->text);
	}
	if (blx__node_is_null(value)) {
		typed = json_pack("{s:n}", "value");
		if (typed == NULL) {
			(void)blx__problems_no_memory(reading->syntax.problems);
		}
		return typed;
	}
	if (value->kind == NODE_MAP && value->count > 0) {
		(void)blx__syntax_refuse(&reading->syntax, key->line,
			"setting %s: must be a single value; write a name whole, as in %s.%.64s: "
			"VALUE",
			key->text, key->text, value->items[0]->text);
		return NULL;
	}
	typed = value->kind == NODE_LIST && setting_kind(key->text) == BLX_SETTING_NAMES
			? list_joined(value)
			: json_string(blx__node_text(value));
	if (typed == NULL) {
		(void)blx__syntax_refuse(&reading->syntax, key->line,
			"setting %s: must be a single value or null, but is %s", key->text,
			blx__node_what(value));
		return NULL;
	}
	return setting_parse(reading, key, typed);
}

/* ---- sections --------------------------------------------------------------------- */

/* Returns the entry; NULL after an error. parent: the section in which the file has it. */
static json_t *record_read(struct reading *reading, const struct section *parent,
	const struct node *key, const struct node *value)
{
	bool has_copies = may_have_copies(parent) && blx__copies_are_in(value);
	struct section copies = {parent->name, "deployment", NULL, parent->record};
	const struct section *section = has_copies ? &copies : parent;
	json_t *shape = blx__desired_shape(reading->desired, parent);
	const char *absent = NULL;
	char *text = NULL;
	json_t *entry;

	value = blx__on_expand(&reading->syntax, section, (const struct node *[]){key, value});
	if (value != NULL) {
		value = blx__program_expand(reading->desired, &reading->syntax, reading->base,
			section, (const struct node *[]){key, value}, &absent);
	}
	if (value == NULL) {
		return NULL;
	}
	if (shape != NULL && blx__definition_read(&reading->syntax, section, shape,
				     (const struct node *[]){key, value}, &text) != 0) {
		return NULL;
	}
	if (text != NULL) {
		blx__slips_warn(&reading->syntax, section, shape, key, value);
	}
	entry = json_pack("{s:s, s:s*}", "value", text, "absent", absent);
	free(text);
	if (entry == NULL) {
		(void)blx__problems_no_memory(reading->syntax.problems);
	}
	return entry;
}

/* A VM or a job runs as the service of its name, so the sections share their names. */
static int check_unique(
	struct reading *reading, const struct section *section, const struct node *key)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		const struct section *other = &blx__apply_sections[i];
		const json_t *first = json_object_get(reading->desired->entries[i], key->text);
		struct place at = blx__entry_place(first);

		if (first != NULL &&
			(other == section || (other->record >= 0 && section->record >= 0))) {
			return blx__problems_add(reading->syntax.problems,
				(struct place){reading->syntax.file, key->line},
				other == section ? BLX_EINVAL : BLX_ECONFLICT,
				"%s %s: a %s of this name is also at %s%s%zu", section->kind,
				key->text, other->kind, at.file != NULL ? at.file : "line ",
				at.file != NULL ? ":" : "", at.line);
		}
	}
	return 0;
}

/* Takes the entry, which is NULL after an error. */
static void entry_add(struct reading *reading, const struct section *section,
	const struct node *key, json_t *entry)
{
	if (entry != NULL &&
		(json_object_set(entry, "file", reading->file) != 0 ||
			json_object_set_new(entry, "line", json_integer((json_int_t)key->line)) !=
				0 ||
			json_object_set(blx__desired_section(reading->desired, section), key->text,
				entry) != 0)) {
		(void)blx__problems_no_memory(reading->syntax.problems);
	}
	reading->desired->absent += json_object_get(entry, "absent") != NULL;
	json_decref(entry);
}

static void file_entry_read(
	struct reading *reading, const struct node *key, const struct node *value)
{
	const struct section *section = &blx__apply_sections[SECTION_FILES];
	char name[FILE_NAME_SIZE];
	const char *fault = blx__file_name(key->text, name);

	if (fault != NULL) {
		(void)blx__syntax_refuse(
			&reading->syntax, key->line, "file \"%.64s\": %s", key->text, fault);
		return;
	}
	key = blx__node_create(&reading->syntax, NODE_STRING, key->line, name, strlen(name));
	if (key != NULL && check_unique(reading, section, key) == 0) {
		entry_add(reading, section, key,
			blx__files_read(&reading->syntax, reading->base,
				(const struct node *[]){key, value}));
	}
}

static void entry_read(struct reading *reading, const struct section *section,
	const struct node *key, const struct node *value)
{
	const struct section *parent = section;

	if (blx__section_has_files(section)) {
		file_entry_read(reading, key, value);
		return;
	}
	if (may_have_copies(section) && blx__copies_are_in(value)) {
		section = &blx__apply_sections[SECTION_DEPLOYMENTS];
	}
	if (!blx__desired_is_name(key->text)) {
		(void)blx__syntax_refuse(&reading->syntax, key->line,
			"%s \"%.64s\": a name has 1 to 63 letters, digits and \"_.-@:\", and no "
			"leading dot",
			section->kind, key->text);
		return;
	}
	if (check_unique(reading, section, key) != 0) {
		return;
	}
	if (blx__section_has_nodes(section)) {
		json_t *entry =
			blx__nodes_read(&reading->syntax, (const struct node *[]){key, value});

		if (entry != NULL) {
			blx__slips_warn_of_node(&reading->syntax, key, value);
		}
		entry_add(reading, section, key, entry);
		return;
	}
	entry_add(reading, section, key,
		section->record < 0 ? setting_read(reading, key, value)
				    : record_read(reading, parent, key, value));
}

static void section_read(struct reading *reading, const struct section *section,
	const struct node *key, const struct node *map)
{
	if (map->kind == NODE_EMPTY) { /* also if a file was cut off there */
		blx__problems_warn(reading->syntax.problems,
			(struct place){reading->syntax.file, key->line},
			"\"%s\" is empty and is ignored; to prune all of them, write %s: {}",
			section->name, section->name);
	} else if (map->kind != NODE_MAP) {
		(void)blx__syntax_refuse(&reading->syntax, key->line,
			"\"%s\" must be a mapping with a key for each name, but is %s",
			section->name, blx__node_what(map));
	} else if (blx__desired_section(reading->desired, section) == NULL) {
		(void)blx__problems_no_memory(reading->syntax.problems);
	} else {
		for (size_t i = 0; i < map->count; i += 2) {
			entry_read(reading, section, map->items[i], map->items[i + 1]);
		}
	}
}

static void refuse_section(struct reading *reading, const struct node *key)
{
	const char *names[SECTIONS + 1] = {NULL};
	const char *meant;

	for (size_t i = 0; i < SECTIONS; i++) {
		names[i] = blx__apply_sections[i].name;
	}
	meant = blx__name_meant(key->text, names);
	if (meant != NULL) {
		(void)blx__syntax_refuse(&reading->syntax, key->line,
			"unknown section \"%.40s\"; did you mean \"%s\"?", key->text, meant);
	} else {
		(void)blx__syntax_refuse(&reading->syntax, key->line,
			"unknown section \"%.40s\"; a file has services, vms, jobs, files and "
			"settings, and keys that begin with x- for anchors",
			key->text);
	}
}

static void document_read(struct reading *reading, const struct node *root)
{
	if (root->kind != NODE_MAP && root->kind != NODE_EMPTY) {
		(void)blx__syntax_refuse(&reading->syntax, root->line,
			"must be a mapping with services, vms, jobs, files or settings, but is %s",
			blx__node_what(root));
		return;
	}
	for (size_t i = 0; i < root->count; i += 2) {
		const struct node *key = root->items[i];
		size_t k = 0;

		while (k < SECTIONS && strcmp(key->text, blx__apply_sections[k].name) != 0) {
			k++;
		}
		if (k < SECTIONS) {
			section_read(reading, &blx__apply_sections[k], key, root->items[i + 1]);
		} else if (strcmp(key->text, "apiVersion") == 0) {
			(void)blx__syntax_refuse(&reading->syntax, key->line,
				"this looks like a manifest of Kubernetes; see blixard-apply(1)");
			return;
		} else if (strncmp(key->text, "x-", 2) == 0) {
			blx__slips_warn_of_ignored(&reading->syntax, key, root->items[i + 1]);
		} else if (strcmp(key->text, "$schema") != 0) {
			refuse_section(reading, key);
		}
	}
}

/* A file with only comments may be meant so. One with nothing is what a failed generator leaves. */
static void text_read(struct reading *reading, const char *text, size_t len)
{
	if (strspn(text, " \t\r\n") == len) {
		(void)blx__syntax_refuse(&reading->syntax, 1, "the file is empty");
	} else if (blx__syntax_read(&reading->syntax, text, len) == 0) {
		const struct node *documents = reading->syntax.documents;
		bool has_content = false;

		for (size_t i = 0; i < documents->count; i++) {
			document_read(reading, documents->items[i]);
			has_content = has_content || documents->items[i]->kind != NODE_EMPTY;
		}
		if (!has_content) {
			blx__problems_warn(reading->syntax.problems,
				(struct place){reading->syntax.file, 1},
				"the file has only comments or empty documents");
		}
	}
}

void blx__desired_read(
	struct desired *desired, const char *name, const char *base, blx_reader *reader)
{
	struct reading reading = {.desired = desired,
		.base = base,
		.syntax = {.file = name, .problems = &desired->problems},
		.file = name != NULL ? blx__json_escaped(name) : json_null()};
	blx_error why = BLX_ERROR_INIT;
	const char *text = "";
	size_t len = 0;

	if (blx_reader_all(reader, &text, &len, &why) != 0) {
		(void)blx__problems_add(
			&desired->problems, (struct place){0}, why.code, "%s", why.message);
	} else {
		size_t errors = desired->problems.errors;

		text_read(&reading, text, len);
		if (desired->problems.errors > errors) {
			blx__syntax_warn_of_spaces(&reading.syntax, text);
		}
	}
	blx__syntax_finish(&reading.syntax);
	json_decref(reading.file);
}

void blx__desired_finish(struct desired *desired)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		json_decref(desired->entries[i]);
		json_decref(desired->removed[i]);
		json_decref(desired->shapes[i]);
	}
	json_decref(desired->rollback);
	json_decref(desired->left_out);
	json_decref(desired->packages);
	blx__program_files_destroy(desired->programs);
	blx__problems_finish(&desired->problems);
	blx__problems_finish(&desired->faults);
	*desired = (struct desired){0};
}
