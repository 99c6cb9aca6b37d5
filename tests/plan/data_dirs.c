/* SPDX-License-Identifier: Apache-2.0 */
/* The data directories of the hosts: their table, and what a unit does to them. */
#include "cluster_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static unsigned number_of(const struct host *host)
{
	return (unsigned)(host - world.hosts);
}

static struct data_order *order_of(struct blx__data_dirs *dirs, const struct blx__data_call *call)
{
	struct host *host = blx__container_of(dirs, struct host, data_dirs);

	for (unsigned i = 0; i < UNITS_MAX; i++) {
		if (host->data_orders[i].call == call) {
			return &host->data_orders[i];
		}
	}
	abort();
}

static int op_call(struct blx__data_dirs *dirs, struct blx__data_call *call, blx_error *error)
{
	*order_of(dirs, NULL) = (struct data_order){
		.call = call, .until_ns = fleet.now_ns + call->timeout_ms * (CLUSTER_S / 1000)};
	return 0;
}

static void op_cancel(struct blx__data_dirs *dirs, struct blx__data_call *call)
{
	order_of(dirs, call)->call = NULL;
}

static int op_each_kept(struct blx__data_dirs *dirs,
	void (*cb)(const struct blx__kept_stamp *stamp, void *data), void *data)
{
	return fake_data_each_kept(
		&world.data, number_of(blx__container_of(dirs, struct host, data_dirs)), cb, data);
}

const struct blx__data_dirs_ops data_dirs_ops = {
	.call = op_call, .cancel = op_cancel, .each_kept = op_each_kept};

void data_dirs_step(struct host *host)
{
	bool hangs = world.data.hosts[number_of(host)].hangs;

	for (unsigned i = 0; i < UNITS_MAX; i++) {
		struct data_order order = host->data_orders[i];
		blx_error error = BLX_ERROR_INIT;

		if (order.call == NULL || (hangs && fleet.now_ns < order.until_ns)) {
			continue;
		}
		if (hangs) {
			(void)blx__error_set(&error, BLX_ETIMEOUT, "the helper has not answered");
		} else if (order.call->migration != NULL) {
			if (!data_copy_step(host, &host->data_orders[i], &error)) {
				continue;
			}
		} else {
			(void)fake_data_perform(&world.data, number_of(host), order.call, &error);
		}
		host->data_orders[i].call = NULL;
		order.call->done(order.call, &error);
	}
}

/* Only a unit that stays may start before the quorum has the stamp of its directory. */
void data_dirs_note_start(const struct host *host, const struct blx__unit_setup *setup)
{
	struct fake_dir *dir = fake_data_find(
		&world.data, number_of(host), setup->parts.data_kind, setup->parts.data_path);
	char path[BLX_NAME_SIZE + 16];
	const json_t *stamp;
	json_t *record;
	const char *node;

	(void)snprintf(path, sizeof path, "/:services/%s", setup->service);
	record = cluster_get(path);
	stamp = json_object_get(record, "data_stamp");
	node = json_string_value(json_object_get(stamp, "node"));
	if (!setup->stays &&
		(node == NULL || strcmp(node, host->base.name) != 0 ||
			(!dir->facts.is_empty && json_integer_value(json_object_get(stamp,
							 "serial")) != dir->facts.file.serial))) {
		(void)fprintf(stderr, "%s starts on %s without a committed stamp\n", setup->service,
			host->base.name);
		exit(1);
	}
	json_decref(record);
	fake_data_write(&world.data, dir);
}
