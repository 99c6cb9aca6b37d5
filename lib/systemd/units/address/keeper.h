/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keeper of a unit's floating address: a process in a unit of its own, and the only one with
 * rights over the network. It adds the address if the gate allows the unit, and renews its lifetime
 * with each host lease. It removes the address when it is stopped, or when the lease ends.
 *
 * No lifetime lets the address outlast the lease by more than twice the unit's stop timeout. That
 * is the time by which the unit itself is dead, so the fence covers both, even if the keeper dies.
 * The kernel cannot keep a time below 2 s, so the guard then removes the address (guard/sweep.h).
 */
#ifndef BLX_SYS_ADDRESS_KEEPER_H
#define BLX_SYS_ADDRESS_KEEPER_H

#include "core/base/error.h"
#include "systemd/units/address/kernel.h"
#include "systemd/units/address/state.h"
#include "systemd/units/hold.h"

/* How often the keeper reads the hold. It also bounds the time to notice a suspension. */
#define BLX__ADDRESS_POLL_MS 100

struct blx__address_keeper {
	const char *run_dir; /* borrowed, like unit */
	const char *unit;
	struct blx__ip_net address;
	struct blx__address_state state;
	struct blx__hold_term term;
	struct blx__address_link link;
	bool is_mine; /* if the host has the address, then a keeper of this unit has added it */
	unsigned announcements; /* that are left to send */
	uint64_t renew_ns;      /* when half of the lifetime is over */
	uint64_t checked_ns;
	int code; /* of the last check */
};

/* Adds the address. After a failure the keeper has ended. */
int blx__address_keeper_begin(struct blx__address_keeper *keeper, const char *run_dir,
	const char *unit, blx_error *error);

/* Renews the address if that is due. Returns false if the keeper must end. */
bool blx__address_keeper_poll(struct blx__address_keeper *keeper);

/* Removes the address. */
void blx__address_keeper_end(struct blx__address_keeper *keeper);

/* The process, which takes these steps. Returns 0 after stop_fd has become readable, or the lease
 * has ended. */
int blx__address_keep(const char *run_dir, const char *unit, int stop_fd, blx_error *error);

#endif
