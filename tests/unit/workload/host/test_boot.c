/* SPDX-License-Identifier: Apache-2.0 */
/* The id of a boot, with real directories. */
#include "workload/host/run/boot.h"

#include "core/os/boot_id.h"
#include "support/scratch.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

static struct scratch original;
static struct scratch copy;
static const char *hidden; /* the end of a path that cannot be opened; NULL: none */

static int open_unless_hidden(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	return hidden != NULL && strstr(path, hidden) != NULL
		       ? BLX_EIO
		       : blx__files_posix.ops->open(
				 &blx__files_posix, path, flags, ret_file, error);
}

static uint64_t random_u64(struct blx__env *env)
{
	static uint64_t count;

	return ++count;
}

static void submit(struct blx__env *env, enum blx__queue queue, struct blx__work *work)
{
	work->run(work);
	work->done(work);
}

static void post(struct blx__env *env, struct blx__post *wake)
{
	wake->cb(wake);
}

static void on_wake(struct blx__post *wake)
{
	*(bool *)wake->data = true;
}

static const struct blx__env_ops env_ops = {
	.random_u64 = random_u64, .submit = submit, .post = post};
static struct blx__files_ops files_ops;
static const struct blx__files files = {.ops = &files_ops};
static struct blx__env env = {.ops = &env_ops, .files = &files};

static void begin(void)
{
	scratch_init(&original);
	scratch_init(&copy);
	files_ops = *blx__files_posix.ops;
	files_ops.open = open_unless_hidden;
	hidden = NULL;
	(void)unsetenv(BLX__BOOT_ID_VARIABLE);
}

static void end(void)
{
	scratch_finish(&original);
	scratch_finish(&copy);
}

TestSuite(boot, .init = begin, .fini = end);

static struct blx__boot start(const struct scratch *dir, uint64_t kernel)
{
	struct blx__boot boot = {.kernel = kernel};

	cr_assert(blx__boot_open(&boot, &env, dir->dir, true));
	return boot;
}

Test(boot, a_restart_keeps_it_and_neither_a_reboot_nor_a_copy_does)
{
	cr_assert_eq(start(&original, 1).id, start(&original, 1).id);
	cr_assert_neq(start(&original, 1).id, start(&original, 2).id);
	cr_assert_neq(start(&original, 1).id, start(&copy, 1).id);
}

Test(boot, one_that_has_ended_is_known_to_the_next_and_never_returns)
{
	struct blx__boot first = start(&original, 1);
	bool is_woken = false;
	struct blx__post wake;

	cr_assert_eq(first.ended, 0);
	blx__post_init(&wake, on_wake, &is_woken);
	blx__boot_end(&first, &wake);
	cr_assert(is_woken && first.state == BLX__BOOT_ENDED);
	cr_assert_eq(start(&original, 2).ended, first.id);
	cr_assert_neq(start(&original, 1).id, first.id);

	hidden = "boot-ended";
	for (unsigned i = 0; i < 2; i++) {
		struct blx__boot blind = {.kernel = 7};

		cr_assert_not(blx__boot_open(&blind, &env, original.dir, true));
		cr_assert_neq(blind.id, first.id);
		first = blind;
	}
}

Test(boot, a_damaged_file_ends_no_boot)
{
	static const char *const texts[] = {"", "12", "-5\n", "x\n", "12x\n", "\xff\xfe\n"};

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		scratch_write(&original, "boot-ended", texts[i], strlen(texts[i]));
		cr_assert_eq(start(&original, 1).ended, 0, "%s", texts[i]);
	}
}

Test(boot, the_variable_stands_in_only_for_a_hidden_file)
{
	uint64_t kernel = blx__boot_id_read(&files);
	struct blx__boot boot = {.kernel = 0};
	uint64_t given;

	cr_assert_neq(kernel, 0);
	hidden = BLX__BOOT_ID_PATH;
	cr_assert_not(blx__boot_open(&boot, &env, original.dir, true));
	(void)setenv(BLX__BOOT_ID_VARIABLE, "%b", 1);
	cr_assert_eq(blx__boot_id_read(&files), 0);
	(void)setenv(BLX__BOOT_ID_VARIABLE, "0123456789abcdef0123456789abcdef", 1);
	given = blx__boot_id_read(&files);
	cr_assert_neq(given, 0);
	(void)setenv(BLX__BOOT_ID_VARIABLE, "01234567-89ab-cdef-0123-456789abcdef", 1);
	cr_assert_eq(blx__boot_id_read(&files), given);
	hidden = NULL;
	cr_assert_eq(blx__boot_id_read(&files), kernel);
}
