/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The log while the loop runs. Requests wait in a list. When no batch is under way, all
 * waiting requests that fit become the next one. The disk thread has three jobs, each under
 * way at most once: the batch, the step of the recycler, and the mark.
 *
 *	            request
 *	               |
 *	pending --> batch_start --> (disk) --> on_batch --> callbacks
 *	               ^                         |
 *	               +---- next batch ---------+
 *
 * After a failure the log is dead: it writes nothing any more, and every request ends with
 * that failure. A lack of space for the next segment is not a failure. Requests then go on
 * as long as the current segment has room, and wait after that (space.c).
 */
#include "cluster/wal/wal_impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"

#include <inttypes.h>
#include <string.h>

static void batch_start(struct blx__wal *wal);

static void job_submit(struct blx__wal *wal, struct blx__wal_job *job,
	void (*run)(struct blx__work *work), void (*done)(struct blx__work *work))
{
	INVARIANT(!job->busy);

	job->busy = true;
	job->since_ns = blx__mono_ns(wal->env);
	job->code = 0;
	blx_error_init(&job->error);
	job->work = (struct blx__work){.run = run, .done = done, .data = wal};
	blx__list_init(&job->work.link);
	blx__env_submit(wal->env, BLX__QUEUE_DISK, &job->work);
}

/* On the disk thread. */
static void job_ran(struct blx__wal *wal, struct blx__wal_job *job)
{
	uint64_t began_ns = job->since_ns > wal->ran_ns ? job->since_ns : wal->ran_ns;

	wal->ran_ns = blx__mono_ns(wal->env);
	job->took_ns = wal->ran_ns - began_ns;
}

static void job_done(struct blx__wal *wal, struct blx__wal_job *job)
{
	job->busy = false;
	wal->done_ns = blx__mono_ns(wal->env);
}

/* ---- failures ------------------------------------------------------------ */

static void tell_due(struct blx__wal *wal)
{
	if (!wal->fatal_due) {
		return;
	}
	wal->fatal_due = false;
	blx__log(BLX__LOG_ERROR, "wal", "%s", wal->fatal.message);
	if (wal->on_fatal != NULL) {
		wal->on_fatal(wal->data, &wal->fatal);
	}
}

/* Refuses all requests from now on. Only the first failure counts. on_fatal is called later
 * by tell_due(), outside of any call. */
static void stop(struct blx__wal *wal, int code, const blx_error *error)
{
	if (wal->code != 0) {
		return;
	}
	wal->code = code;
	blx__error_copy(&wal->fatal, error);
	wal->fatal_due = true;
}

static void refused_end(struct blx__wal *wal)
{
	struct blx__list due;
	struct blx__list *link;

	blx__list_init(&due);
	blx__list_splice(&due, &wal->refused);
	while ((link = blx__list_pop_front(&due)) != NULL) {
		struct blx__wal_req *req = blx__container_of(link, struct blx__wal_req, link);

		req->cb(req, wal->code != 0 ? wal->code : BLX_ECANCELED);
	}
}

static void refused_run(struct blx__post *post)
{
	struct blx__wal *wal = post->data;

	tell_due(wal);
	if (wal->batch_job.busy || !blx__list_empty(&wal->pending)) {
		return; /* earlier requests end first */
	}
	refused_end(wal);
	blx__wal_advance(wal);
}

static void refuse(struct blx__wal *wal, struct blx__wal_req *req)
{
	blx__list_init(&req->link);
	blx__list_push_back(&wal->refused, &req->link);
	blx__env_post(wal->env, &wal->refused_post);
}

static void ops_end(struct blx__list *ops, int status)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(ops)) != NULL) {
		struct blx__wal_op *op = blx__container_of(link, struct blx__wal_op, link);
		struct blx__wal_req *req = op->req;

		blx__free(op);
		if (req != NULL) {
			req->cb(req, status);
		}
	}
}

static void pending_fail(struct blx__wal *wal, int code)
{
	struct blx__list due;

	blx__list_init(&due);
	blx__list_splice(&due, &wal->pending);
	wal->pending_size = 0;
	ops_end(&due, code);
}

/* Stops all writing to the log. */
static void die(struct blx__wal *wal, int code, const blx_error *error)
{
	wal->dead = true;
	blx__timer_stop(wal->env, &wal->mark_timer);
	wal->mark_armed = false;
	stop(wal, code, error);
}

/* ---- the mark ------------------------------------------------------------ */

static void mark_run(struct blx__work *work)
{
	struct blx__wal *wal = work->data;

	wal->mark_job.code = blx__wal_mark_write(&wal->mark, wal->mark_lsn, &wal->mark_job.error);
	job_ran(wal, &wal->mark_job);
}

