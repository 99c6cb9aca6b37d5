/* SPDX-License-Identifier: Apache-2.0 */
/* The operations of the agent that templates need. data is the steward. */
#ifndef BLX_HOST_STEWARD_ENDPOINTS_H
#define BLX_HOST_STEWARD_ENDPOINTS_H

#include <stdbool.h>

bool blx__steward_is_current(void *data);
const char *blx__steward_address_of(const char *node, void *data);

#endif
