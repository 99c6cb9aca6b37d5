/* SPDX-License-Identifier: Apache-2.0 */
/* vm console: connects standard input and output to the serial console of a VM. The main thread
 * prints, and a second thread sends. */
#include "cli.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <termios.h>
#include <unistd.h>

#define ESCAPE_KEY 0x1d /* Ctrl-] */

/* Interval between two checks whether to leave. */
#define LOOK_MS 200

/* After the end of a pipe, the command leaves when the guest has been silent for this time. */
#define SILENCE_MS 1000

enum input_state { INPUT_OPEN = 0, INPUT_ENDED, INPUT_LEFT, INPUT_FAILED };

struct console {
	struct ctx *ctx;      /* borrowed */
	blx_channel *channel; /* owned */
	bool is_terminal;
	atomic_int input;      /* enum input_state */
	blx_error input_error; /* belongs to the second thread until it is joined */
};

static enum input_state send_some(struct console *console)
{
	struct pollfd fds[] = {{STDIN_FILENO, POLLIN, 0}, {stopper_fd(), POLLIN, 0}};
	char bytes[4096];
	const char *escape;
	ssize_t len;

	if (poll(fds, 2, -1) < 0) {
		return errno == EINTR ? INPUT_OPEN : INPUT_LEFT;
	}
	if (fds[1].revents != 0) {
		return INPUT_LEFT;
	}
	len = read(STDIN_FILENO, bytes, sizeof bytes);
	if (len <= 0) {
		return len < 0 && (errno == EINTR || errno == EAGAIN) ? INPUT_OPEN : INPUT_ENDED;
	}
	escape = console->is_terminal ? memchr(bytes, ESCAPE_KEY, (size_t)len) : NULL;
	if (blx_channel_write(console->channel, bytes,
		    (size_t)(escape != NULL ? escape - bytes : len), console->ctx->timeout_ms,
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
static int print_output(struct console *console, blx_error *error)
{
	int64_t answered_ms = ctx_now_ms(); /* by the node */
	int64_t active_ms = answered_ms;

	for (;;) {
		int input = atomic_load(&console->input);
		char bytes[16384];
		size_t len = 0;
		int rv = blx_channel_read(
			console->channel, bytes, sizeof bytes, LOOK_MS, &len, error);
		int64_t now_ms = ctx_now_ms();

		if (rv == 0 && len == 0) {
			return 1;
		}
		if (rv != 0 && rv != BLX_ETIMEOUT &&
			(rv != BLX_ECONNECT || now_ms - answered_ms > console->ctx->timeout_ms)) {
			return rv;
		}
		answered_ms = rv != BLX_ECONNECT ? now_ms : answered_ms;
		active_ms = rv != BLX_ETIMEOUT || input == INPUT_OPEN ? now_ms : active_ms;
		if (fwrite(bytes, 1, len, stdout) != len || fflush(stdout) != 0 ||
			input >= INPUT_LEFT || stopper_signal() != 0 ||
			now_ms - active_ms >= SILENCE_MS) {
			return 0;
		}
	}
}

/* Returns like print_output(). */
static int exchange(struct console *console, blx_error *error)
{
	pthread_t thread;
	int rv;

	if (pthread_create(&thread, NULL, send_input, console) != 0) {
		(void)snprintf(error->message, sizeof error->message, "start a thread");
		return error->code = BLX_ENOMEM;
	}
	rv = print_output(console, error);
	stopper_wake(); /* ends the second thread */
	(void)pthread_join(thread, NULL);
	if (rv == 0 && atomic_load(&console->input) == INPUT_FAILED) {
		*error = console->input_error;
		return error->code;
	}
	return rv;
}

static int exchange_raw(struct console *console, const struct termios *before, blx_error *error)
{
	struct termios raw = *before;
	int rv;

	cfmakeraw(&raw);
	(void)tcsetattr(
		STDIN_FILENO, TCSANOW, &raw); /* otherwise it edits lines, and still works */
	if (!console->ctx->json) {
		(void)fprintf(stderr, "Connected to %s on %s. Ctrl-] leaves.\r\n",
			console->ctx->args.words[0], blx_channel_node(console->channel));
	}
	rv = exchange(console, error);
	(void)tcsetattr(STDIN_FILENO, TCSANOW, before);
	(void)fputc('\n', stderr);
	return rv;
}

static int vm_console(struct ctx *ctx)
{
	struct console console = {.ctx = ctx, .input_error = BLX_ERROR_INIT};
	struct termios before;
	int rv;

	ctx_connect_stoppable(ctx);
	must(ctx, blx_vm_console_open(ctx->client, ctx->args.words[0], ctx_left_ms(ctx),
			  &console.channel, ctx->error));
	console.is_terminal = tcgetattr(STDIN_FILENO, &before) == 0;
	rv = console.is_terminal ? exchange_raw(&console, &before, ctx->error)
				 : exchange(&console, ctx->error);
	blx_channel_free(console.channel);
	if (rv > 0) {
		hint(ctx, "the console has closed: the VM has stopped or moved");
	}
	return rv < 0 ? fail(ctx, ctx->error) : EXIT_OK;
}

const struct verb verb_vm_console = {"vm", "console", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "connect to the serial console of a VM",
	.notes = "Ctrl-] leaves. With input from a pipe, it leaves when the input has ended and\n"
		 "the guest has been silent for a second. A newer console ends this one.\n",
	.run = vm_console};
