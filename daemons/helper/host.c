/* SPDX-License-Identifier: Apache-2.0 */
#include "host.h"

#include <errno.h>
#include <limits.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define LINKS_MAX 40

/* A path that is resolved name by name. No other user can change what it has passed. */
struct walk {
	char path[PATH_MAX]; /* without links; "" is the root. After a failure, the culprit */
	unsigned links_count;
	bool is_in_runner;
};

/* In a sticky directory, others can add names but cannot replace those of root. That is enough on
 * the way to a runner. Its programs read its other files, so it is not enough inside. */
static bool is_safe(const struct stat *status, bool may_be_sticky)
{
	bool is_sticky = S_ISDIR(status->st_mode) && (status->st_mode & S_ISVTX) != 0;

	return (status->st_uid == 0 || status->st_uid == geteuid()) &&
	       (S_ISLNK(status->st_mode) || (status->st_mode & (S_IWGRP | S_IWOTH)) == 0 ||
		       (is_sticky && may_be_sticky));
}

/* These return 0 or an errno. EPERM: another user controls walk->path. */

static int look(const struct walk *walk, bool may_be_sticky, struct stat *ret_status)
{
	if (lstat(walk->path[0] != 0 ? walk->path : "/", ret_status) != 0) {
		return errno;
	}
	return is_safe(ret_status, may_be_sticky) ? 0 : EPERM;
}

/* Replaces the link at the end of the walk by its target, in front of the rest. */
static int expand(struct walk *walk, char rest[PATH_MAX])
{
	char target[PATH_MAX];
	ssize_t len = readlink(walk->path, target, sizeof target);

	if (len < 0) {
		return errno;
	}
	if (++walk->links_count > LINKS_MAX || (size_t)len + strlen(rest) >= PATH_MAX) {
		return ELOOP;
	}
	memmove(rest + len, rest, strlen(rest) + 1);
	memcpy(rest, target, (size_t)len);
	*(target[0] == '/' ? walk->path : strrchr(walk->path, '/')) = 0;
	return 0;
}

/* Moves the first name of the rest to the walk. A ".." may stay, because no link precedes it. */
static int step(struct walk *walk, char rest[PATH_MAX])
{
	const char *name = rest + strspn(rest, "/");
	size_t len = strcspn(name, "/");
	size_t at = strlen(walk->path);
	struct stat status;
	int cause;

	if (at + 1 + len >= PATH_MAX) {
		return ENAMETOOLONG;
	}
	walk->path[at] = '/';
	memcpy(walk->path + at + 1, name, len);
	walk->path[at + 1 + len] = 0;
	memmove(rest, name + len, strlen(name + len) + 1);
	/* A program may be a link to another part of the store of Nix, which is sticky. */
	cause = look(walk, !walk->is_in_runner || walk->links_count > 0, &status);
	return cause == 0 && S_ISLNK(status.st_mode) ? expand(walk, rest) : cause;
}

static int follow(struct walk *walk, const char *path)
{
	char rest[PATH_MAX];
	int cause = 0;

	(void)snprintf(rest, sizeof rest, "%s", path);
	walk->links_count = 0;
	while (cause == 0 && rest[strspn(rest, "/")] != 0) {
		cause = step(walk, rest);
	}
	return cause;
}

/* Only root can change the link after its owner was checked, so the check comes first. */
static int find_runner(const char *link, struct walk *walk, char ret_target[PATH_MAX])
{
	char dir[PATH_MAX];
	struct stat status;
	ssize_t len;
	int cause = getcwd(dir, sizeof dir) != NULL ? look(walk, true, &status) : errno;

	if (cause != 0 || (cause = follow(walk, dir)) != 0) {
		return cause;
	}
	cause = lstat(link, &status) != 0 ? errno : is_safe(&status, false) ? 0 : EPERM;
	if (cause != 0) {
		size_t at = strlen(walk->path);

		(void)snprintf(walk->path + at, PATH_MAX - at, "/%s", link);
		return cause;
	}
	len = readlink(link, ret_target, PATH_MAX - 1);
	if (len < 0) {
		return errno;
	}
	ret_target[len] = 0;
	if (ret_target[0] == '/') {
		walk->path[0] = 0;
	}
	cause = follow(walk, ret_target);
	walk->is_in_runner = true;
	return cause != 0 ? cause : look(walk, false, &status);
}

static int fail(const char *operation, const char *path, int cause)
{
	(void)fprintf(stderr, "%s %s: %s\n", operation, path,
		cause == EPERM ? "root must own it, and no other user may write to it; see "
				 "microvms.md"
			       : strerror(cause));
	return EXIT_FAILURE;
}

/* A runner need not have the program. It finds its files by the path that it is called with. */
static int run(const struct walk *runner, const char *program)
{
	struct walk walk = *runner;
	char path[PATH_MAX + 32];
	char *argv[] = {path, NULL};
	int cause = follow(&walk, program);
	int status;
	pid_t child;

	if (cause != 0) {
		return cause == ENOENT ? EXIT_SUCCESS : fail("use", walk.path, cause);
	}
	(void)snprintf(path, sizeof path, "%s/%s", runner->path, program);
	cause = posix_spawn(&child, path, NULL, NULL, argv, environ);
	if (cause != 0 || waitpid(child, &status, 0) != child) {
		return fail("run", path, cause != 0 ? cause : errno);
	}
	if (status != 0) {
		(void)fprintf(stderr, "run %s: it has failed\n", path);
	}
	return status == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

int host_up(void)
{
	static const char *const programs[] = {"bin/tap-up", "bin/macvtap-up", "bin/pci-setup"};
	struct walk runner = {.path = ""};
	char target[PATH_MAX] = "";
	int cause = find_runner("current", &runner, target);
	int code = EXIT_SUCCESS;

	if (cause != 0) {
		return fail("start from", runner.path, cause);
	}
	if ((unlink("booted") != 0 && errno != ENOENT) || symlink(target, "booted") != 0) {
		return fail("link", "booted", errno);
	}
	for (size_t i = 0; code == EXIT_SUCCESS && i < sizeof programs / sizeof programs[0]; i++) {
		code = run(&runner, programs[i]);
	}
	return code;
}

int host_serve_shares(void)
{
	struct walk runner = {.path = ""};
	char target[PATH_MAX];
	int cause = find_runner("current", &runner, target);

	return cause != 0 ? fail("serve the shares of", runner.path, cause)
			  : run(&runner, "bin/virtiofsd-run");
}

/* This also follows a refused start. The machine has stopped, whatever its devices do. */
int host_down(void)
{
	struct walk runner = {.path = ""};
	char target[PATH_MAX];
	struct stat status;
	int cause;

	if (lstat("booted", &status) != 0) {
		return EXIT_SUCCESS;
	}
	/* A QEMU that was killed has left them. Other sockets there belong to other units. */
	(void)unlink("qmp.sock");
	(void)unlink("console.sock");
	cause = find_runner("booted", &runner, target);
	if (cause == 0) {
		(void)run(&runner, "bin/tap-down");
		(void)run(&runner, "bin/macvtap-down");
	} else {
		(void)fail("remove the devices of", runner.path, cause);
	}
	return unlink("booted") == 0 ? EXIT_SUCCESS : fail("remove", "booted", errno);
}
