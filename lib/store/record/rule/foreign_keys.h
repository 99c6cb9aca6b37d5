/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A user's own key in a service's record may have the name of a field that a later release has
 * added for hosts (table/added.h). A host may neither remove such a key, nor write its field beside
 * it. So the leader renames it to NAME@former, from BLX__FORMAT_WRITERS on. Pure.
 */
#ifndef BLX_RECORD_FOREIGN_KEYS_H
#define BLX_RECORD_FOREIGN_KEYS_H

#include "store/record/table/structs.h"

#include <stdbool.h>

/* Returns whether the record has such a key. Without memory, it may have. */
bool blx__foreign_keys_block_host(const struct blx__service *service);

/* Returns the record's "extra" with those keys renamed; free it with blx__free(). NULL: out of
 * memory. */
char *blx__foreign_keys_rename(const struct blx__service *service);

#endif
