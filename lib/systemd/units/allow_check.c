/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_check.h"

#include "core/os/trust.h"
#include "store/kv/json.h"
#include "systemd/units/allow_needs.h"
#include "systemd/units/allow_user.h"

#include <blixard/text.h>
#include <stdio.h>
#include <string.h>

#define INSTALLED_LIST "/etc/blixard.units"

struct check {
	struct blx__allow_rules rules;
	json_t *problems; /* borrowed from the result, like the next three */
	json_t *forbidden;
	json_t *lines;
	json_t *notes;
	bool is_valid;
	bool has_failed; /* out of memory */
};

/* JSON takes only UTF-8, and a path or a line may have any bytes. */
static json_t *json_escaped(const char *text)
{
	char escaped[4 * BLX_ERROR_MESSAGE_SIZE];

	(void)blx_text_escape(
		text, strnlen(text, BLX_ERROR_MESSAGE_SIZE - 1), escaped, sizeof escaped);
	return json_string(escaped);
}

/* ---- the file ------------------------------------------------------------------- */

static void on_problem(void *data, size_t line, bool is_error, const char *message)
{
	struct check *check = data;
	json_t *problem = json_pack("{s:s, s:I, s:o}", "severity", is_error ? "error" : "warning",
		"line", (json_int_t)line, "message", json_escaped(message));

	check->is_valid = check->is_valid && !is_error;
	check->has_failed =
		json_array_append_new(check->problems, problem) != 0 || check->has_failed;
}

/* A draft may have any owner until it is installed. */
static void check_owner(struct check *check, const char *path)
{
	blx_error why = BLX_ERROR_INIT;
	char message[2 * BLX_ERROR_MESSAGE_SIZE];

	if (strcmp(path, "-") != 0 && blx__path_trust(path, &why) == BLX_EPERM) {
		(void)snprintf(message, sizeof message,
			"%s, so a host would not use the list there", why.message);
		on_problem(check, 0, strcmp(path, INSTALLED_LIST) == 0, message);
	}
}

static void note_add(struct check *check, size_t line, const char *message)
{
	json_t *note =
		json_pack("{s:I, s:o}", "line", (json_int_t)line, "message", json_escaped(message));

	check->has_failed = json_array_append_new(check->notes, note) != 0 || check->has_failed;
}

static void check_hidden(struct check *check, const char *name)
{
	char message[2 * BLX_ERROR_MESSAGE_SIZE];
	char why[BLX_ERROR_MESSAGE_SIZE];

	for (size_t i = 0; i < check->rules.count; i++) {
		const struct blx__allow_rule *rule = &check->rules.list[i];
		const struct blx__allow_rule *hider = blx__allow_rules_find_hider(&check->rules, i);

		if (hider != NULL) {
			blx__allow_hidden_explain(rule, hider, why, sizeof why);
			(void)snprintf(message, sizeof message,
				"%.160s:%zu: %s; write the user that you mean on line %zu", name,
				rule->line, why, hider->line);
			note_add(check, rule->line, message);
		}
	}
}

static int check_text(struct check *check, const char *path, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	blx_reader *reader = NULL;
	const char *name = strcmp(path, "-") == 0 ? "standard input" : path;
	const char *text = "";
	size_t len = 0;
	int rv = blx_reader_load(path, BLX__ALLOW_LEN_MAX - 1, &reader, &why);

	rv = rv != 0 ? rv : blx_reader_all(reader, &text, &len, &why);
	if (rv == BLX_EINVAL || rv == BLX_ETOOBIG) {
		on_problem(check, 0, true, why.message);
	} else if (rv == 0) {
		rv = blx__allow_rules_parse(
			text, len, name, on_problem, check, &check->rules, &why);
		check_hidden(check, name);
	}
	if (rv == 0 && text[strspn(text, " \t\n")] == '\0') {
		on_problem(check, 0, false,
			"the list is empty, so a host keeps its last good list; to allow nothing, "
			"leave a comment in it");
	}
	blx_reader_free(reader);
	if (rv == 0 || rv == BLX_EINVAL || rv == BLX_ETOOBIG) {
		return 0;
	}
	blx__error_copy(error, &why);
	return rv;
}

/* ---- the file and the services -------------------------------------------------- */

static int check_all(struct check *check, const char *path, json_t *services, blx_error *error)
{
	int rv = check_text(check, path, error);
	bool has_rules = check->is_valid;

	if (rv != 0) {
		return rv;
	}
	check_owner(check, path);
	if (has_rules && (blx__allow_needs_find(&check->rules, services, check->forbidden) != 0 ||
				 blx__allow_rules_list(&check->rules, check->lines) != 0)) {
		check->has_failed = true;
	}
	return 0;
}

int blx__allow_check(const char *path, const char *services, char **ret_json, blx_error *error)
{
	json_t *records = blx__json_loads(services != NULL ? services : "{}", 0);
	json_t *root = json_pack("{s:b, s:[], s:[], s:[], s:[]}", "valid", 1, "problems",
		"forbidden", "notes", "rules");
	struct check check = {.problems = json_object_get(root, "problems"),
		.forbidden = json_object_get(root, "forbidden"),
		.lines = json_object_get(root, "rules"),
		.notes = json_object_get(root, "notes"),
		.is_valid = true,
		.has_failed = root == NULL};
	char *text = NULL;
	int rv = 0;

	if (!check.has_failed) {
		rv = json_is_object(records)
			     ? check_all(&check, path, records, error)
			     : blx__error_set(error, BLX_EINVAL,
				       "check %.160s: services must be a JSON object", path);
	}
	if (rv == 0 && !check.has_failed &&
		json_object_set_new(root, "valid", json_boolean(check.is_valid)) == 0) {
		text = blx__json_text(root, JSON_COMPACT);
	}
	blx__allow_rules_finish(&check.rules);
	json_decref(records);
	json_decref(root);
	if (text == NULL) {
		return rv != 0 ? rv
			       : blx__error_set(
					 error, BLX_ENOMEM, "check %.160s: out of memory", path);
	}
	*ret_json = text;
	return 0;
}
