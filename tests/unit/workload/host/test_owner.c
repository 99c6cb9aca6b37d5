/* SPDX-License-Identifier: Apache-2.0 */
/* Ordinary directories stand for control groups. tests/live/ports.sh has the real ones. */
#include "workload/host/check/owner.h"

#include "support/scratch.h"
#include "support/test.h"

#include <sys/stat.h>

static struct scratch scratch;
static char name[BLX__OWNER_NAME_SIZE];

static void begin(void)
{
	static const char *const dirs[] = {"init.scope", "system.slice", "system.slice/web.service",
		"system.slice/web.service/payload", "system.slice/web2.service",
		"system.slice/web2.service/worker", "system.slice/web.socket",
		"system.slice/docker.service", "system.slice/_cpu.service", "machine.slice",
		"machine.slice/libpod-conmon-1.scope", "user.slice", "user.slice/user@7.service",
		"user.slice/user@7.service/init.scope", "user.slice/user@7.service/app.slice",
		"user.slice/user@7.service/app.slice/mine.service", "user.slice/session-1.scope"};

	scratch_init(&scratch);
	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		cr_assert_eq(mkdir(scratch_path(&scratch, dirs[i]), 0700), 0);
	}
}

static void end(void)
{
	scratch_finish(&scratch);
}

TestSuite(owner, .init = begin, .fini = end);

static enum blx__owner owner_of(const char *dir, const char *unit)
{
	struct stat info;

	cr_assert_eq(stat(scratch_path(&scratch, dir), &info), 0);
	return blx__owner_find(scratch.dir, info.st_ino, unit, name);
}

Test(owner, a_unit_owns_its_group_and_those_below_it)
{
	cr_assert_eq(owner_of("system.slice/web.service", "web.service"), BLX__OWNER_UNIT);
	cr_assert_eq(owner_of("system.slice/web.service/payload", "web.service"), BLX__OWNER_UNIT);
	cr_assert_eq(owner_of("system.slice/_cpu.service", "cpu.service"), BLX__OWNER_UNIT);
	cr_assert_eq(owner_of("user.slice/user@7.service/app.slice/mine.service", "mine.service"),
		BLX__OWNER_UNIT);
}

Test(owner, another_unit_is_named)
{
	cr_assert_eq(owner_of("system.slice/web2.service/worker", "web.service"), BLX__OWNER_OTHER);
	cr_assert_str_eq(name, "web2.service");
	cr_assert_eq(owner_of("user.slice/user@7.service/app.slice/mine.service", "web.service"),
		BLX__OWNER_OTHER);
	cr_assert_str_eq(name, "mine.service");
	cr_assert_eq(owner_of("user.slice/session-1.scope", "web.service"), BLX__OWNER_OTHER);
	cr_assert_str_eq(name, "session-1.scope");
}

Test(owner, a_manager_or_a_container_engine_may_listen_for_any_unit)
{
	static const char *const dirs[] = {"init.scope", "user.slice/user@7.service/init.scope",
		"system.slice/web.socket", "system.slice/docker.service",
		"machine.slice/libpod-conmon-1.scope"};

	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		cr_assert_eq(owner_of(dirs[i], "web.service"), BLX__OWNER_UNKNOWN, "%s", dirs[i]);
	}
}

Test(owner, a_hierarchy_without_the_unit_tells_nothing)
{
	cr_assert_eq(owner_of("system.slice/web2.service", "other.service"), BLX__OWNER_UNKNOWN);
	cr_assert_eq(blx__owner_find(scratch_path(&scratch, "none"), 2, "web.service", name),
		BLX__OWNER_UNKNOWN);
}
