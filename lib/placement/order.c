/* SPDX-License-Identifier: Apache-2.0 */
#include "placement/order.h"

#include "core/base/assert.h"

#include <string.h>

int64_t blx__stop_agreed_ms(const struct blx__service *service)
{
	return service->stop_agreed > 0 ? service->stop_agreed : BLX__STOP_TIMEOUT_MS;
}

int64_t blx__order_rank(bool shared, int64_t stop_ms)
{
	PRE(stop_ms >= 0);
	PRE(stop_ms < BLX__ORDER_LAST - 1);

	return shared ? 0 : 1 + stop_ms;
}

int blx__order_compare_figures(const struct blx__order *a, const struct blx__order *b)
{
	if (a->rank != b->rank) {
		return a->rank < b->rank ? -1 : 1;
	}
	if (a->cpu != b->cpu) {
		return a->cpu > b->cpu ? -1 : 1;
	}
	if (a->memory != b->memory) {
		return a->memory > b->memory ? -1 : 1;
	}
	return 0;
}

int blx__order_compare(const struct blx__order *a, const struct blx__order *b)
{
	int order = blx__order_compare_figures(a, b);

	return order != 0 ? order : strcmp(a->name, b->name);
}

bool blx__order_waits(int kind)
{
	return kind == BLX__CONSTRAINT_TOGETHER_WITH || kind == BLX__CONSTRAINT_SPREAD;
}
