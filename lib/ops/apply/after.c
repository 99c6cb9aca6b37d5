/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/after.h"

#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <stdlib.h>
#include <string.h>

enum wanted { WANTED_UNKNOWN, WANTED_RUNNING, WANTED_STOPPED };

static const char *value_of(const json_t *entries, const char *name)
{
	return json_string_value(json_object_get(json_object_get(entries, name), "value"));
}

/* record is JSON, or NULL. */
static enum wanted wanted_in(const char *record)
{
	json_t *fields = record != NULL ? json_loads(record, 0, NULL) : NULL;
	enum wanted wanted = blx__field_is(fields, "wanted", "Running")   ? WANTED_RUNNING
			     : blx__field_is(fields, "wanted", "Stopped") ? WANTED_STOPPED
									  : WANTED_UNKNOWN;

	json_decref(fields);
	return wanted;
}

const char *blx__after_definition(const struct after *after, size_t section, const char *name)
{
	const char *started = value_of(after->started[section], name);

	return started != NULL ? started : value_of(after->desired->entries[section], name);
}

static enum wanted wanted_of(const struct after *after, size_t section, const char *name)
{
	const char *given = blx__after_definition(after, section, name);
	const char *stored = value_of(after->stored->values[section], name);
	enum wanted wanted = wanted_in(given);

	if (wanted != WANTED_UNKNOWN) {
		return wanted;
	}
	if (given == NULL || (stored != NULL && section != SECTION_JOBS)) {
		return wanted_in(stored);
	}
	return section == SECTION_DEPLOYMENTS || section == SECTION_JOBS ? WANTED_RUNNING
									 : WANTED_STOPPED;
}

bool blx__after_runs(
	const struct after *after, size_t section, const char *name, bool *ret_is_given)
{
	*ret_is_given = wanted_in(blx__after_definition(after, section, name)) != WANTED_UNKNOWN;
	return wanted_of(after, section, name) == WANTED_RUNNING;
}

json_t *blx__after_awaited(const struct after *after, size_t section, const char *name)
{
	const char *given = blx__after_definition(after, section, name);
	json_t *fields = NULL;
	json_t *names;

	if (section != SECTION_SETTINGS && given != NULL && strstr(given, "\"after\"") != NULL &&
		wanted_of(after, section, name) == WANTED_RUNNING) {
		fields = json_loads(given, 0, NULL);
	}
	names = json_incref(json_object_get(fields, "after"));
	json_decref(fields);
	return names;
}

/* The service of a VM says nothing about the VM, so the VM comes first. */
bool blx__after_is_stopped(const struct after *after, const char *name)
{
	static const size_t sections[] = {SECTION_VMS, SECTION_DEPLOYMENTS, SECTION_SERVICES};
	enum wanted wanted = WANTED_UNKNOWN;

	for (size_t i = 0; wanted == WANTED_UNKNOWN && i < sizeof sections / sizeof sections[0];
		i++) {
		wanted = wanted_of(after, sections[i], name);
	}
	return wanted == WANTED_STOPPED;
}

/* These two return -1 if out of memory, like the setters of jansson. */
static int add_awaited(const struct after *after, size_t section, const char *name, json_t *queue)
{
	json_t *names = blx__after_awaited(after, section, name);
	int rv = names != NULL ? json_array_extend(queue, names) : 0;

	json_decref(names);
	return rv;
}

static int start_if_new(struct after *after, size_t section, const char *name, json_t *queue)
{
	const char *given = blx__after_definition(after, section, name);
	json_t *fields;
	char *text = NULL;
	int rv;

	if (given == NULL || value_of(after->stored->values[section], name) != NULL ||
		wanted_in(given) != WANTED_UNKNOWN) {
		return 0;
	}
	fields = json_loads(given, 0, NULL);
	if (json_object_set_new(fields, "wanted", json_string("Running")) == 0) {
		text = blx__json_text_dump(fields, JSON_COMPACT);
	}
	if (after->started[section] == NULL) {
		after->started[section] = json_object();
	}
	rv = json_object_set_new(after->started[section], name, json_pack("{s:s}", "value", text));
	free(text);
	json_decref(fields);
	return rv != 0 ? rv : add_awaited(after, section, name, queue);
}

bool blx__after_find(struct after *after)
{
	json_t *queue = json_array();
	int rv = queue != NULL ? 0 : -1;

	for (size_t section = 0; section < SECTIONS; section++) {
		json_t *entries = after->desired->entries[section];

		for (void *at = json_object_iter(entries); at != NULL;
			at = json_object_iter_next(entries, at)) {
			rv |= add_awaited(after, section, json_object_iter_key(at), queue);
		}
	}
	for (size_t i = 0; rv == 0 && i < json_array_size(queue); i++) {
		const char *name = json_string_value(json_array_get(queue, i));

		rv = start_if_new(after, SECTION_SERVICES, name, queue);
		rv |= start_if_new(after, SECTION_VMS, name, queue);
	}
	json_decref(queue);
	return rv == 0;
}

void blx__after_finish(struct after *after)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		json_decref(after->started[i]);
		after->started[i] = NULL;
	}
}
