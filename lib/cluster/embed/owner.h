/* SPDX-License-Identifier: Apache-2.0 */
/* Guards the calls that write to the data directory of a stopped member. */
#ifndef BLX_EMBED_OWNER_H
#define BLX_EMBED_OWNER_H

#include "core/base/error.h"

/* Returns BLX_EPERM if the directory belongs to another user: the member could not read the files
 * that this process makes, for example as root. operation begins the message. */
int blx__owner_check(const char *operation, const char *dir, blx_error *error);

#endif
