/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the value of one field, which need not be in the struct of its record. Pure. */
#ifndef BLX_RECORD_ENCODE_H
#define BLX_RECORD_ENCODE_H

#include "store/record/table/fields.h"

/* Returns whether the field has its default in the struct at base. */
bool blx__field_has_default(const struct blx__field *field, const void *base);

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
