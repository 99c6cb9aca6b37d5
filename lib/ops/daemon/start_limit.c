/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/start_limit.h"

#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

#define INTERVAL_MS INT64_C(2000)
#define FREE_STARTS 3

static bool path_of(const char *dir, char path[PATH_MAX])
{
	return dir != NULL && dir[0] == '/' &&
	       snprintf(path, PATH_MAX, "%s/member-starts", dir) < PATH_MAX;
}

/* The file has the time at which all starts so far would have happened, one in each interval. */
int blx__start_limit_take(const char *dir, int64_t now_ms)
{
	char path[PATH_MAX];
	int fd = path_of(dir, path) ? open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600)
				    : -1;
	int64_t due_ms = 0;
	int64_t wait_ms;

	if (fd < 0) {
		return 0;
	}
	if (read(fd, &due_ms, sizeof due_ms) != sizeof due_ms || due_ms < now_ms) {
		due_ms = now_ms;
	} else if (due_ms > now_ms + FREE_STARTS * INTERVAL_MS) {
		due_ms = now_ms + FREE_STARTS * INTERVAL_MS;
	}
	wait_ms = due_ms - now_ms - (FREE_STARTS - 1) * INTERVAL_MS;
	due_ms += INTERVAL_MS;
	if (pwrite(fd, &due_ms, sizeof due_ms, 0) != sizeof due_ms) {
		wait_ms = 0;
	}
	(void)close(fd);
	return wait_ms > 0 ? (int)wait_ms : 0;
}

void blx__start_limit_reset(const char *dir)
{
	char path[PATH_MAX];

	if (path_of(dir, path)) {
		(void)unlink(path);
	}
}
