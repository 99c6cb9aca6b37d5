/* SPDX-License-Identifier: Apache-2.0 */
/* The calling thread delivers the output, and a second thread sends input and signals. */
#include "workload/api/exec_relay.h"

#include "client/kit/deadline.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/os/cancel.h"
#include "core/os/fd.h"
#include "core/os/thread.h"
#include "store/request/exec.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* The longest waits between two checks whether to leave. */
#define READ_MS   1000
#define OUTPUT_MS 100
#define WRITE_MS  3000

struct relay {
	blx_channel *channel; /* borrowed, like the next two */
	const char *name;
	const blx_exec_opts *opts;
	int wake_fd; /* of the sender */
	atomic_bool is_done;
	atomic_bool is_aborted;
	atomic_bool has_failed; /* the sender, which has then written send_error */
	blx_error send_error;
	atomic_int input_errno; /* of a failed read of the input; 0: none */
	atomic_size_t untaken;  /* bytes of input */

	/* Belong to the sender. A descriptor is -1 after its end. */
	int input_fd;
	int signal_fd;
	uint64_t ping_ns;
	uint8_t frame[BLX__EXEC_HEAD_SIZE + BLX__EXEC_PAYLOAD_MAX];

	uint8_t payload[BLX__EXEC_PAYLOAD_MAX]; /* belongs to the calling thread */
};

uint32_t blx__exec_terminal_size(const blx_exec_opts *opts)
{
	struct winsize size;

	return ioctl(opts->input_fd, TIOCGWINSZ, &size) == 0 ||
			       ioctl(opts->output_fd, TIOCGWINSZ, &size) == 0
		       ? (uint32_t)size.ws_row << 16 | size.ws_col
		       : 0;
}

/* ---- the sender ----------------------------------------------------------------- */

static uint8_t *payload_of(struct relay *relay)
{
	return relay->frame + BLX__EXEC_HEAD_SIZE;
}

/* Returns false if the channel has failed. */
static bool send_frame(struct relay *relay, enum blx__exec_frame type, size_t len)
{
	int rv;

	blx__exec_head_encode(relay->frame, type, len);
	do {
		rv = blx_channel_write(relay->channel, relay->frame, BLX__EXEC_HEAD_SIZE + len,
			WRITE_MS, &relay->send_error);
	} while (rv == BLX_ECONNECT && !atomic_load(&relay->is_done));
	relay->ping_ns = blx__until_ns(BLX__EXEC_PING_MS);
	atomic_store(&relay->has_failed, rv != 0);
	return rv == 0;
}

static bool is_transient(ssize_t len)
{
	return len < 0 && (errno == EINTR || errno == EAGAIN);
}

/* Drops a signal that the protocol does not have. */
static bool send_signal(struct relay *relay, int number)
{
	for (uint8_t i = 0; blx__exec_signal(i) != 0; i++) {
		if (blx__exec_signal(i) == number) {
			*payload_of(relay) = i;
			return send_frame(relay, BLX__EXEC_SIGNAL, 1);
		}
	}
	return true;
}

static bool forward_signal(struct relay *relay)
{
	uint8_t number = 0;
	ssize_t len = read(relay->signal_fd, &number, 1);

	if (len <= 0 && !is_transient(len)) {
		relay->signal_fd = -1;
	}
	if (number == SIGWINCH) {
		blx__exec_u32_encode(payload_of(relay), blx__exec_terminal_size(relay->opts));
		return send_frame(relay, BLX__EXEC_RESIZE, 4);
	}
	if (number == SIGKILL) {
		atomic_store(&relay->is_aborted, true);
	}
	return send_signal(relay, number);
}

/* A pipe cannot pass an error on, and the command would take its end for that of complete input. So
 * after an error the command is killed with its input open. */
