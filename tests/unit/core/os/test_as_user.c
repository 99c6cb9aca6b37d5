/* SPDX-License-Identifier: Apache-2.0 */
/* As root it is another user that is become; as anybody else it is this one. */
#include "core/base/clock.h"
#include "core/os/as_user.h"
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define OTHER 65534
#define TEXT  "[Service]\n"

static char dir[SCRATCH_SIZE];
static char home[SCRATCH_SIZE + 32];
static long uid;

static void begin(void)
{
	if (BLX_TEST_IS_EMULATED) {
		cr_skip_test("the emulator makes no process that ends without a signal");
	}
	scratch_make(dir);
	(void)snprintf(home, sizeof home, "%s/home", dir);
	uid = geteuid() == 0 ? OTHER : (long)geteuid();
	cr_assert_eq(chmod(dir, 0755), 0);
	cr_assert_eq(mkdir(home, 0700), 0);
	cr_assert_eq(chown(home, (uid_t)uid, (gid_t)-1), 0);
}

static void end(void)
{
	scratch_remove(dir);
}

static int who(int home_fd, void *data, int *ret_fd)
{
	gid_t groups[64];
	int count = getgroups(64, groups);

	(void)home_fd;
	(void)data;
	(void)ret_fd;
	/* Not by libc, which waits for threads that this process has not got. */
	if (getuid() != geteuid() || getgid() != getegid() ||
		syscall(SYS_setresuid, -1L, 0L, -1L) == 0) {
		return -EPERM; /* there is a way back */
	}
	return uid == OTHER && count != 0 ? -EINVAL : (int)getuid();
}

Test(as_user, it_is_that_user_and_nothing_of_root, .init = begin, .fini = end)
{
	if (geteuid() != 0) {
		cr_skip_test("needs root");
	}
	cr_assert_eq(blx__as_user(uid, home, who, NULL, NULL), OTHER);
	cr_assert_eq(geteuid(), 0);
}

static int count_fds(int home_fd, void *data, int *ret_fd)
{
	int *kept = data;
	int open_fds = 0;
	int fd;

	(void)home_fd;
	(void)ret_fd;
	for (fd = 0; fd < 256; fd++) {
		open_fds += fcntl(fd, F_GETFD) >= 0;
	}
	return fcntl(*kept, F_GETFD) >= 0 ? -EBADF : open_fds;
}

Test(as_user, no_descriptor_of_the_member_is_open_there, .init = begin, .fini = end)
{
	int kept = open("/dev/null", O_RDONLY | O_CLOEXEC);

	kept = fcntl(kept, F_DUPFD_CLOEXEC, 100);
	cr_assert_eq(blx__as_user(uid, home, count_fds, &kept, NULL), 2);
}

Test(as_user, what_is_anothers_is_not_entered, .init = begin, .fini = end)
{
	char link[SCRATCH_SIZE + 32];

	cr_assert_eq(blx__as_user(uid + 1, home, who, NULL, NULL), -EPERM);
	(void)snprintf(link, sizeof link, "%s/link", dir);
	cr_assert_eq(symlink(home, link), 0);
	cr_assert_eq(blx__as_user(uid, link, who, NULL, NULL), -ENOTDIR);
	(void)snprintf(link, sizeof link, "%s/nothing", dir);
	cr_assert_eq(blx__as_user(uid, link, who, NULL, NULL), -ENOENT);
}

static int put(int home_fd, void *data, int *ret_fd)
{
	int fd = blx__dir_open_at(home_fd, data, true);

	(void)ret_fd;
	return fd >= 0 ? blx__file_put_at(fd, "file", TEXT, strlen(TEXT)) : fd;
}

static int open_file(int home_fd, void *data, int *ret_fd)
{
	*ret_fd = openat(home_fd, data, O_RDONLY | O_CLOEXEC);
	return *ret_fd >= 0 ? 0 : -errno;
}

Test(as_user, files_are_the_users_and_descriptors_come_back, .init = begin, .fini = end)
{
	char text[64] = "";
	char name[] = "made";
	char file[] = "made/file";
	struct stat stat;
	int fd = -1;

	cr_assert_eq(blx__as_user(uid, home, put, name, NULL), 0);
	cr_assert_eq(blx__as_user(uid, home, open_file, file, &fd), 0);
	cr_assert_eq(fstat(fd, &stat), 0);
	cr_assert_eq(stat.st_uid, (uid_t)uid);
	cr_assert_eq(read(fd, text, sizeof text), (ssize_t)strlen(TEXT));
	cr_assert_str_eq(text, TEXT);
	cr_assert_eq(close(fd), 0);
}

Test(as_user, a_link_leads_to_nothing, .init = begin, .fini = end)
{
	char name[] = "linked";
	char path[SCRATCH_SIZE + 64];

	(void)snprintf(path, sizeof path, "%s/linked", home);
	cr_assert_eq(symlink(dir, path), 0);
	cr_assert_eq(blx__as_user(uid, home, put, name, NULL), -ENOTDIR);
	(void)snprintf(path, sizeof path, "%s/file", dir);
	cr_assert_eq(access(path, F_OK), -1);
}

static int hang(int home_fd, void *data, int *ret_fd)
{
	(void)home_fd;
	(void)data;
	(void)ret_fd;
	while (pause() != 0) {
	}
	return 0;
}

static double now_s(void)
{
	return (double)blx__read_clock_ns(CLOCK_MONOTONIC) / 1e9;
}

Test(as_user, who_keeps_it_waiting_is_left_after_a_second, .init = begin, .fini = end,
	.timeout = 30)
{
	double from = now_s();

	cr_assert_eq(blx__as_user(uid, home, hang, NULL, NULL), -ETIMEDOUT);
	cr_assert_lt(now_s() - from, 10);
	from = now_s();
	cr_assert_eq(blx__as_user(uid, home, hang, NULL, NULL), -ETIMEDOUT);
	cr_assert_lt(now_s() - from, 0.9, "that user is not tried again at once");
	cr_assert_eq(waitpid(-1, NULL, WNOHANG | __WALL), -1);
	cr_assert_eq(errno, ECHILD, "a process is left");
}

static int die(int home_fd, void *data, int *ret_fd)
{
	(void)home_fd;
	(void)data;
	(void)ret_fd;
	(void)kill(getpid(), SIGKILL);
	return 0;
}

Test(as_user, one_that_is_killed_is_an_error, .init = begin, .fini = end)
{
	cr_assert_eq(blx__as_user(uid, home, die, NULL, NULL), -EIO);
}
