/* SPDX-License-Identifier: Apache-2.0 */
/* The verb console: after the answer, the connection is the guest's serial line. */
#include "verbs.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define LOCK_FILE "blixard-console"

/* A member that takes the console over has cut the former helper off, which may not have ended. */
#define LOCK_WAIT_MS 3000

/* The output of the guest keeps flowing while the guest does not read its input. */
static void relay(struct request *request, int console)
{
	char input[4096];
	char output[4096];
	ssize_t pending = 0;

	for (;;) {
		struct pollfd fds[] = {{request->in, pending == 0 ? POLLIN : POLLRDHUP, 0},
			{console, pending == 0 ? POLLIN : POLLIN | POLLOUT, 0}};
		ssize_t count;

		if (poll(fds, 2, -1) < 0) {
			return;
		}
		if ((fds[1].revents & ~POLLOUT) != 0) {
			count = read(console, output, sizeof output);
			if (count <= 0 || !write_all(request->out, output, (size_t)count)) {
				return;
			}
		}
		if ((fds[1].revents & POLLOUT) != 0) {
			count = write(console, input, (size_t)pending);
			count = count > 0 ? count : 0;
			pending -= count;
			memmove(input, input + count, (size_t)pending);
		}
		if (fds[0].revents != 0 &&
			(pending > 0 || (pending = read(request->in, input, sizeof input)) <= 0)) {
			return;
		}
	}
}

static int fail_to_connect(struct vm *vm, int cause)
{
	struct runner runner;
	int rv = runner_read_running(vm, &runner);

	if (rv == 0 && cause == ENOENT && !runner_mentions(&runner, CONSOLE_SOCKET)) {
		rv = request_fail(vm->request, BLX_ENOSYS,
			"console of %s: its runner has no " CONSOLE_SOCKET "; see microvms.md",
			vm->name);
	} else if (rv == 0) {
		rv = request_fail(vm->request, BLX_ECONNECT,
			"console of %s: %s; check that the VM runs", vm->name, strerror(cause));
	}
	runner_finish(&runner);
	return rv;
}

static int attach(struct vm *vm)
{
	int console = unix_connect(CONSOLE_SOCKET);
	int rv;

	if (console < 0) {
		return fail_to_connect(vm, errno);
	}
	rv = request_answer(vm->request, 0);
	if (rv == 0) {
		relay(vm->request, console);
	}
	(void)close(console);
	return rv;
}

/* QEMU serves one client, and would leave a second one waiting without a word. */
int vm_console(struct vm *vm)
{
	int lock = open(LOCK_FILE, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	int rv;

	if (lock < 0) {
		return request_fail(vm->request, BLX_EPERM, "open %s/" LOCK_FILE ": %s", vm->dir,
			strerror(errno));
	}
	rv = request_lock(vm->request, lock, LOCK_FILE, LOCK_WAIT_MS);
	if (rv == 0) {
		rv = attach(vm);
	} else if (rv == BLX_EBUSY) {
		rv = request_fail(vm->request, BLX_EINUSE,
			"console of %s: another client is attached; close it first", vm->name);
	}
	(void)close(lock);
	return rv;
}