static void on_mark(struct blx__work *work)
{
	struct blx__wal *wal = work->data;

	job_done(wal, &wal->mark_job);
	if (wal->mark_job.code != 0) {
		die(wal, wal->mark_job.code, &wal->mark_job.error);
		tell_due(wal);
	} else {
		wal->stats.syncs++;
		wal->last_sync_ns = wal->mark_job.took_ns;
	}
	blx__wal_advance(wal);
}

static void mark_start(struct blx__wal *wal)
{
	if (wal->dead || wal->mark_job.busy || wal->mark_lsn == wal->confirmed_lsn) {
		return;
	}
	INVARIANT(wal->mark_lsn < wal->confirmed_lsn);
	wal->mark_lsn = wal->confirmed_lsn;
	job_submit(wal, &wal->mark_job, mark_run, on_mark);
}

void blx__wal_probe(struct blx__wal *wal)
{
	if (wal->code == 0 && !wal->closing && !wal->batch_job.busy && !wal->mark_job.busy) {
		wal->mark_lsn = wal->confirmed_lsn;
		job_submit(wal, &wal->mark_job, mark_run, on_mark);
	}
}

static void on_mark_timer(struct blx__timer *timer)
{
	struct blx__wal *wal = timer->data;

	wal->mark_armed = false;
	mark_start(wal);
}

/* If the timer cannot start, the mark still moves with each change of segment. */
static void mark_arm(struct blx__wal *wal)
{
	if (wal->mark_armed || wal->closing || wal->dead) {
		return;
	}
	wal->mark_timer.cb = on_mark_timer;
	wal->mark_timer.data = wal;
	wal->mark_armed = blx__timer_start_ms(wal->env, &wal->mark_timer, BLX__WAL_MARK_MS) == 0;
}

/* ---- the segment recycler ------------------------------------------------ */

static void keep_run(struct blx__work *work)
{
	struct blx__wal *wal = work->data;

	wal->keep_job.code = blx__wal_keeper_run(&wal->keeper, &wal->keep_job.error);
	job_ran(wal, &wal->keep_job);
}

static void on_kept(struct blx__work *work)
{
	struct blx__wal *wal = work->data;
	int code = wal->keep_job.code;

	job_done(wal, &wal->keep_job);
	wal->stats.segments_recycled = wal->keeper.recycled;
	wal->stats.syncs += wal->keeper.syncs;
	wal->keeper.syncs = 0;
	blx__wal_space_kept(wal, code, &wal->keep_job.error);
	if (code != 0 && code != BLX_ENOSPC) {
		die(wal, code, &wal->keep_job.error);
	}
	blx__wal_begin(wal);
	tell_due(wal);
	blx__wal_space_tell(wal);
	blx__wal_advance(wal);
}

/* Does not start while the first batch of a segment is under way. If that batch failed,
 * there would be two segments that are not begun. */
static void keep_start(struct blx__wal *wal)
{
	if (wal->batch_job.busy && wal->batch.next != NULL) {
		return;
	}
	if (wal->code != 0 || wal->keep_job.busy ||
		(wal->closing && blx__list_empty(&wal->pending))) {
		return;
	}
	if (blx__wal_keep_plan(wal)) {
		job_submit(wal, &wal->keep_job, keep_run, on_kept);
	}
}

/* ---- batches ------------------------------------------------------------- */

static bool next_is_ready(const struct blx__wal *wal)
{
	return (!wal->keep_job.busy || wal->keeper.step == BLX__WAL_STEP_REMOVE) &&
	       wal->keeper.ready;
}

bool blx__wal_place(struct blx__wal *wal, size_t size, bool *ret_change)
{
	size_t need = blx__wal_writer_need(&wal->writer, size, false);

	if (need <= blx__wal_writer_room(&wal->writer)) {
		*ret_change = false;
		return true;
	}
	need = blx__wal_writer_need(&wal->writer, size, true);
	if (next_is_ready(wal) && need <= wal->keeper.next.size) {
		*ret_change = true;
		return true;
	}
	wal->want = blx__wal_next_size(wal);
	wal->want = need > wal->want ? need : wal->want;
	return false;
}

int blx__wal_change(struct blx__wal *wal)
{
	int rv;

	PRE(wal->keeper.ready);
	PRE(wal->batch_next.file == NULL);
	INVARIANT(wal->keeper.next.seq == wal->current + 1);

	wal->batch_next = wal->keeper.next;
	wal->batch.next = &wal->batch_next;
	wal->keeper.next.file = NULL;
	wal->keeper.ready = false;
	wal->current = wal->batch_next.seq;
	rv = blx__wal_extents_push(&wal->extents, wal->batch_next.size);
	wal->want = blx__wal_next_size(wal);
	return rv;
}

