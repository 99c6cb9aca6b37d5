/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a service may get requests, and lets a rollout or a drain continue. Pure. */
#ifndef BLX_RECORD_READY_H
#define BLX_RECORD_READY_H

#include "store/record/structs.h"

#include <stdbool.h>

/* Returns whether the owner's last report is Ready, or the service needs no such report. */
bool blx__service_passes_check(const struct blx__service *service);

/* Returns whether the service runs, passes its check, and is not about to be stopped or restarted.
 */
bool blx__service_is_ready(const struct blx__service *service);

#endif
