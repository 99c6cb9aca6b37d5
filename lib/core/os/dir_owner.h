/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the files of a data directory with one user. A member cannot read the files that another
 * user has made there, as root can. */
#ifndef BLX_SYS_DIR_OWNER_H
#define BLX_SYS_DIR_OWNER_H

#include "core/base/error.h"
#include "core/os/files.h"

/* Returns BLX_EPERM if the member in the directory is another user's. The member's user is the
 * owner of member.json, and not of the directory. Root may run any member (os/data_dir.h), but not
 * change one offline. Blocks. */
int blx__dir_owner_check(const struct blx__files *files, const char *dir, blx_error *error);

#endif
