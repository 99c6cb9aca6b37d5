/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[SCRATCH_SIZE];
static char path[SCRATCH_SIZE + 32];
static char tmp[SCRATCH_SIZE + 32]; /* through which path is replaced */

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(path, sizeof path, "%s/a/b/file", dir);
	(void)snprintf(tmp, sizeof tmp, "%s/a/b/.blixard.new.%08x", dir,
		(unsigned)blx__crc32c(0, "file", 4));
}

static void end(void)
{
	scratch_remove(dir);
}

static void make(const char *text, size_t len)
{
	char parent[SCRATCH_SIZE + 32];

	(void)snprintf(parent, sizeof parent, "%s/a/b", dir);
	cr_assert_eq(blx__dir_make(parent, NULL), 0);
	cr_assert_eq(blx__file_replace(path, text, len, NULL), 0);
}

Test(text_file, is_read_as_it_was_written, .init = begin, .fini = end)
{
	BLX__CLEANUP_FREE char *first = NULL;
	BLX__CLEANUP_FREE char *second = NULL;

	make("one\n", 4);
	first = blx__file_read(path, O_NOFOLLOW, 5);
	cr_assert_str_eq(first, "one\n");
	make("", 0);
	second = blx__file_read(path, 0, 5);
	cr_assert_str_eq(second, "");
}

Test(text_file, one_that_is_too_long_or_no_text_is_none, .init = begin, .fini = end)
{
	make("one\n", 4);
	cr_assert_null(blx__file_read(path, 0, 4));
	make("o\0e\n", 4);
	cr_assert_null(blx__file_read(path, 0, 100));
}

Test(text_file, one_that_is_not_there_is_none, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;

	cr_assert_null(blx__file_read(path, 0, 100));
	cr_assert_null(blx__file_read(dir, 0, 1 << 20)); /* a directory */
	cr_assert_eq(blx__file_replace(path, "x", 1, &error), BLX_ENOENT);
	cr_assert_not_null(strstr(error.message, path));
}

Test(text_file, a_link_is_followed_only_if_it_may_be, .init = begin, .fini = end)
{
	BLX__CLEANUP_FREE char *text = NULL;
	char link[SCRATCH_SIZE + 32];

	make("one\n", 4);
	(void)snprintf(link, sizeof link, "%s/link", dir);
	cr_assert_eq(symlink(path, link), 0);
	cr_assert_null(blx__file_read(link, O_NOFOLLOW, 100));
	text = blx__file_read(link, 0, 100);
	cr_assert_str_eq(text, "one\n");
}

/* Reading one that is written by nobody, or writing one that nobody reads, would never end. */
Test(text_file, a_fifo_makes_nobody_wait, .init = begin, .fini = end, .timeout = 10)
{
	BLX__CLEANUP_FREE char *text = NULL;

	make("one\n", 4);
	cr_assert_eq(unlink(path), 0);
	cr_assert_eq(mkfifo(path, 0666), 0);
	cr_assert_null(blx__file_read(path, 0, 100));
	cr_assert_eq(mkfifo(tmp, 0666), 0);
	cr_assert_eq(blx__file_replace(path, "two\n", 4, NULL), 0);
	text = blx__file_read(path, 0, 100);
	cr_assert_str_eq(text, "two\n");
}

Test(text_file, nothing_is_written_through_a_link, .init = begin, .fini = end)
{
	BLX__CLEANUP_FREE char *target = NULL;
	BLX__CLEANUP_FREE char *text = NULL;
	char victim[SCRATCH_SIZE + 32];

	make("one\n", 4);
	(void)snprintf(victim, sizeof victim, "%s/victim", dir);
	cr_assert_eq(blx__file_replace(victim, "mine\n", 5, NULL), 0);
	cr_assert_eq(unlink(path), 0);
	cr_assert_eq(symlink(victim, path), 0);
	cr_assert_eq(symlink(victim, tmp), 0);
	cr_assert_eq(blx__file_replace(path, "two\n", 4, NULL), 0);
	cr_assert_neq(access(tmp, F_OK), 0);
	target = blx__file_read(victim, 0, 100);
	text = blx__file_read(path, O_NOFOLLOW, 100);
	cr_assert_str_eq(target, "mine\n");
	cr_assert_str_eq(text, "two\n");
}

Test(text_file, a_name_in_a_directory_leads_nowhere_else, .init = begin, .fini = end)
{
	static const char *const names[] = {"", ".", "..", "../x", "x/y", "/x"};
	char victim[SCRATCH_SIZE + 32];
	char longest[256];
	int fd = open(dir, O_RDONLY | O_DIRECTORY);
	size_t i;

	cr_assert_geq(fd, 0);
	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		cr_assert_eq(blx__file_put_at(fd, names[i], "x", 1), -EINVAL);
		cr_assert_eq(blx__dir_open_at(fd, names[i], true), -EINVAL);
		cr_assert_not(blx__file_is_at(fd, names[i], "x", 1));
	}
	(void)snprintf(victim, sizeof victim, "%s/link", dir);
	cr_assert_eq(symlink("/", victim), 0);
	cr_assert_eq(blx__dir_open_at(fd, "link", true), -ENOTDIR);
	memset(longest, 'x', 255);
	longest[255] = '\0';
	cr_assert_eq(blx__file_put_at(fd, longest, "text", 4), 0);
	cr_assert(blx__file_is_at(fd, longest, "text", 4));
	cr_assert_not(blx__file_is_at(fd, longest, "text ", 5));
	cr_assert_not(blx__file_is_at(fd, longest, "tex", 3));
	cr_assert_eq(close(fd), 0);
}
