/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order of the disk's work.
 *
 * One append at a time (a5cef60, 0cac59c, 857e17e). libraft issues an append for each
 * raft_apply() and each message without waiting for the one before. If one fails while later
 * ones continue, the log on disk has a hole or shifted entries, and both are acknowledged.
 * Invariant: no write follows a failed one. Appends that arrive while a write is in flight
 * therefore wait, and are merged into one write. This also makes many small entries cheap.
 *
 * Stop at the first failure (0cac59c, 857e17e, 8be539d, 0f46098a, d9ad91a9). After a failed
 * write, libraft's leader truncates its log in memory and continues to lead; its follower keeps
 * the entries in memory and acknowledges them with later ones. Invariant: raft learns neither
 * of a failed write nor of anything after it.
 *
 * Close with writes in flight (0cac59c, 8b9c95c). raft_close() cancels the writes, and libraft
 * truncates its log at the index of each, in order; the second truncation runs beyond the end.
 * Invariant: either no write is in flight (blx__guard_drained()), or raft gets status 0 after
 * it became unavailable, which only frees memory.
 *
 * Truncations and snapshots wait for the append in flight, and appends wait for an install, so
 * the inner raft_io need not order them (5319cd9, ad11428, 50d72f2: raft_uv's barrier takes one
 * of them and forgets the others).
 */
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stddef.h>
#include <string.h>

/* About what an entry takes in memory beside its data: in libraft, here and in the log. */
#define ENTRY_OVERHEAD 256

/* One append of the inner raft_io. It merges one or more of raft's appends. */
struct write {
	struct raft_io_append req;
	struct blx__list link;      /* in guard->writes */
	struct blx__guard *guard;   /* borrowed; NULL: the guard was closed meanwhile */
	struct blx__list ops;       /* the merged appends */
	struct raft_entry *entries; /* owned */
	raft_time began_ms;
};

static struct blx__guard_op *op_first(const struct blx__guard *guard)
{
	struct blx__list *link = guard->ops.next;

	return link == &guard->ops ? NULL : blx__container_of(link, struct blx__guard_op, link);
}

static struct blx__guard_op *op_pop(struct blx__list *ops)
{
	struct blx__list *link = blx__list_pop_front(ops);

	return link == NULL ? NULL : blx__container_of(link, struct blx__guard_op, link);
}

static void write_free(struct write *write)
{
	PRE(blx__list_empty(&write->ops)); /* raft waits for each of them */

	blx__free(write->entries);
	blx__free(write);
}

static size_t op_memory(const struct blx__guard_op *op)
{
	return op->bytes + (size_t)op->n * ENTRY_OVERHEAD;
}

static void op_complete(struct blx__guard *guard, struct blx__guard_op *op, int status)
{
	struct raft_io_append *append = op->append;

	INVARIANT(guard->appends > 0);
	guard->appends--;
	if (guard->opts.shared != NULL) {
		INVARIANT(guard->opts.shared->unstored_bytes >= op_memory(op));
		guard->opts.shared->unstored_bytes -= op_memory(op);
	}
	guard->stale_write = op->term != guard->raft->current_term;
	blx__free(op);
	append->cb(append, status);
	guard->stale_write = false;
}

static void on_written(struct raft_io_append *req, int status)
{
	struct write *write = blx__container_of(req, struct write, req);
	struct blx__guard *guard = write->guard;
	struct blx__guard_op *op;

	if (guard == NULL) {
		write_free(write);
		return;
	}
	INVARIANT(!blx__list_empty(&write->ops)); /* raft waits for at least one append */
	blx__guard_enter(guard);
	blx__list_remove(&write->link);
	if (status != 0 && blx__guard_cures(guard, BLX__CURE_FAIL_STOP)) {
		blx__guard_fail(guard, status, "write to the log");
	}
	blx__guard_disk_pump(guard); /* start the next write before raft handles this one */
	while (!guard->failed && !guard->closed && (op = op_pop(&write->ops)) != NULL) {
		op_complete(guard, op, status);
	}
	/* After a failure or a close, raft gets the others back when the guard has closed. */
	blx__list_splice(&guard->kept, &write->ops);
	write_free(write);
	blx__guard_leave(guard);
}

