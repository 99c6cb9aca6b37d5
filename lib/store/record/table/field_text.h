/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the value of a field as people type it, by the row of that field. Pure. */
#ifndef BLX_RECORD_FIELD_TEXT_H
#define BLX_RECORD_FIELD_TEXT_H

#include "store/record/table/fields.h"

/* Returns the JSON that a record has for the string, within the bounds of a number. The message
 * begins with the string. ret_warning is as in blixard/parse.h. BLX_EINVAL, BLX_ENOMEM. */
int blx__field_parse(const struct blx__field *field, const char *text, json_t **ret_value,
	char *ret_warning, blx_error *error);

/* Likewise for the value in a definition, which a program may give as the record has it, or as a
 * typed string. Only a string is checked. The message begins with the name of the field. */
int blx__field_take(
	const struct blx__field *field, json_t *given, json_t **ret_value, blx_error *error);

/* Says that a definition has no such field, and suggests the nearest one or lists them all. Returns
 * BLX_EINVAL. */
int blx__field_refuse_unknown(const struct blx__record *record, const char *name, blx_error *error);

#endif
