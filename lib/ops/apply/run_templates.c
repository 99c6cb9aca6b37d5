/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/run_templates.h"

#include "core/base/error.h"
#include "core/base/file_form.h"
#include "core/base/template.h"
#include "ops/apply/copies.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <blixard/discovery.h>
#include <stdio.h>
#include <stdlib.h>

/* One template of one service, deployment or job. */
struct check {
	struct run *run;
	const struct section *section;
	const char *name;
	const json_t *definition;
	struct blx__file_form form;
	struct place place;
};

static struct blx__file_form form_of(const json_t *definition, const char *file)
{
	struct blx__file_form form;

	(void)blx__file_form_parse(
		blx__field_string(json_object_get(definition, "file_options"), file), &form);
	return form;
}

static bool has(const json_t *definition, const char *field, const char *name)
{
	return json_object_get(json_object_get(definition, field), name) != NULL;
}

/* NULL also if the client may not read it. */
static blx_value *stored_value(const struct run *run, const char *path)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms};
	blx_value *value = NULL;

	if (run->client != NULL) {
		(void)blx_get_consistent(run->client, path, &opts, &value, NULL, NULL);
	}
	return value;
}

/* ---- tags ----------------------------------------------------------------------- */

static void write_nothing(void *data, const char *text, size_t len)
{
	(void)data;
	(void)text;
	(void)len;
}

static const char *insert_port(void *data, const char *name, bool writes)
{
	(void)writes;
	return has(((const struct check *)data)->definition, "ports", name) ? NULL
									    : BLX__NO_SUCH_PORT;
}

static const char *insert_value(void *data, const char *name, bool writes)
{
	const struct check *check = data;
	struct blx__file_form form = form_of(check->definition, name);
	bool is_secret = has(check->definition, "secrets", name);

	(void)writes;
	return is_secret || has(check->definition, "files", name)
		       ? blx__file_form_refuses(&check->form, &form, is_secret)
		       : BLX__NO_SUCH_VALUE;
}

/* Returns the definition that the files give the name, for json_decref(); NULL: none. */
static json_t *desired_definition(const struct run *run, const char *name)
{
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		const json_t *entry = json_object_get(run->desired->entries[i], name);

		if (entry != NULL) {
			return json_loads(blx__field_string(entry, "value"), 0, NULL);
		}
	}
	return NULL;
}

/* What a range names may come later, so this gives only warnings. */
static int resolve(void *data, const char *name, const char *port_name,
	struct blx__template_range *range, blx_error *error)
{
	const struct run *run = ((const struct check *)data)->run;
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms};
	json_t *definition = desired_definition(run, name);
	blx_endpoints *endpoints = NULL;
	int rv = 0;

	(void)range;
	if (definition == NULL && run->client != NULL && strchr(name, '.') == NULL) {
		rv = blx_endpoints_get(run->client, name, port_name, &opts, &endpoints, error);
	} else if (definition != NULL && port_name != NULL &&
		   !has(definition, "ports", port_name)) {
		rv = blx__error_set(error, BLX_ENOENT, "%s has no port \"%s\"", name, port_name);
	}
	blx_endpoints_free(endpoints);
	json_decref(definition);
	return rv == BLX_ENOENT ? rv : 0;
}

static void warn(void *data, const char *text)
{
	const struct check *check = data;

	blx__problems_warn(check->run->problems, check->place, "%s %s: %s", check->section->kind,
		check->name, text);
}

/* ---- templates ------------------------------------------------------------------ */

static int check_text(
	struct check *check, const char *path, const void *bytes, size_t len, blx_error *error)
{
	struct blx__template template = {.write = write_nothing,
		.resolve = resolve,
		.warn = warn,
		.insert_value = insert_value,
		.insert_port = insert_port,
		.data = check};
	blx_reader *reader = NULL;
	int rv = blx_reader_create(bytes, len, path, &reader, error);

	template.reader = reader;
	rv = rv != 0 ? rv : blx_reader_all(reader, &template.text, &len, error);
	rv = rv != 0 ? rv : blx__template_fill(&template, error);
	blx_reader_free(reader);
	return rv;
}

static void check_template(struct check *check, const char *path, const json_t *service_entry)
{
	struct run *run = check->run;
	const struct plan *plan = &run->plan;
	char file[FILE_NAME_SIZE] = "";
	const json_t *entry = blx__file_name(path, file) == NULL
				      ? json_object_get(run->desired->entries[SECTION_FILES], file)
				      : NULL;
	const json_t *content = json_object_get(entry, "content");
	size_t section = (size_t)(check->section - blx__apply_sections);
	blx_error why = BLX_ERROR_INIT;
	blx_value *value;

	if (blx__plan_find(plan, section, check->name) == plan->count &&
		blx__plan_find(plan, SECTION_FILES, file) == plan->count) {
		return;
	}
	check->place = blx__entry_place(entry != NULL ? entry : service_entry);
	value = content == NULL ? stored_value(run, path) : NULL;
	if (content != NULL) {
		(void)check_text(
			check, path, json_string_value(content), json_string_length(content), &why);
	} else if (value != NULL) {
		(void)check_text(check, path, blx_value_data(value), blx_value_len(value), &why);
	}
	if (why.code != 0 && why.code != BLX_ENOENT) {
		(void)blx__problems_add(run->problems, check->place, why.code, "%s %s: %s",
			check->section->kind, check->name, why.message);
	}
	blx_value_free(value);
}

/* entry NULL: only the store has the definition. */
static void check_definition(
	struct run *run, size_t section, const char *name, const char *text, const json_t *entry)
{
	json_t *definition = text != NULL && strstr(text, "file_options") != NULL
				     ? json_loads(text, 0, NULL)
				     : NULL;
	struct check check = {run, &blx__apply_sections[section], name, definition};
	const char *file;
	json_t *path;

	json_object_foreach(json_object_get(definition, "files"), file, path)
	{
		check.form = form_of(definition, file);
		if (check.form.is_template && json_is_string(path)) {
			check_template(&check, json_string_value(path), entry);
		}
	}
	json_decref(definition);
}

/* A file may change under a service that the site file does not name. */
static void check_stored(struct run *run, size_t section, const char *name, const json_t *value)
{
	char *definition = NULL;

	if (value == NULL || blx__plan_prunes(&run->plan, section, name) ||
		strstr(json_string_value(value), "file_options") == NULL ||
		json_object_get(run->desired->entries[section], name) != NULL ||
		json_object_get(run->desired->entries[SECTION_JOBS], name) != NULL) {
		return;
	}
	if (section == SECTION_DEPLOYMENTS) {
		definition = blx__copies_definition(value);
		check_definition(run, section, name, definition, NULL);
		free(definition);
	} else if (!blx__copies_is_copy(value)) {
		check_definition(run, section, name, json_string_value(value), NULL);
	}
}

int blx__run_check_templates(struct run *run)
{
	const char *name;
	json_t *one;

	for (size_t i = SECTION_SERVICES; run->plan.count > 0 && i < SECTIONS; i++) {
		bool has_stored = run->plan.users != NULL &&
				  (i == SECTION_SERVICES || i == SECTION_DEPLOYMENTS);

		json_object_foreach(run->desired->entries[i], name, one)
		{
			check_definition(run, i, name, blx__field_string(one, "value"), one);
		}
		json_object_foreach(has_stored ? run->stored.values[i] : NULL, name, one)
		{
			check_stored(run, i, name, json_object_get(one, "value"));
		}
	}
	run->has_result = run->has_result || run->client == NULL;
	return blx__problems_error(run->problems, run->error);
}
