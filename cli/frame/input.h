/* SPDX-License-Identifier: Apache-2.0 */
/* The input of a verb: any bytes, from an argument, a file or standard input. */
#ifndef BLX_CLI_INPUT_H
#define BLX_CLI_INPUT_H

#include <blixard/text.h>
#include <stddef.h>

struct ctx;

struct input {
	const char *bytes;
	size_t len;
	char *owned; /* owned copy of the bytes; NULL: they are borrowed from the arguments */
	blx_reader *reader; /* owned; has the bytes of a text file */
};

/* Reads the text of a file, or of standard input ("-"), of at most max bytes. The result is UTF-8
 * with LF, and ends with a NUL. Returns 0 or the exit code. */
int input_text(const struct ctx *ctx, const char *name, size_t max, struct input *ret_input);
/* Returns the name of that input for messages. */
const char *input_name(const char *name);
/* Returns the argument itself, or the bytes of standard input if the argument is "-" or NULL. */
int input_value(const struct ctx *ctx, const char *word, struct input *ret_input);
void input_finish(struct input *input);

#endif
