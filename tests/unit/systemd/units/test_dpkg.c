/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/dpkg.h"

#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char dir[SCRATCH_SIZE];
static struct blx__dpkg dpkg;

static const char *path_of(const char *name)
{
	static char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	return path;
}

static void put(const char *name, const char *text)
{
	cr_assert_eq(blx__file_replace(path_of(name), text, strlen(text), NULL), 0);
}

/* A lock of an open file conflicts with dpkg's kind, also within one process. */
static int lock(void)
{
	struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	int fd = open(path_of("lock-frontend"), O_RDWR | O_CREAT | O_CLOEXEC, 0640);

	cr_assert(fd >= 0 && fcntl(fd, F_OFD_SETLK, &whole) == 0);
	return fd;
}

static void begin(void)
{
	scratch_make(dir);
	cr_assert_eq(blx__dir_make(path_of("updates"), NULL), 0);
}

static void end(void)
{
	(void)scratch_remove(dir);
}

TestSuite(dpkg, .init = begin, .fini = end);

Test(dpkg, it_works_from_its_first_run_until_all_packages_are_configured)
{
	int fd;

	cr_assert_not(blx__dpkg_is_working(&dpkg, dir));
	put("status", "Package: a\nStatus: install ok installed\nDescription: it is unpacked\n");
	fd = lock();
	cr_assert_not(blx__dpkg_is_working(&dpkg, dir), "apt only downloads");
	put("updates/tmp.i", "");
	cr_assert(blx__dpkg_is_working(&dpkg, dir));
	put("status", "Package: a\nStatus: install ok unpacked\n");
	cr_assert_eq(unlink(path_of("updates/tmp.i")), 0);
	cr_assert(blx__dpkg_is_working(&dpkg, dir), "apt is between two runs of dpkg");
	put("status", "Package: a\nStatus: install ok installed\n");
	cr_assert_not(blx__dpkg_is_working(&dpkg, dir), "a hook of apt asks a question");
	(void)close(fd);
}

Test(dpkg, it_does_not_work_after_a_crash)
{
	put("status", "Package: a\nStatus: install reinstreq half-installed\n");
	put("updates/tmp.i", "");
	(void)close(lock());
	cr_assert_not(blx__dpkg_is_working(&dpkg, dir));
}
