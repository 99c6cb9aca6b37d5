/* SPDX-License-Identifier: Apache-2.0 */
#include "dev.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define NAME          "dev"
#define DATA          "/data"
#define SOCKET        "/socket"

#define OPEN_DIRS_MAX 8

/* The options of "node run" that reach nothing of another member, and no other host. */
static const char *const harmless[] = {"dev", "output", "log-level", "zone", "election-timeout-ms",
	"heartbeat-ms", "log-bytes", "snapshot-bytes", "snapshot-entries", "segment-bytes",
	"lease-reads", "exit-when-removed", "http", "http-tokens"};

/* ---- the directory ---------------------------------------------------------------- */

static void path_of(const char *name, char ret_path[DEV_PATH_SIZE])
{
	const char *tmp = getenv("TMPDIR");

	(void)snprintf(ret_path, DEV_PATH_SIZE, "%s/blixard-dev-%lu%s",
		tmp != NULL && tmp[0] == '/' ? tmp : "/tmp", (unsigned long)geteuid(), name);
}

const char *dev_socket(void)
{
	static char path[DEV_PATH_SIZE];

	path_of(SOCKET, path);
	return path;
}

/* This also finds a path that path_of() has cut off. */
static int check_length(const struct ctx *ctx)
{
	struct sockaddr_un address;

	if (strlen(dev_socket()) < sizeof address.sun_path) {
		return 0;
	}
	return fail_usage(ctx, "--dev: TMPDIR is too long for a socket; set a shorter one");
}

