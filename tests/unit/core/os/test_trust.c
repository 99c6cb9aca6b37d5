/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/text_file.h"
#include "core/os/trust.h"
#include "support/scratch.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[SCRATCH_SIZE];
static char sub[SCRATCH_SIZE + 64];
static char file[SCRATCH_SIZE + 64];
static char link_to[SCRATCH_SIZE + 64];
static blx_error error;

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(sub, sizeof sub, "%s/sub", dir);
	(void)snprintf(file, sizeof file, "%s/sub/file", dir);
	(void)snprintf(link_to, sizeof link_to, "%s/link", dir);
	cr_assert_eq(mkdir(sub, 0755), 0);
	cr_assert_eq(blx__file_replace(file, "x", 1, NULL), 0);
}

static void end(void)
{
	scratch_remove(dir);
}

static int trust(const char *path)
{
	blx_error_init(&error);
	return blx__path_trust(path, &error);
}

Test(trust, what_only_its_owner_can_write_is_trusted, .init = begin, .fini = end)
{
	cr_assert_eq(trust(file), 0, "%s", error.message);
	cr_assert_eq(trust(sub), 0);
	cr_assert_eq(trust("/"), 0);
	cr_assert_eq(chdir(sub), 0);
	cr_assert_eq(trust("file"), 0, "%s", error.message);
	cr_assert_eq(trust("../sub//file"), 0, "%s", error.message);
	cr_assert_eq(trust("nothing"), BLX_ENOENT);
}

Test(trust, what_others_can_write_is_not, .init = begin, .fini = end)
{
	cr_assert_eq(chmod(file, 0664), 0);
	cr_assert_eq(trust(file), BLX_EPERM);
	cr_assert_not_null(strstr(error.message, "mode 0664"), "%s", error.message);
	cr_assert_eq(chmod(file, 0646), 0);
	cr_assert_eq(trust(file), BLX_EPERM);
	cr_assert_eq(chmod(file, 01646), 0);
	cr_assert_eq(trust(file), BLX_EPERM, "no directory");
}

Test(trust, nor_is_what_is_reached_through_a_directory_of_theirs, .init = begin, .fini = end)
{
	cr_assert_eq(chmod(sub, 0777), 0);
	cr_assert_eq(trust(file), BLX_EPERM);
	cr_assert_not_null(strstr(error.message, "/sub can be written"), "%s", error.message);
	cr_assert_eq(chmod(sub, 0775), 0);
	cr_assert_eq(trust(file), BLX_EPERM);
	cr_assert_eq(chmod(sub, 01777), 0);
	cr_assert_eq(trust(file), 0, "a sticky one: %s", error.message);
}

Test(trust, a_link_is_followed_to_its_end, .init = begin, .fini = end)
{
	char second[SCRATCH_SIZE + 64];
	char open_dir[SCRATCH_SIZE + 64];

	(void)snprintf(open_dir, sizeof open_dir, "%s/open", dir);
	(void)snprintf(second, sizeof second, "%s/open/second", dir);
	cr_assert_eq(mkdir(open_dir, 0755), 0);
	cr_assert_eq(symlink("../sub/file", second), 0);
	cr_assert_eq(symlink(second, link_to), 0);
	cr_assert_eq(trust(link_to), 0, "%s", error.message);
	cr_assert_eq(chmod(open_dir, 0777), 0);
	cr_assert_eq(trust(link_to), BLX_EPERM, "the second link is theirs to replace");
	cr_assert_eq(chmod(open_dir, 0755), 0);
	cr_assert_eq(chmod(sub, 0777), 0);
	cr_assert_eq(trust(link_to), BLX_EPERM);
	cr_assert_eq(unlink(second), 0);
	cr_assert_eq(symlink(link_to, second), 0);
	cr_assert_neq(trust(link_to), 0, "a circle");
}

Test(trust, what_is_of_another_user_is_not, .init = begin, .fini = end)
{
	if (geteuid() != 0) {
		cr_skip_test("needs root");
	}
	cr_assert_eq(lchown(file, 65534, (gid_t)-1), 0);
	cr_assert_eq(trust(file), BLX_EPERM);
	cr_assert_not_null(strstr(error.message, "user 65534"), "%s", error.message);
	cr_assert_eq(lchown(file, 0, (gid_t)-1), 0);
	cr_assert_eq(symlink("sub/file", link_to), 0);
	cr_assert_eq(trust(link_to), 0, "%s", error.message);
	cr_assert_eq(lchown(link_to, 65534, (gid_t)-1), 0);
	cr_assert_eq(trust(link_to), BLX_EPERM);
	cr_assert_eq(lchown(link_to, 0, (gid_t)-1), 0);
	cr_assert_eq(lchown(sub, 65534, (gid_t)-1), 0);
	cr_assert_eq(trust(link_to), BLX_EPERM);
}

/* Of the first namespace nobody is without a number. */
Test(trust, a_user_who_is_everybody_without_a_number_is_told)
{
	static const char whole[] = "         0          0 4294967295\n";

	cr_assert(blx__uid_is_shared(65534, "65534\n", "0 1000 1\n"));
	cr_assert(blx__uid_is_shared(65534, "65534\n", "0 100000 65536\n"));
	cr_assert(blx__uid_is_shared(65534, "65534\n", ""));
	cr_assert_not(blx__uid_is_shared(65534, "65534\n", whole));
	cr_assert_not(blx__uid_is_shared(1000, "65534\n", "0 1000 1\n"));
	cr_assert(blx__uid_is_shared(7, "7\n", "0 1000 1\n"));
}
