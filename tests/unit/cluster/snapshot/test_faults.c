/* SPDX-License-Identifier: Apache-2.0 */
/* Disks that are full or fail, memory that runs out, and calls that are canceled. */
#include "support/faulty_files.h"
#include "support/scratch.h"
#include "support/test.h"

#include "images.h"
#include "saved.h"

#include <stdio.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* The host's files, of which the calls_left-th call fails with code, and all after it. */
struct faulty {
	struct faulty_files disk;
	int calls_left;
	int code;
};

static int fail_when_due(enum file_call call, const char *path, void *data)
{
	struct faulty *faulty = data;

	/* Removing works on a disk that is full or no longer writes data. */
	return call == CALL_REMOVE || faulty->calls_left-- > 0 ? 0 : faulty->code;
}

static void faulty_init(struct faulty *faulty, int calls, int code)
{
	*faulty = (struct faulty){.calls_left = calls, .code = code};
	faulty_files_init(&faulty->disk, &blx__files_posix, fail_when_due, faulty);
}

/* Writes to an empty directory with the k-th call failing, for each k until it succeeds.
 */
static void write_with_each_call_failing(int code)
{
	struct saved s;
	int calls;
	int rv = code;

	saved_init(&s, images_regular(2000, 100));
	for (calls = 0; rv != BLX_OK; calls++) {
		struct faulty faulty;
		struct blx__snapshot_ctl ctl = {.files = &faulty.disk.files};
		blx_error error = BLX_ERROR_INIT;
		bool was_last;

		(void)unlink(s.path);
		faulty_init(&faulty, calls, code);
		rv = saved_write(&s, &ctl, NULL, &error);
		/* Only the sync of the directory comes after the file has its name. */
		was_last = rv == BLX_OK || scratch_has(&s.scratch, "image.db");
		cr_assert(rv == BLX_OK || rv == code, "call %d: %d %s", calls, rv, error.message);
		if (was_last) {
			cr_assert_eq(saved_load_and_compare(&s), 0);
		}
		cr_assert_eq(scratch_count(&s.scratch), was_last ? 1 : 0, "call %d", calls);
	}
	cr_assert_gt(calls, 20);
	saved_finish(&s);
}

static int strays_left;
static uint64_t stray_offset;

/* Adds a foreign line to the file before it is made durable. */
static int straying_sync(struct blx__file *file, blx_error *error)
{
	if (strays_left > 0) {
		strays_left--;
		cr_assert_eq(blx__files_posix.ops->write(
				     file, "a stray line\n", 13, stray_offset, error),
			0);
	}
	return blx__files_posix.ops->sync(file, error);
}

static int write_with_strays(struct saved *s, int strays, uint64_t offset, blx_error *error)
{
	struct blx__files_ops ops = *blx__files_posix.ops;
	struct blx__files files = {.ops = &ops};
	struct blx__snapshot_ctl ctl = {.files = &files};
	int rv;

	ops.sync = straying_sync;
	strays_left = strays;
	stray_offset = offset;
	rv = saved_write(s, &ctl, NULL, error);
	cr_assert_eq(strays_left, 0);
	return rv;
}

Test(faults, a_file_with_foreign_bytes_anywhere_replaces_no_other)
{
	struct saved s;
	uint64_t offset;

	saved_init(&s, images_regular(300, 100));
	for (offset = 0; offset <= s.info.size; offset += 8192) {
		blx_error error = BLX_ERROR_INIT;

		cr_assert_eq(
			write_with_strays(&s, 2, offset, &error), BLX_EIO, "%s", error.message);
		cr_assert_not_null(
			strstr(error.message, "does not read back"), "%s", error.message);
		cr_assert_eq(scratch_count(&s.scratch), 1);
		cr_assert_eq(saved_load_and_compare(&s), 0);
	}
	saved_finish(&s);
}

Test(faults, a_file_that_fails_its_check_once_is_written_again)
{
	blx_error error = BLX_ERROR_INIT;
	struct saved s;

	saved_init(&s, images_regular(300, 100));
	cr_assert_eq(unlink(s.path), 0);
	cr_assert_eq(write_with_strays(&s, 1, 20000, &error), 0, "%s", error.message);
	cr_assert_eq(error.code, 0);
	cr_assert_eq(saved_load_and_compare(&s), 0);
	saved_finish(&s);
}

Test(faults, a_write_on_a_disk_that_fails_leaves_nothing_and_says_so)
{
	write_with_each_call_failing(BLX_EIO);
}

Test(faults, a_write_on_a_disk_that_is_full_leaves_nothing_and_says_so)
{
	write_with_each_call_failing(BLX_ENOSPC);
}

Test(faults, a_load_from_a_disk_that_fails_is_told_from_damage)
{
	struct saved s;
	int calls;
	int rv = BLX_EIO;

	saved_init(&s, images_regular(2000, 100));
	for (calls = 0; rv != BLX_OK; calls++) {
		struct faulty faulty;
		struct blx__snapshot_ctl ctl = {.files = &faulty.disk.files};
		struct blx__image *image;

		faulty_init(&faulty, calls, BLX_EIO);
		rv = blx__snapshot_load(s.path, &ctl, &image, NULL, NULL);
		cr_assert(rv == BLX_OK || rv == BLX_EIO, "call %d: %d", calls, rv);
		if (rv == BLX_OK) {
			blx__image_unref(image);
		}
	}
	cr_assert_gt(calls, 20);
	saved_finish(&s);
}

