/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the accounting of a unit, for blx_unit_usage_get(). Blocks. Any thread but a loop's. */
#ifndef BLX_SYS_UNIT_USAGE_H
#define BLX_SYS_UNIT_USAGE_H

#include "core/base/error.h"

#include <blixard/unit.h>

/* manager and address as in units/bus.h. */
int blx__unit_usage(const char *manager, const char *address, const char *unit,
	blx_unit_usage *usage, blx_error *error);

#endif
