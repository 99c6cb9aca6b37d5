/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

int64_t blx__field_time_us(const json_t *object, const char *key)
{
	struct tm tm = {0};
	const char *rest = strptime(blx__field_string(object, key), "%Y-%m-%dT%H:%M:%S.", &tm);

	return rest != NULL ? ((int64_t)timegm(&tm) * 1000 + strtol(rest, NULL, 10)) * 1000 : 0;
}

json_t *blx__json_escaped(const char *bytes)
{
	json_t *string = json_string(bytes);
	char *escaped = string == NULL ? malloc(3 * strlen(bytes) + 1) : NULL;
	size_t used = 0;

	if (escaped == NULL) {
		return string;
	}
	for (const unsigned char *at = (const unsigned char *)bytes; *at != '\0'; at++) {
		used += (size_t)snprintf(escaped + used, 4, *at < 0x80 ? "%c" : "%%%02X", *at);
	}
	string = json_stringn(escaped, used);
	free(escaped);
	return string;
}

int blx__field_set(json_t *object, const char *name, json_t *value)
{
	json_t *key = blx__json_escaped(name);
	int rv = json_object_set_new(object, json_string_value(key), value);

	json_decref(key);
	return rv;
}
