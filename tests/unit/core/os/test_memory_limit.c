/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/memory_limit.h"
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

static char dir[SCRATCH_SIZE];

static void begin(void)
{
	scratch_make(dir);
}

static void end(void)
{
	scratch_remove(dir);
}

static void put(const char *parent, const char *name, const char *text)
{
	char path[SCRATCH_SIZE + 64];

	(void)snprintf(path, sizeof path, "%s%s", dir, parent);
	cr_assert_eq(blx__dir_make(path, NULL), 0);
	(void)snprintf(path, sizeof path, "%s%s/%s", dir, parent, name);
	cr_assert_eq(blx__file_replace(path, text, strlen(text), NULL), 0);
}

static uint64_t limit_in(const char *cgroups)
{
	char path[SCRATCH_SIZE + 16];

	put("", "cgroup", cgroups);
	(void)snprintf(path, sizeof path, "%s/cgroup", dir);
	return blx__memory_limit_of_cgroups(path, dir);
}

Test(memory_limit, the_least_of_a_cgroup_and_its_ancestors_counts, .init = begin, .fini = end)
{
	put("/a", "memory.max", "5000\n");
	put("/a/b", "memory.max", "max\n");
	put("/a/b/c", "memory.max", "7000\n");
	put("/a/d", "memory.max", "3000\n");
	cr_assert_eq(limit_in("0::/a/b/c\n"), 5000);
	cr_assert_eq(limit_in("0::/a/d\n"), 3000);
	cr_assert_eq(limit_in("0::/other\n"), UINT64_MAX);
	cr_assert_eq(limit_in(""), UINT64_MAX);

	put("", "memory.max", "2000\n"); /* as in a container */
	cr_assert_eq(limit_in("0::/\n"), 2000);
}

Test(memory_limit, cgroups_of_version_1_count, .init = begin, .fini = end)
{
	put("/memory/a", "memory.limit_in_bytes", "4000\n");
	put("/memory/b", "memory.limit_in_bytes", "1000\n");
	cr_assert_eq(limit_in("5:cpu:/b\n4:memory:/a\n0::/b\n"), 4000);
}

Test(memory_limit, the_memory_of_the_host_and_a_resource_limit_count)
{
	struct rlimit before;

	cr_assert_leq(blx__memory_limit(),
		(uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE));
	cr_assert_eq(getrlimit(RLIMIT_RSS, &before), 0);
	cr_assert_eq(setrlimit(RLIMIT_RSS, &(struct rlimit){123456, before.rlim_max}), 0);
	cr_assert_eq(blx__memory_limit(), 123456);
	cr_assert_eq(setrlimit(RLIMIT_RSS, &before), 0);
}
