/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/files.h"

#include "support/scratch.h"
#include "support/test.h"
#include "system.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE 128
#define MIB       ((off_t)1 << 20)
#define LARGE     (20 * MIB)

static char dir[SCRATCH_SIZE];
static char path[PATH_SIZE];
static char other[PATH_SIZE];

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(path, sizeof path, "%s/file", dir);
	(void)snprintf(other, sizeof other, "%s/other", dir);
}

static void end(void)
{
	scratch_remove(dir);
}

static void make_sparse(const char *name, off_t size)
{
	cr_assert_eq(mknod(name, S_IFREG | 0600, 0), 0);
	cr_assert_eq(truncate(name, size), 0);
}

/* Removes the path, and returns how often the file was truncated. */
static unsigned remove_counting(void)
{
	unsigned before = system_count(SYSTEM_TRUNCATE);
	struct stat info;

	cr_assert_eq(blx__files_posix.ops->remove(&blx__files_posix, path, NULL), 0);
	cr_assert_neq(lstat(path, &info), 0);
	return system_count(SYSTEM_TRUNCATE) - before;
}

Test(unlink, a_large_file_is_freed_in_steps, .init = begin, .fini = end)
{
	make_sparse(path, LARGE);
	cr_assert_eq(remove_counting(), 9);
}

Test(unlink, a_huge_file_has_larger_steps, .init = begin, .fini = end)
{
	make_sparse(path, 1024 * MIB);
	cr_assert_eq(remove_counting(), 255);
}

Test(unlink, a_segment_of_the_log_is_freed_at_once, .init = begin, .fini = end)
{
	make_sparse(path, 8 * MIB);
	cr_assert_eq(remove_counting(), 0);
}

Test(unlink, a_reader_keeps_the_whole_file, .init = begin, .fini = end)
{
	int fd;

	make_sparse(path, LARGE);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	cr_assert(fd >= 0);
	cr_assert_eq(remove_counting(), 0);
	cr_assert_eq(lseek(fd, 0, SEEK_END), LARGE);
	(void)close(fd);
}

Test(unlink, another_name_keeps_the_whole_file, .init = begin, .fini = end)
{
	make_sparse(other, LARGE);
	cr_assert_eq(link(other, path), 0);
	cr_assert_eq(remove_counting(), 0);
	cr_assert_eq(symlink(other, path), 0);
	cr_assert_eq(remove_counting(), 0);
}

Test(unlink, a_failed_step_does_not_fail_the_removal, .init = begin, .fini = end)
{
	make_sparse(path, LARGE);
	system_fail(SYSTEM_TRUNCATE, 1, ENOSPC);
	cr_assert_eq(remove_counting(), 1);
}
