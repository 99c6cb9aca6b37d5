/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The countdown, the fence list and the walk of control groups, on plain directories that play
 * control groups. A group without cgroup.kill is one of an older kernel.
 */
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/guard/cgroup.h"
#include "systemd/units/guard/countdown.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/hold.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define S       UINT64_C(1000000000)
#define FROM    (1000 * S)
#define STOP_MS 4000
#define WEB     "system.slice/web.service"

static char dir[SCRATCH_SIZE];
static struct blx__guard_scope scope;
static struct blx__countdown countdown;

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(scope.cgroup_dir, sizeof scope.cgroup_dir, "%s/cgroup", dir);
	cr_assert(blx__fence_list_dir(dir, "", scope.list_dir, sizeof scope.list_dir));
	cr_assert_eq(blx__fence_list_set(scope.list_dir, "web.service", STOP_MS, NULL), 0);
	countdown = (struct blx__countdown){.scope = &scope, .from_ns = FROM, .arrivals_fd = -1};
}

static void end(void)
{
	scratch_remove(dir);
}

static void put(const char *group, const char *name, const char *text)
{
	char path[512];

	(void)snprintf(path, sizeof path, "%s/cgroup/%s", dir, group);
	cr_assert_eq(blx__dir_make(path, NULL), 0);
	(void)snprintf(path, sizeof path, "%s/cgroup/%s/%s", dir, group, name);
	cr_assert_eq(blx__file_replace(path, text, strlen(text), NULL), 0);
}

static bool is_set(const char *group, const char *name)
{
	char path[512];
	char flag;
	int fd;

	(void)snprintf(path, sizeof path, "%s/cgroup/%s/%s", dir, group, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	cr_assert_eq(read(fd, &flag, 1), 1);
	(void)close(fd);
	return flag == '1';
}

static void group_make(const char *group)
{
	put(group, "cgroup.events", "populated 1\nfrozen 0\n");
	put(group, "cgroup.kill", "0");
	put(group, "cgroup.freeze", "0");
}

/* The process blocks SIGTERM, which therefore stays pending. */
static pid_t process_make(const char *group)
{
	sigset_t term;
	sigset_t before;
	char text[32];
	pid_t pid;

	(void)sigemptyset(&term);
	(void)sigaddset(&term, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &term, &before);
	pid = fork();
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		for (;;) {
			(void)pause();
		}
	}
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	cr_assert_gt(pid, 0);
	(void)snprintf(text, sizeof text, "0\n%d\n", (int)pid); /* kill(0) would hit this test */
	put(group, "cgroup.procs", text);
	return pid;
}

static bool has_sigterm(pid_t pid)
{
	char text[8192] = "";
	char path[64];
	const char *mask;
	int fd;

	(void)snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	cr_assert_gt(read(fd, text, sizeof text - 1), 0);
	(void)close(fd);
	mask = strstr(text, "ShdPnd:");
	cr_assert_not_null(mask);
	/* SIGCONT may be pending, too: fork() of glibc 2.41 blocks it until the child runs. */
	return (strtoull(mask + strlen("ShdPnd:"), NULL, 16) & (1ULL << (SIGTERM - 1))) != 0;
}

