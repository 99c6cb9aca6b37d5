/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the helpers of two hosts do in a copy of local data. A send flags the target as partial at
 * once, and has copied after 2 s. A last one then flags the source after 3 s, and the target after
 * 4 s. It answers after 5 s.
 */
#include "cluster_impl.h"

#include "store/record/service/data_move.h"

#include <stdio.h>
#include <string.h>

static struct fake_dir *dir_of(const struct host *host, const struct blx__data_call *call)
{
	return fake_data_dir(&world.data, (unsigned)(host - world.hosts), call->claim.path);
}

static void flag(struct fake_dir *dir, const struct blx__data_call *call, int state, int64_t serial)
{
	dir->facts.file =
		blx__data_flag(&call->claim, &dir->facts, (enum blx__stamp_state)state, serial);
}

static int check_source(
	const struct host *host, const struct blx__data_call *call, blx_error *error)
{
	const struct blx__data_dir *facts = &dir_of(host, call)->facts;
	enum blx__data_refusal refusal = blx__data_judge(&call->claim, facts);

	return refusal == BLX__DATA_PASSES
		       ? 0
		       : blx__error_set(error, BLX_EFAILED, "%s", blx__data_refusal_text(refusal));
}

static int check_target(
	const struct host *host, const struct blx__data_call *call, blx_error *error)
{
	return call->migration->replace_disks ||
			       blx__data_is_dispensable(&call->claim, &dir_of(host, call)->facts)
		       ? 0
		       : blx__error_set(error, BLX_EFAILED, "it has other files");
}

static struct data_order *receiver_of(struct host *target, const struct blx__data_call *send)
{
	for (unsigned i = 0; i < UNITS_MAX; i++) {
		const struct blx__data_call *call = target->data_orders[i].call;

		if (call != NULL && call->verb == BLX__DATA_RECEIVE &&
			strcmp(call->migration_id, send->migration_id) == 0) {
			return &target->data_orders[i];
		}
	}
	return NULL;
}

static bool send_step(struct host *host, struct data_order *order, blx_error *error)
{
	struct blx__data_call *call = order->call;
	struct host *target = known_host(call->migration->to);
	struct data_order *receiver = receiver_of(target, call);
	struct fake_dir *from = dir_of(host, call);
	struct fake_dir *to = dir_of(target, call);
	uint64_t began_ns = order->until_ns - call->timeout_ms * (CLUSTER_S / 1000);

	if (fleet.now_ns - began_ns < order->stage * CLUSTER_S) {
		return false;
	}
	if (order->stage <= 4 &&
		(receiver == NULL || world.data.hosts[target - world.hosts].is_read_only)) {
		return blx__error_set(error, BLX_EFAILED, "the connection was lost") != 0;
	}
	switch (order->stage++) {
	case 0:
		if (check_source(host, call, error) != 0 ||
			check_target(target, call, error) != 0) {
			return true;
		}
		fake_data_write(&world.data, to);
		to->writes = 0;
		flag(to, call, BLX__STAMP_PARTIAL, 0);
		call->result.copied = 1;
		call->result.total = 2;
		call->progress(call);
		return false;
	case 2:
		to->writes = from->writes;
		return call->migration->state == BLX_MIGRATION_COPYING;
	case 3:
		flag(from, call, BLX__STAMP_SENT, call->claim.stamp.serial);
		return false;
	case 4:
		flag(to, call, BLX__STAMP_SENT, call->claim.stamp.serial);
		receiver->stage = 1;
		return false;
	default:
		return order->stage > 5;
	}
}

bool data_copy_step(struct host *host, struct data_order *order, blx_error *error)
{
	struct blx__data_call *call = order->call;

	if (call->verb == BLX__DATA_SEND) {
		return send_step(host, order, error);
	}
	if (call->verb == BLX__DATA_RECEIVE) {
		if (call->result.address[0] == '\0') {
			(void)snprintf(
				call->result.address, BLX__DETAIL_MAX, "%s", host->base.name);
			call->progress(call);
		}
		return order->stage > 0;
	}
	(void)snprintf(call->result.key, sizeof call->result.key, "key");
	(void)(call->verb == BLX__DATA_CAN_SEND ? check_source : check_target)(host, call, error);
	return true;
}
