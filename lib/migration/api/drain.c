/* SPDX-License-Identifier: Apache-2.0 */
/* Operators' commands for nodes. */
#include "client/kit/change.h"
#include "workload/api/service.h"
#include "core/base/error.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "core/base/time.h"
#include "store/record/cluster/probation.h"
#include "store/record/table/structs.h"

#include <string.h>

struct order {
	const char *node;
	int64_t deadline; /* 0: none */
};

static int absent(blx_error *error, const char *node)
{
	return blx__error_set(error, BLX_ENOENT, "there is no node %.64s", node);
}

static int change_drain(void *record, int exists, void *data, blx_error *error)
{
	const struct order *order = data;
	struct blx__host *info = record;

	if (!exists) {
		return absent(error, order->node);
	}
	if (info->gone) { /* the drain would move nothing, and end with that member's record */
		return blx__error_set(error, BLX_ENOENT,
			"node %.64s belongs to a former member; if its host has joined again, "
			"repeat the drain when \"blixard node ls\" shows it as Active",
			order->node);
	}
	if (!info->draining) {
		info->timestamp = blx__wall_ns();
		info->drain_result = BLX__RESULT_NONE; /* that of an earlier drain */
		memset(info->drain_cause, 0, sizeof info->drain_cause);
	}
	info->draining = 1;
	info->copy_data = 0;
	info->drain_deadline = order->deadline;
	info->status = info->status == BLX_HOST_ACTIVE ? BLX_HOST_DRAINING : info->status;
	return 0;
}

static int change_undrain(void *record, int exists, void *data, blx_error *error)
{
	const struct order *order = data;
	struct blx__host *info = record;

	if (!exists) {
		return absent(error, order->node);
	}
	info->draining = 0;
	info->copy_data = 0;
	info->evicted = 0;
	info->drain_deadline = 0;
	info->probation = BLX__PROBATION_NONE;
	memset(info->probation_cause, 0, sizeof info->probation_cause);
	/* The leader sets the status to Failed again if the node is not heard. */
	info->status = info->health == BLX_HEALTH_FAILED ? BLX_HOST_FAILED : BLX_HOST_ACTIVE;
	return 0;
}

static int change_failover(void *record, int exists, void *data, blx_error *error)
{
	const struct order *order = data;
	struct blx__host *info = record;

	if (!exists) {
		return absent(error, order->node);
	}
	if (info->evicted) {
		return 1;
	}
	info->evicted = 1;
	info->status = BLX_HOST_FAILED;
	return 0;
}

int blx_host_drain(blx_client *client, const char *node, uint32_t deadline_ms, uint32_t timeout_ms,
	blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {.node = node};
	int rv;

	if (deadline_ms != 0) {
		order.deadline = blx__wall_ns() + (int64_t)deadline_ms * BLX__NS_PER_MS;
	}
	rv = blx__record_change(client, BLX_RECORD_HOST, node, blx__until_ns(timeout_ms),
		change_drain, &order, error);

	return blx__consensus_failed(rv, error);
}

int blx_host_undrain(blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {.node = node};
	int rv = blx__record_change(client, BLX_RECORD_HOST, node, blx__until_ns(timeout_ms),
		change_undrain, &order, error);

	return blx__consensus_failed(rv, error);
}

int blx_host_failover(blx_client *client, const char *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {.node = node};
	int rv = blx__record_change(client, BLX_RECORD_HOST, node, blx__until_ns(timeout_ms),
		change_failover, &order, error);

	if (rv != 0 && rv != BLX_ENOENT) {
		(void)blx__error_prefix(error, BLX__TEXT_PLACEMENT_UNREADABLE);
	}
	return rv;
}
