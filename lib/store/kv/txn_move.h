/* SPDX-License-Identifier: Apache-2.0 */
/* Copies a transaction under construction with other keys. Pure. */
#ifndef BLX_STORE_TXN_MOVE_H
#define BLX_STORE_TXN_MOVE_H

#include "store/kv/path.h"
#include "store/kv/txn.h"

/* Changes the key. Returns 0, or an error code that ends the copy. */
typedef int blx__key_move(void *data, struct blx__key *key);

/* Adds all lines of a transaction to an empty one, with the keys that move gives them. The keys in
 * conditions of puts are moved, too. Returns the code of move, or those of blx__txn_add(). */
int blx__txn_move(
	const struct blx__txn *from, blx__key_move *move, void *data, struct blx__txn *to);

#endif
