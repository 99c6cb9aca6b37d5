/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses puts of invalid records. Pure. */
#ifndef BLX_RECORD_CHECK_H
#define BLX_RECORD_CHECK_H

#include "store/kv/txn.h"

/* BLX_EINVAL: the error has the path and the field. BLX_ENOMEM. */
blx__put_check blx__record_put_check;

#endif
