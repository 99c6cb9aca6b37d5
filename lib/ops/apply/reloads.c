/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/reloads.h"

#include "core/base/reload_daemons.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"

static bool has_changed_file(const struct plan *plan, size_t section, const char *name)
{
	for (size_t i = 0; i < plan->count; i++) {
		const json_t *users = blx__section_has_files(plan->steps[i].section)
					      ? json_object_get(plan->users, plan->steps[i].name)
					      : NULL;

		for (size_t k = 0; k < json_array_size(users); k++) {
			const json_t *user = json_array_get(users, k);

			if (blx__user_section(user) == section &&
				blx__field_is(user, "name", name)) {
				return true;
			}
		}
	}
	return false;
}

/* The host goes by the name of the process. The unit of a service has its name by default. */
static bool is_known_daemon(const json_t *definition, const char *program, const char *name)
{
	const char *signal = blx__field_string(definition, "reload_signal");
	const char *unit = blx__field_string(definition, "unit");

	if (program != NULL) {
		const char *slash = strrchr(program, '/');

		program = slash != NULL ? slash + 1 : program;
		return blx__reload_daemon_find(program, strlen(program), signal) != NULL;
	}
	unit = unit[0] != '\0' ? unit : name;
	return blx__reload_daemon_find(unit, strcspn(unit, ".@"), signal) != NULL;
}

static const char *note_of(const json_t *definition, const char *name)
{
	const char *program =
		json_string_value(json_array_get(json_object_get(definition, "command"), 0));

	if (!json_is_true(json_object_get(definition, "reload")) ||
		json_array_size(json_object_get(definition, "reload_test")) > 0 ||
		is_known_daemon(definition, program, name)) {
		return NULL;
	}
	return program != NULL
		       ? "nothing checks its reloads, so a file that it rejects counts as taken; "
			 "give it a reload_test"
		       : "nothing checks its reloads, unless its unit reports a rejected file; "
			 "give "
			 "it a reload_test";
}

const char *blx__reload_note(const struct plan *plan, size_t section, const char *name)
{
	const char *text = blx__after_definition(&plan->after, section, name);
	const char *note;
	json_t *definition;

	if (text == NULL || strstr(text, "\"reload\"") == NULL) {
		return NULL;
	}
	definition = json_loads(text, 0, NULL);
	note = note_of(definition, name);
	json_decref(definition);
	return note != NULL && (blx__plan_find(plan, section, name) < plan->count ||
				       has_changed_file(plan, section, name))
		       ? note
		       : NULL;
}