/* In a process of its own, in which no file may grow beyond a limit. */
static int write_within(struct saved *s, const char *path, rlim_t limit)
{
	struct rlimit rlimit = {.rlim_cur = limit, .rlim_max = limit};
	struct blx__snapshot_write_opts opts = {
		.ctl = saved_ctl,
		.path = path,
		.image = s->image,
	};
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		(void)signal(SIGXFSZ, SIG_IGN);
		(void)setrlimit(RLIMIT_FSIZE, &rlimit);
		_exit(blx__snapshot_write(&opts, NULL, NULL) == BLX_OK ? 0 : 1);
	}
	cr_assert_gt(pid, 0);
	cr_assert_eq(waitpid(pid, &status, 0), pid);
	cr_assert(WIFEXITED(status));
	return WEXITSTATUS(status);
}

Test(faults, a_file_that_may_not_grow_leaves_nothing)
{
	struct saved s;
	char path[160];

	saved_init(&s, images_regular(3000, 1000));
	(void)snprintf(path, sizeof path, "%s", scratch_path(&s.scratch, "other.db"));

	cr_assert_eq(write_within(&s, path, 1024 * 1024), 1);

	cr_assert_eq(scratch_count(&s.scratch), 1);
	cr_assert_eq(write_within(&s, path, 64 * 1024 * 1024), 0);
	cr_assert(scratch_has(&s.scratch, "other.db"));
	saved_finish(&s);
}

Test(faults, what_an_earlier_write_left_is_replaced)
{
	struct saved s;

	saved_init(&s, images_small());
	scratch_write(&s.scratch, "image.db.tmp", "rubbish", 7);
	cr_assert_eq(saved_write(&s, &saved_ctl, NULL, NULL), 0);
	cr_assert_eq(saved_load_and_compare(&s), 0);
	cr_assert_eq(scratch_count(&s.scratch), 1);
	saved_finish(&s);
}

static atomic_bool cancel;

static void on_progress(uint64_t done, uint64_t total, void *data)
{
	atomic_store(&cancel, true);
	++*(int *)data;
}

Test(faults, a_write_that_is_canceled_leaves_what_was_there)
{
	struct saved s;
	int reports = 0;
	struct blx__snapshot_ctl ctl = {
		.files = &blx__files_posix,
		.cancel = &cancel,
		.progress = on_progress,
		.data = &reports,
	};

	saved_init(&s, images_regular(40000, 20));
	atomic_store(&cancel, false);

	cr_assert_eq(saved_write(&s, &ctl, NULL, NULL), BLX_ECANCELED);

	cr_assert_eq(reports, 1);
	cr_assert_eq(scratch_count(&s.scratch), 1);
	cr_assert_eq(saved_load_and_compare(&s), 0);
	saved_finish(&s);
}

Test(faults, a_load_that_is_canceled_gives_nothing)
{
	struct saved s;
	struct blx__image *image;
	int reports = 0;
	struct blx__snapshot_ctl ctl = {
		.files = &blx__files_posix,
		.cancel = &cancel,
		.progress = on_progress,
		.data = &reports,
	};

	saved_init(&s, images_regular(40000, 20));
	atomic_store(&cancel, false);
	cr_assert_eq(blx__snapshot_load(s.path, &ctl, &image, NULL, NULL), BLX_ECANCELED);
	cr_assert_eq(reports, 1);
	cr_assert_eq(blx__snapshot_load(s.path, &ctl, &image, NULL, NULL), BLX_ECANCELED);
	saved_finish(&s);
}

/* The cancel is set by the disk when so many calls were made: it hits every stage. */
static int cancel_when_due(enum file_call call, const char *path, void *data)
{
	int *reads_left = data;

	if (call == CALL_READ && (*reads_left)-- == 0) {
		atomic_store(&cancel, true);
	}
	return 0;
}

Test(faults, a_load_can_be_canceled_at_each_read)
{
	struct saved s;
	int calls;
	int rv = BLX_ECANCELED;

	saved_init(&s, images_regular(1000, 1000));
	for (calls = 1; rv != BLX_OK; calls++) {
		struct faulty_files faulty;
		struct blx__snapshot_ctl ctl = {.files = &faulty.files, .cancel = &cancel};
		struct blx__image *image;
		int reads_left = calls;

		faulty_files_init(&faulty, &blx__files_posix, cancel_when_due, &reads_left);
		atomic_store(&cancel, false);
		rv = blx__snapshot_load(s.path, &ctl, &image, NULL, NULL);
		cr_assert(rv == BLX_OK || rv == BLX_ECANCELED, "read %d: %d", calls, rv);
		if (rv == BLX_OK) {
			blx__image_unref(image);
		}
	}
	cr_assert_gt(calls, 50);
	saved_finish(&s);
}