static bool send_input(struct relay *relay)
{
	ssize_t len = read(relay->input_fd, payload_of(relay), BLX__EXEC_PAYLOAD_MAX);

	if (len > 0) {
		(void)atomic_fetch_add(&relay->untaken, (size_t)len);
		return send_frame(relay, BLX__EXEC_INPUT, (size_t)len);
	}
	if (is_transient(len)) {
		return true;
	}
	relay->input_fd = -1;
	if (len < 0) {
		atomic_store(&relay->input_errno, errno);
		return send_signal(relay, SIGKILL);
	}
	return send_frame(relay, BLX__EXEC_INPUT_END, 0);
}

static bool send_next(struct relay *relay)
{
	bool may_send = atomic_load(&relay->untaken) + BLX__EXEC_PAYLOAD_MAX <= BLX__EXEC_WINDOW;
	struct pollfd fds[] = {{relay->wake_fd, POLLIN, 0}, {relay->signal_fd, POLLIN, 0},
		{may_send ? relay->input_fd : -1, POLLIN, 0}};
	eventfd_t wakes;

	if (poll(fds, 3, (int)blx__left_ms(relay->ping_ns)) == 0) {
		return send_frame(relay, BLX__EXEC_PING, 0);
	}
	if (fds[0].revents != 0) {
		(void)eventfd_read(relay->wake_fd, &wakes);
		return true;
	}
	if (fds[1].revents != 0) {
		return forward_signal(relay);
	}
	return fds[2].revents == 0 || send_input(relay);
}

static void *sender_run(void *data)
{
	struct relay *relay = data;
	bool goes_on = relay->input_fd >= 0 || send_frame(relay, BLX__EXEC_INPUT_END, 0);
	sigset_t ttin;

	/* A job in the background must pause at its terminal, or its input would end. */
	(void)sigemptyset(&ttin);
	(void)sigaddset(&ttin, SIGTTIN);
	(void)pthread_sigmask(SIG_UNBLOCK, &ttin, NULL);
	while (goes_on && !atomic_load(&relay->is_done)) {
		goes_on = send_next(relay);
	}
	return NULL;
}

/* ---- the reader ----------------------------------------------------------------- */

static int fail(const struct relay *relay, int code, const char *text, blx_error *error)
{
	return blx__error_set(error, code, "run a command in %s on %s: %s", relay->name,
		blx_channel_node(relay->channel), text);
}

/* Without the sender, the command would get neither input nor signals. */
static int check_sender(const struct relay *relay, blx_error *error)
{
	int input_errno = atomic_load(&relay->input_errno);

	if (atomic_load(&relay->is_aborted) || blx__cancel_take()) {
		return fail(relay, BLX_ECANCELED, "canceled, so the command is killed", error);
	}
	if (input_errno != 0) {
		return blx__error_set(error, BLX_EIO,
			"read the input of the command: %s; the command is killed",
			strerror(input_errno));
	}
	if (atomic_load(&relay->has_failed)) {
		blx__error_copy(error, &relay->send_error);
		return relay->send_error.code;
	}
	return 0;
}

/* A lost connection may return for as long as the member keeps the channel. */
static int read_exactly(struct relay *relay, uint8_t *to, size_t len, blx_error *error)
{
	uint64_t lost_ns = blx__until_ns(BLX__EXEC_IDLE_MS);

	for (size_t at = 0; at < len;) {
		blx_error why = BLX_ERROR_INIT;
		size_t got = 0;
		int rv = blx_channel_read(relay->channel, to + at, len - at, READ_MS, &got, &why);
		int ended = rv != BLX_ECANCELED ? check_sender(relay, error) : 0;

		if (ended != 0) {
			return ended;
		}
		if (rv == 0 && got == 0) {
			return fail(relay, BLX_ESESSION,
				"blixard-helper has ended early; see the journal there", error);
		}
		if (rv == 0 || rv == BLX_ETIMEOUT) {
			lost_ns = blx__until_ns(BLX__EXEC_IDLE_MS);
			at += got;
		} else if (rv != BLX_ECONNECT || blx__left_ms(lost_ns) == 1) {
			blx__error_copy(error, &why);
			return rv;
		}
	}
	return 0;
}

