/* SPDX-License-Identifier: Apache-2.0 */
/* Compares two records of a kind field by field, as blx__record_decode() made them. It takes no
 * memory, so all members come to the same result. Pure. */
#ifndef BLX_RECORD_SAME_H
#define BLX_RECORD_SAME_H

#include "store/record/table/fields.h"

#include <stdbool.h>

/* Returns whether both have the same value in one field. */
bool blx__field_same(const struct blx__field *field, const void *a, const void *b);

/* Returns whether both have the same fields, apart from those in the list except, which ends with
 * NULL. Fields that this version does not know count as one. */
bool blx__record_same(
	const struct blx__record *record, const void *a, const void *b, const char *const *except);

/* Returns whether both have the same value in these fields only. */
bool blx__record_same_in(
	const struct blx__record *record, const void *a, const void *b, const char *const *fields);

/* Copies one field to another record of the kind. */
void blx__field_copy(const struct blx__field *field, void *to, const void *from);

#endif
