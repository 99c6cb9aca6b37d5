/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The conditions under which a value lives (like Khepri's keep_while). Conditions are
 * guards. They are checked again, in the same transaction, whenever something that they
 * refer to changes. If they no longer hold, the value is removed. They are encoded like the
 * guards of a transaction: a count, then each guard. Pure.
 */
#ifndef BLX_STORE_KEEP_H
#define BLX_STORE_KEEP_H

#include "core/base/error.h"
#include "store/kv/meter.h"
#include "store/kv/txn.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Encodes the guards of a transaction under construction. Check blx__buf_ok() afterwards. */
void blx__keep_encode(const struct blx__txn *guards, struct blx__buf *buf);

/* Adds the put as a value that lives while the key exists. Returns the codes of blx__txn_add(). */
int blx__keep_add_put(
	struct blx__txn *txn, const struct blx__txn_line *put, const uint8_t *key, size_t key_len);

/* Checks the conditions against the limits of <blixard/txn.h>. deep: also checks the JSON in
 * them. Returns the codes of blx__txn_check(). The functions below require conditions that
 * passed this check. */
int blx__keep_check(const void *keep, size_t len, bool deep, blx_error *error);

/* Returns whether there are no conditions. */
bool blx__keep_is_none(const void *keep, size_t len);

/* Sets *ret_holds to whether the conditions hold in the tree. If not, *ret_cause is the key
 * of the guard that decided it, borrowed from keep. Conditions that exceed the meter's bound
 * do not hold. Returns 0 or BLX_ENOMEM. */
int blx__keep_holds(const struct blx__tree *tree, const void *keep, size_t len,
	struct blx__meter *meter, bool *ret_holds, const uint8_t **ret_cause,
	size_t *ret_cause_len);

/* Calls cb for each key that the conditions refer to. children: they refer to the children
 * of the key, too. If cb returns non-zero, the function stops and returns that value. */
int blx__keep_each(const void *keep, size_t len,
	int (*cb)(const uint8_t *key, size_t key_len, bool children, void *data), void *data);

#endif
