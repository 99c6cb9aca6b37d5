/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The floating addresses of a simulated host. The keeper is the library's (units/address/keeper.h).
 * The kernel, the keeper's files and the steps of units/unit_address.c are simulated.
 *
 * A keeper dies at times, above all when its lease ends, and may stay dead for longer than a fence.
 * The kernel then removes the address as late as Linux may. It counts a suspension, so it has not
 * the limit that docs/operate/network.md names for one.
 *
 * No address may be on two hosts. When the faults are over, it must be where its service runs.
 */
#ifndef SIM_ADDRESS_H
#define SIM_ADDRESS_H

#include "manager.h"

/* The step before the start of a unit. Returns its code. */
int sim_address_add(struct sim_unit *unit, const struct sim_message *start);

/* The step after its stop. Returns false while the address may be up. */
bool sim_address_remove(struct sim_unit *unit);

/* Returns whether a unit without a process counts as stopping. Its watches are then told again. */
bool sim_address_lingers(const struct sim_unit *unit);

/* Returns whether the keeper should run, and does not. */
bool sim_address_keeper_hangs(const struct sim_unit *unit);

/* The guard begins its countdown: units/guard/sweep.h. */
void sim_address_sweep(struct sim_unit *unit);

/* The host loses power. */
void sim_address_lose(struct sim_unit *unit);

/* Returns the address that the kernel has for the unit; empty: none. */
const char *sim_address_of(const struct sim_unit *unit);

#endif
