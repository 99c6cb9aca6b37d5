/* SPDX-License-Identifier: Apache-2.0 */
/* The input of a verb: any bytes, from an argument, a file or standard input. */
#ifndef BLX_CLI_INPUT_H
#define BLX_CLI_INPUT_H

#include <blixard/text.h>
#include <stddef.h>

struct ctx;

struct input {
	const char *bytes; /* of the run, or of the arguments */
	size_t len;
};

/* Reads the text of a file, or of standard input ("-"), of at most max bytes. The result is UTF-8
 * with LF, and ends with a NUL. */
struct input input_text(const struct ctx *ctx, const char *name, size_t max);
/* Returns the name of that input for messages. */
const char *input_name(const char *name);
/* Returns the argument itself, or the bytes of standard input if the argument is "-" or NULL. Then
 * restarts the timeout, because typing may take longer. */
struct input input_value(struct ctx *ctx, const char *word);

#endif
