/* SPDX-License-Identifier: Apache-2.0 */
/* The raft_io: its time, the messages that arrive, and its life. */
#include "cluster/group/io/io.h"

#include "cluster/group/distance.h"
#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/raft/suspect.h"
#include "cluster/raft/wire.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

static struct blx__io *io_of(struct raft_io *raft_io)
{
	return raft_io->impl;
}

/* ---- time -------------------------------------------------------------- */

static raft_time io_time(struct raft_io *raft_io)
{
	const struct blx__io *io = io_of(raft_io);

	return (io->is_asleep ? io->asleep_ms : blx__mono_ms(io->group->info.env)) - io->slept_ms;
}

static int io_random(struct raft_io *raft_io, int min, int max)
{
	uint64_t span = (uint64_t)(max - min);

	PRE(min <= max);

	return span == 0 ? min
			 : min + (int)(blx__random_u64(io_of(raft_io)->group->info.env) % span);
}

/* The tick of a follower may wait for its leader's heartbeat, unless it is about to stand. A leader
 * sends heartbeats only at its ticks, so these are exact. */
static void tick_next(struct blx__io *io)
{
	struct blx__group *group = io->group;
	unsigned next_ms = blx__guard_next_tick_ms(group->guard, 2 * io->tick_ms);
	bool may_wait = next_ms == 2 * io->tick_ms && blx__raft_leader(group->info.raft) != 0 &&
			!blx__group_is_leader(group);

	PRE(!io->closed); /* nothing would stop the timer */

	io->tick.slack_ns =
		may_wait ? (uint64_t)io->tick_ms * BLX__NS_PER_MS / BLX__TICK_SLACK_PART : 0;
	(void)blx__timer_start_ms(
		group->info.env, &io->tick, next_ms < io->tick_ms ? next_ms : io->tick_ms);
}

static void on_tick(struct blx__timer *timer)
{
	struct blx__io *io = timer->data;

	/* Below its floor, a replica may have an old configuration in which it votes alone. */
	if (!io->closed && !blx__io_is_below_floor(io)) {
		blx__distance_tick(io->group);
		io->tick_cb(&io->io);
	}
	if (!io->closed) {
		blx__io_shed(io);
		tick_next(io);
	}
}

void blx__io_set_tick(struct blx__io *io, unsigned tick_ms)
{
	io->tick_ms = tick_ms;
	if (io->started && !io->closed && !io->is_asleep) {
		tick_next(io);
	}
}

void blx__io_sleep(struct blx__io *io)
{
	PRE(io->started && !io->closed);
	PRE(!io->group->info.opts.lease_reads); /* promises need a clock that runs */

	if (!io->is_asleep) {
		io->is_asleep = true;
		io->asleep_ms = blx__mono_ms(io->group->info.env);
		blx__timer_stop(io->group->info.env, &io->tick);
	}
}

void blx__io_wake(struct blx__io *io)
{
	if (io->is_asleep && !io->closed) {
		io->is_asleep = false;
		blx__group_system(io->group)->io->wakes++;
		io->slept_ms += blx__mono_ms(io->group->info.env) - io->asleep_ms;
		tick_next(io);
	}
}

bool blx__io_is_asleep(const struct blx__io *io)
{
	return io->is_asleep;
}

uint64_t blx__io_wakes(const struct blx__io *system_io)
{
	return system_io->wakes;
}

void blx__io_leader_gone(struct blx__io *io, uint64_t id)
{
	if (io->started && !io->closed) {
		if (io->pace.leader == id) {
			io->pace.commit = 0; /* further heartbeats would delay the election */
		}
		blx__io_wake(io);
		blx__guard_leader_gone(io->group->guard, id);
		tick_next(io);
	}
}

void blx__io_all_restarted(struct blx__io *io)
{
	if (io->started && !io->closed && blx__guard_all_restarted(io->group->guard)) {
		tick_next(io);
	}
}

/* ---- messages in -------------------------------------------------------- */

/* Returns the request without its entries: a heartbeat that the leader could have sent as well. */
static struct raft_message heartbeat_of(const struct raft_message *message)
{
	struct raft_message heartbeat = *message;

	heartbeat.append_entries.entries = NULL;
	heartbeat.append_entries.n_entries = 0;
	return heartbeat;
}

/* libraft answers entries only after it has written them, and the leader's next heartbeat may come
 * two intervals after them. If that would be late, a leader could take a follower with a slow disk
 * for silent, and step down. */
static bool is_answer_overdue(const struct blx__io *io)
{
	const struct blx__group *group = io->group;
	uint64_t heartbeat_ns = (uint64_t)group->info.opts.heartbeat_ms * BLX__NS_PER_MS;
	uint64_t limit_ns =
		(uint64_t)blx__raft_election_timeout_ms(group->info.raft) * BLX__NS_PER_MS;
	uint64_t silent_ns = blx__group_now_ns(group) - io->notices.acked_ns;

	return silent_ns > heartbeat_ns / 8 && silent_ns + 3 * heartbeat_ns > limit_ns;
}

