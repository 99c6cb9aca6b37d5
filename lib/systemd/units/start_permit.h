/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The permit of a unit: an empty file RUN_DIR/permits/UNIT, or permits/MANAGER/UNIT, that exists
 * only while the hold lists the unit. It is a condition of each gated unit. systemd tests
 * conditions in every job mode, and before it changes the unit's state or runs any of its commands.
 *
 * A permit does not expire. The unit's binding to the guard covers the time: systemd checks a
 * BindsTo= with After= in every job mode, too.
 */
#ifndef BLX_SYS_START_PERMIT_H
#define BLX_SYS_START_PERMIT_H

#include "systemd/units/unit.h"

#define BLX__START_PERMIT_PATH_SIZE 4096

/* manager is a name of blx__unit_manager_name(). run_dir has passed blx__unit_gate_check(). */
void blx__start_permit_path(const char *run_dir, const char *manager, const char *unit,
	char ret_path[BLX__START_PERMIT_PATH_SIZE]);

/* Returns whether path has the form of a permit of that unit, below any run directory. */
bool blx__start_permit_is_path(const char *path, const char *unit);

/* Removes the permits of all units that the hold lacks. Call before the hold is written. */
int blx__start_permits_revoke(const char *run_dir, const struct blx__hold *hold, blx_error *error);

/* Gives each unit of the hold its permit. Call after the hold is written. */
int blx__start_permits_grant(const char *run_dir, const struct blx__hold *hold, blx_error *error);

/* Gives each unit of the hold file its permit. The writer of that file may have known no permits,
 * and its units must be able to restart before the next hold. */
int blx__start_permits_restore(const char *run_dir, blx_error *error);

/* A unit of the system's manager may have two further permits, which only a start grants. A stop,
 * a hold without the unit and the end of the guard revoke them. */
enum blx__permit {
	BLX__PERMIT_START, /* the one above */
	BLX__PERMIT_PARTS, /* a condition of its parts, which cannot be bound to the guard */
	BLX__PERMIT_DATA   /* a condition of the unit: its data is checked (data_gate.h) */
};

void blx__permit_path(const char *run_dir, enum blx__permit permit, const char *unit,
	char ret_path[BLX__START_PERMIT_PATH_SIZE]);
/* Returns the unit if path has the form of such a permit, and otherwise NULL. */
const char *blx__permit_unit_of(const char *path, enum blx__permit permit);

bool blx__permit_exists(const char *run_dir, enum blx__permit permit, const char *unit);
int blx__permit_grant(const char *run_dir, enum blx__permit permit, const char *unit,
	const char *content, blx_error *error);
void blx__permit_revoke(const char *run_dir, enum blx__permit permit, const char *unit);

/* The guard ends. Revokes the two further permits of each unit that does not stay. */
void blx__permits_lapse(const char *run_dir);

#endif
