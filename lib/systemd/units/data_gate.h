/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The gate's check of a unit's data. systemd may restart a unit without the member (Restart=), and
 * its directory may have been swapped or unmounted since the last start. So blixard-helper leaves
 * the request for a survey with each stamp, or its first attempt at one, and the gate sends it at
 * each start. Calls block.
 */
#ifndef BLX_SYS_DATA_GATE_H
#define BLX_SYS_DATA_GATE_H

#include "core/base/error.h"
#include "store/record/service/data_dir.h"

/* Has the helper's locks, and the request of each unit under the unit's name. */
#define BLX__DATA_RUN_DIR "/run/blixard-data"

/* Returns 0 if the unit has no data or no request yet, or if its directory passes. BLX_EPERM also
 * if the helper does not answer: the member then starts the unit after a check of its own. */
int blx__data_gate_check(const char *run_dir, const char *unit, blx_error *error);

#endif
