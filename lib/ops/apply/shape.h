/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields that an entry of a section may have. A shape has a row for each, as in
 * blx_definition_fields(), in the order of a dump. The row of an entry's own field also has "kind",
 * for blx_parse_field().
 */
#ifndef BLX_APPLY_SHAPE_H
#define BLX_APPLY_SHAPE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* kind is that of a service or a VM. NULL: out of memory. */
json_t *blx__shape_create(int kind, bool is_job);

static inline int64_t blx__row_integer(const json_t *row, const char *key)
{
	return json_integer_value(json_object_get(row, key));
}

/* Returns whether the record of a service or a VM has the field, and not that of its deployment or
 * its job. */
bool blx__row_is_of_record(const json_t *row);

#endif
