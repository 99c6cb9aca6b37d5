/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows what upgrades do to the watched units: struct blx__unit_run_facts. Each read of a unit
 * asks whether dpkg is working, so that answer is never older than the unit's status. A worker
 * searches the processes of the units for replaced files, because such a read can block. Loop
 * thread only.
 */
#ifndef BLX_SYS_UNIT_UPGRADES_H
#define BLX_SYS_UNIT_UPGRADES_H

#include "systemd/units/unit_watched.h"

/* Updates watched->run from the read that has given the status. */
void blx__watched_note_run(struct blx__watched *watched, const blx_unit_status *status);

/* Call when all watches have ended. A search in flight counts in bus->leaving. */
void blx__unit_upgrades_close(struct blx__unit_bus *bus);

#endif
