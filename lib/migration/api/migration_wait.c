/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/api/migration_wait.h"

#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "store/record/service/verdict.h"
#include "store/record/table/public.h"

/* The records that a check reads. A revision of 0: there is none. */
struct waiter {
	const struct blx__migration_wait *wait; /* borrowed */
	blx_client *client;                     /* borrowed */
	struct blx__migration migration;
	struct blx__service service;
	uint64_t migration_revision;
	uint64_t service_revision;
	uint64_t told; /* the sum of both revisions at the last report of progress */
};

static int waiter_load(const struct waiter *waiter, int kind, const char *name, void *record,
	uint64_t *ret_revision, blx_error *error)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = blx__left_ms(waiter->wait->until_ns)};
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__record_load(waiter->client, kind, name, &opts, record, ret_revision, &why);

	if (rv == BLX_ENOENT) {
		*ret_revision = 0;
		return 0;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
	}
	return rv;
}

static const char *waiter_service_name(const struct waiter *waiter)
{
	return waiter->migration_revision != 0 ? waiter->migration.service : waiter->wait->name;
}

static int waiter_read(struct waiter *waiter, blx_error *error)
{
	int rv = waiter_load(waiter, BLX_RECORD_MIGRATION, waiter->wait->id, &waiter->migration,
		&waiter->migration_revision, error);

	waiter->service_revision = 0;
	return rv != 0 || waiter_service_name(waiter) == NULL
		       ? rv
		       : waiter_load(waiter, BLX_RECORD_SERVICE, waiter_service_name(waiter),
				 &waiter->service, &waiter->service_revision, error);
}

static void waiter_tell_progress(const struct waiter *waiter)
{
	const blx_service_opts *opts = waiter->wait->opts;
	blx_record *service = NULL;
	blx_record *migration = NULL;
	int rv;

	if (opts->on_progress == NULL || waiter->service_revision == 0) {
		return;
	}
	rv = blx__record_wrap(
		BLX_RECORD_SERVICE, &waiter->service, waiter->service_revision, &service, NULL);
	if (rv == 0 && waiter->migration_revision != 0) {
		rv = blx__record_wrap(BLX_RECORD_MIGRATION, &waiter->migration,
			waiter->migration_revision, &migration, NULL);
	}
	if (rv == 0) { /* without memory, the program misses this state */
		opts->on_progress(waiter_service_name(waiter), service, migration, opts->data);
	}
	blx_record_free(service);
	blx_record_free(migration);
}

/* Below cluster version 6 the leader stores no result. */
static bool is_done_v5(const struct blx__migration *ended)
{
	return ended->result == BLX__RESULT_NONE && ended->error_reason == BLX_REASON_NONE;
}

static int tell_outcome(const struct blx__migration *ended, blx_error *error)
{
	if (ended->result == BLX__RESULT_DONE || is_done_v5(ended)) {
		return 0;
	}
	return blx__error_set(error,
		ended->error_reason == BLX_REASON_STATE_CHANGED ? BLX_ECONFLICT : BLX_EMIGRATION,
		"%s", ended->error);
}

/* Of a migration that is not in progress in this replica. */
static int waiter_judge(struct waiter *waiter, blx_error *error)
{
	const struct blx__migration_wait *wait = waiter->wait;
	struct blx__migration *record = &waiter->migration;
	uint64_t revision;
	int rv = waiter_load(waiter, BLX_RECORD_MIGRATED, wait->id, record, &revision, error);

	if (rv == 0 && revision == 0) {
		/* This replica has neither record, or the migration ended long ago. Use
		 * linearizable reads, in the order in which the records exist. */
		rv = blx__record_load_consistent(waiter->client, BLX_RECORD_MIGRATION, wait->id,
			blx__left_ms(wait->until_ns), record, &waiter->migration_revision, error);
		if (rv != BLX_ENOENT) {
			return rv == 0 ? BLX__AWAIT_PENDING : rv;
		}
		rv = blx__record_load_consistent(waiter->client, BLX_RECORD_MIGRATED, wait->id,
			blx__left_ms(wait->until_ns), record, NULL, error);
	}
	return rv != 0 ? rv : tell_outcome(record, error);
}

/* Prepares the timeout, with the cause if the service is not ready. */
static void waiter_set_late(const struct waiter *waiter, blx_error *error)
{
	char cause[BLX_CAUSE_SIZE] = "";

	if (waiter->service_revision != 0) {
		(void)blx__service_verdict(&waiter->service, NULL, 0, cause);
	}
	(void)blx__error_set(error, BLX_ETIMEOUT,
		"%s: not finished in time%s%s; the attempt continues", waiter->wait->id,
		cause[0] != '\0' ? ": " : "", cause);
}

static int check(struct blx__await *await, blx_error *error)
{
	struct waiter *waiter = await->data;
	int rv = waiter_read(waiter, error);

	if (rv == 0 && waiter->service_revision + waiter->migration_revision != waiter->told) {
		waiter->told = waiter->service_revision + waiter->migration_revision;
		waiter_tell_progress(waiter);
	}
	if (rv == 0) {
		rv = waiter->migration_revision != 0 ? BLX__AWAIT_PENDING
						     : waiter_judge(waiter, error);
	}
	if (rv == BLX__AWAIT_PENDING) {
		waiter_set_late(waiter, error);
	}
	blx__await_record(
		await, BLX_RECORD_MIGRATION, waiter->wait->id, waiter->migration_revision);
	blx__record_clear(BLX_RECORD_SERVICE, &waiter->service);
	blx__record_clear(BLX_RECORD_MIGRATION, &waiter->migration);
	return rv;
}

int blx__migration_wait(
	blx_client *client, const struct blx__migration_wait *wait, blx_error *error)
{
	BLX__CLEANUP_FREE struct waiter *waiter = blx__calloc(1, sizeof *waiter);
	struct blx__await await = {.client = client,
		.until_ns = wait->until_ns,
		.poll_ms = BLX__AWAIT_POLL_MS,
		.check = check,
		.data = waiter};

	if (waiter == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "wait: out of memory");
	}
	waiter->wait = wait;
	waiter->client = client;
	return blx__await(&await, error);
}