/* Entries leave the last two blocks to a term and a vote. Otherwise a member whose disk has
 * filled up suddenly could not take part in an election. */
static size_t spare_of(const struct blx__wal *wal, const struct blx__wal_op *op)
{
	return op->type == BLX__WAL_ENTRY && !next_is_ready(wal) ? 2 * BLX__WAL_BLOCK : 0;
}

/* Takes the first pending op and all that fit after it. */
static void batch_fill(struct blx__wal *wal, bool change)
{
	size_t room = change ? wal->keeper.next.size : blx__wal_writer_room(&wal->writer);
	struct blx__list *link;

	while ((link = wal->pending.next) != &wal->pending) {
		struct blx__wal_op *op = blx__container_of(link, struct blx__wal_op, link);
		size_t size = wal->batch.size + op->size;

		if (!blx__list_empty(&wal->batch.ops) &&
			(size > BLX__WAL_BATCH_MAX ||
				blx__wal_writer_need(
					&wal->writer, size + spare_of(wal, op), change) > room)) {
			return;
		}
		blx__list_remove(link);
		INVARIANT(blx__wal_op_need(op) <= wal->pending_size);
		wal->pending_size -= blx__wal_op_need(op);
		blx__wal_batch_add(&wal->batch, op);
	}
	POST(wal->pending_size == 0);
}

void blx__wal_note_places(struct blx__wal *wal)
{
	struct blx__wal_batch *batch = &wal->batch;
	struct blx__list *link;
	size_t i;

	blx__list_foreach (link, &batch->ops) {
		const struct blx__wal_op *op = blx__container_of(link, struct blx__wal_op, link);
		struct blx__wal_places *places = &wal->places[op->group];

		for (i = 0; batch->code == 0 && i < op->count; i++) {
			const struct blx__wal_entry *entry = &op->entries[i];

			if (blx__wal_places_add(places, entry->index, &entry->place) != 0) {
				batch->code = blx__error_set(&batch->error, BLX_ENOMEM,
					"account for a batch of the log %s: out of memory",
					wal->dir);
			}
		}
	}
	/* The groups are as of the end of the batch, so this cannot be done in between. */
	blx__list_foreach (link, &batch->ops) {
		unsigned number = blx__container_of(link, struct blx__wal_op, link)->group;
		const struct blx__wal_group *group = &wal->writer.groups[number];

		blx__wal_places_limit(&wal->places[number], group->first, group->next);
	}
}

void blx__wal_account(struct blx__wal *wal)
{
	const struct blx__wal_batch *batch = &wal->batch;

	INVARIANT(wal->writer.lsn - 1 > wal->confirmed_lsn);
	INVARIANT(batch->needed >= wal->needed); /* earlier segments may be recycled already */
	INVARIANT(batch->needed <= wal->current);
	wal->confirmed_lsn = wal->writer.lsn - 1;
	wal->needed = batch->needed;
	wal->checkpoint = blx__wal_writer_need(&wal->writer, 0, true);
	blx__wal_space_count(wal);
	wal->stats.syncs++;
	blx__histogram_add(&wal->syncs, batch->ns);
	wal->stats.records += batch->records;
	wal->stats.bytes_written += batch->written;
	if (batch->ns > wal->stats.write_ns_max) {
		wal->stats.write_ns_max = batch->ns;
	}
}

static void batch_run(struct blx__work *work)
{
	struct blx__wal *wal = work->data;

	blx__wal_writer_write(&wal->writer, &wal->batch);
	job_ran(wal, &wal->batch_job);
}

/* Starts the next batch before it calls the callbacks of this one, so that the disk does not
 * wait for them. */
static void on_batch(struct blx__work *work)
{
	struct blx__wal *wal = work->data;
	struct blx__list ops;
	bool changed;
	int code;

	blx__wal_note_places(wal);
	code = wal->batch.code;
	blx__list_init(&ops);
	blx__list_splice(&ops, &wal->batch.ops);
	job_done(wal, &wal->batch_job);
	if (code != 0) {
		die(wal, code, &wal->batch.error);
		tell_due(wal);
		ops_end(&ops, wal->code);
		blx__wal_advance(wal);
		return;
	}
	blx__wal_account(wal);
	wal->last_sync_ns = wal->batch_job.took_ns;
	changed = wal->batch.next != NULL;
	batch_start(wal);
	if (changed) {
		mark_start(wal);
	}
	mark_arm(wal);
	keep_start(wal);
	blx__wal_space_tell(wal);
	ops_end(&ops, 0);
	blx__wal_advance(wal);
}

