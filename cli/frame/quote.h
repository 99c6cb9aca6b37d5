/* SPDX-License-Identifier: Apache-2.0 */
/* Quotes the logs of what has failed. No record has these lines: they come through a channel, so
 * only a subject that may read the logs gets them. */
#ifndef BLX_CLI_QUOTE_H
#define BLX_CLI_QUOTE_H

#include "ctx.h"

/* Prints the last lines on standard error, if the service, job or VM of that name has failed or
 * fails its check. For a deployment they are those of such a copy, or of the copy that has failed
 * the last version. Prints nothing with JSON, or if the lines cannot be read within a few seconds.
 * Leaves ctx->error as it is, and never quits. */
void quote_failure(const struct ctx *ctx, const char *name);

/* The same if code is that of a wait which has failed or has timed out. Returns code. */
int quote_after_wait(const struct ctx *ctx, const char *name, int code);

#endif
