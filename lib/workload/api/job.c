/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and changes the record of a job: runs, stops and suspensions. */
#include "workload/api/job.h"

#include "client/kit/change.h"
#include "core/base/opts.h"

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
	int64_t run; /* set by RUN */
};

static void follow_order(struct order *order, struct blx__job *job)
{
	struct blx__run *runs[] = {blx__job_queued(job), blx__job_active(job)};

	if (order->kind == RUN) {
		order->run =
			runs[0] != NULL
				? runs[0]->number
				: blx__job_queue(job, BLX__RUN_BY_OPERATOR, blx__wall_ns())->number;
	} else if (order->kind == STOP) {
		for (size_t i = 0; i < 2; i++) {
			if (runs[i] != NULL) {
				blx__run_stop(runs[i], BLX__RUN_STOPPED,
					"an operator has stopped it", blx__wall_ns());
			}
		}
	} else {
		job->is_scheduled = job->is_scheduled && !(job->suspended && order->kind == RESUME);
		job->suspended = order->kind == SUSPEND;
	}
}

static int store_order(struct blx__edit *edit, struct blx__job *job, blx_error *error)
{
	follow_order(edit->data, job);
	return blx__job_store(edit, job, error);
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

int blx_job_run(blx_client *client, const char *name, uint32_t timeout_ms, uint64_t *ret_run,
	blx_error *error)
{
	struct order order = {.kind = RUN};
	int rv = give_order(client, name, timeout_ms, &order, error);

	if (rv == 0 && ret_run != NULL) {
		*ret_run = (uint64_t)order.run;
	}
	return rv;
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
