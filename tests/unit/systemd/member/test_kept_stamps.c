/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/data_socket.h"

#include "store/record/service/leftovers.h"
#include "support/dirs.h"
#include "support/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static struct dirs dirs;

static void put(const char *name, const char *text)
{
	FILE *file = fopen(dirs_path(&dirs, name), "w");

	cr_assert_not_null(file);
	cr_assert_geq(fputs(text, file), 0);
	cr_assert_eq(fclose(file), 0);
}

static void count(const struct blx__kept_stamp *stamp, void *data)
{
	++*(unsigned *)data;
}

Test(kept_stamps, only_a_file_that_is_no_stamp_is_skipped)
{
	char text[BLX__KEPT_STAMP_SIZE];
	struct rlimit limit;
	unsigned found = 0;
	int rv;
	int fd;

	dirs_init(&dirs);
	cr_assert_gt(blx__kept_stamp_encode(&(struct blx__kept_stamp){.id = 1}, text), 0);
	put("stamp", text);
	put("junk", "{");
	cr_assert_eq(mkdir(dirs_path(&dirs, "dir"), 0700), 0);
	cr_assert_eq(blx__kept_stamps_read(dirs_path(&dirs, "absent"), count, &found), 0);
	cr_assert_eq(blx__kept_stamps_read(dirs.root, count, &found), 0);
	cr_assert_eq(found, 1);

	/* The directory takes the last descriptor. */
	fd = open(dirs.root, O_RDONLY | O_CLOEXEC);
	cr_assert_eq(close(fd), 0);
	cr_assert_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
	cr_assert_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)fd + 1, limit.rlim_max}), 0);
	rv = blx__kept_stamps_read(dirs.root, count, &found);
	cr_assert_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
	cr_assert_eq(rv, BLX_EIO);
	dirs_finish(&dirs);
}
