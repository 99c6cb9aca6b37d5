/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The drivers of the program (blixard/workload.h) as a table of units, so that the agent treats
 * workloads like any service. The table takes the place of the gate and the guard: it starts only
 * what the hold lists, and stops each run when its lease expires. It passes the units of all other
 * managers on to the host's own table. Loop thread only.
 */
#ifndef BLX_HOST_WORKLOADS_H
#define BLX_HOST_WORKLOADS_H

#include "core/base/format.h"
#include "core/base/table.h"
#include "core/os/env.h"
#include "store/record/cluster/settings.h"
#include "systemd/units/unit.h"

#include <blixard/workload.h>
#include <pthread.h>

struct blx__workload_driver {
	blx_driver_opts opts; /* its name is the next field */
	char name[BLX_DRIVER_NAME_SIZE];
};

struct blx__workloads {
	struct blx__units units;
	struct blx__env *env;
	struct blx__units *host_units; /* borrowed; NULL: this member runs no services */
	/* Set the next three fields after blx__workloads_init(). */
	const char *node; /* borrowed */
	/* Returns why a run starts or stops now, as an enum blx_workload_reason, and the other
	 * node. */
	int (*explain)(void *data, const char *name, bool is_start, char ret_other[BLX_NAME_SIZE]);
	void *data;
	bool polls_reports; /* other threads may not post to env, as in a test cluster in real time
			     */
	struct blx__workload_driver drivers[BLX_DRIVERS_MAX];
	size_t drivers_count;
	struct blx__table slots;
	struct blx__list polled; /* the slots with a run, a call or a status to report */
	uint64_t created_ns;
	uint64_t holds;    /* counts them */
	uint64_t until_ns; /* of the last hold */
	struct blx__post post;
	struct blx__timer timer;
	bool stops_all;
	bool rests;                   /* rest.h */
	pthread_mutex_t lock;         /* for the reports of the runs, and to set close_cb */
	void (*close_cb)(void *data); /* NULL: the table is open */
	void *close_data;
};

static inline bool blx__workloads_are_allowed(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_WORKLOADS;
}

/* An older leader would give units to a host that has only drivers. table may be NULL. */
static inline bool blx__workloads_hide_host(
	const struct blx__workloads *table, const struct blx__tree *tree)
{
	return table != NULL && table->host_units == NULL && !blx__workloads_are_allowed(tree);
}

/* Its close() also closes host_units. */
void blx__workloads_init(
	struct blx__workloads *table, struct blx__env *env, struct blx__units *host_units);
/* Call these two when the table is closed. The first gives finish to the runs that are left, and
 * returns whether all of them are known to have ended. */
bool blx__workloads_finish_runs(struct blx__workloads *table);
void blx__workloads_finish(struct blx__workloads *table);

/* Stops all runs, and starts none from now on. They keep their leases. */
void blx__workloads_stop_all(struct blx__workloads *table);
/* Returns whether a run has not ended, and has had no stop yet or still has time for it. */
bool blx__workloads_are_stopping(const struct blx__workloads *table);

/* NULL: the table has no such driver, or name is NULL. */
const blx_driver_opts *blx__workloads_driver(const struct blx__workloads *table, const char *name);

/* Checks a program's options, and copies them to their current form. BLX_EINVAL. */
int blx__driver_opts_take(blx_driver_opts *to, const blx_driver_opts *from, blx_error *error);

#endif
