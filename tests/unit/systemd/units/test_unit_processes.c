/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_processes.h"

#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static char dir[SCRATCH_SIZE];
static char path[PATH_MAX];

static void put(void)
{
	cr_assert_eq(blx__file_replace(path, "code", 4, NULL), 0);
}

static void map(int protection)
{
	int fd;

	scratch_make(dir);
	(void)snprintf(path, sizeof path, "%s/a library.so", dir);
	put();
	fd = open(path, O_RDONLY | O_CLOEXEC);
	cr_assert(fd >= 0 && mmap(NULL, 4, protection, MAP_PRIVATE, fd, 0) != MAP_FAILED);
	(void)close(fd);
}

static const char *replaced(void)
{
	static char found[BLX__REPLACED_SIZE];

	blx__unit_find_replaced((uint32_t)getpid(), "", found);
	return found;
}

static void end(void)
{
	(void)scratch_remove(dir);
}

TestSuite(replaced_file, .fini = end);

Test(replaced_file, it_is_found_once_another_file_has_its_name)
{
	map(PROT_READ | PROT_EXEC);
	cr_assert_str_eq(replaced(), "");
	cr_assert_eq(unlink(path), 0);
	cr_assert_str_eq(replaced(), "", "a program may delete a library that it has unpacked");
	put();
	cr_assert_not_null(strstr(replaced(), "/a library.so"));
}

Test(replaced_file, data_does_not_count)
{
	map(PROT_READ);
	put();
	cr_assert_str_eq(replaced(), "");
}
