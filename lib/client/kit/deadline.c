/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/deadline.h"

#include "client/handle/client.h"
#include "core/base/time.h"

uint64_t blx__until_ns(uint32_t timeout_ms)
{
	return blx__client_now_ns() +
	       (timeout_ms != 0 ? timeout_ms : BLX_TIMEOUT_DEFAULT_MS) * BLX__NS_PER_MS;
}

uint32_t blx__left_ms(uint64_t until_ns)
{
	uint64_t now = blx__client_now_ns();

	return until_ns > now + BLX__NS_PER_MS ? (uint32_t)((until_ns - now) / BLX__NS_PER_MS) : 1;
}
