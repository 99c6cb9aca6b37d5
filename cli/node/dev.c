/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <sys/stat.h>
#include <sys/un.h>

/* The options of "node run" that reach nothing of another member, and no other host. */
static const struct opt_name *const harmless[] = {OPT_DEV, OPT_OUTPUT, OPT_LOG_LEVEL, OPT_ZONE,
	OPT_ELECTION_TIMEOUT_MS, OPT_HEARTBEAT_MS, OPT_LOG_BYTES, OPT_SNAPSHOT_BYTES,
	OPT_SNAPSHOT_ENTRIES, OPT_SEGMENT_BYTES, OPT_LEASE_READS, OPT_EXIT_WHEN_REMOVED, OPT_HTTP,
	OPT_HTTP_TOKENS};

static void path_of(const char *name, char ret_path[DEV_PATH_SIZE])
{
	const char *tmp = getenv("TMPDIR");

	(void)snprintf(ret_path, DEV_PATH_SIZE, "%s/blixard-dev-%lu%s",
		tmp != NULL && tmp[0] == '/' ? tmp : "/tmp", (unsigned long)geteuid(), name);
}

const char *dev_socket(void)
{
	static char path[DEV_PATH_SIZE];

	path_of("/socket", path);
	return path;
}

/* This also finds a path that path_of() has cut off. */
static void check_length(const struct ctx *ctx)
{
	struct sockaddr_un address;

	REFUSE_IF(ctx, strlen(dev_socket()) >= sizeof address.sun_path,
		"--dev: TMPDIR is too long for a socket; set a shorter one");
}

/* Anybody can create a name in /tmp. */
bool dev_is_foreign(void)
{
	char dir[DEV_PATH_SIZE];
	struct stat status;

	path_of("", dir);
	return lstat(dir, &status) == 0 &&
	       (!S_ISDIR(status.st_mode) || status.st_uid != geteuid() ||
		       (status.st_mode & (S_IRWXG | S_IRWXO)) != 0);
}

void dev_check_client(const struct ctx *ctx)
{
	static const struct opt_name *const others[] = {
		OPT_SOCKET, OPT_CREDENTIALS, OPT_OTHER_CREDENTIALS};
	char dir[DEV_PATH_SIZE];

	check_length(ctx);
	for (size_t i = 0; i < COUNT(others); i++) {
		REFUSE_IF(ctx, opt_flag(&ctx->args, others[i]),
			"--dev and --%s select different members; give one", others[i]->text);
	}
	if (dev_is_foreign()) {
		path_of("", dir);
		quit(ctx, fail_with(ctx, BLX_EPERM,
				  "%s is not a private directory of this user; remove it, or set "
				  "another TMPDIR",
				  dir));
	}
}

static bool is_harmless(const char *name)
{
	for (size_t i = 0; i < COUNT(harmless); i++) {
		if (strcmp(harmless[i]->text, name) == 0) {
			return true;
		}
	}
	return false;
}

static void check_options(const struct ctx *ctx)
{
	for (size_t i = 0; i < ctx->args.given_count; i++) {
		const char *name = ctx->args.given[i].opt->name;

		REFUSE_IF(ctx, !is_harmless(name),
			"--dev excludes --%s, because a development member has a temporary "
			"directory, listens on loopback and runs no services; leave out one of the "
			"two",
			name);
	}
}

static void on_hangup(int number)
{
	(void)kill(getpid(), SIGTERM);
}

/* A signal must not skip the removal of the directory. SIGTERM and SIGINT stay pending until
 * stopper_start(), and a terminal that closes counts as SIGTERM. */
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

void dev_prepare(const struct ctx *ctx, char ret_dir[DEV_PATH_SIZE])
{
	check_options(ctx);
	check_length(ctx);
	path_of("", ret_dir);
	defer_signals();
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
