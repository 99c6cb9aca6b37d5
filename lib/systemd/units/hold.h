/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hold: which units may run on this host, and until when. It is a file below the run
 * directory, which is on a tmpfs. The member writes it. The guard and the gate read it. If
 * anything in the file is unexpected, no unit may run.
 */
#ifndef BLX_SYS_HOLD_H
#define BLX_SYS_HOLD_H

#include "systemd/units/unit.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* BLX_EPERM: the file is written, but allows nothing, because the member may have requested the
 * lease before a suspension of the host that outlasted it. */
int blx__hold_write(const char *run_dir, const struct blx__hold *hold, blx_error *error);

/* Writes a file that allows nothing, if there is none. A suspension is noticed from then on. */
int blx__hold_prepare(const char *run_dir, blx_error *error);

/* Returns until when the units may run, by the monotonic clock; 0: nothing is held. */
uint64_t blx__hold_until(const char *run_dir);

/* Returns whether the file allows the unit to run. For one that stays, it does not expire. */
bool blx__hold_has(const char *run_dir, const char *manager, const char *unit, uint64_t *ret_epoch);

/* Calls cb for each unit that the file lists, also if it has expired, until cb fails. Returns that
 * code. manager is as in struct blx__hold_unit. */
typedef int blx__hold_unit_cb(
	const char *run_dir, const char *manager, const char *unit, blx_error *error);
int blx__hold_each(const char *run_dir, blx__hold_unit_cb *cb, blx_error *error);

/* A series of holds of one holder, each of which was written before the previous one had expired.
 * Both times are of blx__hold_boot_ns(). All zero before the first blx__hold_follow(). */
struct blx__hold_term {
	int64_t since_ns; /* identifies the series; 0: unknown */
	uint64_t until_ns;
};

/* Updates term from the file. Returns false if the term is over, also if another one has begun
 * since. term->until_ns is then its end. Allocates nothing, and a file that cannot be opened for
 * lack of memory or descriptors counts as unchanged. */
bool blx__hold_follow(const char *run_dir, struct blx__hold_term *term);

uint64_t blx__hold_now_ns(void);  /* CLOCK_MONOTONIC */
uint64_t blx__hold_boot_ns(void); /* CLOCK_BOOTTIME, which counts a suspension */

/* The main loop of the guard. Returns when nothing is held any more or stop_fd is readable.
 * Tells the service manager that the guard is ready, and how long it may be silent. In the guard's
 * unit it also forks the killer (guard/killer.h), which outlives the call. */
int blx__guard_wait(const char *run_dir, int stop_fd, blx_error *error);

/* Kills units that are bound to the guard and outlive it for longer than the agreed time to
 * stop. Returns when all of them are down. address: of the service manager, without a bus
 * between. BLX_ECONNECT, BLX_ETIMEOUT. */
int blx__guard_kill(const char *run_dir, const char *address, blx_error *error);

#endif