/* Allocates room for the entries of all appends at the head of the queue, and counts them. */
static int write_fill(struct blx__guard *guard, struct write *write, unsigned *ret_n)
{
	struct blx__list *link;
	unsigned n = 0;

	blx__list_foreach (link, &guard->ops) {
		struct blx__guard_op *op = blx__container_of(link, struct blx__guard_op, link);

		if (op->kind != BLX__GUARD_APPEND) {
			break;
		}
		n += op->n;
		if (!blx__guard_cures(guard, BLX__CURE_ONE_APPEND)) {
			break;
		}
	}
	INVARIANT(n > 0);
	write->entries = blx__calloc(n, sizeof *write->entries);
	if (write->entries == NULL) {
		return RAFT_NOMEM;
	}
	*ret_n = n;
	return 0;
}

static void write_take(struct blx__guard *guard, struct write *write, unsigned n)
{
	unsigned done = 0;

	while (done < n) {
		struct blx__guard_op *op = op_pop(&guard->ops);

		memcpy(write->entries + done, op->entries, op->n * sizeof *op->entries);
		done += op->n;
		guard->queued_bytes -= op->bytes;
		guard->queued_count -= op->n;
		blx__list_push_back(&write->ops, &op->link);
	}
	POST(done == n);
}

static void write_begin(struct blx__guard *guard)
{
	struct write *write = blx__calloc(1, sizeof *write);
	unsigned n;
	int rv = RAFT_NOMEM;

	PRE(!guard->failed); /* no write follows a failed one */
	if (blx__guard_cures(guard, BLX__CURE_ONE_APPEND)) {
		PRE(blx__list_empty(&guard->writes));
	}

	if (write == NULL || write_fill(guard, write, &n) != 0) {
		blx__free(write);
		blx__guard_fail(guard, rv, "write to the log");
		return;
	}
	write->guard = guard;
	write->began_ms = guard->inner->time(guard->inner);
	blx__list_init(&write->ops);
	write_take(guard, write, n);
	blx__list_push_back(&guard->writes, &write->link);
	guard->stats.writes++;
	rv = guard->inner->append(guard->inner, &write->req, write->entries, n, on_written);
	if (rv != 0) {
		blx__list_remove(&write->link);
		blx__list_splice(&guard->kept, &write->ops);
		write_free(write);
		blx__guard_fail(guard, rv, "write to the log");
	}
}

static void truncate_begin(struct blx__guard *guard)
{
	struct blx__guard_op *op = op_pop(&guard->ops);
	int rv;

	if (blx__guard_cures(guard, BLX__CURE_ORDER)) {
		PRE(blx__list_empty(&guard->writes)); /* the write may contain what is cut */
	}

	rv = guard->inner->truncate(guard->inner, op->index);
	blx__free(op);
	if (rv != 0) {
		blx__guard_fail(guard, rv, "truncate the log");
	}
}

static bool install_begun(const struct blx__guard *guard)
{
	return guard->put != NULL && blx__guard_put_installs(guard->put);
}

static bool may_begin(const struct blx__guard *guard, const struct blx__guard_op *op)
{
	bool busy = !blx__list_empty(&guard->writes);

	if (op->kind == BLX__GUARD_APPEND) {
		return !(busy && blx__guard_cures(guard, BLX__CURE_ONE_APPEND)) &&
		       !(install_begun(guard) && blx__guard_cures(guard, BLX__CURE_ORDER));
	}
	if (!blx__guard_cures(guard, BLX__CURE_ORDER)) {
		return true;
	}
	return !busy && !(op->kind == BLX__GUARD_PUT ? guard->put != NULL : install_begun(guard));
}

void blx__guard_disk_pump(struct blx__guard *guard)
{
	struct blx__guard_op *op;

	while (!guard->failed && !guard->closed && (op = op_first(guard)) != NULL &&
		may_begin(guard, op)) {
		switch (op->kind) {
		case BLX__GUARD_APPEND:
			write_begin(guard);
			break;
		case BLX__GUARD_TRUNCATE:
			truncate_begin(guard);
			break;
		case BLX__GUARD_PUT:
			blx__list_remove(&op->link);
			blx__guard_put_begin(guard, op->put);
			blx__free(op);
			break;
		}
	}
}

/* Never returns an error to raft, because raft_add() would close a configuration that is in use
 * by then. */
/* libraft does not fill its own entries completely, and would write and send old memory. The
 * leader appends an entry before it sends it. */
static void clear_unused_bytes(const struct raft_entry entries[], unsigned n)
{
	unsigned i;

	for (i = 0; i < n; i++) {
		if (entries[i].type == RAFT_BARRIER) {
			memset(entries[i].buf.base, 0, entries[i].buf.len);
		} else if (entries[i].type == RAFT_CHANGE) {
			blx__conf_clear_padding(&entries[i].buf);
		}
	}
}

