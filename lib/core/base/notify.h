/* SPDX-License-Identifier: Apache-2.0 */
/* The notify protocol of systemd, sd_notify(3). Each message is one datagram to the socket in
 * NOTIFY_SOCKET: a path or, with '@', an abstract name. Some builds lack libsystemd, and the guard
 * would lock all of its libraries in memory. */
#ifndef BLX_BASE_NOTIFY_H
#define BLX_BASE_NOTIFY_H

#include <stdint.h>

/* Returns 1 if sent, 0 without NOTIFY_SOCKET, or a negative errno. Blocks while the manager
 * does not read. */
__attribute__((format(printf, 1, 2))) int blx__notify(const char *format, ...);

/* Returns the period in microseconds within which systemd expects WATCHDOG=1; 0: no watchdog. */
uint64_t blx__notify_watchdog_us(void);

#endif
