/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/guard.h"

#include "cluster/raft/guard_impl.h"
#include "cluster/raft/text.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"

#include <blixard/error.h>
#include <stddef.h>
#include <string.h>

/* ---- enter and leave ------------------------------------------------------ */

void blx__guard_fail(struct blx__guard *guard, int status, const char *what)
{
	PRE(status != 0);

	if (guard->failed) {
		return;
	}
	/* A member that stops drops the writes that wait for space. None was acknowledged. */
	if (guard->stopping && status == RAFT_NOSPACE) {
		guard->failure_told = true;
	} else {
		blx__log(BLX__LOG_ERROR, "guard", "member %llu ends: %s: %s", guard->raft->id, what,
			blx__raft_text(status));
	}
	guard->failed = true;
	guard->fail_status = status;
	guard->fail_what = what;
}

void blx__guard_enter(struct blx__guard *guard)
{
	guard->depth++;
}

static void notify(struct blx__guard *guard)
{
	PRE(guard->depth == 0); /* raft is in a consistent state */

	if (guard->notifying || guard->closed) {
		return;
	}
	guard->notifying = true;
	if (guard->failed && !guard->failure_told) {
		guard->failure_told = true;
		if (guard->opts.on_fail != NULL) {
			guard->opts.on_fail(guard->opts.data, guard->fail_status, guard->fail_what);
		}
	} else if (!guard->failed && guard->opts.on_change != NULL) {
		guard->opts.on_change(guard->opts.data);
	}
	INVARIANT(guard->depth == 0); /* the callback has left as often as it entered */
	guard->notifying = false;
}

/* raft_close() completes what is left itself. */
static void complete(struct blx__guard *guard)
{
	if (guard->started && !guard->closed) {
		blx__inner_complete(guard->raft);
	}
}

void blx__guard_leave(struct blx__guard *guard)
{
	INVARIANT(guard->depth > 0);

	if (guard->depth > 1) {
		guard->depth--;
		return;
	}
	blx__guard_check_state(guard);
	complete(guard);
	blx__guard_lead_poll(guard);
	blx__guard_install_pump(guard);
	blx__guard_vote_pump(guard);
	blx__guard_put_pump(guard);
	blx__guard_unsent_pump(guard);
	complete(guard);
	guard->depth = 0;
	notify(guard);
}

void blx__guard_message_free(struct raft_message *message)
{
	if (message->type == RAFT_IO_APPEND_ENTRIES && message->append_entries.entries != NULL) {
		if (message->append_entries.n_entries > 0) {
			raft_free(message->append_entries.entries[0].batch);
		}
		raft_free(message->append_entries.entries);
	} else if (message->type == RAFT_IO_INSTALL_SNAPSHOT) {
		raft_configuration_close(&message->install_snapshot.conf);
		raft_free(message->install_snapshot.data.base);
	}
}

void blx__guard_deliver(struct blx__guard *guard, struct raft_message *message)
{
	PRE(guard->started);

	guard->recv_cb(&guard->io, message);
}

void blx__guard_refuse(struct blx__guard *guard, struct raft_message *message)
{
	guard->refusing = true;
	blx__guard_deliver(guard, message);
	guard->refusing = false;
}

void blx__guard_drop(struct blx__guard *guard, struct raft_message *message)
{
	guard->stats.dropped++;
	blx__guard_message_free(message);
}

static void on_recv(struct raft_io *inner, struct raft_message *message)
{
	struct blx__guard *guard = inner->data;

	blx__guard_enter(guard);
	if (guard->failed || guard->stopping || guard->closed) {
		blx__guard_drop(guard, message);
	} else {
		blx__guard_recv(guard, message);
	}
	blx__guard_leave(guard);
}

static void on_tick(struct raft_io *inner)
{
	struct blx__guard *guard = inner->data;

	blx__guard_enter(guard);
	if (blx__guard_stalled(guard)) {
		blx__guard_fail(guard, RAFT_IOERR, "a write to the log takes too long");
	}
	if (!guard->failed && !guard->stopping && !guard->closed) {
		blx__guard_turn_tick(guard);
		blx__guard_vote_tick(guard);
		blx__guard_lead_tick(guard);
		guard->tick_cb(&guard->io);
	}
	blx__guard_leave(guard);
}

/* ---- the raft_io for raft ---------------------------------------------- */

static int guard_init(struct raft_io *io, raft_id id, const char *address)
{
	struct blx__guard *guard = blx__guard_of(io);
	int rv;

	guard->inner->data = guard;
	rv = guard->inner->init(guard->inner, id, address);
	if (rv != 0) {
		memcpy(io->errmsg, guard->inner->errmsg, sizeof io->errmsg);
	}
	return rv;
}

/* raft_start() calls this after it has taken over the loaded state. */
static int guard_start(
	struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
	struct blx__guard *guard = blx__guard_of(io);

	PRE(!guard->started);

	guard->tick_cb = tick;
	guard->recv_cb = recv;
	guard->started = true;
	guard->started_ms = guard->inner->time(guard->inner);
	guard->seen_commit = guard->raft->commit_index;
	guard->seen_applied = guard->raft->last_applied;
	blx__guard_conf_start(guard);
	return guard->inner->start(guard->inner, msecs, on_tick, on_recv);
}

static void on_inner_closed(struct raft_io *inner)
{
	struct blx__guard *guard = inner->data;

	INVARIANT(guard->closed);

	blx__guard_install_forget(guard);
	blx__guard_disk_release(guard);
	blx__guard_sends_orphan(guard);
	guard->close_cb(&guard->io);
}

