/* SPDX-License-Identifier: Apache-2.0 */
/* statx(2), also with musl, which has none before 1.2.5 and no attributes in that version. */
#ifndef BLX_HELPER_STATX_H
#define BLX_HELPER_STATX_H

#include <fcntl.h>
#include <sys/stat.h>

#ifndef STATX_BASIC_STATS
#include <linux/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static inline int statx(int dir, const char *path, int flags, unsigned mask, struct statx *ret)
{
	return (int)syscall(SYS_statx, dir, path, flags, mask, ret);
}
#endif

#ifndef STATX_ATTR_MOUNT_ROOT
#define STATX_ATTR_MOUNT_ROOT 0x2000
#endif

#endif
