/* SPDX-License-Identifier: Apache-2.0 */
/* The pause of a blocking call that repeats a request until a deadline. */
#ifndef BLX_KIT_RETRY_H
#define BLX_KIT_RETRY_H

#include "client/kit/change.h"
#include "core/os/cancel.h"

/* Pauses, and returns whether to try again. If the pause would reach the deadline, *code and error
 * keep the result of the last attempt. A cancel sets them to BLX_ECANCELED. */
static inline bool blx__retry_after(uint32_t ms, uint64_t until_ns, int *code, blx_error *error)
{
	if (blx__left_ms(until_ns) <= ms) {
		return false;
	}
	*code = blx__pause(ms, error);
	return *code == 0;
}

#endif
