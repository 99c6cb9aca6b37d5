/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a table that an operator defines, and their defaults. Pure. */
#ifndef BLX_RECORD_DEFINED_H
#define BLX_RECORD_DEFINED_H

#include "store/record/table/fields.h"

/* Like blx__record_of(), and also for an enum blx_definition_kind. */
const struct blx__record *blx__defined_table(int kind);

/* Returns the defined field after previous, or the first for NULL; NULL: there is no further one.
 * This is the order of differences and of files: that of the table, but what runs comes first. A
 * table that is only a part of others, such as that of a check, has only defined fields. */
const struct blx__field *blx__defined_next(
	const struct blx__record *record, const struct blx__field *previous);

#define BLX__DEFINED_FOREACH(field, record)                                                        \
	for (const struct blx__field *(field) = blx__defined_next(record, NULL); (field) != NULL;  \
		(field) = blx__defined_next(record, field))

/* NULL: the definition has no such field. */
const struct blx__field *blx__defined_find(const struct blx__record *record, const char *name);

/* Compare and copy the defined fields of two decoded records. */
bool blx__defined_same(const struct blx__record *record, const void *a, const void *b);
void blx__defined_copy(const struct blx__record *record, void *to, const void *from);

/* Zeroes the struct, and gives its defined fields their defaults. */
void blx__defined_init(const struct blx__record *record, void *to);

/* Returns the value of a field that a definition lacks. NULL: out of memory. */
json_t *blx__field_default(const struct blx__field *field);
/* Returns an object with the default of each defined field. NULL: out of memory. */
json_t *blx__defined_defaults(const struct blx__record *record);

#endif
