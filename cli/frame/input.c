/* SPDX-License-Identifier: Apache-2.0 */
#include "input.h"

#include "ctx.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *input_name(const char *name)
{
	return strcmp(name, "-") == 0 ? "standard input" : name;
}

/* The shell has made standard input unreadable. */
static int check_shell(const struct ctx *ctx, const char *name)
{
	if (strcmp(name, "-") == 0 && (fcntl(STDIN_FILENO, F_GETFL) & O_ACCMODE) == O_WRONLY) {
		return fail_usage(ctx, "standard input is the script of the shell; give the value "
				       "as an argument, or name a file");
	}
	return 0;
}

int input_text(const struct ctx *ctx, const char *name, size_t max, struct input *ret_input)
{
	blx_error error = BLX_ERROR_INIT;
	struct input input = {0};
	int rv = check_shell(ctx, name);

	if (rv == 0 &&
		(blx_reader_load(name, max, &input.reader, &error) != 0 ||
			blx_reader_all(input.reader, &input.bytes, &input.len, &error) != 0)) {
		input_finish(&input);
		rv = fail_with(ctx, error.code, "%s", error.message);
	}
	*ret_input = input;
	return rv;
}

/* One byte more than the limit shows that the value is too large. */
static int read_value(const struct ctx *ctx, struct input *input)
{
	ssize_t n = 1;

	input->bytes = input->owned = malloc(BLX_VALUE_LEN_MAX + 1);
	if (input->owned == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "read standard input: out of memory");
	}
	while (n != 0 && input->len <= BLX_VALUE_LEN_MAX) {
		n = read(STDIN_FILENO, input->owned + input->len,
			BLX_VALUE_LEN_MAX + 1 - input->len);
		if (n < 0 && errno != EINTR) {
			return fail_with(ctx, BLX_EIO, "read standard input: %s", strerror(errno));
		}
		input->len += n > 0 ? (size_t)n : 0;
	}
	return n == 0 ? 0
		      : fail_with(ctx, BLX_ETOOBIG, "standard input: more than %d bytes",
				BLX_VALUE_LEN_MAX);
}

int input_value(const struct ctx *ctx, const char *word, struct input *ret_input)
{
	int rv;

	if (word != NULL && strcmp(word, "-") != 0) {
		*ret_input = (struct input){.bytes = word, .len = strlen(word)};
		return 0;
	}
	*ret_input = (struct input){0};
	rv = check_shell(ctx, "-");
	rv = rv != 0 ? rv : read_value(ctx, ret_input);
	if (rv != 0) {
		input_finish(ret_input);
	}
	return rv;
}

void input_finish(struct input *input)
{
	free(input->owned);
	blx_reader_free(input->reader);
	*input = (struct input){0};
}
