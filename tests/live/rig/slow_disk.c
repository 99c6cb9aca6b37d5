/* SPDX-License-Identifier: Apache-2.0 */
/* For LD_PRELOAD: each sync and each synchronous write takes as many ms as the target of the
 * symbolic link $SLOW_DISK says, also while it waits. Without that link, nothing is delayed. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#undef _FILE_OFFSET_BITS /* or the header renames pwrite() */
#undef _TIME_BITS

#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define STEP_MS  10
#define EXPORTED __attribute__((visibility("default")))

static long delay_ms(void)
{
	const char *path = getenv("SLOW_DISK");
	char target[16] = "";

	return path != NULL && readlink(path, target, sizeof target - 1) > 0
		       ? strtol(target, NULL, 10)
		       : 0;
}

static void delay(void)
{
	for (long ms = 0; ms < delay_ms(); ms += STEP_MS) {
		(void)usleep(STEP_MS * 1000);
	}
}

static int sync_by(const char *name, int fd)
{
	int (*real)(int fd);

	*(void **)&real = dlsym(RTLD_NEXT, name);
	delay();
	return real(fd);
}

EXPORTED int fsync(int fd)
{
	return sync_by("fsync", fd);
}

EXPORTED int fdatasync(int fildes)
{
	return sync_by("fdatasync", fildes);
}

EXPORTED ssize_t pwrite64(int fd, const void *buf, size_t n, off64_t offset)
{
	ssize_t (*real)(int fd, const void *buf, size_t n, off64_t offset);

	*(void **)&real = dlsym(RTLD_NEXT, "pwrite64");
	if ((fcntl(fd, F_GETFL) & O_DSYNC) != 0) {
		delay();
	}
	return real(fd, buf, n, offset);
}