/* libraft 0.15 applies what a request calls committed only after it has written the request's
 * entries, and answers after that. The leader would wait for both. A heartbeat lets it apply while
 * the disk writes. Raft allows for duplicated and lost messages, so the heartbeat is safe, and so
 * is dropping its answer. */
static void deliver_entries(struct blx__io *io, struct raft_message *message, raft_id from)
{
	struct raft_message heartbeat = heartbeat_of(message);
	const struct raft_append_entries *args = &heartbeat.append_entries;
	struct blx__raft *raft = io->group->info.raft;
	uint64_t last = blx__raft_last(raft);
	bool is_overdue;

	io->heard_term = args->term;
	io->heard_commit = args->leader_commit;
	io->is_notice = message->append_entries.n_entries == 0 &&
			args->leader_commit > blx__raft_committed(raft) &&
			args->prev_log_index > blx__raft_committed(raft);
	blx__io_deliver(io, message, from);
	io->is_notice = false;
	if (io->closed || io->group->info.closing || blx__raft_last(raft) <= last) {
		return;
	}
	is_overdue = is_answer_overdue(io);
	if (!is_overdue && (args->leader_commit <= blx__raft_committed(raft) ||
				   args->prev_log_index <= blx__raft_committed(raft))) {
		return;
	}
	io->is_answer_dropped = !is_overdue;
	blx__io_deliver(io, &heartbeat, from);
	io->is_answer_dropped = false;
}

/* An entry of the current term is the leader's, and so are all before it (Raft 5.3). The leader
 * could have sent this heartbeat, and does not wait for an answer. */
void blx__io_sleeping_leader(struct blx__io *io, uint64_t id, uint64_t commit)
{
	struct blx__group *group = io->group;
	struct raft_message heartbeat = {.type = RAFT_IO_APPEND_ENTRIES};
	struct raft_append_entries *args = &heartbeat.append_entries;

	PRE(!blx__group_is_leader(group));

	args->term = blx__group_term(group);
	args->prev_log_index = commit;
	args->prev_log_term = args->term;
	args->leader_commit = commit;
	if (io->closed || !io->started || commit == 0 ||
		commit > blx__raft_stored(group->info.raft) ||
		blx__guard_term_of(group->guard, commit) != args->term ||
		!blx__io_believes(io, &heartbeat, id)) {
		return;
	}
	io->is_answer_dropped = true;
	blx__io_deliver(io, &heartbeat, id);
	io->is_answer_dropped = false;
}

/* Returns whether it is the answer to a heartbeat from before the leader fell asleep. */
static bool is_late_answer(const struct blx__io *io, const struct raft_message *message)
{
	const struct raft_append_entries_result *result = &message->append_entries_result;

	return message->type == RAFT_IO_APPEND_ENTRIES_RESULT && result->rejected == 0 &&
	       result->term == blx__group_term(io->group);
}

/* A follower lacks an entry that it has acknowledged: its disk went back, or it was rebuilt. raft
 * takes such a refusal for a late one, and would send nothing before the next write. */
static void notice_lost_entries(
	struct blx__io *io, const struct raft_append_entries_result *result, raft_id from)
{
	struct blx__raft *raft = io->group->info.raft;

	if (result->last_log_index < result->rejected && result->term == blx__raft_term(raft) &&
		result->rejected <= blx__raft_match(raft, from) &&
		blx__raft_offered(raft, from) == 0) {
		blx__raft_forget_match(raft, from);
	}
}

bool blx__io_asks_vote(const struct blx__frame *frame)
{
	return blx__wire_asks_vote(frame->payload, frame->len);
}

void blx__io_on_frame(struct blx__io *io, uint64_t from, const struct blx__frame *frame)
{
	struct raft_message message;
	const char *why;
	int rv;

	if (io->closed || !io->started) {
		return;
	}
	rv = blx__wire_borrow(frame->payload, frame->len, &message);
	if (rv == BLX_ENOMEM) {
		return; /* the sender repeats it */
	}
	if (rv != 0) {
		blx__peers_break(io->group->info.peers, from, "is malformed");
		return;
	}
	why = blx__suspect(blx__raft_inner(io->group->info.raft), &message);
	if (why != NULL) {
		blx__wire_free(&message);
		blx__peers_break(io->group->info.peers, from, why);
		return;
	}
	if (blx__io_floor_bars(io, &message, from) || !blx__io_believes(io, &message, from)) {
		if (message.type == RAFT_IO_INSTALL_SNAPSHOT) {
			blx__io_install_decline(io, from, message.install_snapshot.last_index);
		}
		blx__wire_free(&message);
		return;
	}
	if (io->is_asleep && !is_late_answer(io, &message)) {
		blx__io_wake(io);
	}
	if (message.type == RAFT_IO_INSTALL_SNAPSHOT) {
		blx__io_install_begin(io, &message, from);
		return;
	}
	if (message.type == RAFT_IO_APPEND_ENTRIES) {
		deliver_entries(io, &message, from);
		return;
	}
	if (message.type == RAFT_IO_APPEND_ENTRIES_RESULT &&
		!blx__io_take_answer(io, &message.append_entries_result, from)) {
		return;
	}
	if (message.type == RAFT_IO_APPEND_ENTRIES_RESULT) {
		notice_lost_entries(io, &message.append_entries_result, from);
	}
	blx__io_refusal_translate(io, &message, from);
	blx__io_deliver(io, &message, from);
}

