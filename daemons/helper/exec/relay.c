/* SPDX-License-Identifier: Apache-2.0 */
#include "relay.h"

#include "store/request/exec.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define FRAME_MAX (BLX__EXEC_HEAD_SIZE + BLX__EXEC_PAYLOAD_MAX)

/* Ctrl-D. The first ends a line that has no newline, and the second the input. */
#define TERMINAL_END "\004\004"

struct relay {
	struct relay_fds fds;
	struct process *process;
	enum relay_end end;
	bool is_cut;
	bool has_input_ended;
	bool has_sent_exit;
	uint32_t taken; /* input that the client has not been told of */
	size_t in_len;
	uint8_t in[FRAME_MAX]; /* the next frame of the client */
	size_t input_len;
	uint8_t input[BLX__EXEC_WINDOW + sizeof TERMINAL_END];
	size_t out_at;
	size_t out_len; /* 0: the next frame may follow */
	uint8_t out[FRAME_MAX];
	unsigned turns;
};

static bool is_transient(ssize_t len)
{
	return len < 0 && (errno == EAGAIN || errno == EINTR);
}

/* ---- from the client ------------------------------------------------------------ */

static void add_input(struct relay *relay, const void *bytes, size_t len)
{
	if (len > sizeof relay->input - relay->input_len || relay->has_input_ended) {
		relay->is_cut = true;
		return;
	}
	memcpy(relay->input + relay->input_len, bytes, len);
	relay->input_len += len;
}

static void take_frame(struct relay *relay, int type, const uint8_t *payload, size_t len)
{
	if (type == BLX__EXEC_INPUT) {
		add_input(relay, payload, len);
	} else if (type == BLX__EXEC_INPUT_END) {
		add_input(relay, TERMINAL_END,
			relay->process->has_terminal ? strlen(TERMINAL_END) : 0);
		relay->has_input_ended = true;
	} else if (type == BLX__EXEC_RESIZE && len >= 4) {
		process_resize(relay->process, blx__exec_u32_decode(payload));
	} else if (type == BLX__EXEC_SIGNAL && len >= 1 && blx__exec_signal(payload[0]) != 0) {
		process_signal(relay->process, blx__exec_signal(payload[0]));
	}
}

/* Returns the length of the frame in "in", as far as it is known. */
static size_t frame_len(const struct relay *relay)
{
	return BLX__EXEC_HEAD_SIZE + (relay->in_len >= BLX__EXEC_HEAD_SIZE
						     ? (size_t)blx__exec_u32_decode(relay->in + 1)
						     : 0);
}

static void receive(struct relay *relay)
{
	ssize_t len = recv(relay->fds.socket, relay->in + relay->in_len,
		frame_len(relay) - relay->in_len, MSG_DONTWAIT);

	relay->in_len += len > 0 ? (size_t)len : 0;
	if ((len <= 0 && !is_transient(len)) ||
		frame_len(relay) - BLX__EXEC_HEAD_SIZE > BLX__EXEC_PAYLOAD_MAX) {
		relay->is_cut = true;
	} else if (relay->in_len == frame_len(relay)) {
		take_frame(relay, relay->in[0], relay->in + BLX__EXEC_HEAD_SIZE,
			relay->in_len - BLX__EXEC_HEAD_SIZE);
		relay->in_len = 0;
	}
}

/* If the command has closed its input, the client gets no more room, and stops sending. */
static void write_input(struct relay *relay, short revents)
{
	ssize_t len = write(relay->process->input_fd, relay->input, relay->input_len);

	if (len > 0) {
		relay->input_len -= (size_t)len;
		memmove(relay->input, relay->input + len, relay->input_len);
		relay->taken += relay->has_input_ended ? 0 : (uint32_t)len;
	} else if (!is_transient(len) || (revents & (POLLHUP | POLLERR)) != 0) {
		fd_close(&relay->process->input_fd);
	}
}

/* ---- to the client -------------------------------------------------------------- */

static void frame_begin(struct relay *relay, enum blx__exec_frame type, size_t len)
{
	blx__exec_head_encode(relay->out, type, len);
	relay->out_at = 0;
	relay->out_len = BLX__EXEC_HEAD_SIZE + len;
}

/* After the end of the command, an empty stream stays empty. */
static void read_output(struct relay *relay, int *fd, enum blx__exec_frame type)
{
	ssize_t len = read(*fd, relay->out + BLX__EXEC_HEAD_SIZE, BLX__EXEC_PAYLOAD_MAX);

	if (len > 0) {
		frame_begin(relay, type, (size_t)len);
	} else if (!is_transient(len) || relay->end != RELAY_RUNS) {
		fd_close(fd);
	}
}

