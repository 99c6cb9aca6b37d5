/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/reloads.h"

#include "core/base/reload_daemons.h"
#include "ops/base/json.h"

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
				       json_object_get(plan->touched[section], name) != NULL)
		       ? note
		       : NULL;
}
