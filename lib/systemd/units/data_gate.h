/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The gate's check of a unit's data. systemd may restart a unit without the member (Restart=), and
 * its directory may have been swapped or unmounted since the last start. Calls block.
 *
 *	the unit                   the gate
 *	has no data                admits it
 *	lacks its data permit      refuses it. systemd 254 tests no condition at a restart
 *	has the permit             asks blixard-helper to survey the directory
 *
 * The permit itself names the directory, so no unit has a permit and no check. The helper leaves a
 * request with each stamp, which the gate prefers if it is about the same directory.
 */
#ifndef BLX_SYS_DATA_GATE_H
#define BLX_SYS_DATA_GATE_H

#include "core/base/error.h"
#include "store/record/service/data_dir.h"
#include "systemd/units/unit.h"

/* Has the helper's locks, and the request of each unit under the unit's name. */
#define BLX__DATA_RUN_DIR "/run/blixard-data"

/* Tells the gate whether the unit has data. Only has_data can fail. */
int blx__data_gate_declare(const char *run_dir, const char *unit, bool has_data, blx_error *error);

/* Returns the content of the data permit. Free it with blx__free(). NULL: out of memory. */
char *blx__data_gate_permit(const struct blx__unit_setup *setup);

/* Returns 0 if the unit has no data, or if its directory passes. BLX_EPERM also if the helper does
 * not answer: the member then starts the unit after a check of its own. */
int blx__data_gate_check(const char *run_dir, const char *unit, blx_error *error);

#endif
