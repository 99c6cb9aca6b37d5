/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/fence_time.h"

#include "core/base/assert.h"
#include "store/record/service/data.h"
#include "store/record/service/definition.h"

static int64_t stop_ms_of(const struct blx__service *service)
{
	return service->stop_agreed > 0 ? service->stop_agreed : BLX__STOP_TIMEOUT_MS;
}

int64_t blx__service_half_fence_ms(const struct blx__service *service)
{
	int64_t promised_ms = (service->fence_agreed + 1) / 2;
	bool counts = promised_ms > 0 && service->fence_epoch == service->epoch;

	return counts && promised_ms < stop_ms_of(service) ? promised_ms : stop_ms_of(service);
}

void blx__service_promise_fence(struct blx__service *service, int64_t fence_ms)
{
	bool is_shorter = fence_ms < stop_ms_of(service);

	PRE(fence_ms > 0);

	service->fence_agreed = is_shorter ? 2 * fence_ms : 0;
	service->fence_epoch = is_shorter ? service->epoch : 0;
	POST(!is_shorter || blx__service_half_fence_ms(service) == fence_ms);
}

bool blx__service_takes_fence_default(const struct blx__service *service)
{
	return !service->vm && service->parts_count == 0 &&
	       blx__data_kind(&service->data) == BLX__DATA_NONE;
}
