/* SPDX-License-Identifier: Apache-2.0 */
/* The result of a transaction, read from the reply to it. */
#ifndef BLX_API_TXN_RESULT_H
#define BLX_API_TXN_RESULT_H

#include "store/request/protocol.h"

#include <blixard/txn.h>
#include <stdbool.h>

/* Interprets the reply. has_else: the transaction has an else-branch. Returns 0 and sets
 * *ret_result, or returns the code stored in error. ret_result may be NULL. */
int blx__txn_result_get(const struct blx__response *response, bool has_else,
	blx_txn_result **ret_result, blx_error *error);

#endif
