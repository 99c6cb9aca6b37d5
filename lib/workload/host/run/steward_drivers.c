/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the drivers of the program to a host, and lists them in the record of its node. */
#include "workload/host/run/steward.h"

#include "cluster/group/group.h"
#include "core/base/opts.h"
#include "workload/host/run/agent_impl.h"
#include "workload/host/run/workload_records.h"
#include "workload/host/run/workloads.h"
#include "store/record/service/driver_name.h"

#include <stdio.h>
#include <string.h>

int blx__driver_opts_take(blx_driver_opts *to, const blx_driver_opts *from, blx_error *error)
{
	if (BLX__OPTS(to, from, BLX_DRIVER_OPTS_INIT, error) != 0 ||
		blx__driver_name_check(to->name, error) != 0 ||
		blx__flags_check(to->flags,
			BLX_DRIVER_REPORTS | BLX_DRIVER_HANDS_OVER | BLX_DRIVER_STOP_DEADLINE,
			"blx_driver_opts", BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	if ((to->flags & BLX_DRIVER_REPORTS) != 0 && to->observe != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"add the driver %s: with BLX_DRIVER_REPORTS, observe must be NULL",
			to->name);
	}
	return to->start != NULL && to->stop != NULL
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "add the driver %s: start and stop must not be NULL", to->name);
}

static int add_to_table(struct blx__workloads *table, const blx_driver_opts *opts, blx_error *error)
{
	struct blx__workload_driver *driver = &table->drivers[table->drivers_count];

	if (blx__workloads_driver(table, opts->name) != NULL) {
		return blx__error_set(error, BLX_EEXIST,
			"add the driver %s: the member has one of that name", opts->name);
	}
	if (table->drivers_count == BLX_DRIVERS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"add the driver %s: a member has at most %d", opts->name, BLX_DRIVERS_MAX);
	}
	(void)snprintf(driver->name, sizeof driver->name, "%s", opts->name);
	driver->opts = *opts;
	driver->opts.name = driver->name;
	table->drivers_count++;
	return 0;
}

int blx__steward_add_driver(
	struct blx__steward *steward, const blx_driver_opts *opts, blx_error *error)
{
	struct blx__workloads *table = steward->workloads;
	int rv;

	if (table == NULL) {
		table = blx__malloc(sizeof *table);
		if (table == NULL) {
			return blx__error_set(error, BLX_ENOMEM, "add a driver: out of memory");
		}
		blx__workloads_init(table, blx__group_env(steward->group), steward->units);
		table->node = blx__group_own_name(steward->group);
		table->explain = blx__workload_explain;
		table->data = steward->group;
		steward->workloads = table;
		if (steward->units == NULL) {
			blx__steward_units(steward, &table->units);
		}
		steward->units = &table->units;
		steward->agent.units = &table->units;
		steward->agent.has_only_drivers = table->host_units == NULL;
	}
	rv = add_to_table(table, opts, error);
	if (rv == 0 && (opts->flags & BLX_DRIVER_HANDS_OVER) != 0) {
		steward->shutdown.workloads = table;
	}
	return rv;
}

const char *blx__steward_lack(const struct blx__steward *steward)
{
	return steward->units == NULL                     ? NULL
	       : steward->agent.stands_down               ? "its cluster is not the primary"
	       : steward->agent.shuts_down                ? "it hands its work over"
	       : !blx__agent_is_licensed(&steward->agent) ? "it has no host lease"
							  : NULL;
}

void blx__steward_list_drivers(const struct blx__steward *steward, struct blx__host *host)
{
	const struct blx__workloads *table = steward->workloads;

	if (table != NULL && blx__workloads_are_allowed(blx__group_inside(steward->group).tree)) {
		host->drivers_only = table->host_units == NULL;
		host->drivers_count = table->drivers_count;
		for (size_t i = 0; i < table->drivers_count; i++) {
			memcpy(host->drivers[i], table->drivers[i].name, sizeof host->drivers[i]);
		}
	}
}
