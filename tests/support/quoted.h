/* SPDX-License-Identifier: Apache-2.0 */
/* Tests write JSON with ' for ", which needs no backslashes. */
#ifndef BLX_TESTS_SUPPORT_QUOTED_H
#define BLX_TESTS_SUPPORT_QUOTED_H

#include <stdio.h>
#include <string.h>

static inline void swap_quotes(char *text, char from, char to)
{
	for (text = strchr(text, from); text != NULL; text = strchr(text, from)) {
		*text = to;
	}
}

/* Returns the JSON. The next call overwrites it. */
static inline const char *quoted(const char *text)
{
	static char json[8192];

	(void)snprintf(json, sizeof json, "%s", text);
	swap_quotes(json, '\'', '"');
	return json;
}

#endif
