/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"
#include "watch.h"

/* Returns whether the field changes with every write, so that its change is not worth showing. */
static bool is_aside(const char *field)
{
	return strcmp(field, "timestamp") == 0 || strcmp(field, "last_heartbeat") == 0;
}

json_t *changes_of(const json_t *before, const json_t *after)
{
	json_t *changes = json_object();
	const char *field;
	json_t *value;

	json_object_foreach((json_t *)(uintptr_t)after, field, value)
	{
		json_t *was = json_object_get(before, field);

		if (!is_aside(field) && !json_equal(was, value)) {
			(void)json_object_set_new(
				changes, field, json_pack("{s:O?, s:O}", "from", was, "to", value));
		}
	}
	json_object_foreach((json_t *)(uintptr_t)before, field, value)
	{
		if (!is_aside(field) && json_object_get(after, field) == NULL) {
			(void)json_object_set_new(
				changes, field, json_pack("{s:O, s:n}", "from", value, "to"));
		}
	}
	return changes;
}

static void print_value(const json_t *value)
{
	char *text =
		json_is_string(value) ? NULL : json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
	const char *shown = text != NULL ? text : json_string_value(value);

	if (shown == NULL || json_is_null(value)) {
		shown = "none";
	}
	out_printable(stdout, shown, strlen(shown));
	free(text);
}

void changes_print(const json_t *changes, bool is_new)
{
	const char *separator = ":";
	const char *field;
	json_t *change;

	json_object_foreach((json_t *)(uintptr_t)changes, field, change)
	{
		printf("%s ", separator);
		out_printable(stdout, field, strlen(field));
		printf(" ");
		if (!is_new) {
			print_value(json_object_get(change, "from"));
			printf(" -> ");
		}
		print_value(json_object_get(change, "to"));
		separator = ",";
	}
}
