/* SPDX-License-Identifier: Apache-2.0 */
/* Reads records from the store into the structs of table/structs.h. */
#ifndef BLX_KIT_LOAD_H
#define BLX_KIT_LOAD_H

#include "store/record/table/value.h"

#include <blixard/store.h>

/* Reads a record, as blx_get() does. ret_revision may be NULL. Free the record's memory with
 * blx__record_clear(). After an error the record is zeroed. */
int blx__record_load(blx_client *client, int kind, const char *name, const blx_read_opts *opts,
	void *record, uint64_t *ret_revision, blx_error *error);

/* The same, with the ret_info of blx_get(). */
int blx__record_load_with_info(blx_client *client, int kind, const char *name,
	const blx_read_opts *opts, void *record, uint64_t *ret_revision, blx_read_info *ret_info,
	blx_error *error);

/* As the first, as a linearizable read. */
int blx__record_load_consistent(blx_client *client, int kind, const char *name, uint32_t timeout_ms,
	void *record, uint64_t *ret_revision, blx_error *error);

/* Returns 0 if there is such a record, BLX_ENOENT if there is none, or an error. A linearizable
 * read. A caller may ignore an error, because a cancel also ends its next wait. */
int blx__record_check(blx_client *client, int kind, const char *name, uint32_t timeout_ms);

#endif