static void guard_close(struct raft_io *io, raft_io_close_cb cb)
{
	struct blx__guard *guard = blx__guard_of(io);

	PRE(!guard->closed); /* a second close would lose the callback of the first */

	blx__inner_closed(guard->raft);
	guard->closed = true;
	guard->close_cb = cb;
	guard->inner->close(guard->inner, on_inner_closed);
}

static int guard_bootstrap(struct raft_io *io, const struct raft_configuration *conf)
{
	struct blx__guard *guard = blx__guard_of(io);

	return guard->inner->bootstrap(guard->inner, conf);
}

/* Refused, because libraft writes the entry with term 1, whatever the log holds (c62180d0). */
static int guard_recover(struct raft_io *io, const struct raft_configuration *conf)
{
	(void)io;
	(void)conf;
	return RAFT_INVALID;
}

/* After an error libraft would free the wrong member of a union (dqlite 7aaad88b). The member
 * ends instead. It sends nothing more, so nobody learns of a vote that is not recorded. */
static int hard_state_status(struct blx__guard *guard, int status, const char *what)
{
	if (status == 0 || !blx__guard_cures(guard, BLX__CURE_FAIL_STOP)) {
		return status;
	}
	blx__guard_fail(guard, status, what);
	return 0;
}

static int guard_set_term(struct raft_io *io, raft_term term)
{
	struct blx__guard *guard = blx__guard_of(io);

	if (guard->failed) {
		return 0;
	}
	return hard_state_status(
		guard, guard->inner->set_term(guard->inner, term), "record the term");
}

static int guard_set_vote(struct raft_io *io, raft_id id)
{
	struct blx__guard *guard = blx__guard_of(io);

	if (guard->failed) {
		return 0;
	}
	return hard_state_status(
		guard, guard->inner->set_vote(guard->inner, id), "record the vote");
}

static raft_time guard_time(struct raft_io *io)
{
	struct blx__guard *guard = blx__guard_of(io);

	return guard->inner->time(guard->inner);
}

static int guard_random(struct raft_io *io, int min, int max)
{
	struct blx__guard *guard = blx__guard_of(io);

	return guard->inner->random(guard->inner, min, max);
}

static void io_init(struct blx__guard *guard)
{
	/* Version 1 has no async_work and therefore no fsm->snapshot_async, which is broken in
	 * this libraft (269e541). */
	guard->io = (struct raft_io){.version = 1,
		.impl = guard,
		.init = guard_init,
		.close = guard_close,
		.load = blx__guard_load,
		.start = guard_start,
		.bootstrap = guard_bootstrap,
		.recover = guard_recover,
		.set_term = guard_set_term,
		.set_vote = guard_set_vote,
		.send = blx__guard_send,
		.append = blx__guard_append,
		.truncate = blx__guard_truncate,
		.snapshot_put = blx__guard_snapshot_put,
		.snapshot_get = blx__guard_snapshot_get,
		.time = guard_time,
		.random = guard_random};
}

/* ---- public ------------------------------------------------------------ */

int blx__guard_create(const struct blx__guard_opts *opts, struct blx__guard **ret_guard)
{
	struct blx__guard *guard = blx__calloc(1, sizeof *guard);

	PRE(opts->raft != NULL && opts->inner != NULL);
	if (opts->frees != NULL) {
		PRE(opts->admit != NULL); /* only admit() asks whether an entry frees space */
	}

	if (guard == NULL) {
		return BLX_ENOMEM;
	}
	guard->opts = *opts;
	guard->opts.without |= ~blx__guard_faults();
	guard->raft = opts->raft;
	guard->inner = opts->inner;
	guard->next_index = 1;
	blx__list_init(&guard->ops);
	blx__list_init(&guard->kept);
	blx__list_init(&guard->writes);
	blx__list_init(&guard->sends);
	blx__list_init(&guard->unsent);
	blx__conf_history_init(&guard->history);
	io_init(guard);
	guard->inner->data = guard;
	*ret_guard = guard;
	return 0;
}

void blx__guard_destroy(struct blx__guard *guard)
{
	if (guard == NULL) {
		return;
	}
	PRE(guard->depth == 0 && !guard->notifying);

	blx__guard_install_forget(guard);
	blx__guard_sends_orphan(guard);
	blx__conf_history_finish(&guard->history);
	blx__free(guard);
}

struct raft_io *blx__guard_io(struct blx__guard *guard)
{
	return &guard->io;
}

void blx__guard_poll(struct blx__guard *guard)
{
	blx__guard_enter(guard);
	blx__guard_leave(guard);
}

void blx__guard_stop(struct blx__guard *guard)
{
	guard->stopping = true;
	blx__guard_install_forget(guard);
}

bool blx__guard_drained(const struct blx__guard *guard)
{
	return blx__guard_disk_idle(guard) && blx__list_empty(&guard->unsent);
}

bool blx__guard_failed(const struct blx__guard *guard)
{
	return guard->failed;
}

bool blx__guard_snapshot_ok(const struct blx__guard *guard)
{
	return !guard->failed &&
	       (guard->raft->configuration_uncommitted_index == 0 || !blx__guard_owns_conf(guard));
}

uint64_t blx__guard_term_of(const struct blx__guard *guard, uint64_t index)
{
	return blx__inner_term_of(guard->raft, index);
}

void blx__guard_stats_get(const struct blx__guard *guard, struct blx__guard_stats *ret_stats)
{
	*ret_stats = guard->stats;
}
