/* SPDX-License-Identifier: Apache-2.0 */
/* What the last report of its host says of a service. That host may be gone since, so whatever
 * tells people or clients uses verdict.h. Pure. */
#ifndef BLX_RECORD_READY_H
#define BLX_RECORD_READY_H

#include "store/record/table/structs.h"

#include <stdbool.h>

/* Returns whether the owner's last report is Ready, or the service needs no such report. */
bool blx__service_passes_check(const struct blx__service *service);

/* Returns whether the service runs, passes its check, and is not about to be stopped or restarted.
 */
bool blx__service_is_ready(const struct blx__service *service);

#endif
