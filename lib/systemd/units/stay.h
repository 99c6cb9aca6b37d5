/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The note that a unit stays: it is not bound to the guard, is not in the fence list, and passes
 * the gate after the hold has expired. The note is a file RUN_DIR/stay/MANAGER/UNIT with the
 * fencing token. It outlasts the member, whose replica may be too old to tell, and ends with the
 * host.
 *
 * A drop-in is changed later than the note, and outlasts a reboot. So one that does not bind its
 * unit has the note as a condition.
 */
#ifndef BLX_SYS_STAY_H
#define BLX_SYS_STAY_H

#include "systemd/units/unit.h"

#define BLX__STAY_PATH_SIZE 4096

/* manager is a name of blx__unit_manager_name(). run_dir has passed blx__unit_gate_check(). */
void blx__stay_path(const char *run_dir, const char *manager, const char *unit,
	char ret_path[BLX__STAY_PATH_SIZE]);

/* Returns the token in the note; 0: there is no note. */
uint64_t blx__stay_get(const char *run_dir, const char *manager, const char *unit);

/* epoch 0 removes the note. Idempotent. */
int blx__stay_set(const char *run_dir, const char *manager, const char *unit, uint64_t epoch,
	blx_error *error);

/* Removes the notes of the units that the hold lists with another token. */
int blx__stay_expire(const char *run_dir, const struct blx__hold *hold, blx_error *error);

#endif
