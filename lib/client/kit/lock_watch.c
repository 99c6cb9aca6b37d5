/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/lock_watch.h"

#include "client/api/watch.h"
#include "client/handle/client.h"
#include "client/kit/lease.h"

#include <blixard/txn.h>

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct blx__lock_watch *watch = data;

	if (code != 0) {
		atomic_store(&watch->end, code);
		if (code == BLX_ECOMPACTED || code == BLX_ECLUSTER) {
			blx__lease_renew_now(watch->lease);
		}
	} else if (event->kind == BLX_EVENT_PUT || event->kind == BLX_EVENT_DELETE) {
		blx__lease_abandon(watch->lease);
	}
}

/* The holder had the lock at the revision. Does not block. */
static void watch_after(struct blx__lock_watch *watch, uint64_t revision)
{
	blx_watch_opts opts = {.size = sizeof opts,
		.from_revision = revision + 1,
		.flags = BLX_WATCH_NO_VALUES,
		.on_event = on_event,
		.data = watch};
	int rv;

	blx_watch_free(watch->watch);
	watch->watch = NULL;
	atomic_store(&watch->end, 0);
	rv = blx_watch_open(watch->client, watch->path, &opts, &watch->watch, NULL);
	if (rv != 0) {
		atomic_store(&watch->end, rv);
	}
}

/* A member whose replica is stalled answers no linearizable read, but it forwards a transaction. */
static void check_at_leader(const struct blx__lock_watch *watch, uint32_t timeout_ms)
{
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = timeout_ms};
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	rv = rv != 0 ? rv : blx_txn_if_revision(txn, watch->path, watch->fence);
	rv = rv != 0 ? rv : blx_txn_commit(watch->client, txn, &opts, NULL, NULL);
	if (rv == BLX_ECONFLICT) {
		blx__lease_abandon(watch->lease);
	}
	blx_txn_free(txn);
}

/* A change of access rules ends a watch once. If the next one is refused too, only the reads go on,
 * because the member logs each refusal. */
static void on_renewed(void *data, uint32_t timeout_ms)
{
	struct blx__lock_watch *watch = data;
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = timeout_ms};
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_value *value = NULL;
	int end = atomic_load(&watch->end);
	int rv;

	if (end == 0) {
		watch->was_refused = false;
		if (blx__watch_take_stall(watch->watch)) {
			check_at_leader(watch, timeout_ms);
		}
		return;
	}
	rv = blx_get_consistent(watch->client, watch->path, &opts, &value, &info, NULL);
	if (rv == BLX_ENOENT || rv == BLX_ENOVALUE || rv == BLX_EPERM ||
		(rv == 0 && blx_value_revision(value) != watch->fence)) {
		blx__lease_abandon(watch->lease);
	} else if (rv == 0 && !(end == BLX_EPERM && watch->was_refused)) {
		watch->was_refused = end == BLX_EPERM;
		watch_after(watch, info.revision);
	} else if (blx_err_is_temporary(rv)) {
		check_at_leader(watch, timeout_ms);
	}
	blx_value_free(value);
}

void blx__lock_watch_init(struct blx__lock_watch *watch, blx_client *client, blx_lease *lease,
	const char *path, uint64_t fence)
{
	*watch = (struct blx__lock_watch){
		.client = client, .lease = lease, .path = path, .fence = fence};
	watch_after(watch, fence);
	blx__lease_on_renewed(lease, on_renewed, watch);
}

void blx__lock_watch_finish(struct blx__lock_watch *watch)
{
	if (!blx__client_forked(watch->client)) { /* a child has neither thread */
		blx__lease_stop(watch->lease);
		blx_watch_free(watch->watch);
	}
}
