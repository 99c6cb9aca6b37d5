/* SPDX-License-Identifier: Apache-2.0 */
/* The fields in which two versions of a record differ. */
#ifndef BLX_CLI_CHANGES_H
#define BLX_CLI_CHANGES_H

#include <jansson.h>
#include <stdbool.h>

/* Returns {"FIELD": {"from": ..., "to": ...}, ...}, with null for a missing field. */
json_t *changes_of(const json_t *before, const json_t *after);

/* Continues a line: ": FIELD FROM -> TO, ...". A new record has no FROM. */
void changes_print(const json_t *changes, bool is_new);

#endif
