/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out how much memory this process may use. Any thread; reads a few files of the kernel. */
#ifndef BLX_SYS_MEMORY_LIMIT_H
#define BLX_SYS_MEMORY_LIMIT_H

#include <stdint.h>

/* Returns the least of the host's memory, the limits of the process's cgroups, and its resource
 * limits for memory, in bytes. UINT64_MAX: none is known. */
uint64_t blx__memory_limit(void);

/* Returns the least limit of the cgroups that the file names, and of their ancestors. The file has
 * the format of /proc/self/cgroup, and mount is where the cgroups are. UINT64_MAX: none. */
uint64_t blx__memory_limit_of_cgroups(const char *file, const char *mount);

#endif
