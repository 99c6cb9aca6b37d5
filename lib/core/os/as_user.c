/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/as_user.h"

#include "core/base/assert.h"
#include "core/os/fd.h"
#include "core/os/monotonic.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* A user whose directory has blocked a caller is not tried again for this time, so that
 * other users are served. */
#define STUCK_S 10

struct job {
	long uid;
	const char *home;
	blx__as_user_fn *fn;
	void *data;
};

/* An answer, with or without a descriptor. */
struct packet {
	int32_t rv;
	struct iovec part;
	struct msghdr head;
	union {
		struct cmsghdr align;
		char bytes[CMSG_SPACE(sizeof(int))];
	} control;
};

static void packet_init(struct packet *packet)
{
	memset(packet, 0, sizeof *packet);
	packet->part.iov_base = &packet->rv;
	packet->part.iov_len = sizeof packet->rv;
	packet->head.msg_iov = &packet->part;
	packet->head.msg_iovlen = 1;
	packet->head.msg_control = packet->control.bytes;
	packet->head.msg_controllen = sizeof packet->control.bytes;
}

/* ---- the other process ---------------------------------------------------------- */

/* Makes the system calls directly, because libc's functions would change all threads of the
 * member. */
static int become(long uid, gid_t gid)
{
	if (syscall(SYS_setgroups, 0UL, NULL) != 0 ||
		syscall(SYS_setresgid, (long)gid, (long)gid, (long)gid) != 0 ||
		syscall(SYS_setresuid, uid, uid, uid) != 0) {
		return -errno;
	}
	return 0;
}

static int perform(const struct job *job, int *ret_fd)
{
	struct stat stat;
	int rv = 0;
	int fd = open(job->home, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 || fstat(fd, &stat) != 0) {
		return -errno;
	}
	if (stat.st_uid != (uid_t)job->uid) {
		return -EPERM;
	}
	if (geteuid() == 0 && job->uid != 0) {
		rv = become(job->uid, stat.st_gid);
	}
	return rv == 0 ? job->fn(fd, job->data, ret_fd) : rv;
}

static void send_answer(int to, int rv, int fd)
{
	struct packet packet;
	struct cmsghdr *cmsg;

	packet_init(&packet);
	packet.rv = rv;
	if (fd < 0) {
		packet.head.msg_controllen = 0;
	} else {
		cmsg = CMSG_FIRSTHDR(&packet.head);
		cmsg->cmsg_level = SOL_SOCKET;
		cmsg->cmsg_type = SCM_RIGHTS;
		cmsg->cmsg_len = CMSG_LEN(sizeof fd);
		memcpy(CMSG_DATA(cmsg), &fd, sizeof fd);
	}
	(void)sendmsg(to, &packet.head, MSG_NOSIGNAL);
}

/* The child shares nothing with the member but a copy of its memory, which no user may read.
 * It ends with the member. */
static _Noreturn void child(const struct job *job, int to, pid_t parent)
{
	int fd = -1;
	int rv;

	(void)prctl(PR_SET_PDEATHSIG, (unsigned long)SIGKILL, 0UL, 0UL, 0UL);
	if (to > 0) {
		(void)syscall(SYS_close_range, 0U, (unsigned)to - 1, 0U);
	}
	(void)syscall(SYS_close_range, (unsigned)to + 1, UINT_MAX, 0U);
	blx__stdio_disable();
	if (getppid() == parent) {
		rv = perform(job, &fd);
		send_answer(to, rv, rv >= 0 ? fd : -1);
	}
	for (;;) {
		(void)syscall(SYS_exit_group, 0L); /* not the host program */
	}
}

/* ---- the caller ----------------------------------------------------------------- */

static int take_answer(int from, int *ret_fd)
{
	struct packet packet;
	struct cmsghdr *cmsg;
	ssize_t n;

	packet_init(&packet);
	do {
		n = recvmsg(from, &packet.head, MSG_CMSG_CLOEXEC);
	} while (n < 0 && errno == EINTR);
	cmsg = n >= 0 ? CMSG_FIRSTHDR(&packet.head) : NULL;
	if (cmsg != NULL && cmsg->cmsg_level == SOL_SOCKET && cmsg->cmsg_type == SCM_RIGHTS) {
		memcpy(ret_fd, CMSG_DATA(cmsg), sizeof *ret_fd);
	}
	return n == (ssize_t)sizeof packet.rv ? packet.rv : -EIO; /* else the child was killed */
}

static int wait_answer(int from, int *ret_fd)
{
	struct pollfd wait = {.fd = from, .events = POLLIN};
	int64_t until = blx__monotonic_ms() + BLX__AS_USER_MS;
	int64_t left = BLX__AS_USER_MS;
	int rv;

	do {
		rv = poll(&wait, 1, (int)left);
		left = until - blx__monotonic_ms();
	} while (rv < 0 && errno == EINTR && left > 0);
	return rv > 0 ? take_answer(from, ret_fd) : -ETIMEDOUT;
}

static int run(const struct job *job, int *ret_fd)
{
	BLX__RESERVE_STDIO; /* for the pair, and for the descriptor in the answer */
	pid_t parent = getpid();
	int pair[2];
	long pid;
	int rv;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0) {
		return -errno;
	}
	/* Like fork(), but the child's end sends no signal to the host program, and its
	 * wait() does not see the child. */
	pid = syscall(SYS_clone, 0UL, 0UL, 0UL, 0UL, 0UL);
	if (pid == 0) {
		child(job, pair[1], parent);
	}
	rv = pid < 0 ? -errno : 0;
	(void)close(pair[1]);
	if (pid > 0) {
		rv = wait_answer(pair[0], ret_fd);
		(void)kill((pid_t)pid, SIGKILL);
		while (waitpid((pid_t)pid, NULL, __WALL) < 0 && errno == EINTR) {
		}
	}
	(void)close(pair[0]);
	return rv;
}

int blx__as_user(long uid, const char *home, blx__as_user_fn *fn, void *data, int *ret_fd)
{
	static atomic_llong stuck_uid = -1;
	static atomic_llong stuck_until_ms;
	struct job job = {.uid = uid, .home = home, .fn = fn, .data = data};
	int fd = -1;
	int rv;

	PRE(uid >= 0);

	if (atomic_load(&stuck_uid) == uid && blx__monotonic_ms() < atomic_load(&stuck_until_ms)) {
		return -ETIMEDOUT;
	}
	rv = run(&job, &fd);
	if (rv == -ETIMEDOUT) {
		atomic_store(&stuck_uid, uid);
		atomic_store(&stuck_until_ms, blx__monotonic_ms() + STUCK_S * 1000);
	}
	if (ret_fd != NULL) {
		*ret_fd = fd;
	} else if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}
