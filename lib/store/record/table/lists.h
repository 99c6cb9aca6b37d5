/* SPDX-License-Identifier: Apache-2.0 */
/* Lists, labels and label selectors as people type them (blixard/parse.h). Pure. */
#ifndef BLX_RECORD_LISTS_H
#define BLX_RECORD_LISTS_H

#include "core/base/typed.h"

#include <jansson.h>

/* Each returns 0, BLX_EINVAL or BLX_ENOMEM. The caller owns *ret_value. */
int blx__list_parse(struct blx__span text, json_t **ret_value, blx_error *error);
int blx__selector_parse(struct blx__span text, json_t **ret_value, blx_error *error);
/* Parses "a=1, b=2" into an object. A comma that no "KEY=" follows belongs to the value. */
int blx__labels_parse(struct blx__span text, json_t **ret_value, blx_error *error);
/* Makes a JSON string. */
int blx__string_parse(struct blx__span text, json_t **ret_value, blx_error *error);

/* Ends a public parser: passes a failure rv on, or makes the text of value. Frees value. */
int blx__parsed_json(int rv, json_t *value, char **ret_json, blx_error *error);

#endif
