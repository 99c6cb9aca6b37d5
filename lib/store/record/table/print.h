/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the value of a field as JSON without jansson, which takes ten times as long. Pure. */
#ifndef BLX_RECORD_PRINT_H
#define BLX_RECORD_PRINT_H

#include "store/record/table/fields.h"

/* Prints what jansson would print for the field of blx__record_write_whole(), with a NUL. Returns
 * false for what it leaves to jansson: times, maps, single objects that are present, strings that
 * need an escape, and values that do not fit into size bytes. from is NULL for an absent field. */
bool blx__field_print(
	const struct blx__field *field, const void *from, size_t count, char *to, size_t size);

#endif
