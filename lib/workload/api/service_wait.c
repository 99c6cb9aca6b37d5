/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "client/kit/verdict.h"
#include "store/record/service/outcome.h"
#include "store/record/table/public.h"
#include "workload/api/service.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "store/record/rule/rule.h"

#include <string.h>

/* The records that a check reads. Their revisions show whether something has changed. */
struct look {
	const struct blx__service_wait *wait; /* borrowed */
	struct blx__service service;
	struct blx__migration migration;
	uint64_t service_revision;
	uint64_t migration_revision;
	uint64_t told;    /* the sum of both revisions at the last report of progress */
	bool is_repeated; /* an earlier check has read the service */
	int verdict;      /* enum blx_verdict, if the service was read */
	char cause[BLX_CAUSE_SIZE];
};

/* ---- waiting for a service ------------------------------------------------------- */

static int tell_outcome(
	const struct blx__service_wait *wait, const struct blx__outcome *outcome, blx_error *error)
{
	switch (outcome->result) {
	case BLX__RESULT_DONE:
		return 0;
	case BLX__RESULT_FAILED:
		return outcome->node[0] == '\0'
			       ? blx__error_set(
					 error, BLX_ENOPLACE, "%s: %s", wait->name, outcome->cause)
			       : blx__error_set(error, BLX_EFAILED, "%s on %s: %s", wait->name,
					 outcome->node, outcome->cause);
	case BLX__RESULT_OVERRULED:
		return blx__error_set(error, BLX_ECONFLICT, "%s: %s", wait->name,
			outcome->last == 0 && wait->request != 0
				? "later requests have replaced this one"
			: wait->end == BLX__SERVICE_RUNS ? "it was stopped meanwhile"
							 : "it was started again");
	default:
		return BLX__AWAIT_PENDING;
	}
}

static int judge_request(struct look *look, blx_error *error)
{
	const struct blx__service_wait *wait = look->wait;
	struct blx__service *service = &look->service;
	bool is_ready = look->verdict == BLX_VERDICT_READY;
	const struct blx__outcome *stored;
	struct blx__outcome present;

	if (wait->request == 0) {
		blx__service_judge(service,
			wait->end == BLX__SERVICE_RUNS ? BLX_SERVICE_RUNNING : BLX_SERVICE_STOPPED,
			is_ready, &present);
		return tell_outcome(wait, &present, error);
	}
	if (blx__requests_last(&service->requests) < wait->request) {
		return blx__error_set(
			error, BLX_ECONFLICT, "%s: its record was replaced meanwhile", wait->name);
	}
	blx__service_add_outcomes_v5(service, is_ready, wait->is_restart);
	stored = blx__requests_find(&service->requests, wait->request);
	if (stored == NULL) {
		return BLX__AWAIT_PENDING;
	}
	if (wait->from != NULL && stored->result == BLX__RESULT_DONE &&
		strcmp(service->owner, wait->from) == 0) {
		return blx__error_set(
			error, BLX_ECONFLICT, "%s: it has returned to %s", wait->name, wait->from);
	}
	return tell_outcome(wait, stored, error);
}

/* Returns whether the record may be from before the call. A call that had nothing to write can see
 * such a record. */
static bool may_be_old(const struct blx__service_wait *wait, const struct blx__service *service)
{
	return wait->request != 0 ? blx__requests_last(&service->requests) < wait->request
				  : (service->wanted == BLX_SERVICE_RUNNING) !=
					    (wait->end == BLX__SERVICE_RUNS);
}

/* ---- waiting for a migration ----------------------------------------------------- */

static int judge_ended(const struct blx__migration *ended, blx_error *error)
{
	if (ended->error_reason == BLX_REASON_NONE) {
		return 0;
	}
	return blx__error_set(error,
		ended->error_reason == BLX_REASON_STATE_CHANGED ? BLX_ECONFLICT : BLX_EMIGRATION,
		"%s", ended->error);
}

static int judge_moved(blx_client *client, const struct blx__service_wait *wait, struct look *look,
	blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__migration *ended = NULL;
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv;

	if (look->migration_revision != 0) {
		return BLX__AWAIT_PENDING;
	}
	ended = blx__calloc(1, sizeof *ended);
	if (ended == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "migration %s: out of memory", wait->id);
	}
	opts.timeout_ms = blx__left_ms(wait->until_ns);
	rv = blx__record_load(client, BLX_RECORD_MIGRATED, wait->id, &opts, ended, NULL, error);
	if (rv == BLX_ENOENT) {
		/* This replica has neither record, or the migration ended long ago. Use
		 * linearizable reads, in the order in which the records exist. */
		rv = blx__record_load_consistent(client, BLX_RECORD_MIGRATION, wait->id,
			blx__left_ms(wait->until_ns), &look->migration, &look->migration_revision,
			error);
		blx__record_clear(BLX_RECORD_MIGRATION, &look->migration);
		if (rv != BLX_ENOENT) {
			return rv == 0 ? BLX__AWAIT_PENDING : rv;
		}
		rv = blx__record_load_consistent(client, BLX_RECORD_MIGRATED, wait->id,
			blx__left_ms(wait->until_ns), ended, NULL, error);
	}
	if (rv == 0) {
		rv = judge_ended(ended, error);
		blx__record_clear(BLX_RECORD_MIGRATED, ended);
	}
	return rv;
}

/* ---- waiting --------------------------------------------------------------------- */

