/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/group/io/space.h"
#include "support/dirs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define MIB (UINT64_C(1) << 20)

static struct dirs dirs;

static int fixed_space(
	const struct blx__files *files, const char *path, uint64_t *ret_bytes, blx_error *error)
{
	(void)files;
	(void)path;
	(void)error;
	*ret_bytes = 20 * MIB;
	return 0;
}

static void make_dir(const char *name)
{
	cr_assert_eq(mkdir(dirs_path(&dirs, name), 0700), 0);
}

static void make_file(const char *name, uint64_t size)
{
	int fd = open(dirs_path(&dirs, name), O_WRONLY | O_CREAT, 0600);

	cr_assert_eq(ftruncate(fd, (off_t)size), 0);
	cr_assert_eq(close(fd), 0);
}

Test(space, the_snapshots_of_all_groups_count_to_the_disk)
{
	struct blx__files_ops ops = *blx__files_posix.ops;
	struct blx__files files = {.ops = &ops};
	struct blx__space_plan plan;

	ops.free_space = fixed_space;
	dirs_init(&dirs);
	make_dir("snapshots");
	make_file("snapshots/x", 4 * MIB);
	make_dir("groups");
	make_dir("groups/1");
	make_file("groups/1/x", 8 * MIB);
	make_dir("groups/17");
	make_file("groups/17/x", 16 * MIB);

	cr_assert_eq(blx__space_plan(&files, dirs.root, 0, &plan, NULL), 0);

	cr_assert_eq(plan.log_bytes, (20 + 4 + 8 + 16) * MIB / 4);
	dirs_finish(&dirs);
}
