/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stores snapshots: the member's own, which keep some entries behind them, and the leader's,
 * which replace the whole log (trailing 0).
 *
 * An own snapshot that is given up (RAFT_CANCELED, RAFT_BUSY, RAFT_NOMEM) is taken again later.
 * Any other failure is a disk failure and ends the member. For a leader's snapshot every
 * failure ends the member, because raft has already emptied its log in memory. The member then
 * restarts from the state on disk.
 */
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stddef.h>

struct blx__guard_put {
	struct raft_io_snapshot_put req;
	struct blx__guard *guard;             /* borrowed; NULL: the guard was closed meanwhile */
	struct raft_io_snapshot_put *outer;   /* borrowed from raft until called back */
	const struct raft_snapshot *snapshot; /* borrowed from raft until called back */
	unsigned trailing;
	bool ended;  /* the inner raft_io has finished it, or never accepted it */
	int refused; /* the status of a refusal that raft has not been given yet */
};

bool blx__guard_put_installs(const struct blx__guard_put *put)
{
	return put->trailing == 0;
}

bool blx__guard_put_ended(const struct blx__guard_put *put)
{
	return put->ended;
}

static bool is_fatal(const struct blx__guard_put *put, int status)
{
	if (status == 0 || !blx__guard_cures(put->guard, BLX__CURE_FAIL_STOP)) {
		return false;
	}
	return blx__guard_put_installs(put) ||
	       !(status == RAFT_CANCELED || status == RAFT_BUSY || status == RAFT_NOMEM);
}

/* The leader's snapshot is on disk and raft takes it over. False: raft was not called. */
static bool install_complete(struct blx__guard *guard, struct blx__guard_put *put)
{
	raft_index index = put->snapshot->index;
	raft_term term = put->snapshot->term;
	int rv = blx__guard_conf_install(
		guard, put->snapshot->configuration_index, &put->snapshot->configuration);

	if (blx__guard_cures(guard, BLX__CURE_ORDER)) {
		INVARIANT(guard->installing); /* no other snapshot ended in between */
	}

	if (rv != 0) {
		blx__guard_fail(guard, rv, "install a snapshot");
		return false;
	}
	guard->installing = false;
	guard->next_index = index + 1;
	guard->last_term = term;
	put->outer->cb(put->outer, 0);
	if (guard->raft->last_applied < index) {
		blx__guard_fail(guard, RAFT_CORRUPT, "restore a snapshot");
	}
	return true;
}

static void put_complete(struct blx__guard *guard, struct blx__guard_put *put, int status)
{
	if (put->ended) {
		PRE(put->refused != 0); /* the inner raft_io calls back once */
	}

	put->ended = true;
	put->refused = 0;
	if (is_fatal(put, status)) {
		blx__guard_fail(guard, status, "store a snapshot");
	}
	if (guard->failed || guard->closed) {
		return; /* raft gets the request back when it is closed */
	}
	guard->put = NULL;
	if (status != 0 || !blx__guard_put_installs(put)) {
		guard->installing = false;
		put->outer->cb(put->outer, status);
	} else if (!install_complete(guard, put)) {
		guard->put = put;
		return;
	}
	blx__free(put);
	blx__guard_disk_pump(guard);
}

static void on_put(struct raft_io_snapshot_put *req, int status)
{
	struct blx__guard_put *put = blx__container_of(req, struct blx__guard_put, req);
	struct blx__guard *guard = put->guard;

	if (guard == NULL) {
		blx__free(put);
		return;
	}
	blx__guard_enter(guard);
	put_complete(guard, put, status);
	blx__guard_leave(guard);
}

void blx__guard_put_begin(struct blx__guard *guard, struct blx__guard_put *put)
{
	PRE(!guard->failed);
	INVARIANT(guard->put == NULL);

	guard->put = put;
	put->refused = guard->inner->snapshot_put(
		guard->inner, put->trailing, &put->req, put->snapshot, on_put);
	put->ended = put->refused != 0;
}

void blx__guard_put_pump(struct blx__guard *guard)
{
	struct blx__guard_put *put = guard->put;

	if (put != NULL && put->refused != 0) {
		put_complete(guard, put, put->refused);
	}
}

void blx__guard_put_release(struct blx__guard *guard, struct blx__guard_put *put)
{
	/* libraft 0.15 leaks an array for a leader's snapshot. The callback frees the snapshot
	 * itself. */
	void *rest = blx__guard_put_installs(put) ? blx__inner_install_rest(put->snapshot) : NULL;

	PRE(guard->closed); /* until then raft may still use the request */

	put->outer->cb(put->outer, RAFT_CANCELED);
	raft_free(rest);
	if (put == guard->put && !put->ended) {
		put->guard = NULL; /* a late callback frees the put */
	} else {
		blx__free(put);
	}
}

/* guard_install.c may have shown raft a false term. Restores the true one before raft reads it
 * again. */
static void true_term_set(struct blx__guard *guard, const struct raft_snapshot *snapshot)
{
	if (guard->true_term != 0) {
		PRE(snapshot->term > guard->true_term);
		((struct raft_snapshot *)snapshot)->term = guard->true_term;
		blx__inner_snapshot_term_set(guard->raft, guard->true_term);
	}
}

/* Never returns an error to raft, which would lose the message that caused the call. */
int blx__guard_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
	const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
	struct blx__guard *guard = blx__guard_of(io);
	struct blx__guard_put *put = blx__calloc(1, sizeof *put);
	struct blx__guard_op *op = blx__calloc(1, sizeof *op);

	req->cb = cb;
	if (put == NULL || op == NULL) {
		blx__free(put);
		blx__free(op);
		blx__guard_fail(guard, RAFT_NOMEM, "store a snapshot");
		return 0;
	}
	*put = (struct blx__guard_put){.guard = guard,
		.outer = req,
		.snapshot = snapshot,
		.trailing = trailing,
		.ended = true};
	op->kind = BLX__GUARD_PUT;
	op->put = put;
	if (blx__guard_put_installs(put)) {
		true_term_set(guard, snapshot);
		guard->installing = true;
		blx__guard_ack_note(guard, guard->raft->current_term, snapshot->index);
	}
	blx__list_push_back(guard->failed || guard->closed ? &guard->kept : &guard->ops, &op->link);
	blx__guard_disk_pump(guard);
	return 0;
}

/* ---- reading ----------------------------------------------------------- */

struct get {
	struct raft_io_snapshot_get req;
	struct blx__guard *guard;           /* borrowed */
	struct raft_io_snapshot_get *outer; /* borrowed from raft until called back */
};

static void on_got(struct raft_io_snapshot_get *req, struct raft_snapshot *snapshot, int status)
{
	struct get *get = blx__container_of(req, struct get, req);
	struct raft_io_snapshot_get *outer = get->outer;
	struct blx__guard *guard = get->guard;

	blx__free(get);
	if (status != 0) {
		blx__inner_get_fail(outer, status);
		return;
	}
	guard->got_index = snapshot->index;
	guard->got_term = snapshot->term;
	outer->cb(outer, snapshot, 0); /* sends it */
}

int blx__guard_snapshot_get(
	struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	struct blx__guard *guard = blx__guard_of(io);
	struct get *get = blx__calloc(1, sizeof *get);
	int rv = RAFT_NOMEM;

	req->cb = cb;
	if (get != NULL) {
		get->guard = guard;
		get->outer = req;
		rv = guard->inner->snapshot_get(guard->inner, &get->req, on_got);
	}
	if (rv != 0) {
		blx__free(get);
		return blx__inner_get_refuse(req, rv);
	}
	return 0;
}