/* ---- starting, closing -------------------------------------------------- */

static int io_init(struct raft_io *raft_io, raft_id id, const char *address)
{
	(void)raft_io;
	(void)id;
	(void)address;
	return 0;
}

static int io_start(
	struct raft_io *raft_io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
	struct blx__io *io = io_of(raft_io);

	PRE(!io->started);

	io->tick_cb = tick;
	io->recv_cb = recv;
	io->tick_ms = msecs;
	io->started = true;
	return blx__timer_start_ms(io->group->info.env, &io->tick, msecs) == 0 ? 0 : RAFT_NOMEM;
}

/* found.c creates the log when the cluster is founded; raft never does. */
static int io_bootstrap(struct raft_io *raft_io, const struct raft_configuration *conf)
{
	(void)raft_io;
	(void)conf;
	return RAFT_CANTBOOTSTRAP;
}

static int io_recover(struct raft_io *raft_io, const struct raft_configuration *conf)
{
	(void)raft_io;
	(void)conf;
	return RAFT_INVALID;
}

static void on_close_post(struct blx__post *post)
{
	struct blx__io *io = post->data;

	blx__io_sent_run(&io->sent_post);
	blx__io_gets_run(&io->gets_post);
	io->close_cb(&io->io);
}

static void io_close(struct raft_io *raft_io, raft_io_close_cb cb)
{
	struct blx__io *io = io_of(raft_io);

	PRE(!io->closed);

	io->closed = true;
	io->close_cb = cb;
	blx__timer_stop(io->group->info.env, &io->tick);
	blx__timer_stop(io->group->info.env, &io->refuse_timer);
	blx__timer_stop(io->group->info.env, &io->pace.timer);
	blx__timer_stop(io->group->info.env, &io->notice_timer);
	blx__env_post(io->group->info.env, &io->close_post);
}

int blx__io_create(struct blx__group *group, struct blx__io **ret_io)
{
	struct blx__io *io = blx__calloc(1, sizeof *io);

	if (io == NULL) {
		return BLX_ENOMEM;
	}
	io->group = group;
	io->next_index = 1;
	blx__buf_init(&io->scratch);
	blx__list_init(&io->held);
	blx__list_init(&io->sent);
	blx__list_init(&io->gets);
	blx__list_init(&io->waiting_puts);
	blx_error_init(&io->load_error);
	blx__timer_init(&io->tick, on_tick, io);
	blx__timer_init(&io->refuse_timer, blx__io_install_refuse, io);
	blx__timer_init(&io->pace.timer, blx__io_pace_slice, io);
	blx__timer_init(&io->notice_timer, blx__io_notices_overdue, io);
	blx__post_init(&io->sent_post, blx__io_sent_run, io);
	blx__post_init(&io->notice_post, blx__io_notices_run, io);
	blx__post_init(&io->gets_post, blx__io_gets_run, io);
	blx__post_init(&io->close_post, on_close_post, io);
	io->io = (struct raft_io){.version = 1,
		.impl = io,
		.init = io_init,
		.close = io_close,
		.load = blx__io_load,
		.start = io_start,
		.bootstrap = io_bootstrap,
		.recover = io_recover,
		.set_term = blx__io_set_term,
		.set_vote = blx__io_set_vote,
		.send = blx__io_send,
		.append = blx__io_append,
		.truncate = blx__io_truncate,
		.snapshot_put = blx__io_snapshot_put,
		.snapshot_get = blx__io_snapshot_get,
		.time = io_time,
		.random = io_random};
	*ret_io = io;
	return 0;
}

void blx__io_destroy(struct blx__io *io)
{
	if (io == NULL) {
		return;
	}
	PRE(io->works == 0); /* they use its memory from other threads */

	blx__io_held_release(io, false);
	blx__io_sent_free(io);
	blx__io_install_destroy(io);
	blx__io_reread_finish(io);
	blx__io_snapshot_finish(&io->snapshot);
	blx__image_unref(io->given);
	blx__image_unref(io->fetched);
	blx__buf_finish(&io->scratch);
	blx__free(io);
}

struct raft_io *blx__io_raft(struct blx__io *io)
{
	return &io->io;
}

const blx_error *blx__io_load_error(const struct blx__io *io)
{
	return &io->load_error;
}

void blx__io_load_failed(struct blx__io *io, const blx_error *why)
{
	blx__error_copy(&io->load_error, why);
}

void blx__io_cancel(struct blx__io *io)
{
	atomic_store(&io->cancel, true);
}
