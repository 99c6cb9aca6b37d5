/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a member change a record that it has read, in a transaction that fails if the record
 * has changed since. Pure. */
#ifndef BLX_RECORD_REPLACE_H
#define BLX_RECORD_REPLACE_H

#include "store/kv/txn.h"
#include "store/record/table/fields.h"

/* Adds a put of the record at the key, guarded by the revision that was read (0: the key
 * must be absent). txn must be initialised; it copies its arguments. BLX_ENOMEM; BLX_EINVAL:
 * a field is invalid. */
int blx__record_replace(struct blx__txn *txn, const struct blx__record *of, const void *record,
	const uint8_t *key, size_t key_len, uint64_t revision);

#endif
