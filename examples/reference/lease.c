/* SPDX-License-Identifier: Apache-2.0 */
/* Examples of leases, locks, elections and triggers. */
#include "reference.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

/* Announces this program. The value ends with blx_lease_free(), or when the program dies. */
int announce(blx_client *client, blx_lease **ret_lease, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	int rv = blx_lease_hold(client, NULL, ret_lease, error);

	if (rv == 0) {
		opts.lease_id = blx_lease_id(*ret_lease);
		rv = blx_put(client, "/alive/web1", "10.0.0.5", 8, &opts, NULL, error);
	}
	return rv;
}

/* Writes under a lock. The guard refuses the write if the lock was lost meanwhile. */
int write_locked(blx_client *client, blx_error *error)
{
	blx_lock *lock = NULL;
	blx_txn *txn = NULL;
	int rv = blx_lock_acquire(client, "report", NULL, &lock, error);

	if (rv == 0 && (rv = blx_txn_create(&txn)) == 0) {
		blx_txn_if_held(txn, lock);
		blx_txn_put(txn, "/report", "done", 4);
		rv = blx_txn_commit(client, txn, NULL, NULL, error);
	}
	blx_txn_free(txn);
	blx_lock_free(lock);
	return rv;
}

/* Wins an election, shows what everybody now reads, and resigns. */
int campaign(blx_client *client, blx_error *error)
{
	blx_lease_opts opts = BLX_LEASE_OPTS_INIT;
	blx_value *value = NULL;
	blx_lock *lock = NULL;
	int rv;

	opts.timeout_ms = BLX_FOREVER;
	rv = blx_elect(client, "primary", "db1", 3, &opts, &lock, error);
	if (rv == 0 && (rv = blx_elected(client, "primary", NULL, &value, error)) == 0) {
		printf("%.*s leads\n", (int)blx_value_len(value),
			(const char *)blx_value_data(value));
	}
	blx_value_free(value);
	blx_lock_free(lock);
	return rv;
}

/* Waits for its turn, and leads until the lock is lost or a signal handler writes to stop_fd. */
int lead_in_turn(blx_client *client, int stop_fd, int work_ms, blx_error *error)
{
	blx_lease_opts opts = BLX_LEASE_OPTS_INIT;
	blx_lock *lock = NULL;
	int rv;

	opts.timeout_ms = BLX_FOREVER;
	opts.flags = BLX_LOCK_FAIR;
	opts.stop_fd = stop_fd;
	rv = blx_lock_acquire(client, "leader", &opts, &lock, error);
	if (rv == 0) {
		struct pollfd fds[] = {{blx_lock_fd(lock), POLLIN, 0}, {stop_fd, POLLIN, 0}};

		puts(poll(fds, 2, work_ms) == 0 ? "done" : "lost or stopped");
	}
	blx_lock_free(lock);
	return rv;
}

static int on_parcel(const blx_event *event, void *data)
{
	if (event->kind == BLX_EVENT_PUT && fprintf(data, "ship %s\n", event->path) < 0) {
		return BLX_TRIGGER_FAIL;
	}
	return BLX_TRIGGER_ACK;
}

/* Ships each parcel that has come since the last call, by this program or by another one. */
int ship_parcels(blx_client *client, blx_error *error)
{
	blx_trigger_opts opts = BLX_TRIGGER_OPTS_INIT;

	opts.idle_ms = 500; /* a daemon leaves this out, and runs for ever */
	return blx_trigger_run(client, "ship", "/parcels/*", &opts, on_parcel, stdout, error);
}
