/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/bench/times.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#define LIMIT_US   10000
#define BLOCK      4096
#define BLOCKS     256
#define WRITES_MAX 10000

/* Returns a file without a name, so that nothing is left of it, or -1. Its blocks are allocated,
 * like those of the log, and by one write, because the disk may be very slow. */
static int open_file(const char *dir, const char *block)
{
	struct iovec blocks[BLOCKS];
	char path[PATH_MAX];
	ssize_t written;
	int fd;

	if (snprintf(path, sizeof path, "%s/.check-XXXXXX", dir) >= (int)sizeof path) {
		errno = ENAMETOOLONG;
		return -1;
	}
	fd = mkostemp(path, O_DSYNC | O_CLOEXEC);
	if (fd < 0) {
		return -1;
	}
	(void)unlink(path);
	for (size_t i = 0; i < BLOCKS; i++) {
		blocks[i] = (struct iovec){(void *)(uintptr_t)block, BLOCK};
	}
	written = pwritev(fd, blocks, BLOCKS, 0);
	if (written != (ssize_t)BLOCKS * BLOCK) {
		int errnum = written < 0 ? errno : ENOSPC;

		(void)close(fd);
		errno = errnum;
		return -1;
	}
	return fd;
}

/* Returns the number of writes that were timed, or -1. */
static int write_blocks(int fd, const char *block, uint32_t duration_ms, uint32_t *times_us)
{
	uint64_t end = blx__times_now_us() + (uint64_t)duration_ms * 1000;
	int count = 0;

	while (count < WRITES_MAX && (count == 0 || blx__times_now_us() < end)) {
		uint64_t began = blx__times_now_us();

		if (pwrite(fd, block, BLOCK, (off_t)(count % BLOCKS) * BLOCK) != BLOCK) {
			return -1;
		}
		times_us[count++] = (uint32_t)(blx__times_now_us() - began);
	}
	return count;
}

static bool is_in_memory(const char *dir)
{
	struct statfs system;

	return statfs(dir, &system) == 0 &&
	       ((uint32_t)system.f_type == TMPFS_MAGIC || (uint32_t)system.f_type == RAMFS_MAGIC);
}

static int measure(const char *dir, uint32_t duration_ms, uint32_t *times_us,
	blx_bench_result *ret_result, blx_error *error)
{
	static const char block[BLOCK];
	blx_bench_result result = {.size = sizeof result, .limit_us = LIMIT_US};
	int fd = open_file(dir, block);
	uint64_t began_us = blx__times_now_us();
	int count = fd < 0 ? -1 : write_blocks(fd, block, duration_ms, times_us);
	int errnum = errno;

	result.took_us = blx__times_now_us() - began_us;
	if (fd >= 0) {
		(void)close(fd);
	}
	if (count < 0) {
		return blx__error_set(
			error, BLX_EIO, "write a test file in %s: %s", dir, strerror(errnum));
	}
	result.done = (uint64_t)count;
	blx__times_sum_up(times_us, (size_t)count, &result);
	BLX__OUT(ret_result, &result);
	return 0;
}

int blx_bench_disk(
	const char *dir, uint32_t duration_ms, blx_bench_result *ret_result, blx_error *error)
{
	uint32_t *times_us;
	int rv;

	BLX__ENTER(error);
	if (dir == NULL || dir[0] == '\0' || ret_result == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "measure a disk: dir or ret_result is missing");
	}
	if (BLX__OUT_CHECK(ret_result, BLX_BENCH_RESULT_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (is_in_memory(dir)) {
		return blx__error_set(error, BLX_EINVAL,
			"%s is in memory, where a power cut loses all data; name a directory on a "
			"disk",
			dir);
	}
	times_us = calloc(WRITES_MAX, sizeof *times_us);
	rv = times_us != NULL ? measure(dir, duration_ms, times_us, ret_result, error)
			      : blx__error_set(error, BLX_ENOMEM, "measure a disk");
	free(times_us);
	return rv;
}
