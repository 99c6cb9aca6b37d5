/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/run_templates.h"

#include "core/base/error.h"
#include "core/base/file_form.h"
#include "core/base/template.h"
#include "ops/apply/copies.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"
#include "ops/discovery/endpoints.h"

#include <blixard/blixard.h>
#include <blixard/discovery.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Each of them takes a search of the rest of a file that is no template. */
#define PLAIN_TAGS_MAX 100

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

/* A file as it will be after the run. */
struct content {
	const json_t *entry; /* of the site file; may be NULL */
	blx_value *value;    /* owned; may be NULL */
	const char *bytes;   /* NULL: it is not known */
	size_t len;
};

static struct content content_of(const struct run *run, const char *path)
{
	char file[FILE_NAME_SIZE] = "";
	struct content content = {
		.entry = blx__file_name(path, file) == NULL
				 ? json_object_get(run->desired->entries[SECTION_FILES], file)
				 : NULL};
	const json_t *given = json_object_get(content.entry, "content");

	content.value = given == NULL && path[0] != '\0' ? stored_value(run, path) : NULL;
	content.bytes =
		content.value != NULL ? blx_value_data(content.value) : json_string_value(given);
	content.len =
		content.value != NULL ? blx_value_len(content.value) : json_string_length(given);
	return content;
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

static bool value_ends_line(void *data, const char *name)
{
	const struct check *check = data;
	const char *path = blx__field_string(json_object_get(check->definition, "files"), name);
	struct content content = content_of(check->run, path);
	bool does = path[0] != '\0' && content.len > 0 && content.bytes[content.len - 1] == '\n';

	blx_value_free(content.value);
	return does;
}

static int compare_ports(void *data, const char *service, const char *port_name)
{
	const struct check *check = data;
	json_t *definition = desired_definition(check->run, service);
	const json_t *own = json_object_get(json_object_get(check->definition, "ports"), port_name);
	const json_t *other = json_object_get(json_object_get(definition, "ports"), port_name);
	int order = other == NULL ? -1 : json_integer_value(own) == 0 || !json_equal(own, other);

	json_decref(definition);
	return order;
}

/* Returns BLX__TEMPLATE_SLIP. */
#define SLIP(error, ...) ((void)blx__error_set(error, BLX_EINVAL, __VA_ARGS__), BLX__TEMPLATE_SLIP)

/* A range without the name of a port has an endpoint for each port of each instance. */
static int judge_ports(const char *name, const char *first, const char *other,
	const struct blx__template_range *range, blx_error *error)
{
	return other == NULL || blx__template_range_names_ports(range)
		       ? 0
		       : SLIP(error,
				 "%s has several ports, such as %s and %s, and the range is "
				 "repeated for each; name one, as in {{range %s %s}}",
				 name, first, other, name, first);
}

/* These slips give a right file only until the service has another copy or another port. */
static int judge_block(const json_t *definition, const char *name, const char *port_name,
	const struct blx__template_range *range, blx_error *error)
{
	const json_t *copies = json_object_get(definition, "copies");
	const json_t *port = json_object_get(json_object_get(definition, "ports"), port_name);
	unsigned long fixed = blx__template_range_fixed_port(range);

	if (fixed != 0 && fixed != (unsigned long)json_integer_value(port)) {
		return SLIP(error,
			"%lu is not the port %s of %s; write {{endpoint}} for its address and port",
			fixed, port_name, name);
	}
	if ((json_is_string(copies) || json_integer_value(copies) > 1) &&
		blx__template_range_is_glued(range)) {
		return SLIP(error,
			"%s has several copies, and nothing in the range separates their addresses",
			name);
	}
	return 0;
}

static int judge_desired(json_t *definition, const char *name, const char *port_name,
	const struct blx__template_range *range, blx_error *error)
{
	json_t *ports = json_object_get(definition, "ports");
	void *first = json_object_iter(ports);

	if (port_name != NULL) {
		return has(definition, "ports", port_name)
			       ? judge_block(definition, name, port_name, range, error)
			       : blx__error_set(error, BLX_ENOENT, "%s has no port \"%s\"", name,
					 port_name);
	}
	if (first == NULL) {
		return SLIP(
			error, "%s has no ports, so it has no endpoints; give it \"ports\"", name);
	}
	return json_object_size(ports) == 1
		       ? judge_block(definition, name, json_object_iter_key(first), range, error)
		       : judge_ports(name, json_object_iter_key(first),
				 json_object_iter_key(json_object_iter_next(ports, first)), range,
				 error);
}

static int judge_stored(const struct run *run, const char *name, const char *port_name,
	const struct blx__template_range *range, blx_error *error)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms};
	blx_endpoints *endpoints = NULL;
	int rv = blx_endpoints_get(run->client, name, port_name, &opts, &endpoints, error);

	if (rv == 0 && blx_endpoints_count(endpoints) > 1) {
		blx_endpoint first = blx__endpoint_at(endpoints, 0);

		for (size_t i = 1; rv == 0 && i < blx_endpoints_count(endpoints); i++) {
			const char *other = blx__endpoint_at(endpoints, i).port_name;

			rv = judge_ports(name, first.port_name,
				strcmp(other, first.port_name) != 0 ? other : NULL, range, error);
		}
	}
	blx_endpoints_free(endpoints);
	return rv;
}

