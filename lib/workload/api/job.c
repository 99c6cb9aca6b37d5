/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and changes the record of a job: runs, stops and suspensions. */
#include "workload/api/job.h"

#include "client/kit/change.h"
#include "client/kit/deadline.h"
#include "client/kit/load.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/record/job/args.h"

#include <string.h>

/* ---- reading -------------------------------------------------------------------- */

int blx__job_decode(
	const char *name, const void *value, size_t len, struct blx__job *ret_job, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__job_read(value, len, ret_job, &why);

	return rv == 0 ? 0 : blx__error_set(error, rv, "job %.64s: %.300s", name, why.message);
}

int blx__job_load(blx_client *client, const char *name, const blx_read_opts *opts,
	struct blx__job *ret_job, uint64_t *ret_revision, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];
	blx_value *value = NULL;
	int rv = blx__kind_path(BLX__KIND_JOB, name, path, error);

	ret_job->extra = NULL;
	rv = rv != 0 ? rv : blx_get(client, path, opts, &value, NULL, error);
	if (rv != 0) {
		return rv != BLX_ENOENT ? rv : blx__kind_absent(BLX__KIND_JOB, name, error);
	}
	*ret_revision = blx_value_revision(value);
	rv = blx__job_decode(name, blx_value_data(value), blx_value_len(value), ret_job, error);
	blx_value_free(value);
	return rv;
}

/* ---- orders --------------------------------------------------------------------- */

enum order_kind { RUN, STOP, SUSPEND, RESUME };

struct order {
	enum order_kind kind;
	const struct blx__run *like; /* of RUN: has its arguments */
	int64_t run;                 /* set by RUN */
};

static int queue_run(struct order *order, struct blx__job *job, blx_error *error)
{
	struct blx__run *run = blx__job_queued_like(job, order->like);

	if (run == NULL && blx__job_queue_is_full(job)) {
		return blx__error_set(error, BLX_EBUSY,
			"%d runs are queued, which is the limit; try again when one has started",
			BLX__JOB_QUEUE_MAX);
	}
	if (run == NULL && !blx__job_args_fit(job, order->like)) {
		return blx__error_set(error, BLX_EBUSY,
			"the queued runs would have more than %zu bytes of arguments; try again "
			"when a run has ended",
			BLX__JOB_ARGS_BYTES_MAX);
	}
	if (run == NULL) {
		run = blx__job_queue(job, BLX__RUN_BY_OPERATOR, blx__wall_ns());
		run->args_count = order->like->args_count;
		memcpy(run->args, order->like->args, sizeof run->args);
	}
	order->run = run->number;
	return 0;
}

static void stop_runs(struct blx__job *job)
{
	for (struct blx__run *run = job->runs; run < job->runs + job->runs_count; run++) {
		if (!blx__run_has_ended(run)) {
			blx__run_stop(run, BLX__RUN_STOPPED, "an operator has stopped it",
				blx__wall_ns());
		}
	}
}

static int store_order(struct blx__edit *edit, struct blx__job *job, blx_error *error)
{
	struct order *order = edit->data;
	int rv = 0;

	if (order->kind == RUN) {
		rv = queue_run(order, job, error);
	} else if (order->kind == STOP) {
		stop_runs(job);
	} else {
		job->is_scheduled = job->is_scheduled && !(job->suspended && order->kind == RESUME);
		job->suspended = order->kind == SUSPEND;
	}
	return rv != 0 ? rv : blx__job_store(edit, job, error);
}

static int plan_order(struct blx__edit *edit, blx_error *error)
{
	return blx__job_decoded(edit, store_order, error);
}

static int give_order(blx_client *client, const char *name, uint32_t timeout_ms,
	struct order *order, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__edit edit = {.kind = BLX__KIND_JOB,
		.action = BLX__EDIT_COMMAND,
		.name = name,
		.command = plan_order,
		.data = order};

	return blx__edit_run(&edit, client, timeout_ms, NULL, error);
}

/* The leader fails such a run too. So the right to read the service is not needed, and the order
 * reports a missing job. */
static int check_args(blx_client *client, const char *name, const struct blx__run *run,
	uint32_t timeout_ms, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_error why = BLX_ERROR_INIT;
	const char *fault;
	uint64_t revision;
	int rv;

	if (service == NULL) {
		return blx__edit_no_memory(error);
	}
	opts.timeout_ms = timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx__record_load(client, BLX_RECORD_SERVICE, name, &opts, service, &revision, &why);
	if (rv == BLX_ENOENT || rv == BLX_EPERM) {
		return 0;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
		return rv;
	}
	blx__free(service->extra);
	fault = blx__service_is_job(service) ? blx__run_args_fault(run, service) : NULL;
	return fault != NULL ? blx__error_set(error, BLX_EINVAL, "job %.64s: %s", name, fault) : 0;
}

int blx_job_run_args(blx_client *client, const char *name, const char *const *args,
	uint32_t timeout_ms, uint64_t *ret_run, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	uint64_t until_ns = blx__until_ns(timeout_ms);
	struct blx__run like = {.args_count = 0};
	struct order order = {.kind = RUN, .like = &like};
	int rv = blx__run_set_args(&like, args, error);

	if (rv == 0 && like.args_count > 0 && client != NULL && name != NULL) {
		rv = check_args(client, name, &like, timeout_ms, error);
		timeout_ms = blx__left_ms(until_ns);
	}
	rv = rv != 0 ? rv : give_order(client, name, timeout_ms, &order, error);
	if (rv == 0 && ret_run != NULL) {
		*ret_run = (uint64_t)order.run;
	}
	return rv;
}

int blx_job_run(blx_client *client, const char *name, uint32_t timeout_ms, uint64_t *ret_run,
	blx_error *error)
{
	return blx_job_run_args(client, name, NULL, timeout_ms, ret_run, error);
}

int blx_job_stop(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return give_order(client, name, timeout_ms, &(struct order){.kind = STOP}, error);
}

int blx_job_suspend(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return give_order(client, name, timeout_ms, &(struct order){.kind = SUSPEND}, error);
}

int blx_job_resume(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	return give_order(client, name, timeout_ms, &(struct order){.kind = RESUME}, error);
}
