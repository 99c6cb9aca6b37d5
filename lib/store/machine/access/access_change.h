/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes writes that change who may do what: clients, pairs and access rules. Pure. */
#ifndef BLX_MACHINE_ACCESS_CHANGE_H
#define BLX_MACHINE_ACCESS_CHANGE_H

#include <stdbool.h>
#include <stddef.h>

/* Returns whether a branch of a transaction in the log entry writes such a key. False for malformed
 * bytes, and for the format of the first release, which had no access rules. */
bool blx__entry_changes_access(const void *data, size_t len);

#endif
