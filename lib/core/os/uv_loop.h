/* SPDX-License-Identifier: Apache-2.0 */
/* Creates libuv's loops such that libuv has no reason to abort the host. Any thread. */
#ifndef BLX_SYS_UV_LOOP_H
#define BLX_SYS_UV_LOOP_H

#include <uv.h>

/* Like uv_loop_init(). */
int blx__uv_loop_init(uv_loop_t *loop);

/* Returns how often the process has forked since its first loop. If the number has changed since a
 * socket was created, a child may have a copy, and close() alone does not end the connection. */
unsigned blx__uv_forks(void);

#endif
