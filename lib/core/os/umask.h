/* SPDX-License-Identifier: Apache-2.0 */
/* The umask is the host's, and may take rights even from the owner, as 0177 does. These functions
 * give them back to what was just made. The first use reports a failure. Any thread. */
#ifndef BLX_SYS_UMASK_H
#define BLX_SYS_UMASK_H

/* Leaves a file alone that is not empty. */
void blx__umask_undo_file(int fd);
void blx__umask_undo_dir(int dir_fd, const char *path);

#endif
