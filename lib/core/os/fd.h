/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the library's descriptors above 2. A host may close its standard descriptors and still
 * print. A file or socket with such a number would receive the output, and the host's next dup2()
 * would replace it.
 *
 * Moving a new descriptor is not enough, because another thread can print before the move. While a
 * descriptor is created, placeholders therefore occupy the free numbers below 3. Reading or writing
 * a placeholder fails with EBADF, as for a closed descriptor. Any thread; all keep errno.
 */
#ifndef BLX_SYS_FD_H
#define BLX_SYS_FD_H

#include <dirent.h>
#include <stdbool.h>
#include <sys/types.h>

/* Occupies the free numbers below 3. Pass the result to blx__stdio_release(). */
bool blx__stdio_reserve(void);
void blx__stdio_release(const bool *reserved);

/* For a child of clone() that runs no code of the host. Reservations do nothing from now on,
 * because a thread of the parent may have held their lock. */
void blx__stdio_disable(void);

/* Reserves until the end of the scope. For descriptors that other libraries create. */
#define BLX__RESERVE_STDIO                                                                         \
	__attribute__((cleanup(blx__stdio_release), unused)) const bool stdio_reserved =           \
		blx__stdio_reserve()

/* Returns fd, or its replacement above 2, or -1 with errno. Takes fd; -1 is passed on. Call it for
 * each new descriptor, because the host may close a standard descriptor after the reservation. */
int blx__fd_raise(int fd);

/* Like open(), openat() and socket(), with a result above 2. */
int blx__fd_open(const char *path, int flags, mode_t mode);
int blx__fd_openat(int dir_fd, const char *path, int flags, mode_t mode);
int blx__fd_socket(int family, int type);

/* Likewise a stream socket that does not block, and that a forked child does not inherit. Close it
 * with blx__unshared_close() (base/unshared_fd.h). */
int blx__fd_unshared_socket(int family);
int blx__fd_unshared_accept(int listener_fd);

/* Opens a directory for readdir(), with further flags such as O_NOFOLLOW. NULL: errno says why. */
DIR *blx__fd_opendir(int dir_fd, const char *path, int flags);

#endif
