/* SPDX-License-Identifier: Apache-2.0 */
/* The calling thread delivers the output of a console, and a second thread sends the input. */
#include "core/base/opts.h"
#include "core/base/thread_create.h"
#include "ops/base/stop.h"
#include "ops/base/timeout.h"

#include <blixard/vmadmin.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Interval between two checks whether to leave. */
#define POLL_MS 200

/* After the end of the input, the call returns when the guest has been silent for this time. */
#define SILENCE_MS 1000

enum input_state { INPUT_OPEN = 0, INPUT_ENDED, INPUT_LEFT, INPUT_FAILED };

struct console {
	blx_channel *channel; /* borrowed */
	blx_vm_console_opts opts;
	int stop_fd;
	int done_fd;           /* ends the second thread */
	atomic_int input;      /* enum input_state */
	blx_error input_error; /* belongs to the second thread until it is joined */
};

static enum input_state send_some(struct console *console)
{
	struct pollfd fds[] = {{console->opts.input_fd, POLLIN, 0}, {console->done_fd, POLLIN, 0},
		{console->stop_fd, POLLIN, 0}};
	char bytes[4096];
	const char *escape;
	ssize_t len;

	if (poll(fds, 3, -1) < 0) {
		return errno == EINTR ? INPUT_OPEN : INPUT_LEFT;
	}
	if (fds[1].revents != 0 || fds[2].revents != 0) {
		return INPUT_LEFT;
	}
	len = read(console->opts.input_fd, bytes, sizeof bytes);
	if (len < 0 && (errno == EINTR || errno == EAGAIN)) {
		return INPUT_OPEN;
	}
	if (len == 0 || (len < 0 && errno == EBADF)) { /* as under nohup, there is no input */
		return INPUT_ENDED;
	}
	if (len < 0) {
		(void)blx__error_set(&console->input_error, BLX_EIO,
			"read the input of the console: %s", strerror(errno));
		return INPUT_FAILED;
	}
	escape =
		console->opts.escape != 0 ? memchr(bytes, console->opts.escape, (size_t)len) : NULL;
	if (blx_channel_write(console->channel, bytes,
		    (size_t)(escape != NULL ? escape - bytes : len), console->opts.timeout_ms,
		    &console->input_error) != 0) {
		return INPUT_FAILED;
	}
	return escape != NULL ? INPUT_LEFT : INPUT_OPEN;
}

static void *send_input(void *data)
{
	struct console *console = data;

	while (atomic_load(&console->input) == INPUT_OPEN) {
		atomic_store(&console->input, send_some(console));
	}
	return NULL;
}

/* Returns 0 when the user leaves, 1 when the VM has closed the console, or the failure. */
static int deliver_output(struct console *console, blx_error *error)
{
	const blx_vm_console_opts *opts = &console->opts;
	int64_t deadline_ms = blx__timeout_begin(opts->timeout_ms); /* for an answer of the node */
	int64_t active_ms = blx__timeout_clock_ms();

	for (;;) {
		int input = atomic_load(&console->input);
		char bytes[16384];
		size_t len = 0;
		int rv = blx_channel_read(
			console->channel, bytes, sizeof bytes, POLL_MS, &len, error);
		int64_t now_ms = blx__timeout_clock_ms();

		if (rv == 0 && len == 0) {
			return 1;
		}
		if (rv != 0 && rv != BLX_ETIMEOUT && (rv != BLX_ECONNECT || now_ms > deadline_ms)) {
			return rv;
		}
		if (rv != BLX_ECONNECT) {
			deadline_ms = blx__timeout_begin(opts->timeout_ms);
		}
		active_ms = rv != BLX_ETIMEOUT || input == INPUT_OPEN ? now_ms : active_ms;
		if ((len > 0 && opts->on_output(bytes, len, opts->data) != 0) ||
			input >= INPUT_LEFT || blx__is_readable(console->stop_fd) ||
			now_ms - active_ms >= SILENCE_MS) {
			return 0;
		}
	}
}

/* The thread takes none of the program's signals. */
static bool start_sender(struct console *console, pthread_t *ret_thread)
{
	sigset_t before;
	sigset_t all;
	int rv;

	(void)sigfillset(&all);
	(void)sigdelset(&all, SIGTTIN); /* a job in the background must pause at its terminal */
	(void)pthread_sigmask(SIG_BLOCK, &all, &before);
	rv = blx__thread_create(ret_thread, NULL, send_input, console);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rv == 0;
}

/* Returns like deliver_output(). */
static int exchange(struct console *console, blx_error *error)
{
	pthread_t thread;
	int rv;

	if (!start_sender(console, &thread)) {
		return blx__error_set(error, BLX_ENOMEM, "relay a console: cannot start a thread");
	}
	rv = deliver_output(console, error);
	(void)eventfd_write(console->done_fd, 1);
	(void)pthread_join(thread, NULL);
	if (rv == 0 && atomic_load(&console->input) == INPUT_FAILED) {
		blx__error_copy(error, &console->input_error);
		return console->input_error.code;
	}
	return rv;
}

void blx_vm_console_opts_init(blx_vm_console_opts *opts)
{
	blx__opts_init_first(opts, sizeof *opts);
}

int blx_vm_console_relay(blx_channel *channel, const blx_vm_console_opts *opts, int stop_fd,
	int *ret_closed, blx_error *error)
{
	struct console console = {
		.channel = channel, .stop_fd = stop_fd, .input_error = BLX_ERROR_INIT};
	int rv;

	BLX__ENTER(error);
	if (BLX__OPTS(&console.opts, opts, BLX_VM_CONSOLE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (channel == NULL || console.opts.on_output == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "relay a console: channel or on_output is NULL");
	}
	console.done_fd = eventfd(0, EFD_CLOEXEC);
	if (console.done_fd < 0) {
		return blx__error_set(error, BLX_EBUSY, "relay a console: out of file descriptors");
	}
	rv = exchange(&console, error);
	(void)close(console.done_fd);
	if (rv >= 0 && ret_closed != NULL) {
		*ret_closed = rv;
	}
	return blx__error_leave(rv < 0 ? rv : 0, error);
}
