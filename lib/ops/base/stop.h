/* SPDX-License-Identifier: Apache-2.0 */
/* A long call ends when a descriptor of its caller is readable. */
#ifndef BLX_OPS_BASE_STOP_H
#define BLX_OPS_BASE_STOP_H

#include <poll.h>
#include <stdbool.h>

/* A negative descriptor never is. */
static inline bool blx__is_readable(int fd)
{
	struct pollfd one = {.fd = fd, .events = POLLIN};

	return poll(&one, 1, 0) > 0;
}

#endif