/* Returns whether it is that of a copy, which exists only after a start. */
static bool is_name_of_copy(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot != NULL && dot[1] != '\0' && dot[1 + strspn(dot + 1, "0123456789")] == '\0';
}

/* Without a cluster, only a name that is made of another one is sure to be a slip. */
static int judge_spelling(const struct run *run, const char *name, blx_error *error)
{
	char head[BLX_NAME_SIZE];
	json_t *definition;

	(void)snprintf(head, sizeof head, "%.*s", (int)strcspn(name, ".:,"), name);
	definition = desired_definition(run, head);
	if (definition == NULL && head[0] != '\0' && head[0] != '$') {
		return 0;
	}
	json_decref(definition);
	return SLIP(error,
		"the files have no service \"%s\"; a range takes a service and perhaps a port, as "
		"in {{range app http}}",
		name);
}

/* What a range names may come later, so this gives only warnings. */
static int resolve(void *data, const char *name, const char *port_name,
	struct blx__template_range *range, blx_error *error)
{
	const struct run *run = ((const struct check *)data)->run;
	json_t *definition = desired_definition(run, name);
	int rv = 0;

	if (definition != NULL) {
		rv = judge_desired(definition, name, port_name, range, error);
	} else if (!is_name_of_copy(name)) {
		rv = run->client != NULL ? judge_stored(run, name, port_name, range, error)
					 : judge_spelling(run, name, error);
		/* --strict of release 0.4 has passed any name with a dot. */
		rv = rv == BLX_ENOENT && strchr(name, '.') != NULL ? BLX__TEMPLATE_SLIP : rv;
	}
	json_decref(definition);
	return rv == BLX_ENOENT || rv == BLX__TEMPLATE_SLIP ? rv : 0;
}

static void warn(void *data, const char *text)
{
	const struct check *check = data;

	blx__problems_warn(check->run->problems, check->place, "%s %s: %s", check->section->kind,
		check->name, text);
}

static void advise(void *data, const char *text)
{
	const struct check *check = data;

	blx__problems_advise(check->run->problems, check->place, "%s %s: %s", check->section->kind,
		check->name, text);
}

/* ---- templates ------------------------------------------------------------------ */

static int check_text(
	struct check *check, const char *path, const void *bytes, size_t len, blx_error *error)
{
	struct blx__template template = {.write = write_nothing,
		.resolve = resolve,
		.warn = warn,
		.advise = advise,
		.insert_value = insert_value,
		.insert_port = insert_port,
		.value_ends_line = value_ends_line,
		.compare_ports = compare_ports,
		.data = check};
	blx_reader *reader = NULL;
	int rv = blx_reader_create(bytes, len, path, &reader, error);

	template.reader = reader;
	rv = rv != 0 ? rv : blx_reader_all(reader, &template.text, &len, error);
	rv = rv != 0 ? rv : blx__template_fill(&template, error);
	blx_reader_free(reader);
	return rv;
}