static void batch_start(struct blx__wal *wal)
{
	struct blx__wal_op *first;
	size_t need;
	bool change;

	if (wal->dead || wal->batch_job.busy || blx__list_empty(&wal->pending)) {
		return;
	}
	first = blx__container_of(wal->pending.next, struct blx__wal_op, link);
	if (!blx__wal_place(wal, first->size + spare_of(wal, first), &change)) {
		return;
	}
	wal->is_starved = false;
	blx__wal_batch_init(&wal->batch);
	batch_fill(wal, change);
	need = blx__wal_writer_need(&wal->writer, wal->batch.size, change);
	if (change && blx__wal_change(wal) != 0) {
		(void)blx__error_set(&wal->batch.error, BLX_ENOMEM,
			"write to the log %s: out of memory; restart the member", wal->dir);
		die(wal, BLX_ENOMEM, &wal->batch.error);
		blx__list_splice(&wal->pending, &wal->batch.ops);
		return;
	}
	blx__wal_space_take(wal, need, change);
	job_submit(wal, &wal->batch_job, batch_run, on_batch);
}

/* ---- life ---------------------------------------------------------------- */

void blx__wal_note_commit(struct blx__wal *wal, unsigned group, uint64_t index, uint64_t term)
{
	PRE(group < BLX__GROUPS_MAX);
	PRE(!wal->closing);

	wal->commits[group] = (struct blx__wal_commit){.index = index, .term = term};
}

static bool has_commits(const struct blx__wal *wal)
{
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		if (wal->commits[i].index != 0) {
			return true;
		}
	}
	return false;
}

static void close_run(struct blx__work *work)
{
	struct blx__wal *wal = work->data;

	if (!wal->dead && (wal->mark.lsn != wal->confirmed_lsn || has_commits(wal))) {
		memcpy(wal->mark.commits, wal->commits, sizeof wal->commits);
		/* If this fails, the mark lags; that is allowed. */
		(void)blx__wal_mark_write(&wal->mark, wal->confirmed_lsn, NULL);
	}
	blx__wal_segment_close(&wal->writer.current);
	blx__wal_keeper_finish(&wal->keeper);
	blx__wal_mark_finish(&wal->mark);
}

static void on_closed(struct blx__work *work)
{
	struct blx__wal *wal = work->data;
	void (*cb)(void *data) = wal->close_cb;
	void *data = wal->close_data;

	INVARIANT(blx__list_empty(&wal->pending));
	INVARIANT(!wal->batch_job.busy);

	refused_end(wal);
	blx__wal_destroy(wal);
	cb(data);
}

static void close_start(struct blx__wal *wal)
{
	if (!wal->closing || wal->close_job.busy || wal->batch_job.busy || wal->keep_job.busy ||
		wal->mark_job.busy || !blx__list_empty(&wal->pending) ||
		!blx__list_empty(&wal->refused) || wal->advance_post.queued) {
		return;
	}
	blx__timer_stop(wal->env, &wal->mark_timer);
	blx__timer_stop(wal->env, &wal->space_timer);
	job_submit(wal, &wal->close_job, close_run, on_closed);
}

static bool waits_for_space(const struct blx__wal *wal)
{
	return wal->code == 0 && wal->blocked && !blx__list_empty(&wal->pending) &&
	       !wal->batch_job.busy && !wal->keep_job.busy;
}

void blx__wal_advance(struct blx__wal *wal)
{
	batch_start(wal);
	keep_start(wal);
	wal->is_starved = wal->is_starved || waits_for_space(wal);
	if (wal->is_draining && waits_for_space(wal)) {
		stop(wal, BLX_ENOSPC, &wal->full_error);
		wal->fatal_due = false;
	}
	if (wal->code != 0 && !wal->batch_job.busy) {
		pending_fail(wal, wal->code); /* no room, or the log is dead */
	}
	if (!blx__list_empty(&wal->refused)) {
		blx__env_post(wal->env, &wal->refused_post);
	}
	close_start(wal);
}

static void on_advance_post(struct blx__post *post)
{
	blx__wal_advance(post->data);
}

void blx__wal_posts_init(struct blx__wal *wal)
{
	blx__post_init(&wal->advance_post, on_advance_post, wal);
	blx__post_init(&wal->refused_post, refused_run, wal);
}

void blx__wal_drain(struct blx__wal *wal)
{
	wal->is_draining = true;
	blx__wal_advance(wal);
}

