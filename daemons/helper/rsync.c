/* SPDX-License-Identifier: Apache-2.0 */
#include "rsync.h"

#include "confine.h"
#include "qmp.h"

#include "store/record/service/data_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define RSH_FD      3
#define PROGRESS_MS 500
#define RSH_SIZE    (PATH_MAX + 32)

static const char exclude_stamps[] = "--exclude=/" BLX__STAMP_FILE "*";

/* What data_is_content() leaves out. */
#define EXCLUDES exclude_stamps, "--exclude=/lost+found", "--exclude=/.snapshot", "--exclude=/.zfs"

/* Both sides need these. The last one compares times to the nanosecond. */
#define OPTIONS "-lHogDtpAXrxS", "--delete-before", "-@-1"

/* What a client of rsync 3.2.4 or later says of itself under --no-inc-recursive. */
#define CLIENT_FEATURES "-e.LsfxCIvu"

struct child {
	char program[PATH_MAX];
	char helper[PATH_MAX]; /* its remote shell; empty: none */
	pid_t pid;
	int dir_fd;
	int fds[4];  /* its standard input, output and error, and RSH_FD; -1: none */
	bool writes; /* to its directory */
};

static const char *owners_option(bool keeps_numbers)
{
	return keeps_numbers ? "--numeric-ids" : "--no-numeric-ids";
}

static int find(struct request *request, char ret_program[PATH_MAX])
{
	const char *path = getenv("PATH");

	for (const char *at = path != NULL ? path : "/usr/bin"; *at != '\0'; at += *at == ':') {
		int len = (int)strcspn(at, ":");

		(void)snprintf(ret_program, PATH_MAX, "%.*s/rsync", len, at);
		if (at[0] == '/' && access(ret_program, X_OK) == 0) {
			return 0;
		}
		at += len;
	}
	return request_fail(request, BLX_ENOENT,
		"rsync is not installed; install it there (apt install rsync)");
}

int rsync_check(struct request *request)
{
	char program[PATH_MAX];

	return find(request, program);
}

/* rsync may not follow /proc/PID/exe of a process that has changed its user. An upgrade may have
 * replaced the program since it began. */
static void find_helper(char ret_program[PATH_MAX])
{
	char *deleted;

	memset(ret_program, 0, PATH_MAX);
	(void)!readlink("/proc/self/exe", ret_program, PATH_MAX - 1);
	deleted = strstr(ret_program, " (deleted)");
	if (deleted != NULL) {
		*deleted = '\0';
	}
}

static void close_fds(int *fds, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (fds[i] >= 0) {
			(void)close(fds[i]);
			fds[i] = -1;
		}
	}
}

/* ---- the child ------------------------------------------------------------------ */

/* An empty environment keeps RSYNC_* and ~/.popt from adding options. */
static void become(const struct child *child, pid_t parent, const char *const *argv)
{
	static const char *const environment[] = {"LC_ALL=C", NULL};
	int fds[4];

	if (setpgid(0, 0) != 0 || prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent ||
		fchdir(child->dir_fd) != 0) {
		return;
	}
	for (int i = 0; i < 4; i++) {
		fds[i] = child->fds[i] >= 0 ? fcntl(child->fds[i], F_DUPFD_CLOEXEC, 4) : -1;
	}
	for (int i = 0; i < 4; i++) {
		if (fds[i] < 0 ? child->fds[i] >= 0 : dup2(fds[i], i) < 0) {
			return;
		}
	}
	confine(child->program, child->helper, child->writes);
	(void)execve(child->program, (char *const *)argv, (char *const *)environment);
}

/* Closes the child's descriptors here, except its standard error. */
static int start(struct request *request, struct child *child, const char *const *argv)
{
	pid_t parent = getpid();
	int rv = find(request, child->program);

	child->fds[2] = memfd_create("rsync", MFD_CLOEXEC);
	child->pid = rv == 0 && child->fds[2] >= 0 ? fork() : -1;
	if (child->pid == 0) {
		become(child, parent, argv);
		(void)dprintf(child->fds[2], "run rsync: %s\n", strerror(errno));
		_exit(127);
	}
	if (rv == 0 && child->pid < 0) {
		rv = request_fail(request, BLX_EFAILED, "start rsync: %s", strerror(errno));
	}
	close_fds(child->fds, 2);
	close_fds(child->fds + RSH_FD, 1);
	return rv;
}

/* The receiver is two processes. Neither may write when the next pass or a start begins. */
static void reap(struct child *child, bool is_killed, struct rsync_outcome *ret_outcome)
{
	struct rsync_outcome outcome = {.status = 127};
	int status = 0;

	if (child->pid > 0) {
		if (is_killed) {
			(void)kill(child->pid, SIGKILL);
			(void)kill(-child->pid, SIGKILL);
		}
		(void)waitpid(child->pid, &status, 0);
		outcome.status =
			WIFEXITED(status) ? WEXITSTATUS(status) : RSYNC_SIGNALED + WTERMSIG(status);
		while (waitpid(-child->pid, NULL, 0) > 0) {
		}
	}
	if (pread(child->fds[2], outcome.cause, sizeof outcome.cause - 1, 0) <= 0) {
		outcome.cause[0] = '\0';
	}
	outcome.cause[strcspn(outcome.cause, "\n")] = '\0';
	make_printable(outcome.cause);
	close_fds(child->fds, 4);
	*ret_outcome = outcome;
}

static int make_pair(struct request *request, int *ret_ours, int *ret_theirs)
{
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0) {
		return request_fail(request, BLX_EFAILED, "start rsync: %s", strerror(errno));
	}
	*ret_ours = fds[0];
	*ret_theirs = fds[1];
	return 0;
}

/* ---- the target ----------------------------------------------------------------- */

