/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "store/record/public.h"
#include "migration/api/service.h"
#include "core/base/backoff.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/os/cancel.h"
#include "client/handle/client.h"
#include "store/record/rule.h"

#include <string.h>

/* The records that a poll reads. Their revisions show whether something has changed. */
struct look {
	struct blx__service service;
	struct blx__migration migration;
	uint64_t service_revision;
	uint64_t migration_revision;
	bool is_repeated; /* an earlier poll has read the service */
};

/* ---- waiting for a service ------------------------------------------------------- */

/* Returns 1 while the service has not reached the state. */
static int judge_runs(
	const struct blx__service_wait *wait, const struct blx__service *service, blx_error *error)
{
	bool restarted = service->restarted >= wait->restart;

	if (wait->from != NULL && strcmp(service->owner, wait->from) == 0) {
		return 1; /* this replica does not have the change yet */
	}
	if (service->state == BLX_SERVICE_RUNNING && service->seen == BLX_SERVICE_RUNNING &&
		restarted) {
		return 0;
	}
	if (service->owner[0] != '\0' && service->seen == BLX_SERVICE_FAILED && restarted) {
		return blx__error_set(error, BLX_EFAILED, "%s on %s: %s", wait->name,
			service->owner, service->detail);
	}
	if (service->owner[0] == '\0' && service->reason == BLX_REASON_NO_PLACE) {
		return blx__error_set(error, BLX_ENOPLACE, "%s: %s", wait->name, service->detail);
	}
	return 1;
}

static int judge_rests(const struct blx__service *service)
{
	/* The host must have reported the stop, and the leader must have finished its own
	 * updates. */
	return blx__service_has_ended(service) && service->node[0] == '\0' &&
			       service->state == BLX_SERVICE_STOPPED
		       ? 0
		       : 1;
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
		return 1;
	}
	ended = blx__calloc(1, sizeof *ended);
	if (ended == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "migration %s: out of memory", wait->id);
	}
	opts.timeout_ms = blx__left_ms(wait->until_ns);
	rv = blx__record_load(client, BLX_RECORD_MIGRATED, wait->id, &opts, ended, NULL, NULL);
	if (rv == BLX_ENOENT) {
		/* This replica has neither record, or the migration ended long ago. Use
		 * linearizable reads. */
		rv = blx__record_load_consistent(client, BLX_RECORD_MIGRATED, wait->id,
			blx__left_ms(wait->until_ns), ended, NULL, error);
		if (rv == BLX_ENOENT) {
			rv = blx__record_load_consistent(client, BLX_RECORD_MIGRATION, wait->id,
				blx__left_ms(wait->until_ns), &look->migration,
				&look->migration_revision, error);
			blx__record_clear(BLX_RECORD_MIGRATION, &look->migration);
			return rv == 0 ? 1 : rv;
		}
	}
	if (rv == 0) {
		rv = judge_ended(ended, error);
		blx__record_clear(BLX_RECORD_MIGRATED, ended);
	}
	return rv;
}

/* ---- polling --------------------------------------------------------------------- */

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
	if (rv == 0 || (rv == BLX_ENOENT && id != NULL)) {
		return 0;
	}
	blx__error_copy(error, &why);
	return rv;
}

static int judge(blx_client *client, const struct blx__service_wait *wait, struct look *look,
	blx_error *error)
{
	switch (wait->end) {
	case BLX__SERVICE_RUNS:
		return judge_runs(wait, &look->service, error);
	case BLX__SERVICE_RESTS:
		return judge_rests(&look->service);
	default:
		return judge_moved(client, wait, look, error);
	}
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

/* Reports the timeout, with the node's message if there is one. */
static int set_late(const struct blx__service_wait *wait, const struct look *look, blx_error *error)
{
	const char *detail = look->service_revision != 0 ? look->service.detail : "";

	return blx__error_set(error, BLX_ETIMEOUT,
		"%s: not finished in time%s%s; the attempt continues",
		wait->id != NULL ? wait->id : wait->name, detail[0] != '\0' ? ": " : "", detail);
}

int blx__service_wait(blx_client *client, const struct blx__service_wait *wait, blx_error *error)
{
	BLX__CLEANUP_FREE struct look *look = blx__calloc(1, sizeof *look);
	uint32_t ms = BLX__POLL_MIN_MS;
	uint64_t seen = 0;
	int rv = 1;

	if (look == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "wait: out of memory");
	}
	while (rv == 1) {
		rv = read_all(client, wait, look, error);
		if (rv == 0) {
			if (look->service_revision + look->migration_revision != seen) {
				seen = look->service_revision + look->migration_revision;
				ms = BLX__POLL_MIN_MS;
				tell(wait, look);
			}
			rv = judge(client, wait, look, error);
		}
		if (rv == 1 && blx__client_now_ns() >= wait->until_ns) {
			rv = set_late(wait, look, error);
		}
		clear(look);
		if (rv == 1 && blx__pause(blx__backoff_next(&ms, BLX__POLL_MAX_MS), error) != 0) {
			rv = BLX_ECANCELED;
		}
	}
	return rv;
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
