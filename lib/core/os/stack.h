/* SPDX-License-Identifier: Apache-2.0 */
/* Runs deep recursion or large frames for a caller whose stack may be small. Any thread. */
#ifndef BLX_SYS_STACK_H
#define BLX_SYS_STACK_H

#include <stdbool.h>

/* Calls run(data), and returns when it has ended. If less than 1 MiB of the caller's stack is
 * left, run gets a fiber, or else a thread. False: neither could be created. */
bool blx__stack_run(void (*run)(void *data), void *data);

#endif