void blx__wal_close(struct blx__wal *wal, void (*cb)(void *data), void *data)
{
	PRE(!wal->closing);
	PRE(cb != NULL);

	wal->closing = true;
	wal->close_cb = cb;
	wal->close_data = data;
	blx__wal_drain(wal);
}

/* ---- requests ------------------------------------------------------------ */

/* Without memory for an op the order of the requests would be lost, so the log fails for
 * good. */
static void take(struct blx__wal *wal, struct blx__wal_req *req, struct blx__wal_op *op)
{
	blx_error error = BLX_ERROR_INIT;

	PRE(req->cb != NULL); /* it is called much later */

	if (op == NULL && wal->code == 0) {
		(void)blx__error_set(&error, BLX_ENOMEM,
			"write to the log %s: out of memory; restart the member", wal->dir);
		die(wal, BLX_ENOMEM, &error);
	}
	if (wal->code != 0 || wal->closing) {
		blx__free(op);
		refuse(wal, req);
		return;
	}
	op->req = req;
	blx__wal_tail_move(wal, op);
	blx__list_push_back(&wal->pending, &op->link);
	wal->pending_size += blx__wal_op_need(op);
	/* One packet or round brings the entries of many groups. If the first began a batch, the
	 * others would wait for a second sync. */
	if (op->type == BLX__WAL_ENTRY && op->group != BLX__SYSTEM_GROUP && !wal->batch_job.busy) {
		blx__env_post(wal->env, &wal->advance_post);
		return;
	}
	batch_start(wal);
	keep_start(wal);
}

void blx__wal_tail_move(struct blx__wal *wal, const struct blx__wal_op *op)
{
	uint64_t *tail = &wal->tails[op->group];
	size_t i;

	switch (op->type) {
	case BLX__WAL_ENTRY:
		for (i = 0; i < op->count; i++) {
			PRE(op->entries[i].index == *tail + i);
		}
		*tail += op->count;
		break;
	case BLX__WAL_TRUNCATE:
		PRE(op->index > 0 && op->index <= *tail);
		*tail = op->index;
		break;
	case BLX__WAL_SNAPSHOT:
		if (blx__wal_snapshot_restarts(&op->snapshot)) {
			*tail = op->snapshot.keep_from;
		}
		PRE(op->snapshot.keep_from <= *tail);
		break;
	case BLX__WAL_HARD_STATE:
		break;
	default:
		IMPOSSIBLE("a request of no known type");
	}
}

void blx__wal_append(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_entry *entries, size_t n)
{
	PRE(n > 0);
	PRE(group < wal->writer.groups_max);
	take(wal, req, blx__wal_op_append(group, entries, n));
}

void blx__wal_truncate(
	struct blx__wal *wal, struct blx__wal_req *req, unsigned group, uint64_t index)
{
	PRE(group < wal->writer.groups_max);
	take(wal, req, blx__wal_op_truncate(group, index));
}

void blx__wal_set_hard_state(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	uint64_t term, uint64_t vote)
{
	PRE(group < wal->writer.groups_max);
	take(wal, req, blx__wal_op_hard_state(group, term, vote));
}

void blx__wal_snapshot(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_snapshot *snapshot)
{
	PRE(group < wal->writer.groups_max);
	take(wal, req, blx__wal_op_snapshot(group, snapshot));
}

int blx__wal_state_take(struct blx__wal *wal, unsigned group, struct blx__wal_state *ret_state)
{
	PRE(group < wal->writer.groups_max);
	PRE(!wal->batch_job.busy);
	PRE(wal->loaded[group].first + wal->loaded[group].count == wal->writer.groups[group].next);

	return blx__wal_loaded_take(&wal->loaded[group], &wal->writer.groups[group], ret_state);
}

const struct blx__histogram *blx__wal_syncs(const struct blx__wal *wal)
{
	return &wal->syncs;
}

bool blx__wal_is_starved(const struct blx__wal *wal)
{
	return wal->is_starved;
}

uint64_t blx__wal_last_sync_ns(const struct blx__wal *wal)
{
	return wal->last_sync_ns;
}

/* The recycler counts only while requests wait for its segment. */
uint64_t blx__wal_waiting_ns(const struct blx__wal *wal)
{
	const struct blx__wal_job *job = &wal->mark_job;

	if (wal->batch_job.busy) {
		job = &wal->batch_job;
	} else if (wal->keep_job.busy && !blx__list_empty(&wal->pending)) {
		job = &wal->keep_job;
	}
	if (!job->busy) {
		return 0;
	}
	return blx__mono_ns(wal->env) -
	       (job->since_ns > wal->done_ns ? job->since_ns : wal->done_ns);
}
