/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the host's list lets a unit run a command, and as which user. Loop thread only. */
#ifndef BLX_SYS_UNIT_ALLOW_H
#define BLX_SYS_UNIT_ALLOW_H

#include "systemd/units/unit_impl.h"

/* Checks the unit as blx__unit_allowed() does, and whether it may run the program. ret_user is the
 * user it must run as. Empty: the user that the manager chooses. */
int blx__unit_command_allowed(struct blx__unit_bus *bus, const char *manager, const char *unit,
	const char *program, char ret_user[BLX__USER_NAME_SIZE], blx_error *error);

#endif
