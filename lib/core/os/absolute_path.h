/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Paths that the library keeps must survive a chdir() of the host. Both functions return a copy
 * that the caller frees, or NULL without memory. The copy is unchanged if the path is absolute or
 * empty, or if this process cannot reach its working directory by name.
 */
#ifndef BLX_SYS_ABSOLUTE_PATH_H
#define BLX_SYS_ABSOLUTE_PATH_H

char *blx__absolute_path(const char *path);

/* Also keeps the path if the absolute one is too long for a unix socket. */
char *blx__absolute_socket_path(const char *path);

#endif
