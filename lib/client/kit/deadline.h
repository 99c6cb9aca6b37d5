/* SPDX-License-Identifier: Apache-2.0 */
/* The deadline of a call that makes several requests. */
#ifndef BLX_KIT_DEADLINE_H
#define BLX_KIT_DEADLINE_H

#include <stdint.h>

/* Converts a timeout to a time on the monotonic clock, and back to the milliseconds left. */
uint64_t blx__until_ns(uint32_t timeout_ms);
uint32_t blx__left_ms(uint64_t until_ns);

#endif