int rsync_receive(
	struct tunnel *tunnel, int dir_fd, bool keeps_numbers, struct rsync_outcome *ret_outcome)
{
	const char *const argv[] = {"rsync", "--server", OPTIONS, owners_option(keeps_numbers),
		CLIENT_FEATURES, EXCLUDES, ".", ".", NULL};
	struct child child = {.dir_fd = dir_fd, .fds = {-1, -1, -1, -1}, .writes = true};
	struct tunnel_relay relay = {.from = -1, .to = -1, .other = -1};
	int rv = make_pair(tunnel->request, &relay.to, &child.fds[0]);

	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	if (rv == 0) {
		rv = make_pair(tunnel->request, &relay.from, &child.fds[1]);
	}
	if (rv == 0) {
		rv = start(tunnel->request, &child, argv);
	}
	if (rv == 0) {
		rv = tunnel_relay(tunnel, &relay);
	}
	close_fds(&relay.from, 1);
	close_fds(&relay.to, 1);
	reap(&child, rv != 0, ret_outcome);
	return rv;
}

/* ---- the source ----------------------------------------------------------------- */

union two_fds {
	struct cmsghdr header;
	char bytes[CMSG_SPACE(2 * sizeof(int))];
};

int rsync_rsh(void)
{
	static const int fds[] = {STDIN_FILENO, STDOUT_FILENO};
	union two_fds control = {.bytes = ""};
	char byte = 0;
	struct iovec data = {.iov_base = &byte, .iov_len = 1};
	struct msghdr message = {.msg_iov = &data,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof control};

	control.header.cmsg_len = CMSG_LEN(sizeof fds);
	control.header.cmsg_level = SOL_SOCKET;
	control.header.cmsg_type = SCM_RIGHTS;
	memcpy(CMSG_DATA(&control.header), fds, sizeof fds);
	return sendmsg(RSH_FD, &message, 0) == 1 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* False: rsync has ended before it ran its remote shell. */
static bool take_ends(int fd, struct tunnel_relay *relay)
{
	union two_fds control = {.bytes = ""};
	char byte;
	int fds[2];
	struct iovec data = {.iov_base = &byte, .iov_len = 1};
	struct msghdr message = {.msg_iov = &data,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof control};

	if (recvmsg(fd, &message, MSG_CMSG_CLOEXEC) != 1 ||
		control.header.cmsg_len != CMSG_LEN(sizeof fds)) {
		return false;
	}
	memcpy(fds, CMSG_DATA(&control.header), sizeof fds);
	relay->from = fds[0];
	relay->to = fds[1];
	return true;
}

struct progress {
	struct request *request; /* borrowed */
	int64_t total;
	int64_t again_ms;
};

/* rsync prints lines that begin with a carriage return and the bytes that it has passed. */
static int on_progress(struct tunnel_relay *relay)
{
	struct progress *progress = relay->data;
	char text[4096];
	ssize_t len = read(relay->other, text, sizeof text - 1);
	const char *line = len > 0 ? memrchr(text, '\r', (size_t)len) : NULL;
	int64_t copied;

	if (len <= 0) {
		close_fds(&relay->other, 1);
	}
	if (line == NULL || progress->total == 0 || now_ms() < progress->again_ms) {
		return 0;
	}
	text[len] = '\0';
	copied = strtoll(line + 1, NULL, 10);
	copied = copied < progress->total ? copied : progress->total;
	progress->again_ms = now_ms() + PROGRESS_MS;
	return request_progress(
		progress->request, json_pack("{s:I,s:I}", "copied", (json_int_t)copied, "total",
					   (json_int_t)progress->total));
}

int rsync_send(struct tunnel *tunnel, int dir_fd, bool keeps_numbers, int64_t bandwidth,
	int64_t total, struct rsync_outcome *ret_outcome)
{
	char rsh[RSH_SIZE];
	char limit[48];
	const char *const argv[] = {"rsync", OPTIONS, owners_option(keeps_numbers),
		"--no-inc-recursive", EXCLUDES, rsh, limit, "--info=progress2",
		"--no-human-readable", "--outbuf=N", "./", "peer:.", NULL};
	struct child child = {.dir_fd = dir_fd, .fds = {-1, -1, -1, -1}};
	struct progress progress = {.request = tunnel->request, .total = total};
	struct tunnel_relay relay = {
		.from = -1, .to = -1, .other = -1, .on_other = on_progress, .data = &progress};
	int rsh_fd = -1;
	int rv = make_pair(tunnel->request, &rsh_fd, &child.fds[RSH_FD]);

	find_helper(child.helper);
	(void)snprintf(rsh, sizeof rsh, "--rsh='%s' rsh", child.helper);
	(void)snprintf(limit, sizeof limit, "--bwlimit=%" PRId64, (bandwidth + 1023) / 1024);
	child.fds[0] = open("/dev/null", O_RDONLY | O_CLOEXEC);
	if (rv == 0) {
		rv = make_pair(tunnel->request, &relay.other, &child.fds[1]);
	}
	if (rv == 0) {
		rv = start(tunnel->request, &child, argv);
	}
	if (rv == 0) {
		rv = take_ends(rsh_fd, &relay) ? tunnel_relay(tunnel, &relay) : BLX_EPROTO;
	}
	progress.total = 0;
	while (rv == 0 && relay.other >= 0) {
		rv = on_progress(&relay); /* or rsync would wait to print */
	}
	close_fds(&relay.other, 1);
	close_fds(&rsh_fd, 1);
	reap(&child, rv != 0, ret_outcome);
	return rv == BLX_EPROTO
		       ? request_fail(tunnel->request, BLX_EFAILED,
				 "%.150s; it must be rsync 3.2.4 or later", ret_outcome->cause)
		       : rv;
}
