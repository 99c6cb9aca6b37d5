/* SPDX-License-Identifier: Apache-2.0 */
/* How long this host has been suspended. CLOCK_BOOTTIME counts that, and CLOCK_MONOTONIC does not.
 */
#ifndef BLX_OS_SUSPENSION_H
#define BLX_OS_SUSPENSION_H

#include <stdint.h>

struct blx__env;

/* Returns CLOCK_BOOTTIME minus CLOCK_MONOTONIC. */
int64_t blx__boot_offset_ns(void);

/* The same for the host of env, but never negative. blixard-sim replaces this function. */
uint64_t blx__suspended_ns(struct blx__env *env);

#endif
