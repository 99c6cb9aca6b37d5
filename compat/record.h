/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between the old structs and today's records. */
#ifndef BLX_COMPAT_RECORD_H
#define BLX_COMPAT_RECORD_H

#include "base.h"

/* Makes a record, for blx_record_free(), from the struct of that kind. BLX_EINVAL, BLX_ENOMEM. */
int blx__compat_to_record(int kind, const void *from, blx_record **ret_record, blx_error *error);

/* Fills the struct of the record's kind, for blx_record_clear(). After a failure it is zero.
 * BLX_EVERSION: the record does not fit. BLX_ENOMEM. */
int blx__compat_from_record(const blx_record *record, void *to, blx_error *error);

#endif
