/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/memory_limit.h"

#include "core/os/text_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define TEXT_SIZE 4096

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Shortens cgroup, a path such as "/a/b", to that of each ancestor. A file without a number, such
 * as one with "max", sets no limit. */
static uint64_t limit_upwards(const char *mount, char *cgroup, const char *name)
{
	uint64_t limit = UINT64_MAX;
	char *slash;

	do {
		char path[TEXT_SIZE];
		char text[32] = "";
		char *end;
		uint64_t bytes;

		if (snprintf(path, sizeof path, "%s%s/%s", mount, cgroup, name) < TEXT_SIZE) {
			blx__kernel_file_read(path, text, sizeof text);
		}
		bytes = strtoull(text, &end, 10);
		limit = end != text ? least(limit, bytes) : limit;
		slash = strrchr(cgroup, '/');
		if (slash != NULL) {
			*slash = '\0';
		}
	} while (slash != NULL);
	return limit;
}

uint64_t blx__memory_limit_of_cgroups(const char *file, const char *mount)
{
	uint64_t limit = UINT64_MAX;
	char text[TEXT_SIZE];
	char *rest = text;
	char *line;

	blx__kernel_file_read(file, text, sizeof text);
	while ((line = strsep(&rest, "\n")) != NULL) {
		char *v1 = strstr(line, ":memory:/");
		char mount_v1[TEXT_SIZE / 8];

		if (strncmp(line, "0::/", 4) == 0) {
			limit = least(limit, limit_upwards(mount, line + 3, "memory.max"));
		} else if (v1 != NULL) {
			(void)snprintf(mount_v1, sizeof mount_v1, "%s/memory", mount);
			limit = least(limit,
				limit_upwards(mount_v1, strchr(v1, '/'), "memory.limit_in_bytes"));
		}
	}
	return limit;
}

uint64_t blx__memory_limit(void)
{
	/* Linux does not enforce RLIMIT_RSS, but it says what the operator has planned. */
	static const int resources[] = {RLIMIT_AS, RLIMIT_DATA, RLIMIT_RSS};
	uint64_t limit = blx__memory_limit_of_cgroups("/proc/self/cgroup", "/sys/fs/cgroup");
	long pages = sysconf(_SC_PHYS_PAGES);
	size_t i;

	if (pages > 0) {
		limit = least(limit, (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE));
	}
	for (i = 0; i < sizeof resources / sizeof resources[0]; i++) {
		struct rlimit own;

		if (getrlimit(resources[i], &own) == 0 && own.rlim_cur != RLIM_INFINITY) {
			limit = least(limit, own.rlim_cur);
		}
	}
	return limit;
}
