/* SPDX-License-Identifier: Apache-2.0 */
/* Handles SIGTERM and SIGINT. The first signal asks the process to stop; the second ends it at
 * once, even if other threads are blocked. A thread receives the signals. Start it before any
 * other thread, so that all others inherit the blocked signals. */
#ifndef BLX_CLI_STOPPER_H
#define BLX_CLI_STOPPER_H

#include <blixard/client.h>

struct ctx;

/* The exit code of a process that a signal ended, without the number of the signal. */
#define EXIT_BY_SIGNAL 128

/* Starts the thread. */
void stopper_start(const struct ctx *ctx);
/* Returns the signal that asked the process to stop, or 0. */
int stopper_signal(void);

/* Returns the reading end of a pipe, which gets the number of the first signal as one byte. */
int stopper_fd(void);

/* Runs fn by blx_async(), and returns its result. A signal cancels it. */
int stopper_run(blx_client *client, blx_async_fn fn, void *data, blx_error *error);

#endif
