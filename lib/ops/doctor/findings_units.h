/* SPDX-License-Identifier: Apache-2.0 */
/* The doctor's checks of the unit files that the hosts have. */
#ifndef BLX_CLI_FINDINGS_UNITS_H
#define BLX_CLI_FINDINGS_UNITS_H

#include "exam.h"

void findings_check_units(struct exam *exam, const char *name, const json_t *service);

#endif
