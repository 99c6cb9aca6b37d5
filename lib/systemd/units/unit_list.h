/* SPDX-License-Identifier: Apache-2.0 */
/* The host's list of allowed units (unit_allow.c), for a program without a driver. */
#ifndef BLX_SYS_UNIT_LIST_H
#define BLX_SYS_UNIT_LIST_H

#include "core/base/error.h"

/* The last good list, in the state directory of blixard-agentd or in a member's data directory. */
#define BLX__KEPT_LIST_NAME "last-good.units"
#define BLX__KEPT_LIST      "/var/lib/blixard-agentd/" BLX__KEPT_LIST_NAME

/* Reads the list, and decides as blixard-agentd does. BLX_EPERM: the list does not allow the unit,
 * or cannot be used. BLX_EINVAL: the name is not valid, or the unit belongs to the host itself.
 * kept_file, which may be NULL, is only read. */
int blx__unit_list_allows(const char *file, const char *kept_file, const char *manager,
	const char *unit, blx_error *error);

/* The same for a command of "blixard exec" in a unit of the system's manager. user is "root" for
 * the id 0. */
int blx__unit_list_allows_exec(const char *file, const char *kept_file, const char *unit,
	const char *service, const char *user, blx_error *error);

#endif
