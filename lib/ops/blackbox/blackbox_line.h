/* SPDX-License-Identifier: Apache-2.0 */
/* The line of one event in the black box: docs/schema/debug-timeline.json. */
#ifndef BLX_OPS_BLACKBOX_LINE_H
#define BLX_OPS_BLACKBOX_LINE_H

#include "ops/blackbox/blackbox.h"

#include <stdbool.h>
#include <stdint.h>

/* Fills the slot, with the present time. A long message is cut. False: the slot is unusable. */
bool blx__blackbox_line_put(char slot[BLACKBOX_SLOT_SIZE], uint64_t number, int level,
	const char *message, const blx_log_field *fields, size_t count);

/* Returns the number of the event, from 1. 0: the slot has none. */
uint64_t blx__blackbox_line_number(const char slot[BLACKBOX_SLOT_SIZE]);

#endif
