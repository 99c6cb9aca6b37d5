/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <fcntl.h>

const char *input_name(const char *name)
{
	return strcmp(name, "-") == 0 ? "standard input" : name;
}

void input_check(const struct ctx *ctx, const char *name)
{
	REFUSE_IF(ctx,
		strcmp(name, "-") == 0 && (fcntl(STDIN_FILENO, F_GETFL) & O_ACCMODE) == O_WRONLY,
		"standard input is the script of the shell; give the value as an argument, or name "
		"a file");
}

struct input input_text(const struct ctx *ctx, const char *name, size_t max)
{
	blx_reader *reader = NULL;
	struct input input;

	input_check(ctx, name);
	must_locally(ctx, blx_reader_load(name, max, &reader, ctx->error));
	must_locally(ctx, blx_reader_all(KEEP(ctx, reader), &input.bytes, &input.len, ctx->error));
	return input;
}

/* One byte more than the limit shows that the value is too large. */
static struct input read_value(const struct ctx *ctx)
{
	char *bytes = ctx_alloc(ctx, BLX_VALUE_LEN_MAX + 1);
	size_t len = 0;

	input_check(ctx, "-");
	while (len <= BLX_VALUE_LEN_MAX) {
		ssize_t n = read(STDIN_FILENO, bytes + len, BLX_VALUE_LEN_MAX + 1 - len);

		if (n == 0) {
			return (struct input){bytes, len};
		}
		if (n < 0 && errno != EINTR) {
			quit(ctx, fail_with(ctx, BLX_EIO, "read standard input: %s",
					  strerror(errno)));
		}
		len += n > 0 ? (size_t)n : 0;
	}
	quit(ctx, fail_with(ctx, BLX_ETOOBIG, "standard input: more than %d bytes",
			  BLX_VALUE_LEN_MAX));
}

struct input input_value(struct ctx *ctx, const char *word)
{
	bool is_given = word != NULL && strcmp(word, "-") != 0;
	struct input input = is_given ? (struct input){word, strlen(word)} : read_value(ctx);

	ctx_restart(ctx);
	return input;
}