static bool is_changed(const struct check *check, const char *path)
{
	const struct plan *plan = &check->run->plan;
	size_t section = (size_t)(check->section - blx__apply_sections);
	char file[FILE_NAME_SIZE] = "";

	(void)blx__file_name(path, file);
	return blx__plan_find(plan, section, check->name) < plan->count ||
	       blx__plan_find(plan, SECTION_FILES, file) < plan->count;
}

static void check_template(struct check *check, const char *path, const json_t *service_entry)
{
	struct content content = content_of(check->run, path);
	blx_error why = BLX_ERROR_INIT;

	check->place = blx__entry_place(content.entry != NULL ? content.entry : service_entry);
	if (content.bytes != NULL) {
		(void)check_text(check, path, content.bytes, content.len, &why);
	}
	if (why.code != 0 && why.code != BLX_ENOENT) {
		(void)blx__problems_add(check->run->problems, check->place, why.code, "%s %s: %s",
			check->section->kind, check->name, why.message);
	}
	blx_value_free(content.value);
}

/* Returns the length of a tag at this place that only our templates have; 0: there is none. */
static size_t own_tag_len(const struct check *check, const char *at)
{
	char words[2][BLX_NAME_SIZE] = {"", ""};
	int len = 0;

	/* NOLINTNEXTLINE(cert-err34-c): it converts no number */
	if ((sscanf(at, "{{ %63[a-z] }}%n", words[0], &len) == 1 && len > 0) ||
		(sscanf(at, "{{ %63[a-z] %63[^} \n] }}%n", words[0], words[1], &len) == 2 &&
			len > 0)) {
		bool is_own =
			(strcmp(words[0], "endpoint") == 0 && strstr(at, "{{end}}") != NULL) ||
			(strcmp(words[0], "address") == 0 && strstr(at, "{{end}}") != NULL) ||
			(strcmp(words[0], "port") == 0 &&
				has(check->definition, "ports", words[1])) ||
			(strcmp(words[0], "value") == 0 &&
				(has(check->definition, "files", words[1]) ||
					has(check->definition, "secrets", words[1])));

		return is_own ? (size_t)len : 0;
	}
	return 0;
}

/* Only the site file's own files are read, because a stored one may be large. */
static void check_plain(
	struct check *check, const char *name, const char *path, const json_t *service_entry)
{
	char file[FILE_NAME_SIZE] = "";
	const json_t *entry =
		blx__file_name(path, file) == NULL
			? json_object_get(check->run->desired->entries[SECTION_FILES], file)
			: NULL;
	const char *at = blx__field_string(entry, "content");

	for (size_t tags = 0; tags < PLAIN_TAGS_MAX && (at = strstr(at, "{{")) != NULL;
		tags++, at += 2) {
		size_t len = own_tag_len(check, at);

		if (len > 0) {
			blx__problems_advise(check->run->problems,
				blx__entry_place(service_entry != NULL ? service_entry : entry),
				"%s %s: files: %s is no template, so nothing replaces its %.*s; "
				"write {template: %s}",
				check->section->kind, check->name, name, (int)(len < 80 ? len : 80),
				at, path);
			return;
		}
	}
}

/* entry NULL: only the store has the definition. */
static void check_definition(
	struct run *run, size_t section, const char *name, const char *text, const json_t *entry)
{
	json_t *definition = text != NULL && strstr(text, "\"files\"") != NULL
				     ? json_loads(text, 0, NULL)
				     : NULL;
	struct check check = {run, &blx__apply_sections[section], name, definition};
	/* "svc render" fills a plain file by itself. */
	bool renders = definition != NULL && strstr(text, "\"render\"") != NULL;
	const char *file;
	json_t *path;

	json_object_foreach(json_object_get(definition, "files"), file, path)
	{
		check.form = form_of(definition, file);
		if (!json_is_string(path) || !is_changed(&check, json_string_value(path))) {
			continue;
		}
		if (check.form.is_template) {
			check_template(&check, json_string_value(path), entry);
		} else if (!renders) {
			check_plain(&check, file, json_string_value(path), entry);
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
