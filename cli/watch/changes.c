/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"
#include "watch.h"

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
