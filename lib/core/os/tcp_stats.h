/* SPDX-License-Identifier: Apache-2.0 */
/* The kernel's counters of a TCP socket. Any thread. */
#ifndef BLX_SYS_TCP_STATS_H
#define BLX_SYS_TCP_STATS_H

#include "core/os/stream.h"

#include <stdbool.h>

/* Returns false if it is not a TCP socket, or if the kernel is older than Linux 4.19. */
bool blx__tcp_stats(int fd, struct blx__stream_stats *ret_stats);

#endif
