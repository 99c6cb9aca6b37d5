/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/workload_run.h"

#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "store/record/table/words.h"

#include <stdio.h>
#include <string.h>

/* ---- for the program ------------------------------------------------------------- */

/* NULL: the program has made that struct itself. */
static struct blx__workload_run *run_of(const blx_workload *workload)
{
	return workload != NULL ? (struct blx__workload_run *)workload->lease : NULL;
}

uint32_t blx_workload_lease_ms(const blx_workload *workload)
{
	const struct blx__workload_run *run = run_of(workload);
	uint64_t until_ns = run != NULL ? atomic_load(&run->until_ns) : 0;
	uint64_t now = until_ns != 0 ? blx__mono_ns(run->table->env) : 0;

	if (until_ns == UINT64_MAX) {
		return UINT32_MAX;
	}
	return now < until_ns ? (uint32_t)((until_ns - now) / BLX__NS_PER_MS) : 0;
}

void blx_workload_set_data(const blx_workload *workload, void *data)
{
	if (run_of(workload) != NULL) {
		run_of(workload)->workload.data = data;
	}
}

int blx_workload_report(const blx_workload *workload, int state, const char *why, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__workload_run *run = run_of(workload);
	struct blx__workloads *table;

	if (run == NULL || workload->token == 0) {
		return blx__error_set(error, BLX_EINVAL, "report a workload: it is not a run");
	}
	if ((run->driver->flags & BLX_DRIVER_REPORTS) == 0) {
		return blx__error_set(error, BLX_EINVAL,
			"report %s: the driver %s lacks BLX_DRIVER_REPORTS", run->name,
			run->driver->name);
	}
	if (state > BLX_WORKLOAD_NOT_READY) {
		return blx__error_set(
			error, BLX_EINVAL, "report %s: unknown state %d", run->name, state);
	}
	table = run->table; /* the run may be gone once the lock is released */
	(void)pthread_mutex_lock(&table->lock);
	if (run->state > BLX_WORKLOAD_STOPPED) {
		run->state = state;
		(void)snprintf(run->why, sizeof run->why, "%s", why != NULL ? why : "");
		if (table->close_cb == NULL && !table->polls_reports) {
			blx__env_post(table->env, &table->post);
		}
	}
	(void)pthread_mutex_unlock(&table->lock);
	return 0;
}

/* ---- for the table --------------------------------------------------------------- */

static int explain(struct blx__workload_run *run, bool is_start, char ret_other[BLX_NAME_SIZE])
{
	return run->table->explain(run->table->data, run->name, is_start, ret_other);
}

struct blx__workload_run *blx__workload_run_create(struct blx__workloads *table,
	const blx_driver_opts *driver, const struct blx__unit_setup *setup)
{
	struct blx__workload_run *run = blx__calloc(1, sizeof *run);

	if (run == NULL) {
		return NULL;
	}
	(void)snprintf(run->name, sizeof run->name, "%s", setup->service);
	run->args = blx__argv_copy(setup->argv);
	if (run->args == NULL) {
		blx__free(run);
		return NULL;
	}
	run->table = table;
	run->driver = driver;
	run->state = BLX_WORKLOAD_STARTING;
	run->workload = (blx_workload){.size = sizeof run->workload,
		.name = run->name,
		.args = run->args,
		.token = setup->epoch,
		.stop_timeout_ms = setup->stop_timeout_ms,
		.lease = run,
		.node = table->node,
		.start_reason = explain(run, true, run->from)};
	run->workload.from = run->from[0] != '\0' ? run->from : NULL;
	return run;
}

static void call_finish(struct blx__workload_run *run)
{
	atomic_store(&run->until_ns, 0);
	if (run->has_started && run->driver->finish != NULL) {
		run->driver->finish(&run->workload, run->driver->data);
	}
	run->has_started = false;
}

/* A driver with observe cannot report, so its finish has to join the run's threads. */
bool blx__workload_run_finish(struct blx__workload_run *run)
{
	blx_error why = BLX_ERROR_INIT;

	call_finish(run);
	if (run->driver->observe != NULL) {
		return run->driver->finish != NULL;
	}
	return blx__workload_run_observe(run, &why) <= BLX_WORKLOAD_STOPPED;
}

void blx__workload_run_destroy(struct blx__workload_run *run)
{
	if (run == NULL) {
		return;
	}
	call_finish(run);
	blx__free((void *)run->args);
	blx__free(run);
}

/* Makes the result of a callback fit for a record. */
static int take_result(int rv, blx_error *why)
{
	why->message[sizeof why->message - 1] = '\0';
	if (rv < 0 && why->message[0] == '\0') {
		(void)snprintf(why->message, sizeof why->message, "%s", blx_strerror(rv));
	}
	for (char *at = why->message; *at != '\0'; at++) {
		if ((unsigned char)*at > '~') {
			*at = '?';
		}
	}
	return rv;
}

int blx__workload_run_can_accept(struct blx__workload_run *run, blx_error *why)
{
	return take_result(run->driver->can_accept(&run->workload, why, run->driver->data), why);
}

int blx__workload_run_start(struct blx__workload_run *run, blx_error *why)
{
	int rv = take_result(run->driver->start(&run->workload, why, run->driver->data), why);

	run->has_started = rv >= 0;
	return rv;
}

int blx__workload_run_observe(struct blx__workload_run *run, blx_error *why)
{
	int state = run->stopped_ns != 0 ? BLX_WORKLOAD_STOPPED : BLX_WORKLOAD_RUNNING;

	if ((run->driver->flags & BLX_DRIVER_REPORTS) != 0) {
		(void)pthread_mutex_lock(&run->table->lock);
		state = run->state;
		(void)snprintf(why->message, sizeof why->message, "%s", run->why);
		(void)pthread_mutex_unlock(&run->table->lock);
	} else if (run->driver->observe != NULL) {
		state = run->driver->observe(&run->workload, why, run->driver->data);
	}
	return take_result(state, why);
}

void blx__workload_run_stop(struct blx__workload_run *run, int reason)
{
	PRE(run->stopped_ns == 0); /* the driver gets one stop */

	run->stopped_ns = blx__mono_ns(run->table->env) | 1;
	run->workload.stop_reason =
		reason != BLX_WORKLOAD_BY_UNKNOWN ? reason : explain(run, false, run->to);
	if (run->workload.stop_reason == BLX_WORKLOAD_BY_UNKNOWN && run->table->rests) {
		run->workload.stop_reason = BLX_WORKLOAD_BY_RESTART;
	}
	run->workload.to = run->to[0] != '\0' ? run->to : NULL;
	run->driver->stop(&run->workload, run->driver->data);
}

void blx__workload_run_lose_lease(struct blx__workload_run *run)
{
	if (atomic_exchange(&run->until_ns, 0) != 0) {
		run->lost_ns = blx__mono_ns(run->table->env) | 1;
		if (run->driver->lease_lost != NULL) {
			run->driver->lease_lost(&run->workload, run->driver->data);
		}
	}
}

uint64_t blx__workload_run_stop_end_ns(const struct blx__workload_run *run)
{
	return run->stopped_ns != 0
		       ? run->stopped_ns + run->workload.stop_timeout_ms * BLX__NS_PER_MS
		       : UINT64_MAX;
}
