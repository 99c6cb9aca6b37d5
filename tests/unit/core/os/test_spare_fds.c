/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a member in a process that has no free descriptor. */
#include "core/os/spare_fds.h"

#include "core/base/log.h"
#include "support/test.h"

#include <sys/resource.h>
#include <unistd.h>

#define LIMIT 128

static struct blx__spare_fds spare;
static struct rlimit before;
static int taken[LIMIT];
static unsigned taken_count;
static unsigned waits;

static bool is_never(struct blx__env *env)
{
	(void)env;
	return false;
}

static void take_all(void)
{
	int fd;

	while ((fd = dup(STDERR_FILENO)) >= 0) {
		taken[taken_count++] = fd;
	}
}

static void begin(void)
{
	cr_assert_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
	cr_assert_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){LIMIT, before.rlim_max}), 0);
	blx__spare_fds_init(&spare, NULL, is_never);
	blx__spare_fds_activate(&spare, true);
	take_all();
	waits = 0;
}

static void end(void)
{
	while (taken_count > 0) {
		(void)close(taken[--taken_count]);
	}
	blx__spare_fds_finish(&spare);
	(void)setrlimit(RLIMIT_NOFILE, &before);
	blx__log_set(NULL, BLX__LOG_WARN, NULL);
}

static int open_null(struct blx__file **ret_file)
{
	return spare.ops.open(&spare.files, "/dev/null", BLX__OPEN_READ, ret_file, NULL);
}

static void count_name(const char *name, void *data)
{
	(void)name;
	++*(unsigned *)data;
}

Test(spare_fds, a_spare_comes_back_before_the_host_can_take_it, .init = begin, .fini = end)
{
	struct blx__file *file;
	unsigned names = 0;
	unsigned i;

	for (i = 0; i < 3 * BLX__SPARE_FDS; i++) {
		cr_assert_eq(open_null(&file), 0);
		spare.ops.close(file);
		cr_assert_eq(spare.ops.list(&spare.files, "/", count_name, &names, NULL), 0);
		take_all();
		cr_assert_eq(spare.count, BLX__SPARE_FDS);
	}
	cr_assert_gt(names, 0);
}

/* The first wait ends by a free descriptor, the second by the member's stop. */
static void on_wait(int level, const char *component, const char *message, void *data)
{
	(void)level;
	(void)component;
	(void)message;
	(void)data;
	if (waits++ == 0) {
		(void)close(taken[--taken_count]);
	} else {
		blx__spare_fds_activate(&spare, false);
	}
}

Test(spare_fds, without_spares_a_call_waits_until_the_member_stops, .init = begin, .fini = end)
{
	struct blx__file *files[BLX__SPARE_FDS + 2];
	unsigned i;

	blx__log_set(on_wait, BLX__LOG_WARN, NULL);
	for (i = 0; i <= BLX__SPARE_FDS; i++) {
		cr_assert_eq(open_null(&files[i]), 0);
	}
	cr_assert_eq(waits, 1);
	cr_assert_eq(open_null(&files[i]), BLX_EBUSY);
	cr_assert_eq(waits, 2);
	while (i > 0) {
		spare.ops.close(files[--i]);
	}
}

Test(spare_fds, the_last_quarter_of_a_small_limit_is_not_for_clients, .init = begin, .fini = end)
{
	cr_assert_not(blx__fd_is_scarce(95));
	cr_assert(blx__fd_is_scarce(96));
}
