/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A JSON object of strings, packed into a char array: each name and each value ends with a NUL, and
 * an empty name ends the whole. The names ascend and the rest of the array is zero, so equal
 * objects have equal bytes. Pure.
 */
#ifndef BLX_RECORD_DICT_H
#define BLX_RECORD_DICT_H

#include "store/record/table/fields.h"

#include <string.h>

struct blx__dict_rule {
	struct blx__text_rule name; /* must refuse an empty name */
	struct blx__text_rule value;
};

/* BLX_EINVAL: the message begins with what, and names the field. */
int blx__dict_check(
	const char *what, const struct blx__field *field, const json_t *json, blx_error *error);

/* json has passed blx__dict_check(), and to is zeroed. */
void blx__dict_pack(const json_t *json, char *to);

/* NULL: out of memory. */
json_t *blx__dict_unpack(const char *dict);

static inline const char *blx__dict_value(const char *name)
{
	return name + strlen(name) + 1;
}

#define BLX__DICT_FOREACH(name, dict)                                                              \
	for (const char *(name) = (dict); *(name) != '\0';                                         \
		(name) = blx__dict_value(blx__dict_value(name)))

/* Returns the bytes that the entries take. */
size_t blx__dict_len(const char *dict);

#endif
