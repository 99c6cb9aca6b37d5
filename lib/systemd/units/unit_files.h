/* SPDX-License-Identifier: Apache-2.0 */
/* Examines the files of a unit, for blx_unit_files_get(). Blocks. Any thread but a loop's. */
#ifndef BLX_SYS_UNIT_FILES_H
#define BLX_SYS_UNIT_FILES_H

#include "core/base/error.h"

#include <blixard/unit.h>

/* manager and address as in units/bus.h. Fills the fields of files, which must be zero. */
int blx__unit_files(const char *manager, const char *address, const char *unit,
	blx_unit_files *files, blx_error *error);

#endif
