/* SPDX-License-Identifier: Apache-2.0 */
/* Handles SIGTERM and SIGINT. The first signal asks the process to stop; the second ends it at
 * once, even if other threads are blocked. A thread receives the signals. Start it before any
 * other thread, so that all others inherit the blocked signals. */
#ifndef BLX_CLI_STOPPER_H
#define BLX_CLI_STOPPER_H

#include <stdbool.h>

/* The exit code of a process that a signal ended, without the number of the signal. */
#define EXIT_BY_SIGNAL 128

/* Starts the thread. The first signal writes to wake_fd, an eventfd. The caller may close it at
 * any time. Returns 0 or a negative errno. */
int stopper_start(int wake_fd);
/* Returns the signal that asked the process to stop, or 0. */
int stopper_signal(void);

#endif
