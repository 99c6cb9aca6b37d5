/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sweep: at the beginning of a countdown, the guard removes each floating address that the
 * kernel might keep beyond the death of its unit. It first kills the keeper, which may be paused
 * just before it adds the address. The keeper that systemd then starts knows that the guard has
 * ended, and gives no such lifetime.
 *
 * The guard says that it has ended before it reads the states, and a keeper reads that after it has
 * written its state. So one of the two sees the other.
 */
#ifndef BLX_SYS_GUARD_SWEEP_H
#define BLX_SYS_GUARD_SWEEP_H

#include "systemd/units/guard/countdown.h"

#include <stdint.h>
#include <sys/types.h>

/* Returns half of the time by which the kernel may keep the unit's address beyond the lease. It is
 * the unit's time in the fence list, but at least BLX__ADDRESS_STOP_MIN_MS if a sweep will come. */
uint32_t blx__sweep_backstop_ms(const char *run_dir, const char *unit, uint32_t stop_ms);

/* Sweeps in a new process, because the kernel's lock of the network must not delay a kill. Returns
 * its pid, or 0 if the sweep is done already. from_ns is as in struct blx__countdown. */
pid_t blx__sweep_start(const struct blx__guard_scope *scope, uint64_t from_ns);

#endif
