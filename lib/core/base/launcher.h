/* SPDX-License-Identifier: Apache-2.0 */
/* What a unit shares with the launcher of its command (systemd/units/unit_command.h). */
#ifndef BLX_BASE_LAUNCHER_H
#define BLX_BASE_LAUNCHER_H

/* Precedes the name of a variable that only the command may get, and not the unit's steps that run
 * as root. The launcher removes it. Running units have it, so later releases must keep it. */
#define BLX__LAUNCHER_PREFIX "BLIXARD_ENV_"

#endif
