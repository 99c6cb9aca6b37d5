/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/transfer/put.h"

#include <string.h>

int blx__transfer_put(blx_txn *txn, const char *path, const void *value, size_t len)
{
	blx_txn *no_conditions = NULL;

	if (strncmp(path, "/:", 2) == 0) {
		(void)blx_txn_put(txn, path, value, len);
		return 0;
	}
	if (blx_txn_create(&no_conditions) != 0) {
		return BLX_ENOMEM;
	}
	(void)blx_txn_put_while(txn, path, value, len, no_conditions);
	blx_txn_free(no_conditions);
	return 0;
}
