/* SPDX-License-Identifier: Apache-2.0 */
/* What the kernel knows and does for a TCP socket to a far host. Any thread. */
#ifndef BLX_SYS_TCP_FAR_H
#define BLX_SYS_TCP_FAR_H

#include <stdint.h>

/* Returns the shortest round trip of the last minutes. Queues and busy processes do not lengthen
 * it. 0: it is not known, or the socket is not one of TCP. */
uint64_t blx__tcp_trip_ns(int fd);

/* Selects a congestion control that keeps its rate when single packets are lost, if the kernel
 * has it and this process may use it. */
void blx__tcp_tune_far(int fd);

#endif
