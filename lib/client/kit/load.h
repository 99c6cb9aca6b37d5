/* SPDX-License-Identifier: Apache-2.0 */
/* Reads records from the store into the structs of record/structs.h. */
#ifndef BLX_KIT_LOAD_H
#define BLX_KIT_LOAD_H

#include "core/base/error.h"
#include "store/kv/path.h"
#include "store/record/structs.h"

#include <blixard/store.h>

/* Returns the path of a record. BLX_EINVAL: invalid name. */
int blx__record_path(
	int kind, const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error);

/* Decodes a value of the store. A placement may also be just the name of a node. After an
 * error the record is zeroed. */
int blx__record_parse(int kind, const void *value, size_t len, void *record, blx_error *error);

/* Reads a record, as blx_get() does. ret_revision may be NULL. Free the record's memory with
 * blx__record_clear(). After an error the record is zeroed. */
int blx__record_load(blx_client *client, int kind, const char *name, const blx_read_opts *opts,
	void *record, uint64_t *ret_revision, blx_error *error);

/* The same, as a linearizable read. */
int blx__record_load_consistent(blx_client *client, int kind, const char *name, uint32_t timeout_ms,
	void *record, uint64_t *ret_revision, blx_error *error);

/* Returns 0 if there is such a record, BLX_ENOENT if there is none, or an error. A linearizable
 * read. */
int blx__record_check(blx_client *client, int kind, const char *name, uint32_t timeout_ms);

/* Writes a record as JSON, without fields that have their default. Free *ret_text with
 * blx__free(). BLX_EINVAL: a field has an invalid value. */
int blx__record_dump(int kind, const void *record, char **ret_text, blx_error *error);

/* Frees the memory that a record owns, and zeroes it. */
void blx__record_clear(int kind, void *record);

/* Returns the name of an enum field's value. */
const char *blx__record_name(int kind, const char *field, int value);

#endif
