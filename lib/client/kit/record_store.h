/* SPDX-License-Identifier: Apache-2.0 */
/* The records of programs, for calls that write them in their own way. */
#ifndef BLX_KIT_RECORD_STORE_H
#define BLX_KIT_RECORD_STORE_H

#include <blixard/record.h>

/* Returns the record as the store has it, without fields that have their default. Free
 * *ret_text with blx__free(). */
int blx__record_to_stored(const blx_record *record, char **ret_text, blx_error *error);

#endif