static void assert_killed_at_deadline(pid_t pid)
{
	int status;

	blx__countdown_scan(&countdown, FROM + 8 * S - 1);
	cr_assert_eq(waitpid(pid, &status, WNOHANG), 0);
	blx__countdown_scan(&countdown, FROM + 8 * S);
	cr_assert_eq(waitpid(pid, &status, 0), pid);
	cr_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

Test(countdown, a_unit_is_frozen_and_killed_after_twice_its_timeout, .init = begin, .fini = end)
{
	group_make(WEB);
	blx__countdown_scan(&countdown, FROM + 8 * S - 1);
	cr_assert_not(is_set(WEB, "cgroup.kill") || is_set(WEB, "cgroup.freeze"));
	cr_assert_eq(countdown.next_ns, FROM + 8 * S);
	blx__countdown_scan(&countdown, FROM + 8 * S);
	cr_assert(is_set(WEB, "cgroup.kill") && is_set(WEB, "cgroup.freeze"));
	blx__countdown_finish(&countdown);
	cr_assert_not(is_set(WEB, "cgroup.freeze"));
}

Test(countdown, a_process_that_arrives_after_the_deadline_ends_the_wait, .init = begin, .fini = end)
{
	char path[512];
	int fd;

	group_make(WEB);
	put(WEB, "cgroup.procs", "");
	blx__countdown_scan(&countdown, FROM + 8 * S);
	(void)snprintf(path, sizeof path, "%s/cgroup/" WEB "/cgroup.procs", dir);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	cr_assert_eq(write(fd, "0\n", 2), 2);
	(void)close(fd);
	countdown.next_ns = blx__hold_boot_ns() + 30 * S;
	blx__countdown_wait(&countdown);
	cr_assert_lt(blx__hold_boot_ns(), countdown.next_ns);

	blx__countdown_scan(&countdown, FROM + 9 * S);
	countdown.next_ns = blx__hold_boot_ns() + S / 100;
	blx__countdown_wait(&countdown);
	cr_assert_geq(blx__hold_boot_ns(), countdown.next_ns, "a scan must not cause the next one");
	blx__countdown_finish(&countdown);
}

Test(countdown, an_empty_group_is_frozen_and_awaited_for_a_while, .init = begin, .fini = end)
{
	group_make(WEB);
	put(WEB, "cgroup.events", "populated 0\nfrozen 0\n");
	blx__countdown_scan(&countdown, FROM + 100 * S);
	cr_assert(is_set(WEB, "cgroup.freeze"));
	cr_assert(countdown.present == 1 && countdown.running == 0);
	cr_assert_not(blx__countdown_is_stale(&countdown), "the manager has not noticed anything");
	countdown.noticed_ns = FROM + 100 * S;
	blx__countdown_scan(&countdown, FROM + 400 * S);
	cr_assert_not(blx__countdown_is_stale(&countdown));
	blx__countdown_scan(&countdown, FROM + 401 * S);
	cr_assert(blx__countdown_is_stale(&countdown));
}

Test(countdown, only_listed_units_of_this_manager_are_killed, .init = begin, .fini = end)
{
	static const char *const spared[] = {"system.slice/other.service",
		"system.slice/released.service", "user.slice/user@1.service/app.slice/web.service",
		"machine.slice/a.scope/system.slice/web.service"};
	size_t i;

	cr_assert_eq(blx__fence_list_set(scope.list_dir, "cpu.service", 1, NULL), 0);
	cr_assert_eq(blx__fence_list_set(scope.list_dir, "released.service", 1, NULL), 0);
	blx__fence_list_clear(scope.list_dir, "released.service");
	group_make("a.slice/a-b.slice/_cpu.service");
	for (i = 0; i < sizeof spared / sizeof spared[0]; i++) {
		group_make(spared[i]);
	}
	blx__countdown_scan(&countdown, FROM + 100 * S);
	cr_assert(is_set("a.slice/a-b.slice/_cpu.service", "cgroup.kill"));
	for (i = 0; i < sizeof spared / sizeof spared[0]; i++) {
		cr_assert_not(is_set(spared[i], "cgroup.kill"), "%s", spared[i]);
	}
}

Test(countdown, sigterm_comes_early_if_the_manager_is_stuck, .init = begin, .fini = end)
{
	pid_t pid = process_make(WEB "/below/further");

	blx__countdown_scan(&countdown, FROM + S - 1);
	cr_assert_not(has_sigterm(pid));
	blx__countdown_scan(&countdown, FROM + S);
	cr_assert(has_sigterm(pid));
	assert_killed_at_deadline(pid);
}

Test(countdown, a_manager_that_works_has_the_stop_timeout, .init = begin, .fini = end)
{
	pid_t pid = process_make(WEB);

	countdown.noticed_ns = FROM + 1;
	blx__countdown_scan(&countdown, FROM + 4 * S - 1);
	cr_assert_not(has_sigterm(pid));
	blx__countdown_scan(&countdown, FROM + 4 * S);
	cr_assert(has_sigterm(pid));
	assert_killed_at_deadline(pid);
}

Test(countdown, with_a_watchdog_the_kill_precedes_the_reset, .init = begin, .fini = end)
{
	countdown.watchdog_ns = 2 * S;
	group_make(WEB);
	blx__countdown_scan(&countdown, FROM + 6 * S - 1);
	cr_assert_not(is_set(WEB, "cgroup.kill"));
	blx__countdown_scan(&countdown, FROM + 6 * S);
	cr_assert(is_set(WEB, "cgroup.kill"));
	cr_assert_eq(countdown.reset_ns, FROM + 8 * S);
	put(WEB, "cgroup.events", "populated 0\nfrozen 1\n");
	blx__countdown_scan(&countdown, FROM + 7 * S);
	cr_assert_eq(countdown.reset_ns, UINT64_MAX);
}

Test(countdown, a_scan_that_fails_does_not_report_the_units_as_dead, .init = begin, .fini = end)
{
	blx__countdown_scan(&countdown, FROM);
	cr_assert_gt(countdown.running, 0);
}

Test(countdown, more_units_than_descriptors_are_killed, .init = begin, .fini = end)
{
	struct rlimit before;
	struct rlimit few;
	char group[64];
	int i;

	for (i = 0; i < 300; i++) {
		(void)snprintf(group, sizeof group, "system.slice/app%d.service", i);
		group_make(group);
		cr_assert_eq(
			blx__fence_list_set(scope.list_dir, strchr(group, '/') + 1, 1, NULL), 0);
	}
	cr_assert_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
	few = (struct rlimit){.rlim_cur = 64, .rlim_max = before.rlim_max};
	cr_assert_eq(setrlimit(RLIMIT_NOFILE, &few), 0);
	blx__countdown_scan(&countdown, FROM + S);
	cr_assert_eq(setrlimit(RLIMIT_NOFILE, &before), 0);
	for (i = 0; i < 300; i++) {
		(void)snprintf(group, sizeof group, "system.slice/app%d.service", i);
		cr_assert(is_set(group, "cgroup.kill"), "%s", group);
	}
}

static void assert_manager(const char *text, const char *below)
{
	char found[PATH_MAX];

	cr_assert(blx__cgroup_manager_dir(text, scope.cgroup_dir, "g.service", found), "%s", text);
	cr_assert_str_eq(found + strlen(scope.cgroup_dir), below);
}

Test(cgroup, the_manager_is_found_in_each_layout, .init = begin, .fini = end)
{
	char found[PATH_MAX];

	put("system.slice/g.service", "cgroup.procs", "");
	assert_manager("0::/system.slice/g.service\n", "");
	put("user.slice/user@1.service/app.slice/g.service", "cgroup.procs", "");
	assert_manager("0::/user.slice/user@1.service/app.slice/g.service\n",
		"/user.slice/user@1.service");
	put("box.slice/init.scope", "cgroup.procs", "");
	put("box.slice/system.slice/g.service", "cgroup.procs", "");
	assert_manager("0::/box.slice/system.slice/g.service\n", "/box.slice");
	put("systemd/a.slice/g.service", "cgroup.procs", "");
	assert_manager("2:cpu:/\n1:name=systemd:/a.slice/g.service\n0::/\n", "/systemd");
	put("unified/a.slice/g.service", "cgroup.procs", "");
	assert_manager("1:name=systemd:/a.slice/g.service\n0::/a.slice/g.service\n", "/unified");
	cr_assert_not(blx__cgroup_manager_dir(
		"0::/system.slice/g.service\n", scope.cgroup_dir, "other.service", found));
}
