/* SPDX-License-Identifier: Apache-2.0 */
/* Lines of a transaction for the key /dir/name. Pure. */
#ifndef BLX_KV_TXN_CHILD_H
#define BLX_KV_TXN_CHILD_H

#include "store/kv/path.h"
#include "store/kv/txn.h"

/* Adds an unconditional delete. Errors as for blx__key_child() and blx__txn_add(). */
static inline int blx__txn_delete_child(struct blx__txn *txn, const char *dir, const char *name)
{
	struct blx__key key;
	int rv = blx__key_child("delete", dir, name, &key, NULL);

	return rv != 0 ? rv
		       : blx__txn_add(txn, &(struct blx__txn_line){.kind = BLX__TXN_DELETE,
						   .key = key.bytes,
						   .key_len = key.len});
}

#endif
