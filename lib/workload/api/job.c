/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and changes the record of a job: runs, stops and suspensions. */
#include "workload/api/job.h"

#include "client/handle/client.h"
#include "client/kit/change.h"
#include "core/base/mem.h"
#include "core/base/opts.h"

#include <string.h>

#define TRIES_MAX 64
#define TRY_AGAIN 1

/* ---- reading -------------------------------------------------------------------- */

int blx__job_path(const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error)
{
	struct blx__key key;

	if (name == NULL || strlen(name) >= BLX_NAME_SIZE) {
		return blx__error_set(error, BLX_EINVAL, "a job needs a name of at most %d bytes",
			BLX_NAME_SIZE - 1);
	}
	if (blx__key_child("a job", BLX__JOBS_DIR, name, &key, error) != 0) {
		return BLX_EINVAL;
	}
	(void)blx__path_format(key.bytes, key.len, ret_path);
	return 0;
}

int blx__job_decode(
	const char *name, const void *value, size_t len, struct blx__job *ret_job, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__record_decode(&blx__job_record, value, len, ret_job, &why);

	rv = rv != 0 ? rv : blx__job_check(ret_job, &why);
	return rv == 0 ? 0 : blx__error_set(error, rv, "job %.64s: %.300s", name, why.message);
}

int blx__job_load(blx_client *client, const char *name, const blx_read_opts *opts,
	struct blx__job *ret_job, uint64_t *ret_revision, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];
	blx_value *value = NULL;
	int rv = blx__job_path(name, path, error);

	ret_job->extra = NULL;
	rv = rv != 0 ? rv : blx_get(client, path, opts, &value, NULL, error);
	if (rv != 0) {
		return rv != BLX_ENOENT ? rv
					: blx__error_set(error, rv, "there is no job %.64s", name);
	}
	*ret_revision = blx_value_revision(value);
	rv = blx__job_decode(name, blx_value_data(value), blx_value_len(value), ret_job, error);
	blx_value_free(value);
	return rv;
}

/* ---- changing ------------------------------------------------------------------- */

/* The else-branch tells a failed guard from a write that the store refuses. */
static int commit(
	blx_client *client, const char *path, blx_txn *txn, uint64_t until_ns, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn_result *result = NULL;
	int rv;

	(void)blx_txn_else(txn); /* the commit reports the errors of all lines */
	(void)blx_txn_get(txn, path);
	opts.timeout_ms = blx__left_ms(until_ns);
	rv = blx_txn_commit(client, txn, &opts, &result, error);
	rv = rv != 0 || blx_txn_result_succeeded(result) ? rv : TRY_AGAIN;
	blx_txn_result_free(result);
	return rv;
}

int blx__job_change(blx_client *client, const char *name, uint32_t timeout_ms,
	blx__job_attempt *attempt, void *data, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(timeout_ms);
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	int rv = TRY_AGAIN;

	if (client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "a job: client must not be NULL");
	}
	if (blx__job_path(name, path, error) != 0) {
		return BLX_EINVAL;
	}
	opts.consistency = BLX_READ_LINEARIZABLE;
	for (int tries = 0; rv == TRY_AGAIN && tries < TRIES_MAX; tries++) {
		blx_txn *txn = NULL;

		opts.timeout_ms = blx__left_ms(until_ns);
		rv = blx_txn_create(&txn) == 0
			     ? attempt(client, name, &opts, txn, data, error)
			     : blx__error_set(error, BLX_ENOMEM, "job %s: out of memory", name);
		rv = rv != 0 ? rv : commit(client, path, txn, until_ns, error);
		blx_txn_free(txn);
	}
	return rv != TRY_AGAIN ? blx__consensus_failed(rv, error)
			       : blx__error_set_write(error, BLX_EBUSY, BLX_OUTCOME_NOT_APPLIED,
					 "job %s: too many concurrent changes; try again", name);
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

static int attempt_order(blx_client *client, const char *name, const blx_read_opts *opts,
	blx_txn *txn, void *data, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__job *job = blx__malloc(sizeof *job);
	BLX__CLEANUP_FREE char *text = NULL;
	char path[BLX__PATH_TEXT_SIZE];
	uint64_t revision = 0;
	int rv;

	if (job == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "job %s: out of memory", name);
	}
	rv = blx__job_load(client, name, opts, job, &revision, error);
	if (rv == 0) {
		follow_order(data, job);
		blx__job_trim(job);
		text = blx__record_encode(&blx__job_record, job, error);
		rv = text != NULL ? blx__job_path(name, path, error) : BLX_ENOMEM;
	}
	if (rv == 0) {
		(void)blx_txn_if_revision(txn, path, revision);
		(void)blx_txn_put(txn, path, text, strlen(text));
	}
	blx__free(job->extra);
	return rv;
}

static int give_order(blx_client *client, const char *name, uint32_t timeout_ms,
	struct order *order, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	return blx__job_change(client, name, timeout_ms, attempt_order, order, error);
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
