/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keeper of a unit's floating address: a process in a unit of its own, and the only one with
 * rights over the network. It adds the address if the gate allows the unit, and renews its lifetime
 * with each host lease. It removes the address when it is stopped, or when the lease ends.
 *
 * No lifetime lets the address outlast the lease by more than twice the unit's stop timeout. That
 * is the time by which the unit itself is dead, so the fence covers both, even if the keeper dies.
 */
#ifndef BLX_SYS_ADDRESS_KEEPER_H
#define BLX_SYS_ADDRESS_KEEPER_H

#include "core/base/error.h"

/* Returns 0 after stop_fd has become readable, or the lease has ended. */
int blx__address_keep(const char *run_dir, const char *unit, int stop_fd, blx_error *error);

#endif
