/* SPDX-License-Identifier: Apache-2.0 */
/* A fiber may run a loop of its own, which must not block. The outer loop then waits in its place.
 * Loop thread. */
#ifndef BLX_SYS_UV_NESTED_H
#define BLX_SYS_UV_NESTED_H

#include "core/os/env.h"

struct blx__nested;

/* Call right after a fiber has paused. Starts the timer such that it fires when the fiber's loop
 * has something to do. NULL: the fiber has other work, or memory is short, and the timer is
 * unchanged. */
struct blx__nested *blx__nested_wait(struct blx__env *outer, struct blx__timer *timer);

/* Call before the fiber continues. NULL is allowed. */
void blx__nested_end(struct blx__nested *nested);

#endif
