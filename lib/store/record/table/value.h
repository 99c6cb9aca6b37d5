/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between the values of the store and the structs of table/structs.h. Pure. */
#ifndef BLX_RECORD_VALUE_H
#define BLX_RECORD_VALUE_H

#include "core/base/error.h"
#include "store/kv/path.h"
#include "store/record/table/structs.h"

/* Returns the path of a record. BLX_EINVAL: invalid name. */
int blx__record_path(
	int kind, const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error);

/* Decodes a value of the store. A placement may also be just the name of a node. After an
 * error the record is zeroed. */
int blx__record_parse(int kind, const void *value, size_t len, void *record, blx_error *error);

/* Writes a record as JSON, without fields that have their default. Free *ret_text with
 * blx__free(). BLX_EINVAL: a field has an invalid value. */
int blx__record_dump(int kind, const void *record, char **ret_text, blx_error *error);

/* Frees the memory that a record owns, and zeroes it. */
void blx__record_clear(int kind, void *record);

/* Returns the name of an enum field's value. */
const char *blx__record_name(int kind, const char *field, int value);

#endif