int blx__guard_append(struct raft_io *io, struct raft_io_append *req,
	const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
	struct blx__guard *guard = blx__guard_of(io);
	struct blx__guard_op *op = blx__calloc(1, sizeof *op);

	PRE(n > 0);

	req->cb = cb;
	if (guard->raft->state == RAFT_LEADER) {
		clear_unused_bytes(entries, n);
	}
	if (op == NULL) {
		blx__guard_fail(guard, RAFT_NOMEM, "write to the log");
		return 0; /* leaks libraft's request; the member ends */
	}
	op->kind = BLX__GUARD_APPEND;
	op->append = req;
	op->entries = entries;
	op->n = n;
	op->term = guard->raft->current_term;
	guard->appends++;
	guard->stats.appends++;
	for (unsigned i = 0; i < n; i++) {
		op->bytes += entries[i].buf.len;
	}
	if (guard->opts.shared != NULL) {
		guard->opts.shared->unstored_bytes += op_memory(op);
	}
	if (!guard->failed) {
		blx__guard_check_append(guard, entries, n);
		blx__guard_conf_append(guard, entries, n);
	}
	if (guard->failed || guard->closed) {
		blx__list_push_back(&guard->kept, &op->link);
		return 0;
	}
	guard->queued_bytes += op->bytes;
	guard->queued_count += n;
	blx__list_push_back(&guard->ops, &op->link);
	blx__guard_disk_pump(guard);
	return 0;
}

int blx__guard_truncate(struct raft_io *io, raft_index index)
{
	struct blx__guard *guard = blx__guard_of(io);
	struct blx__guard_op *op;

	PRE(guard->started); /* only a leader's entries conflict with others */

	if (guard->failed || index == guard->next_index) {
		return 0; /* libraft 0.22 also asks when there is nothing to cut */
	}
	blx__guard_check_truncate(guard, index);
	op = blx__calloc(1, sizeof *op);
	if (op == NULL) {
		blx__guard_fail(guard, RAFT_NOMEM, "truncate the log");
		return 0;
	}
	op->kind = BLX__GUARD_TRUNCATE;
	op->index = index;
	blx__list_push_back(&guard->ops, &op->link);
	blx__guard_disk_pump(guard);
	return 0;
}

bool blx__guard_disk_idle(const struct blx__guard *guard)
{
	if (!blx__list_empty(&guard->writes)) {
		return false;
	}
	if (guard->failed) {
		return guard->put == NULL || blx__guard_put_ended(guard->put);
	}
	return guard->put == NULL && blx__list_empty(&guard->ops);
}

size_t blx__guard_queued(const struct blx__guard *guard, unsigned *ret_n)
{
	*ret_n = guard->queued_count;
	return guard->queued_bytes;
}

bool blx__guard_stalled(const struct blx__guard *guard)
{
	struct blx__list *link = guard->writes.next;
	struct write *oldest = blx__container_of(link, struct write, link);

	return guard->opts.stall_ms > 0 && link != &guard->writes &&
	       guard->inner->time(guard->inner) - oldest->began_ms > guard->opts.stall_ms;
}

static void op_release(struct blx__guard *guard, struct blx__guard_op *op)
{
	if (op->kind == BLX__GUARD_APPEND) {
		op_complete(
			guard, op, blx__guard_cures(guard, BLX__CURE_DRAIN) ? 0 : RAFT_CANCELED);
		return;
	}
	if (op->kind == BLX__GUARD_PUT) {
		blx__guard_put_release(guard, op->put);
	}
	blx__free(op);
}

static void ops_release(struct blx__guard *guard, struct blx__list *ops)
{
	struct blx__guard_op *op;

	while ((op = op_pop(ops)) != NULL) {
		op_release(guard, op);
	}
}

void blx__guard_disk_release(struct blx__guard *guard)
{
	struct blx__list *link;

	PRE(guard->closed && guard->raft->state == RAFT_UNAVAILABLE);

	while ((link = blx__list_pop_front(&guard->writes)) != NULL) {
		struct write *write = blx__container_of(link, struct write, link);

		write->guard = NULL; /* a late callback frees the write */
		ops_release(guard, &write->ops);
	}
	ops_release(guard, &guard->kept);
	ops_release(guard, &guard->ops);
	guard->queued_bytes = 0;
	guard->queued_count = 0;
	POST(guard->appends == 0); /* raft has all its requests back */
	if (guard->put != NULL) {
		blx__guard_put_release(guard, guard->put);
		guard->put = NULL;
	}
}