/* Anybody can create a name in /tmp. */
static bool is_private(const struct stat *status)
{
	return S_ISDIR(status->st_mode) && status->st_uid == geteuid() &&
	       (status->st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

bool dev_is_foreign(void)
{
	char dir[DEV_PATH_SIZE];
	struct stat status;

	path_of("", dir);
	return lstat(dir, &status) == 0 && !is_private(&status);
}

static int fail_foreign(const struct ctx *ctx)
{
	char dir[DEV_PATH_SIZE];

	path_of("", dir);
	return fail_with(ctx, BLX_EPERM,
		"%s is not a private directory of this user; remove it, or set another TMPDIR",
		dir);
}

int dev_check_client(const struct ctx *ctx)
{
	static const char *const others[] = {"socket", "credentials", "other-credentials"};
	int rv = check_length(ctx);
	size_t i;

	for (i = 0; rv == 0 && i < sizeof others / sizeof others[0]; i++) {
		if (opt_flag(&ctx->args, others[i])) {
			rv = fail_usage(ctx, "--dev and --%s select different members; give one",
				others[i]);
		}
	}
	return rv == 0 && dev_is_foreign() ? fail_foreign(ctx) : rv;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *at)
{
	return remove(path);
}

/* Removes what a member has made. Returns 0, or -1 and errno. */
static int remove_files(void)
{
	char data[DEV_PATH_SIZE];

	path_of(DATA, data);
	if (nftw(data, remove_entry, OPEN_DIRS_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0 &&
		errno != ENOENT) {
		return -1;
	}
	return unlink(dev_socket()) == 0 || errno == ENOENT ? 0 : -1;
}

static int lock_dir(struct dev *dev, const struct ctx *ctx)
{
	struct stat status;

	if (mkdir(dev->dir, S_IRWXU) != 0 && errno != EEXIST) {
		return fail_with(ctx, BLX_EIO, "create %s: %s; set another TMPDIR", dev->dir,
			strerror(errno));
	}
	dev->dir_fd = open(dev->dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (dev->dir_fd < 0 || fstat(dev->dir_fd, &status) != 0 || !is_private(&status)) {
		return fail_foreign(ctx);
	}
	/* Without links, the directory was removed by a member that was just ending. */
	if (flock(dev->dir_fd, LOCK_EX | LOCK_NB) != 0 || fstat(dev->dir_fd, &status) != 0 ||
		status.st_nlink == 0) {
		return fail_with(ctx, BLX_EINUSE,
			"a development member runs in %s; stop it, or set another TMPDIR",
			dev->dir);
	}
	return 0;
}

/* ---- the member ------------------------------------------------------------------- */

static int check_options(const struct ctx *ctx)
{
	size_t count = sizeof harmless / sizeof harmless[0];
	size_t i;
	size_t k;

	for (i = 0; i < ctx->args.given_count; i++) {
		const char *name = ctx->args.given[i].opt->name;

		for (k = 0; k < count && strcmp(harmless[k], name) != 0; k++) {
		}
		if (k == count) {
			return fail_usage(ctx,
				"--dev excludes --%s, because a development member has a temporary "
				"directory, listens on loopback and runs no services; leave out "
				"one of the two",
				name);
		}
	}
	return 0;
}

/* The socket stays bound, so that the kernel gives the port to nobody else. With SO_REUSEADDR the
 * member can still listen there. */
static int reserve_port(struct dev *dev, const struct ctx *ctx, unsigned *ret_port)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof at;
	int yes = 1;

	dev->port_fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (dev->port_fd < 0 || bind(dev->port_fd, (struct sockaddr *)&at, len) != 0 ||
		setsockopt(dev->port_fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
		getsockname(dev->port_fd, (struct sockaddr *)&at, &len) != 0) {
		return fail_with(
			ctx, BLX_EIO, "find a free port on 127.0.0.1: %s", strerror(errno));
	}
	*ret_port = ntohs(at.sin_port);
	return 0;
}

static int create_cluster(struct dev *dev, const struct ctx *ctx)
{
	char address[sizeof "127.0.0.1:4294967295"];
	blx_member member = {.name = NAME, .address = address};
	blx_init_opts opts = BLX_INIT_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	unsigned port = 0;
	int rv = reserve_port(dev, ctx, &port);

	if (rv != 0) {
		return rv;
	}
	if (remove_files() != 0) { /* those of a member that was killed */
		return fail_with(ctx, BLX_EIO, "empty %s: %s", dev->dir, strerror(errno));
	}
	(void)snprintf(address, sizeof address, "127.0.0.1:%u", port);
	opts.data_dir = dev->data_dir;
	opts.cluster = NAME;
	opts.members = &member;
	opts.members_count = 1;
	return blx_cluster_init(&opts, &error) == 0 ? 0 : fail(ctx, &error);
}

static void on_hangup(int number)
{
	(void)kill(getpid(), SIGTERM);
}

/* A signal must not skip dev_finish(). SIGTERM and SIGINT stay pending until stopper_start(), and
 * a terminal that closes counts as SIGTERM. */
static void defer_signals(void)
{
	sigset_t signals;

	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigaddset(&signals, SIGINT);
	(void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
	if (signal(SIGHUP, on_hangup) == SIG_IGN) {
		(void)signal(SIGHUP, SIG_IGN); /* under nohup */
	}
}

static int create_files(struct dev *dev, const struct ctx *ctx)
{
	int rv = lock_dir(dev, ctx);

	if (rv != 0) {
		if (dev->dir_fd >= 0) {
			(void)close(dev->dir_fd);
		}
		return rv;
	}
	rv = create_cluster(dev, ctx);
	if (rv != 0) {
		dev_finish(dev, ctx);
	}
	return rv;
}

int dev_init(struct dev *dev, const struct ctx *ctx)
{
	int rv = check_options(ctx);

	rv = rv == 0 ? check_length(ctx) : rv;
	if (rv != 0) {
		return rv;
	}
	*dev = (struct dev){.dir_fd = -1, .port_fd = -1};
	path_of("", dev->dir);
	path_of(DATA, dev->data_dir);
	defer_signals();
	return create_files(dev, ctx);
}

void dev_greet(const struct ctx *ctx)
{
	const char *command = program_invocation_name;

	hint(ctx, "A development member is ready. Ctrl-C stops it and removes its data.");
	hint(ctx, "In another terminal:");
	hint(ctx, "  %s --dev kv put /hello world", command);
	hint(ctx, "  %s --dev kv get /hello", command);
	hint(ctx, "  %s --dev shell", command);
	hint(ctx, "Programs connect to unix:%s", dev_socket());
}

void dev_finish(struct dev *dev, const struct ctx *ctx)
{
	if (remove_files() != 0 || rmdir(dev->dir) != 0) {
		hint(ctx, "blixard: remove %s: %s", dev->dir, strerror(errno));
	}
	if (dev->port_fd >= 0) {
		(void)close(dev->port_fd);
	}
	(void)close(dev->dir_fd);
}
