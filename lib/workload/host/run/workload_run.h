/* SPDX-License-Identifier: Apache-2.0 */
/* One run of a workload: what the program sees of it, and what the program reports. Loop thread
 * only, except for the public calls. */
#ifndef BLX_HOST_WORKLOAD_RUN_H
#define BLX_HOST_WORKLOAD_RUN_H

#include "workload/host/run/workloads.h"

#include <stdatomic.h>

struct blx__workload_run {
	blx_workload workload;
	struct blx__workloads *table; /* borrowed, like the next */
	const blx_driver_opts *driver;
	_Atomic uint64_t until_ns; /* of its lease; 0: the driver knows that it is lost */
	uint64_t stopped_ns;       /* when the driver got stop; 0: not yet */
	uint64_t lost_ns;          /* when the driver got lease_lost; 0: not yet */
	bool has_started;          /* start has succeeded, so finish is due */
	/* The cluster takes it for stopped, although the driver has not reported its end. */
	bool is_abandoned;
	char name[BLX_NAME_SIZE];
	char from[BLX_NAME_SIZE];
	char to[BLX_NAME_SIZE];
	const char **args; /* owned */

	/* The last report, under the lock of the table. */
	int state;
	char why[BLX__DETAIL_MAX];
};

/* NULL: out of memory. */
struct blx__workload_run *blx__workload_run_create(struct blx__workloads *table,
	const blx_driver_opts *driver, const struct blx__unit_setup *setup);
/* Calls finish if that is due, and no other callback. Returns whether the run is known to have
 * ended: its driver has said so, or is done when stop returns, or has observe and finish. */
bool blx__workload_run_finish(struct blx__workload_run *run);
/* Calls finish if that is due. NULL is allowed. */
void blx__workload_run_destroy(struct blx__workload_run *run);

/* These call the driver. A negative result comes with a message that is fit for a record. */
int blx__workload_run_can_accept(struct blx__workload_run *run, blx_error *why);
int blx__workload_run_start(struct blx__workload_run *run, blx_error *why);
/* Returns an enum blx_workload_state, or the code of a failure. */
int blx__workload_run_observe(struct blx__workload_run *run, blx_error *why);
/* reason: enum blx_workload_reason; BLX_WORKLOAD_BY_UNKNOWN: the records have it. */
void blx__workload_run_stop(struct blx__workload_run *run, int reason);
/* Does nothing if the driver knows of the loss. */
void blx__workload_run_lose_lease(struct blx__workload_run *run);

/* Returns when the run's time to stop is over. UINT64_MAX: it has got no stop. */
uint64_t blx__workload_run_stop_end_ns(const struct blx__workload_run *run);

#endif
