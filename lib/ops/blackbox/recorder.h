/* SPDX-License-Identifier: Apache-2.0 */
/* How a member serves its black box to the cluster. */
#ifndef BLX_OPS_RECORDER_H
#define BLX_OPS_RECORDER_H

#include "ops/blackbox/blackbox.h"

#include <blixard/blixard.h>

/* Its argument is the number of events, as text. It answers with blx__blackbox_lines(). */
#define RECORDER_FUNCTION   "blixard.blackbox"
#define RECORDER_EVENTS_MAX (BLX_CALL_MAX / BLACKBOX_SLOT_SIZE)

#endif
