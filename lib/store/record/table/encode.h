/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the value of one field, which need not be in the struct of its record. Pure. */
#ifndef BLX_RECORD_ENCODE_H
#define BLX_RECORD_ENCODE_H

#include "store/record/table/fields.h"

bool blx__fields_have_defaults(const struct blx__record *record, const void *base);

/* Returns whether the field has its default in the struct at base. It is inline, because a list of
 * services asks this for some 100 fields of each. */
/* NOLINTNEXTLINE(misc-no-recursion): the tables of fields bound the depth */
static inline bool blx__field_has_default(const struct blx__field *field, const void *base)
{
	const void *value = (const char *)base + field->at;

	switch (field->type) {
	case BLX__FIELD_TEXT:
	case BLX__FIELD_DICT:
		return *(const char *)value == '\0';
	case BLX__FIELD_ENUM:
	case BLX__FIELD_BOOL:
		return *(const int *)value == 0;
	case BLX__FIELD_INTEGER:
	case BLX__FIELD_TIME:
		return *(const int64_t *)value == 0;
	case BLX__FIELD_OBJECT:
		return blx__fields_have_defaults(field->of, value);
	default:
		return *(const size_t *)(const void *)((const char *)base + field->count_at) == 0;
	}
}

/* Returns the number of items of a list in the struct at base; 0 for any other field. */
static inline size_t blx__field_count(const struct blx__field *field, const void *base)
{
	return field->count_at != 0
		       ? *(const size_t *)(const void *)((const char *)base + field->count_at)
		       : 0;
}

/* As blx__field_write(), for the value at from. */
json_t *blx__field_write_value(const struct blx__field *field, const void *from, size_t count);

#endif
