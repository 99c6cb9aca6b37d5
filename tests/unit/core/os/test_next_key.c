/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/next_key.h"

#include "core/os/private_file.h"
#include "core/os/tls/keys.h"
#include "support/faulty_files.h"
#include "support/scratch.h"
#include "support/test.h"

#include <stdio.h>
#include <sys/stat.h>

static const struct blx__files *const posix = &blx__files_posix;
static char dir[SCRATCH_SIZE];
static blx_error error;
static struct blx__pin old;
static struct blx__pin next;

static void begin(void)
{
	scratch_make(dir);
	error = (blx_error)BLX_ERROR_INIT;
	cr_assert_eq(blx__keypair_create(posix, dir, &old, &error), 0, "%s", error.message);
	cr_assert_eq(blx__next_key_make(posix, dir, &next, &error), 0, "%s", error.message);
}

static void end(void)
{
	scratch_remove(dir);
}

#define NEXT_TEST(name) Test(next_key, name, .init = begin, .fini = end)

/* Returns whether the file of the key in use has this one. */
static bool uses(const struct blx__pin *pin)
{
	struct blx__pin used;

	cr_assert_eq(blx__keypair_pin(posix, dir, &used, &error), 0, "%s", error.message);
	return blx__pin_equal(&used, pin);
}

/* ---- a process that is killed ---- */

static struct faulty_files mortal;
static unsigned steps_left; /* before it is killed */

static int take_step(enum file_call call, const char *path, void *data)
{
	if ((call & (CALL_WRITE | CALL_RENAME | CALL_REMOVE | CALL_SYNC_DIR)) == 0) {
		return 0;
	}
	steps_left -= steps_left > 0;
	return steps_left > 0 ? 0 : BLX_EIO;
}

static void live_for(unsigned steps)
{
	faulty_files_init(&mortal, posix, take_step, NULL);
	steps_left = steps;
}

/* ---- tests ---- */

NEXT_TEST(next_key_waits_beside_the_one_in_use)
{
	char path[SCRATCH_SIZE + 16];
	struct blx__pin read;
	struct stat info;

	(void)snprintf(path, sizeof path, "%s/" BLX__NEXT_KEY_FILE, dir);
	cr_assert(uses(&old));
	cr_assert_eq(blx__next_key_pin(posix, dir, &read, &error), 0);
	cr_assert(blx__pin_equal(&read, &next));
	cr_assert_eq(stat(path, &info), 0);
	cr_assert_eq(info.st_mode & 0777, 0600);
}

NEXT_TEST(installed_key_replaces_the_one_in_use)
{
	struct blx__pin read;

	cr_assert_eq(blx__next_key_install(posix, dir, &error), 0, "%s", error.message);
	cr_assert(uses(&next));
	cr_assert_eq(blx__next_key_install(posix, dir, &error), 0, "it can be repeated");

	cr_assert_eq(blx__next_key_remove(posix, dir, &error), 0, "%s", error.message);
	cr_assert_eq(blx__next_key_remove(posix, dir, &error), 0, "there is none any more");
	cr_assert_eq(blx__next_key_pin(posix, dir, &read, &error), BLX_ENOENT);
	cr_assert_eq(blx__next_key_install(posix, dir, &error), BLX_ENOENT);
	cr_assert(uses(&next));
}

NEXT_TEST(crash_during_the_installation_leaves_one_of_both_keys)
{
	unsigned steps;
	int rv = BLX_EIO;

	for (steps = 1; rv != 0; steps++) {
		cr_assert_lt(steps, 20);
		live_for(steps);
		rv = blx__next_key_install(&mortal.files, dir, NULL);
		cr_assert(uses(&old) || uses(&next), "killed at step %u", steps);
	}
	cr_assert_gt(steps, 3);
	cr_assert(uses(&next));
}

NEXT_TEST(damaged_key_is_not_installed_and_can_be_made_again)
{
	cr_assert_eq(blx__private_write(posix, dir, BLX__NEXT_KEY_FILE, "nothing", &error), 0);
	cr_assert_eq(blx__next_key_install(posix, dir, &error), BLX_ECORRUPT);
	cr_assert(uses(&old));

	cr_assert_eq(blx__next_key_make(posix, dir, &next, &error), 0);
	cr_assert_eq(blx__next_key_install(posix, dir, &error), 0);
	cr_assert(uses(&next));
}