/* The two streams take turns, so neither can hold the other up. */
static void frame_next(struct relay *relay)
{
	struct process *process = relay->process;
	uint8_t *payload = relay->out + BLX__EXEC_HEAD_SIZE;

	if (relay->taken > 0 && !relay->has_sent_exit) {
		blx__exec_u32_encode(payload, relay->taken);
		frame_begin(relay, BLX__EXEC_TAKEN, 4);
		relay->taken = 0;
	}
	for (int i = 0; i < 2 && relay->out_len == 0; i++) {
		bool is_error = relay->turns++ % 2 != 0;
		int *fd = is_error ? &process->error_fd : &process->output_fd;

		if (*fd >= 0) {
			read_output(relay, fd, is_error ? BLX__EXEC_ERROR : BLX__EXEC_OUTPUT);
		}
	}
	if (relay->out_len == 0 && relay->end != RELAY_RUNS && !relay->has_sent_exit) {
		payload[0] = (uint8_t)process->status;
		payload[1] = relay->end == RELAY_SERVICE_ENDED;
		frame_begin(relay, BLX__EXEC_EXIT, 2);
		relay->has_sent_exit = true;
	}
}

static void send_frame(struct relay *relay)
{
	ssize_t len = send(relay->fds.socket, relay->out + relay->out_at,
		relay->out_len - relay->out_at, MSG_DONTWAIT | MSG_NOSIGNAL);

	relay->is_cut = relay->is_cut || (len < 0 && !is_transient(len));
	relay->out_at += len > 0 ? (size_t)len : 0;
	relay->out_len = relay->out_at < relay->out_len ? relay->out_len : 0;
}

/* ---- the loop ------------------------------------------------------------------- */

enum slot { SOCKET, STOP, SERVICE, COMMAND, INPUT, OUTPUT, ERRORS, SLOTS };

/* Returns what has ended the command in this turn, or RELAY_RUNS. */
static enum relay_end relay_turn(struct relay *relay)
{
	struct process *process = relay->process;
	bool runs = relay->end == RELAY_RUNS;
	bool is_sending = relay->out_len > 0;
	struct pollfd fds[SLOTS] = {
		[SOCKET] = {relay->fds.socket, (short)(POLLIN | (is_sending ? POLLOUT : 0)), 0},
		[STOP] = {relay->fds.stop, POLLIN, 0},
		[SERVICE] = {runs ? relay->fds.service : -1, POLLIN, 0},
		[COMMAND] = {runs ? process->pid_fd : -1, POLLIN, 0},
		[INPUT] = {runs && relay->input_len > 0 ? process->input_fd : -1, POLLOUT, 0},
		[OUTPUT] = {is_sending ? -1 : process->output_fd, POLLIN, 0},
		[ERRORS] = {is_sending ? -1 : process->error_fd, POLLIN, 0}};

	if ((poll(fds, SLOTS, -1) < 0 && errno != EINTR) || fds[STOP].revents != 0) {
		relay->is_cut = true;
	}
	if ((fds[SOCKET].revents & ~POLLOUT) != 0) {
		receive(relay);
	}
	if (fds[INPUT].revents != 0) {
		write_input(relay, fds[INPUT].revents);
	}
	if (relay->has_input_ended && relay->input_len == 0 && !process->has_terminal) {
		fd_close(&process->input_fd);
	}
	if ((fds[SOCKET].revents & POLLOUT) != 0) {
		send_frame(relay);
	}
	if (fds[SERVICE].revents != 0) {
		return RELAY_SERVICE_ENDED;
	}
	if (fds[COMMAND].revents != 0) {
		return RELAY_EXITED;
	}
	return runs && relay->is_cut ? RELAY_CUT : RELAY_RUNS;
}

void relay_run(struct relay_fds fds, struct process *process,
	void (*on_end)(void *data, enum relay_end end), void *data)
{
	struct relay *relay = calloc(1, sizeof *relay);

	if (relay == NULL) {
		process_kill(process);
		on_end(data, RELAY_CUT);
		return;
	}
	relay->fds = fds;
	relay->process = process;
	while (!relay->is_cut) {
		enum relay_end end = relay_turn(relay);

		if (end != RELAY_RUNS) {
			relay->end = end;
			process_kill(process);
			on_end(data, end);
		}
		if (relay->out_len == 0) {
			frame_next(relay);
		}
	}
	free(relay);
}
