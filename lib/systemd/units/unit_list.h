/* SPDX-License-Identifier: Apache-2.0 */
/* The host's list of allowed units (unit_allow.c), for a program without a driver. */
#ifndef BLX_SYS_UNIT_LIST_H
#define BLX_SYS_UNIT_LIST_H

#include "core/base/error.h"

/* Reads the list, and decides as blixard-agentd does. BLX_EPERM: the list does not allow the unit,
 * or cannot be used. BLX_EINVAL: the name is not valid, or the unit belongs to the host itself. */
int blx__unit_list_allows(
	const char *file, const char *manager, const char *unit, blx_error *error);

#endif