static void clear(struct look *look)
{
	blx__record_clear(BLX_RECORD_SERVICE, &look->service);
	blx__record_clear(BLX_RECORD_MIGRATION, &look->migration);
}

static int read_all(blx_client *client, const struct blx__service_wait *wait, struct look *look,
	blx_error *error)
{
	const char *id = wait->id;
	const char *name = wait->name;
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_error why = BLX_ERROR_INIT;
	int rv;

	look->service_revision = 0;
	look->migration_revision = 0;
	if (id != NULL) {
		opts.timeout_ms = blx__left_ms(wait->until_ns);
		rv = blx__record_load(client, BLX_RECORD_MIGRATION, id, &opts, &look->migration,
			&look->migration_revision, &why);
		if (rv != 0 && rv != BLX_ENOENT) {
			blx__error_copy(error, &why);
			return rv;
		}
		name = rv == 0 ? look->migration.service : name;
	}
	if (name == NULL) {
		return 0;
	}
	/* A follower answers a write before it has applied it. Its record may still tell how an
	 * earlier attempt ended. */
	if (id == NULL && !look->is_repeated) {
		opts.consistency = BLX_READ_OWN_WRITES;
	}
	look->is_repeated = true;
	opts.timeout_ms = blx__left_ms(wait->until_ns);
	rv = blx__record_load(client, BLX_RECORD_SERVICE, name, &opts, &look->service,
		&look->service_revision, &why);
	if (rv == 0 && id == NULL && may_be_old(wait, &look->service)) {
		blx__record_clear(BLX_RECORD_SERVICE, &look->service);
		rv = blx__record_load_consistent(client, BLX_RECORD_SERVICE, name,
			blx__left_ms(wait->until_ns), &look->service, &look->service_revision,
			&why);
	}
	if (rv == 0 || (rv == BLX_ENOENT && id != NULL)) {
		return 0;
	}
	blx__error_copy(error, &why);
	return rv;
}

/* Only the wait for a start depends on the node. The others spare that request. */
static void read_verdict(blx_client *client, struct look *look)
{
	struct blx__verdict_reader reader = {.client = client, .until_ns = look->wait->until_ns};

	look->cause[0] = '\0';
	if (look->service_revision != 0) {
		look->verdict =
			look->wait->end == BLX__SERVICE_RUNS
				? blx__verdict_read(&reader, &look->service, look->cause)
				: blx__service_verdict(&look->service, NULL, 0, look->cause);
	}
	blx__verdict_reader_finish(&reader);
}

static void tell(const struct blx__service_wait *wait, const struct look *look)
{
	const char *name = look->migration_revision != 0 ? look->migration.service : wait->name;
	blx_record *service = NULL;
	blx_record *migration = NULL;
	int rv;

	if (wait->opts->on_progress == NULL || look->service_revision == 0) {
		return;
	}
	rv = blx__record_wrap(
		BLX_RECORD_SERVICE, &look->service, look->service_revision, &service, NULL);
	if (rv == 0 && look->migration_revision != 0) {
		rv = blx__record_wrap(BLX_RECORD_MIGRATION, &look->migration,
			look->migration_revision, &migration, NULL);
	}
	if (rv == 0) { /* without memory, the program misses this state */
		wait->opts->on_progress(name, service, migration, wait->opts->data);
	}
	blx_record_free(service);
	blx_record_free(migration);
}

/* Prepares the timeout, with the cause if the service is not ready. */
static void set_late(
	const struct blx__service_wait *wait, const struct look *look, blx_error *error)
{
	const char *detail = look->cause;

	(void)blx__error_set(error, BLX_ETIMEOUT,
		"%s: not finished in time%s%s; the attempt continues",
		wait->id != NULL ? wait->id : wait->name, detail[0] != '\0' ? ": " : "", detail);
}

static int check(struct blx__await *await, blx_error *error)
{
	struct look *look = await->data;
	const struct blx__service_wait *wait = look->wait;
	int rv = read_all(await->client, wait, look, error);

	if (rv == 0 && look->service_revision + look->migration_revision != look->told) {
		look->told = look->service_revision + look->migration_revision;
		tell(wait, look);
	}
	if (rv == 0) {
		read_verdict(await->client, look);
		rv = wait->end == BLX__SERVICE_MOVED ? judge_moved(await->client, wait, look, error)
						     : judge_request(look, error);
	}
	if (rv == BLX__AWAIT_PENDING) {
		set_late(wait, look, error);
	}
	if (wait->id != NULL) {
		blx__await_record(await, BLX_RECORD_MIGRATION, wait->id, look->migration_revision);
	} else {
		blx__await_record(await, BLX_RECORD_SERVICE, wait->name, look->service_revision);
	}
	clear(look);
	return rv;
}

int blx__service_wait(blx_client *client, const struct blx__service_wait *wait, blx_error *error)
{
	BLX__CLEANUP_FREE struct look *look = blx__calloc(1, sizeof *look);
	struct blx__await await = {.client = client,
		.until_ns = wait->until_ns,
		.poll_ms = BLX__AWAIT_POLL_MS,
		.check = check,
		.data = look};

	if (look == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "wait: out of memory");
	}
	look->wait = wait;
	return blx__await(&await, error);
}

int blx__service_wait_after(
	blx_client *client, const struct blx__service_wait *wait, blx_error *error)
{
	int rv = blx__service_wait(client, wait, error);

	if (blx__is_no_agreement(rv)) {
		blx__error_outcome(error, BLX_OUTCOME_UNKNOWN);
	}
	return rv;
}
