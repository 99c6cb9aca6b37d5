/* SPDX-License-Identifier: Apache-2.0 */
/* The protocol of sd_notify(3), for the processes that stay beside the units. The guard locks all
 * that it maps, and libsystemd would add its libraries for compression and cryptography. The layer
 * ops has its own, because it links nothing of this one. */
#ifndef BLX_SYS_NOTIFY_H
#define BLX_SYS_NOTIFY_H

/* Sends lines such as "READY=1" to the service manager, if NOTIFY_SOCKET names one. Blocks while
 * the manager does not read. */
void blx__manager_notify(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
