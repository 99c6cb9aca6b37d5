/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and makes the JSON that the parts of libblixard-ops exchange. */
#ifndef BLX_OPS_BASE_JSON_H
#define BLX_OPS_BASE_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* Returns a field of an object; "" if the object has no such string. */
static inline const char *blx__field_string(const json_t *object, const char *key)
{
	const char *string = json_string_value(json_object_get(object, key));

	return string != NULL ? string : "";
}

static inline bool blx__field_is(const json_t *object, const char *key, const char *string)
{
	return strcmp(blx__field_string(object, key), string) == 0;
}

/* Returns a field of an object; 0 if the object has no such number. */
static inline double blx__field_number(const json_t *object, const char *key)
{
	return json_number_value(json_object_get(object, key));
}

/* Returns a time of a record or a status, since the epoch; 0 if the object has no such time. */
int64_t blx__field_time_us(const json_t *object, const char *key);

/* Makes a JSON string. If the bytes are not UTF-8, those above 127 become %XX, as in a path.
 * NULL: out of memory. */
json_t *blx__json_escaped(const char *bytes);

/* Sets a field whose name need not be UTF-8, and takes the value. Returns -1 if out of memory. */
int blx__field_set(json_t *object, const char *name, json_t *value);

#endif
