/* SPDX-License-Identifier: Apache-2.0 */
#include "runner.h"

#include "out.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define VMS_DIR    "/var/lib/microvms"
#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"
#define HASH_MAX   127

int runner_fail(const struct ctx *ctx, const char *operation, const char *path)
{
	bool is_denied = errno == EACCES || errno == EPERM;
	int code = errno == ENOENT ? BLX_ENOENT : is_denied ? BLX_EPERM : BLX_EIO;

	return fail_with(ctx, code, "%s %s: %s%s", operation, path, strerror(errno),
		is_denied ? "; run this as root" : "");
}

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
static int check_home(const struct ctx *ctx, const char *dir, const char *path, bool is_link_only)
{
	struct stat all;
	struct stat home;

	if (stat(dir, &all) != 0 || lstat(path, &home) != 0) {
		return runner_fail(ctx, "open", path);
	}
	if (is_link_only && !is_ours(&all) && S_ISDIR(home.st_mode)) {
		hint(ctx, "another user owns the machines, so only the units of microvm.nix start "
			  "them");
		return 0;
	}
	if (!is_safe(&all) || !is_safe(&home)) {
		return fail_with(ctx, BLX_EPERM,
			"use %s: another user could replace the runner; it must be a directory of "
			"root, and sticky if others can write to it",
			is_safe(&all) ? path : dir);
	}
	return 0;
}

const char *runner_dir(const struct ctx *ctx)
{
	const char *dir = opt_text(&ctx->args, "dir");

	return dir != NULL ? dir : VMS_DIR;
}

int runner_home_make(
	const struct ctx *ctx, const char *name, bool is_link_only, struct runner_home *ret_home)
{
	const char *dir = runner_dir(ctx);
	const struct group *kvm = geteuid() == 0 ? getgrnam("kvm") : NULL;
	size_t len = strspn(name, NAME_BYTES);
	bool is_there;
	mode_t mask;

	if (len == 0 || len > 63 || name[len] != 0 || name[0] == '.' || name[0] == '-') {
		return fail_usage(ctx,
			"a machine's name has 1 to 63 of A-Z a-z 0-9 _ . - and begins with "
			"neither \".\" nor \"-\"");
	}
	mask = umask(022); /* one call, so that no interruption leaves another mode */
	is_there = mkdir(dir, 0755) == 0 || errno == EEXIST;
	(void)umask(mask);
	if (!is_there) {
		return runner_fail(ctx, "make", dir);
	}
	ret_home->name = name;
	(void)snprintf(ret_home->path, sizeof ret_home->path, "%s/%s", dir, name);
	remove_half_made(ret_home->path);
	if (!make_dir(ret_home->path, 01775, kvm != NULL ? kvm->gr_gid : (gid_t)-1)) {
		return runner_fail(ctx, "make", ret_home->path);
	}
	return check_home(ctx, dir, ret_home->path, is_link_only);
}

int runner_sync(const struct ctx *ctx, const char *dir)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int code = fd >= 0 && fsync(fd) == 0 ? EXIT_OK : runner_fail(ctx, "sync", dir);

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

int runner_install(const struct ctx *ctx, const struct runner_home *home, const char *target)
{
	if (!link_current(home->path, target)) {
		return runner_fail(ctx, "make the link \"current\" in", home->path);
	}
	if (ctx->json) {
		return out_json(ctx, json_pack("{s:s,s:o,s:o}", "name", home->name, "hash",
					     out_json_text(base_name(target)), "dir",
					     out_json_text(home->path)));
	}
	out_text(stdout, base_name(target));
	(void)putchar('\n');
	return EXIT_OK;
}

/* ---- vm import-runner ----------------------------------------------------------- */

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

static int check_contract(const struct ctx *ctx, const char *runner)
{
	for (size_t i = 0; i < sizeof contract / sizeof contract[0]; i++) {
		mode_t mode = mode_of(runner, contract[i].program);

		if (mode_of(runner, contract[i].file) != 0 &&
			(!S_ISREG(mode) || (mode & S_IXUSR) == 0)) {
			return fail_with(ctx, BLX_EINVAL,
				"not a runner: %s is missing or not executable; see "
				"microvm-runners.md",
				contract[i].program);
		}
	}
	if (!S_ISDIR(mode_of(runner, ".")) || strlen(base_name(runner)) > HASH_MAX) {
		return fail_with(ctx, BLX_EINVAL,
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

static int vm_import_runner(struct ctx *ctx)
{
	const char *name = opt_text(&ctx->args, "name");
	struct runner_home home;
	char runner[PATH_MAX];
	int code;

	if (realpath(ctx->args.words[0], runner) == NULL) {
		return runner_fail(ctx, "open", ctx->args.words[0]);
	}
	code = check_contract(ctx, runner);
	if (code != 0) {
		return code;
	}
	name = name != NULL ? name : name_of(runner);
	if (name == NULL) {
		return fail_usage(ctx, "the runner does not name its machine; use --name");
	}
	if (mode_of(runner, "bin/microvm-shutdown") == 0) {
		hint(ctx, "the runner has no bin/microvm-shutdown, so a stop cuts the power");
	}
	code = runner_home_make(ctx, name, true, &home);
	return code != 0 ? code : runner_install(ctx, &home, runner);
}

static const struct opt opts_runner_import[] = {
	{"name", 0, "NAME", "name of the machine (from the name of a runner of microvm.nix)"},
	{"dir", 0, "DIR", "where the machines are (/var/lib/microvms)"},
	{0},
};

const struct verb verb_vm_import_runner = {"vm", "import-runner", "DIR", 1, 1, 0,
	.summary = "use a runner of microvm.nix on this host",
	.notes = "Needs no cluster. Checks the runner, links to it, and prints its hash.\n",
	.opts = opts_runner_import, .run = vm_import_runner};
