/* SPDX-License-Identifier: Apache-2.0 */
/* Checks who could change a file that this process obeys. */
#ifndef BLX_SYS_TRUST_H
#define BLX_SYS_TRUST_H

#include "core/base/error.h"

#include <stdbool.h>

/* Checks that only root and the user of this process can change what is at path. The check
 * covers the owner and the write permissions of the file and of each directory and link on
 * the way to it. Others may write to a sticky directory, such as /tmp, because they can
 * replace nothing in it. BLX_EPERM: the error says what fails the check. BLX_ENOENT and the
 * like. */
int blx__path_trust(const char *path, blx_error *error);

/* Returns whether uid stands for all users for whom this user namespace has no number.
 * overflow: the kernel's uid for those users. map: the namespace's map, as in
 * /proc/self/uid_map. */
bool blx__uid_is_shared(unsigned uid, const char *overflow, const char *map);

/* The same for the namespace of this process. */
bool blx__uid_is_shared_here(unsigned uid);

/* BLX_EPERM: this process runs as such a shared uid. */
int blx__uid_check(blx_error *error);

#endif
