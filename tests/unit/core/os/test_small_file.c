/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/small_file.h"

#include "core/base/mem.h"
#include "support/scratch.h"
#include "support/test.h"

#include <string.h>

static char dir[SCRATCH_SIZE];
static char *path;

static void begin(void)
{
	scratch_make(dir);
	path = blx__strjoin(dir, "/", "a");
	cr_assert_not_null(path);
}

static void end(void)
{
	blx__free(path);
	scratch_remove(dir);
}

static int read_it(char *ret_text, size_t size)
{
	return blx__small_file_read(&blx__files_posix, path, BLX__OPEN_READ, ret_text, size, NULL);
}

Test(small_file, is_read_as_it_was_made_up_to_the_size, .init = begin, .fini = end)
{
	char text[16];

	cr_assert_eq(read_it(text, sizeof text), BLX_ENOENT);
	cr_assert_eq(blx__small_file_make(&blx__files_posix, path, "words", NULL), 0);

	cr_assert_eq(read_it(text, sizeof text), 0);
	cr_assert_str_eq(text, "words");
	cr_assert_eq(read_it(text, 4), 0);
	cr_assert_str_eq(text, "wor");
}

Test(small_file, one_that_exists_stays_as_it_is, .init = begin, .fini = end)
{
	char text[16];

	cr_assert_eq(blx__small_file_make(&blx__files_posix, path, "first", NULL), 0);

	cr_assert_eq(blx__small_file_make(&blx__files_posix, path, "second", NULL), BLX_EEXIST);

	cr_assert_eq(read_it(text, sizeof text), 0);
	cr_assert_str_eq(text, "first");
}

static int sync_fails(struct blx__file *file, blx_error *error)
{
	(void)file;
	return blx__error_set(error, BLX_EIO, "sync: a test");
}

Test(small_file, one_that_is_not_durable_is_removed, .init = begin, .fini = end)
{
	struct blx__files_ops ops = *blx__files_posix.ops;
	struct blx__files files = blx__files_posix;
	blx_error error = BLX_ERROR_INIT;
	char text[16];

	ops.sync = sync_fails;
	files.ops = &ops;

	cr_assert_eq(blx__small_file_make(&files, path, "words", &error), BLX_EIO);

	cr_assert_str_eq(error.message, "sync: a test");
	cr_assert_eq(read_it(text, sizeof text), BLX_ENOENT);
}
