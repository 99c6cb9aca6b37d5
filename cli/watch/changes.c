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

	FOREACH_FIELD (field, change, changes) {
		out_printf("%s %s ", separator, field);
		if (!is_new) {
			print_value(json_object_get(change, "from"));
			printf(" -> ");
		}
		print_value(json_object_get(change, "to"));
		separator = ",";
	}
}
