/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/runner/runner.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define VMS_DIR    "/var/lib/microvms"
#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"
#define HASH_MAX   127

static bool is_half_made(const struct stat *status)
{
	return status->st_uid == geteuid() && (status->st_mode & 0077) == 0;
}

/* An interrupted make_dir() leaves an empty directory that no VM could use. */
static void remove_half_made(const char *path)
{
	struct stat status;

	if (lstat(path, &status) == 0 && is_half_made(&status)) {
		(void)rmdir(path); /* fails unless it is empty */
	}
}

/* The owner of the parent may put a link or another directory in the place of the new one. */
static bool make_dir(const char *path, mode_t mode, gid_t group)
{
	struct stat status;
	bool is_made;
	int fd;

	if (mkdir(path, 0700) != 0) {
		return errno == EEXIST;
	}
	fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0) {
		return false;
	}
	errno = EEXIST;
	is_made = fstat(fd, &status) == 0 && is_half_made(&status) &&
		  fchown(fd, (uid_t)-1, group) == 0 && fchmod(fd, mode) == 0;
	return close(fd) == 0 && is_made;
}

static bool is_ours(const struct stat *status)
{
	return status->st_uid == 0 || status->st_uid == geteuid();
}

static bool is_safe(const struct stat *status)
{
	return S_ISDIR(status->st_mode) && is_ours(status) &&
	       ((status->st_mode & (S_IWGRP | S_IWOTH)) == 0 || (status->st_mode & S_ISVTX) != 0);
}

/* With microvm.nix, the user microvm owns the directory of all machines, and the units are others.
 * A link can be made there. Files cannot, because that user could redirect the writes. */
static int check_home(
	blx_error *error, const char *dir, const char *path, bool is_link_only, int *ret_is_foreign)
{
	struct stat all;
	struct stat home;

	if (stat(dir, &all) != 0 || lstat(path, &home) != 0) {
		return blx__runner_fail(error, "open", path);
	}
	if (is_link_only && !is_ours(&all) && S_ISDIR(home.st_mode)) {
		*ret_is_foreign = 1;
		return 0;
	}
	if (!is_safe(&all) || !is_safe(&home)) {
		return blx__error_set(error, BLX_EPERM,
			"use %s: another user could replace the runner; it must be a directory of "
			"root, and sticky if others can write to it",
			is_safe(&all) ? path : dir);
	}
	return 0;
}

const char *blx__runner_dir(const char *dir)
{
	return dir != NULL ? dir : VMS_DIR;
}

/* Returns -1, which keeps the group of a file, if the caller is not root or there is no such group.
 */
static gid_t kvm_group(void)
{
	struct group *found = NULL;
	struct group group;
	char space[16384];

	if (geteuid() == 0) {
		(void)getgrnam_r("kvm", &group, space, sizeof space, &found);
	}
	return found != NULL ? found->gr_gid : (gid_t)-1;
}

int blx__runner_home_make(
	const char *dir, const char *name, bool is_link_only, blx_runner *runner, blx_error *error)
{
	size_t len = strspn(name, NAME_BYTES);

	if (len == 0 || len > 63 || name[len] != 0 || name[0] == '.' || name[0] == '-') {
		return blx__error_set(error, BLX_EINVAL,
			"a machine's name has 1 to 63 of A-Z a-z 0-9 _ . - and begins with "
			"neither \".\" nor \"-\"");
	}
	if (mkdir(dir, 0755) != 0 && errno != EEXIST) {
		return blx__runner_fail(error, "make", dir);
	}
	(void)snprintf(runner->name, sizeof runner->name, "%s", name);
	(void)snprintf(runner->home, sizeof runner->home, "%s/%s", dir, name);
	remove_half_made(runner->home);
	if (!make_dir(runner->home, 01775, kvm_group())) {
		return blx__runner_fail(error, "make", runner->home);
	}
	return check_home(error, dir, runner->home, is_link_only, &runner->is_foreign);
}

int blx__runner_sync(blx_error *error, const char *dir)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int code = fd >= 0 && fsync(fd) == 0 ? 0 : blx__runner_fail(error, "sync", dir);

	if (fd >= 0) {
		(void)close(fd);
	}
	return code;
}

/* Works on a descriptor, because the owner of the parent may put a link in the directory's place.
 */
static bool link_current(const char *dir, const char *target)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	char draft[32];
	bool is_done;
	int cause;

	if (fd < 0) {
		return false;
	}
	(void)snprintf(draft, sizeof draft, "current.%ld", (long)getpid());
	is_done = symlinkat(target, fd, draft) == 0 && renameat(fd, draft, fd, "current") == 0 &&
		  fsync(fd) == 0;
	cause = errno;
	(void)unlinkat(fd, draft, 0);
	(void)close(fd);
	errno = cause;
	return is_done;
}