/* A pipe that is writable takes PIPE_BUF bytes at once, so a slow reader cannot delay a cancel. */
static int deliver(const struct relay *relay, int fd, size_t len, blx_error *error)
{
	struct pollfd out = {fd, POLLOUT, 0};

	for (size_t at = 0; fd >= 0 && at < len;) {
		ssize_t done = poll(&out, 1, OUTPUT_MS) > 0
				       ? write(fd, relay->payload + at,
						 len - at < PIPE_BUF ? len - at : PIPE_BUF)
				       : 0;
		int rv;

		if (done < 0 && !is_transient(done)) {
			return blx__error_set(error, BLX_EIO, "write the output of the command: %s",
				strerror(errno));
		}
		rv = done <= 0 ? check_sender(relay, error) : 0;
		if (rv != 0) {
			return rv;
		}
		at += done > 0 ? (size_t)done : 0;
	}
	return 0;
}

/* Returns 1 when the command has ended. */
static int take_frame(struct relay *relay, int type, size_t len, int *ret_status, blx_error *error)
{
	if (type == BLX__EXEC_OUTPUT || type == BLX__EXEC_ERROR) {
		return deliver(relay,
			type == BLX__EXEC_OUTPUT ? relay->opts->output_fd : relay->opts->error_fd,
			len, error);
	}
	if (type == BLX__EXEC_TAKEN && len >= 4) {
		(void)atomic_fetch_sub(&relay->untaken, blx__exec_u32_decode(relay->payload));
		(void)eventfd_write(relay->wake_fd, 1);
	}
	if (type != BLX__EXEC_EXIT) {
		return 0;
	}
	if (len < 2) {
		return fail(relay, BLX_EPROTO, "a frame of blixard-helper is malformed", error);
	}
	if (relay->payload[1] != 0) {
		return fail(relay, BLX_ECONFLICT,
			"the service has stopped there, and so has the command", error);
	}
	*ret_status = relay->payload[0];
	return 1;
}

static int read_frames(struct relay *relay, int *ret_status, blx_error *error)
{
	int rv = 0;

	while (rv == 0) {
		uint8_t head[BLX__EXEC_HEAD_SIZE] = {0};
		size_t len;

		rv = read_exactly(relay, head, sizeof head, error);
		len = blx__exec_u32_decode(head + 1);
		if (rv == 0 && len > sizeof relay->payload) {
			rv = fail(
				relay, BLX_EPROTO, "a frame of blixard-helper is too long", error);
		}
		rv = rv != 0 ? rv : read_exactly(relay, relay->payload, len, error);
		rv = rv != 0 ? rv : take_frame(relay, head[0], len, ret_status, error);
	}
	return rv < 0 ? rv : 0;
}

static int open_wake_fd(void)
{
	BLX__RESERVE_STDIO;

	return eventfd(0, EFD_CLOEXEC);
}

int blx__exec_relay(blx_channel *channel, const char *name, const blx_exec_opts *opts,
	int *ret_status, blx_error *error)
{
	BLX__CLEANUP_FREE struct relay *relay = blx__calloc(1, sizeof *relay);
	pthread_t sender;
	int rv;

	if (relay == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "run a command in %s: out of memory", name);
	}
	relay->channel = channel;
	relay->name = name;
	relay->send_error = (blx_error)BLX_ERROR_INIT;
	relay->opts = opts;
	relay->input_fd = opts->input_fd;
	relay->signal_fd = opts->signal_fd;
	relay->ping_ns = blx__until_ns(BLX__EXEC_PING_MS);
	relay->wake_fd = open_wake_fd();
	if (relay->wake_fd < 0) {
		return fail(relay, BLX_EBUSY, "out of file descriptors", error);
	}
	if (blx__thread_start(&sender, "blixard-exec", sender_run, relay) != 0) {
		rv = fail(relay, BLX_ENOMEM, "cannot start a thread", error);
	} else {
		rv = read_frames(relay, ret_status, error);
		atomic_store(&relay->is_done, true);
		(void)eventfd_write(relay->wake_fd, 1);
		(void)pthread_join(sender, NULL);
	}
	(void)close(relay->wake_fd);
	return rv;
}
