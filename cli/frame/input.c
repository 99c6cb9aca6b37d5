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
static struct input read_value(const struct ctx *ctx, const char *name, size_t max)
{
	char *bytes = ctx_alloc(ctx, max + 1);
	bool is_stdin = strcmp(name, "-") == 0;
	size_t len = 0;
	ssize_t n = 1;
	int errnum;
	int fd;

	input_check(ctx, name);
	fd = is_stdin ? STDIN_FILENO : open(name, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	errnum = fd < 0 ? errno : 0;
	while (errnum == 0 && n != 0 && len <= max) {
		n = read(fd, bytes + len, max + 1 - len);
		errnum = n < 0 && errno != EINTR ? errno : 0;
		len += n > 0 ? (size_t)n : 0;
	}
	if (fd >= 0 && !is_stdin) {
		(void)close(fd);
	}
	if (errnum != 0) {
		quit(ctx, fail_with(ctx, errnum == ENOENT ? BLX_ENOENT : BLX_EIO, "read %s: %s",
				  input_name(name), strerror(errnum)));
	}
	if (len > max) {
		quit(ctx, fail_with(ctx, BLX_ETOOBIG, "%s: more than %zu bytes", input_name(name),
				  max));
	}
	return (struct input){bytes, len};
}

struct input input_bytes(struct ctx *ctx, const char *name, size_t max)
{
	struct input input = read_value(ctx, name, max);

	ctx_restart(ctx);
	return input;
}

struct input input_value(struct ctx *ctx, const char *word)
{
	bool is_given = word != NULL && strcmp(word, "-") != 0;
	struct input input = is_given ? (struct input){word, strlen(word)}
				      : read_value(ctx, "-", BLX_VALUE_LEN_MAX);

	ctx_restart(ctx);
	return input;
}