int blx__runner_install(blx_runner *runner, const char *target, blx_error *error)
{
	(void)snprintf(runner->hash, sizeof runner->hash, "%.*s", HASH_MAX, base_name(target));
	return link_current(runner->home, target)
		       ? 0
		       : blx__runner_fail(error, "make the link \"current\" in", runner->home);
}

/* ---- runners of others ---------------------------------------------------------- */

/* If a runner has the first file, it needs the program. */
static const struct {
	const char *file;
	const char *program;
} contract[] = {
	{".", "bin/microvm-run"},
	{"bin/microvm-shutdown", "bin/microvm-shutdown"},
	{"bin/microvm-balloon", "bin/microvm-balloon"},
	{"bin/blixard-incoming", "bin/blixard-incoming"},
	{"share/microvm/tap-interfaces", "bin/tap-up"},
	{"bin/tap-up", "bin/tap-down"},
	{"share/microvm/macvtap-interfaces", "bin/macvtap-up"},
	{"bin/macvtap-up", "bin/macvtap-down"},
	{"share/microvm/pci-devices", "bin/pci-setup"},
	{"share/microvm/virtiofs", "bin/virtiofsd-run"},
};

/* Returns the mode of a file of the runner, or 0. */
static mode_t mode_of(const char *runner, const char *file)
{
	char path[PATH_MAX + 64];
	struct stat status;

	(void)snprintf(path, sizeof path, "%s/%s", runner, file);
	return stat(path, &status) == 0 ? status.st_mode : 0;
}

static int check_contract(blx_error *error, const char *runner)
{
	for (size_t i = 0; i < sizeof contract / sizeof contract[0]; i++) {
		mode_t mode = mode_of(runner, contract[i].program);

		if (mode_of(runner, contract[i].file) != 0 &&
			(!S_ISREG(mode) || (mode & S_IXUSR) == 0)) {
			return blx__error_set(error, BLX_EINVAL,
				"not a runner: %s is missing or not executable; see "
				"microvms.md",
				contract[i].program);
		}
	}
	if (!S_ISDIR(mode_of(runner, ".")) || strlen(base_name(runner)) > HASH_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"not a runner: it must be a directory with a name of at most %d bytes",
			HASH_MAX);
	}
	return 0;
}

/* microvm.nix names a runner HASH-microvm-HYPERVISOR-NAME. */
static const char *name_of(const char *runner)
{
	const char *at = strstr(base_name(runner), "-microvm-");

	if (at == NULL) {
		return NULL;
	}
	at += strlen("-microvm-");
	at = strchr(at + (strncmp(at, "cloud-", 6) == 0 ? 6 : 0), '-');
	return at != NULL ? at + 1 : NULL;
}

void blx_runner_init(blx_runner *runner)
{
	if (runner != NULL) {
		*runner = (blx_runner)BLX_RUNNER_INIT;
	}
}

/* Fills runner, and resolves path into real. out is the struct of the caller. */
static int inspect_runner(const char *path, const blx_runner *out, char real[PATH_MAX],
	blx_runner *runner, blx_error *error)
{
	if (path == NULL || out == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "runner: path and ret_runner must not be NULL");
	}
	if (BLX__OUT_CHECK(out, BLX_RUNNER_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (realpath(path, real) == NULL) {
		return blx__runner_fail(error, "open", path);
	}
	if (check_contract(error, real) != 0) {
		return BLX_EINVAL;
	}
	runner->can_shut_down = mode_of(real, "bin/microvm-shutdown") != 0;
	(void)snprintf(runner->name, sizeof runner->name, "%.*s", HASH_MAX,
		name_of(real) != NULL ? name_of(real) : "");
	(void)snprintf(runner->hash, sizeof runner->hash, "%.*s", HASH_MAX, base_name(real));
	return 0;
}

int blx_runner_check(const char *path, blx_runner *ret_runner, blx_error *error)
{
	BLX__ENTER(error);

	blx_runner runner = BLX_RUNNER_INIT;
	char real[PATH_MAX];
	int rv = inspect_runner(path, ret_runner, real, &runner, error);

	if (rv == 0) {
		BLX__OUT(ret_runner, &runner);
	}
	return rv;
}

int blx_runner_import(const char *name, const char *path, const char *dir, blx_runner *ret_runner,
	blx_error *error)
{
	BLX__ENTER(error);

	blx_runner runner = BLX_RUNNER_INIT;
	char real[PATH_MAX];
	int rv = inspect_runner(path, ret_runner, real, &runner, error);

	rv = rv != 0 ? rv
		     : blx__runner_home_make(blx__runner_dir(dir), name != NULL ? name : "", true,
			       &runner, error);
	rv = rv != 0 ? rv : blx__runner_protect(&runner, real, error);
	rv = rv != 0 ? rv : blx__runner_install(&runner, real, error);
	if (rv == 0) {
		BLX__OUT(ret_runner, &runner);
	}
	return rv;
}
