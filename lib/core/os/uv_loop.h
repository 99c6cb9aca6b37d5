/* SPDX-License-Identifier: Apache-2.0 */
/* Creates libuv's loops such that libuv has no reason to abort the host. Any thread. */
#ifndef BLX_SYS_UV_LOOP_H
#define BLX_SYS_UV_LOOP_H

#include <uv.h>

/* Like uv_loop_init(). */
int blx__uv_loop_init(uv_loop_t *loop);

#endif
