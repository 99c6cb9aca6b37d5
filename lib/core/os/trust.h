/* SPDX-License-Identifier: Apache-2.0 */
/* Checks who could change a file that this process obeys. */
#ifndef BLX_SYS_TRUST_H
#define BLX_SYS_TRUST_H

#include "core/base/error.h"

#include <stdbool.h>
#include <sys/types.h>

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

/* Returns whether this user namespace has numbers for all users, without a look into /proc. */
bool blx__uids_are_all_mapped(void);

/* Returns the mode for a unix socket that admits clients by their uid. The group may connect,
 * unless the uid of this process also stands for other users. */
mode_t blx__socket_mode(void);

/* Returns whether the uid of a client of this socket identifies its user. A uid that stands for
 * several users does so only if the socket's mode keeps out all but this process's user. */
bool blx__uid_is_proof(unsigned uid, const char *socket_path);

#endif
