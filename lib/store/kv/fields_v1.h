/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Guards on fields, as entries of format 1 have them (machine/machine_v1.c). The value is parsed
 * as a whole, and neither names nor arrays have a bound. Never change the result. Pure.
 */
#ifndef BLX_STORE_FIELDS_V1_H
#define BLX_STORE_FIELDS_V1_H

#include "store/kv/txn.h"

/* Sets whether the value of the item has the fields of the guard. BLX_ENOMEM. */
int blx__fields_hold_v1(
	const struct blx__txn_line *guard, const struct blx__item *item, bool *ret_holds);

#endif
