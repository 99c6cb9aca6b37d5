/* SPDX-License-Identifier: Apache-2.0 */
/* vm console: connects standard input and output to the serial console of a VM. */
#include "cli.h"

#include <termios.h>

#define ESCAPE_KEY 0x1d /* Ctrl-] */

static int on_output(const void *bytes, size_t len, void *data)
{
	return fwrite(bytes, 1, len, stdout) != len || fflush(stdout) != 0;
}

static void enter_raw_mode(const struct ctx *ctx, const blx_channel *channel, struct termios mode)
{
	cfmakeraw(&mode);
	(void)tcsetattr(STDIN_FILENO, TCSANOW, &mode); /* otherwise it edits lines, and works */
	if (!ctx->json) {
		(void)fprintf(stderr, "Connected to %s on %s. Ctrl-] leaves.\r\n",
			ctx->args.words[0], blx_channel_node(channel));
	}
}

VERB(vm_console, VERB_MEMBER | VERB_LONG)
{
	blx_vm_console_opts opts = {sizeof opts, .input_fd = STDIN_FILENO,
		.timeout_ms = ctx->timeout_ms, .on_output = on_output};
	struct termios before;
	bool is_terminal = tcgetattr(STDIN_FILENO, &before) == 0;
	blx_channel *channel = NULL;
	int is_closed = 0;
	int code;

	ctx_connect_stoppable(ctx);
	CALL(ctx, blx_vm_console_open, ctx->args.words[0], ctx_left_ms(ctx), &channel);
	if (is_terminal) {
		opts.escape = ESCAPE_KEY;
		enter_raw_mode(ctx, channel, before);
	}
	code = blx_vm_console_relay(channel, &opts, stopper_fd(), &is_closed, ctx->error);
	if (is_terminal) {
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &before);
		(void)fputc('\n', stderr);
	}
	blx_channel_free(channel);
	must(ctx, code);
	if (is_closed) {
		hint(ctx, "the console has closed: the VM has stopped or moved");
	}
	return EXIT_OK;
}
