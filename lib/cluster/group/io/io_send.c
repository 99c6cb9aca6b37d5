/* SPDX-License-Identifier: Apache-2.0 */
/* Sends raft's messages to other members, and notices of commits between them. */
#include "cluster/group/io/io_impl.h"

#include "cluster/group/impl.h"
#include "cluster/net/trips.h"
#include "cluster/raft/wire.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/rpc/outbox.h"

#define SLOW_QUEUE_MIN ((size_t)4 * BLX__BATCHES_MAX * BLX__BATCH_BYTES_MAX)

/* The result of a send. raft gets it after the call that sent the message has returned. */
struct sent {
	struct blx__list link;
	struct raft_io_send *req;
	int status;
};

static void encoded_drop(struct blx__io *io)
{
	blx__payload_unref(io->encoded.payload);
	io->encoded.payload = NULL;
}

void blx__io_sent_run(struct blx__post *post)
{
	struct blx__io *io = post->data;
	struct blx__list due;
	struct blx__list *link;

	encoded_drop(io);
	blx__list_init(&due);
	blx__list_splice(&due, &io->sent);
	while ((link = blx__list_pop_front(&due)) != NULL) {
		struct sent *sent = blx__container_of(link, struct sent, link);
		struct raft_io_send *req = sent->req;
		int status = sent->status;

		blx__free(sent);
		req->cb(req, status);
	}
}

void blx__io_sent_free(struct blx__io *io)
{
	struct blx__list *link;

	encoded_drop(io);
	while ((link = blx__list_pop_front(&io->sent)) != NULL) {
		blx__free(blx__container_of(link, struct sent, link));
	}
}

/* Sends a message without entries. */
static int send_frame(struct blx__io *io, const struct raft_message *message)
{
	int rv;

	blx__buf_reset(&io->scratch);
	rv = blx__wire_put(&io->scratch, message, 0, 0);
	if (rv != 0) {
		return rv;
	}
	return blx__group_send(
		io->group, message->server_id, BLX__KIND_RAFT, io->scratch.data, io->scratch.len);
}

/* Returns the frame for these entries, borrowed; NULL: out of memory. Followers that have kept up
 * get the same one. Term and indices identify its entries, because a leader never replaces any
 * (dissertation, figure 3.2). */
static struct blx__payload *encode_entries(
	struct blx__io *io, const struct raft_message *message, unsigned first, unsigned count)
{
	const struct raft_append_entries *args = &message->append_entries;
	struct blx__io_encoded *last = &io->encoded;
	struct blx__buf buf;
	uint32_t crc;

	if (last->payload != NULL && last->term == args->term &&
		last->prev_index == args->prev_log_index + first && last->count == count &&
		last->commit == args->leader_commit) {
		return last->payload;
	}
	encoded_drop(io);
	blx__buf_init_sized(
		&buf, BLX__FRAME_HEADER_SIZE + blx__wire_entries_len(args, first, count));
	(void)blx__buf_grow(&buf, BLX__FRAME_HEADER_SIZE);
	crc = blx__wire_put_entries(&buf, args, first, count);
	*last = (struct blx__io_encoded){
		.payload = blx__payload_create(&buf, crc, BLX__KIND_RAFT, io->group->info.number),
		.term = args->term,
		.prev_index = args->prev_log_index + first,
		.commit = args->leader_commit,
		.count = count};
	return last->payload;
}

static int send_entries(
	struct blx__io *io, const struct raft_message *message, unsigned first, unsigned count)
{
	struct blx__frame frame = {.kind = BLX__KIND_RAFT,
		.id = io->group->info.number,
		.shared = encode_entries(io, message, first, count)};

	if (frame.shared == NULL) {
		return BLX_ENOMEM;
	}
	frame.payload = frame.shared->bytes;
	frame.len = frame.shared->len;
	return blx__io_send_frame(io, message->server_id, &frame);
}

struct blx__io_told *blx__io_told_of(struct blx__io *io, raft_id id)
{
	size_t count = sizeof io->told / sizeof io->told[0];
	size_t i;

	PRE(id != 0); /* marks a free slot */

	for (i = 0; i < count; i++) {
		if (io->told[i].id == id || io->told[i].id == 0) {
			io->told[i].id = id;
			return &io->told[i];
		}
	}
	for (i = 0; i < count; i++) {
		if (blx__members_find(&io->group->members, io->told[i].id) == NULL) {
			io->told[i] = (struct blx__io_told){.id = id};
			return &io->told[i];
		}
	}
	return NULL;
}

/* A follower commits only as far as the request shows that its log matches (Raft, figure 2). */
static void told_set(struct blx__io *io, raft_id id, const struct raft_append_entries *args)
{
	struct blx__io_told *told = blx__io_told_of(io, id);
	raft_index last = args->prev_log_index + args->n_entries;

	if (told != NULL) {
		told->commit = args->leader_commit < last ? args->leader_commit : last;
	}
}

static raft_index told_get(struct blx__io *io, raft_id id)
{
	const struct blx__io_told *told = blx__io_told_of(io, id);

	return told != NULL ? told->commit : 0;
}

void blx__io_refusal_translate(struct blx__io *io, struct raft_message *message, raft_id from)
{
	struct raft_append_entries_result *result = &message->append_entries_result;
	const struct blx__io_told *told;
	uint64_t offered;

	if (message->type != RAFT_IO_APPEND_ENTRIES_RESULT || result->rejected == 0 ||
		!blx__group_is_leader(io->group)) {
		return;
	}
	told = blx__io_told_of(io, from);
	offered = blx__raft_offered(io->group->info.raft, from);
	if (told != NULL && offered != 0 && result->rejected == told->offered) {
		result->rejected = offered;
	}
}

/* For each answer of a follower whose entries are held, libraft walks all entries that it lacks.
 * That would slow the leader. An answer may be lost if it commits nothing and the queue has no room
 * to fill. One in each heartbeat still shows that the follower lives. */
bool blx__io_take_answer(
	struct blx__io *io, const struct raft_append_entries_result *result, raft_id from)
{
	struct blx__group *group = io->group;
	struct blx__io_told *told = blx__group_is_leader(group) ? blx__io_told_of(io, from) : NULL;
	uint64_t now;

	if (told != NULL && told->commit < result->last_log_index &&
		told->commit < blx__raft_committed(group->info.raft)) {
		blx__io_commit_notice(io); /* the entry was committed without this follower */
	}
	if (told == NULL || result->term != told->flow.term) {
		return true;
	}
	now = blx__group_now_ns(group);
	blx__flow_answer(&told->flow, result, now, blx__group_timeout_ns(group));
	if (!told->flow.is_held || result->rejected != 0) {
		return true;
	}
	if (result->last_log_index <= blx__raft_committed(group->info.raft) &&
		blx__peers_queued(group->info.peers, from) > BLX__FLOW_QUEUE_MAX / 2 &&
		now - told->flow.answered_ns <
			(uint64_t)group->info.opts.heartbeat_ms * BLX__NS_PER_MS) {
		return false;
	}
	told->flow.answered_ns = now;
	return true;
}

/* Sends the entries in pieces that a receiver accepts one by one. Each piece is a complete
 * AppendEntries. */
static int send_all(struct blx__io *io, const struct raft_message *message)
{
	const struct raft_append_entries *args = &message->append_entries;
	unsigned first = 0;
	int rv;

	do {
		unsigned count = blx__wire_fit(args, first);

		INVARIANT(count > 0 || args->n_entries == 0); /* each piece goes on */
		rv = count > 0 ? send_entries(io, message, first, count) : send_frame(io, message);
		first += count;
	} while (rv == 0 && first < args->n_entries);
	return rv;
}

/* Sends all entries, however long the queue is. */
static int send_pieces(
	struct blx__io *io, const struct raft_message *message, struct blx__flow *flow)
{
	const struct raft_append_entries *args = &message->append_entries;
	unsigned first = 0;
	int rv = 0;

	while (rv == 0 && first < args->n_entries) {
		unsigned count = blx__flow_fit(args, first);

		rv = send_entries(io, message, first, count);
		first += count;
	}
	flow->sent = args->prev_log_index + first;
	return rv;
}

/* The message is a part of one that raft has sent in this term, so it is only late. */
static void send_reread(
	struct blx__io *io, struct blx__io_told *told, struct raft_entry *entries, unsigned count)
{
	struct blx__group *group = io->group;
	struct blx__flow *flow = &told->flow;
	struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES, .server_id = told->id};
	struct raft_append_entries *args = &message.append_entries;
	uint64_t wanted = flow->wanted_last - flow->wanted + 1;

	args->term = flow->term;
	args->prev_log_index = flow->wanted - 1;
	args->prev_log_term = blx__guard_term_of(group->guard, args->prev_log_index);
	args->leader_commit = flow->wanted_commit;
	args->entries = entries;
	args->n_entries = wanted < count ? (unsigned)wanted : count;
	flow->wanted = 0;
	if (entries == NULL || args->prev_log_term == 0) {
		return; /* raft offers them again, or its snapshot */
	}
	if (send_pieces(io, &message, flow) != 0) {
		blx__flow_reset(flow);
	} else if (flow->sent < flow->wanted_last &&
		   blx__peers_queued(group->info.peers, told->id) < BLX__FLOW_QUEUE_MAX) {
		flow->wanted = flow->sent + 1;
	}
}

/* Sends the entries to the followers that wait for the first of them. */
static void on_reread(
	struct blx__io *io, raft_index first, struct raft_entry *entries, unsigned count)
{
	size_t i;

	for (i = 0; i < sizeof io->told / sizeof io->told[0]; i++) {
		const struct blx__flow *flow = &io->told[i].flow;

		if (flow->wanted == first && flow->term == blx__group_term(io->group)) {
			send_reread(io, &io->told[i], entries, count);
		}
	}
	encoded_drop(io);
}

/* Sends a heartbeat in place of the entries from first on, so that the follower hears its leader.
 * Each answer makes raft offer the entries again, so only one offer in a heartbeat is passed on. */
static int beat_instead(struct blx__io *io, const struct raft_message *message, unsigned first,
	struct blx__flow *flow)
{
	uint64_t now = blx__group_now_ns(io->group);

	if (flow->beat_ns != 0 &&
		now - flow->beat_ns <
			(uint64_t)io->group->info.opts.heartbeat_ms * BLX__NS_PER_MS) {
		return 0;
	}
	flow->beat_ns = now;
	return send_entries(io, message, first, 0);
}

static int wait_for_disk(struct blx__io *io, const struct raft_message *message, unsigned first,
	struct blx__flow *flow)
{
	int rv = beat_instead(io, message, first, flow);

	if (rv != 0) {
		return rv; /* nothing is read for a follower that is away */
	}
	blx__flow_want(flow, &message->append_entries, first);
	blx__io_reread_next(io, on_reread);
	return BLX_EBUSY;
}

static bool is_backlogged(const struct blx__io *io, raft_id id)
{
	return blx__disk_speed_of(io->group, id).is_backlogged;
}

/* The follower has the entries before first in memory, or else it refuses the heartbeat. */
static int wait_for_follower(struct blx__io *io, const struct raft_message *message, unsigned first,
	struct blx__flow *flow)
{
	int rv = beat_instead(io, message, first, flow);

	flow->sent = message->append_entries.prev_log_index + first;
	flow->is_held = true;
	return rv != 0 ? rv : BLX_EBUSY;
}

/* Sends the entries that the flow admits. BLX_EBUSY: some are held. raft then offers them again
 * after the follower's next answer. */
static int send_flow(struct blx__io *io, const struct raft_message *message, struct blx__flow *flow)
{
	const struct raft_append_entries *args = &message->append_entries;
	struct blx__group *group = io->group;
	uint64_t match = blx__raft_match(group->info.raft, message->server_id);
	unsigned first = blx__flow_begin(flow, args);

	if (flow->wanted > match && flow->wanted <= args->prev_log_index) {
		flow->is_held = true;
		return BLX_EBUSY; /* libraft 0.22 runs ahead of what waits for the disk */
	}
	flow->wanted = 0;
	if (first == args->n_entries) {
		return send_entries(io, message, first, 0); /* asks whether they have arrived */
	}
	if (is_backlogged(io, message->server_id)) {
		return wait_for_follower(io, message, first, flow);
	}
	while (first < args->n_entries) {
		unsigned count = blx__flow_fit(args, first);
		int rv;

		if (!blx__flow_admits(flow,
			    blx__peers_queued(group->info.peers, message->server_id), match)) {
			return BLX_EBUSY;
		}
		if (blx__entry_is_shed(&args->entries[first])) {
			return wait_for_disk(io, message, first, flow);
		}
		rv = send_entries(io, message, first, count);
		if (rv != 0) {
			return rv;
		}
		first += count;
		flow->sent = args->prev_log_index + first;
	}
	return 0;
}

/* A near follower whose queue is much longer than all entries under way is slow or stopped. */
static bool needs_flow(struct blx__io *io, raft_id id)
{
	return blx__trip_far_ns(io->group->info.peers, id) != 0 || is_backlogged(io, id) ||
	       blx__peers_queued(io->group->info.peers, id) > SLOW_QUEUE_MIN;
}

static int send_append_entries(struct blx__io *io, const struct raft_message *message)
{
	const struct raft_append_entries *args = &message->append_entries;
	struct blx__io_told *told = blx__io_told_of(io, message->server_id);
	int rv;

	if (told != NULL && args->n_entries > 0 &&
		(told->flow.is_held || needs_flow(io, message->server_id) ||
			blx__flow_has_shed(args))) {
		rv = send_flow(io, message, &told->flow);
	} else {
		rv = told != NULL || !blx__flow_has_shed(args) ? send_all(io, message) : BLX_EBUSY;
	}
	if (rv == BLX_ECONNECT && told != NULL) {
		blx__flow_reset(&told->flow);
	}
	if (args->n_entries > 0 && io->notices.is_open) {
		blx__notices_on_entries(&io->notices, blx__group_now_ns(io->group));
	}
	if (rv == 0) {
		told_set(io, message->server_id, args);
		blx__group_trace(io->group, BLX__TRACE_SENT, message->server_id,
			args->prev_log_index + 1, args->prev_log_index + args->n_entries);
	}
	return rv;
}

/* The leader sends a notice for an answer that it has got, so it needs no repetition. A request
 * that only looks like a notice is a heartbeat, and answers to those are further apart. */
static bool is_answer_wanted(struct blx__io *io, const struct raft_append_entries_result *result)
{
	uint64_t heartbeat_ns = (uint64_t)io->group->info.opts.heartbeat_ms * BLX__NS_PER_MS;

	if (io->is_answer_dropped) {
		return false;
	}
	return result->rejected != 0 ||
	       blx__notices_ack(&io->notices, result->term, result->last_log_index,
		       blx__group_now_ns(io->group), io->is_notice ? heartbeat_ns / 2 : 0);
}

int blx__io_send(struct raft_io *raft_io, struct raft_io_send *req,
	const struct raft_message *message, raft_io_send_cb cb)
{
	struct blx__io *io = raft_io->impl;
	struct sent *sent = blx__malloc(sizeof *sent);
	int rv = 0;

	PRE(message->server_id != 0); /* guard_send.c drops answers to nobody */

	if (sent == NULL) {
		return RAFT_NOMEM;
	}
	if (message->type == RAFT_IO_INSTALL_SNAPSHOT) {
		struct blx__io_told *told = blx__io_told_of(io, message->server_id);

		if (told != NULL) {
			told->offered = message->install_snapshot.last_index;
			blx__flow_reset(&told->flow);
		}
	}
	if (message->type == RAFT_IO_APPEND_ENTRIES) {
		rv = send_append_entries(io, message);
	} else if (message->type != RAFT_IO_APPEND_ENTRIES_RESULT ||
		   is_answer_wanted(io, &message->append_entries_result)) {
		rv = send_frame(io, message);
	}
	req->cb = cb;
	sent->req = req;
	sent->status = rv == 0 ? 0 : RAFT_NOCONNECTION;
	blx__list_push_back(&io->sent, &sent->link);
	blx__env_post(io->group->info.env, &io->sent_post);
	return 0;
}

/* ---- notices of commits ------------------------------------------------ */

/* Sends an AppendEntries without entries that carries the commit index. prev_log_index is the
 * index up to which the follower's log is known to match. The next heartbeat would say the
 * same, later. */
static void notice_one(struct blx__io *io, const struct blx__member *member)
{
	struct blx__raft *raft = io->group->info.raft;
	uint64_t match = blx__raft_match(raft, member->id);
	struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES, .server_id = member->id};
	struct raft_append_entries *args = &message.append_entries;

	if (member->id == io->group->info.identity->id || member->role == BLX__SPARE ||
		told_get(io, member->id) >= blx__raft_committed(raft) ||
		told_get(io, member->id) >= match) {
		return;
	}
	args->prev_log_index = match;
	args->prev_log_term = blx__guard_term_of(io->group->guard, match);
	if (args->prev_log_index == 0 || args->prev_log_term == 0) {
		return;
	}
	args->term = blx__raft_term(raft);
	args->leader_commit = blx__raft_committed(raft);
	/* if it fails, the next heartbeat carries the index */
	(void)send_append_entries(io, &message);
}

/* Returns whether the notices wait for the next entry. A timer then sends those that remain. */
static bool defer_notices(struct blx__io *io)
{
	struct blx__env *env = io->group->info.env;
	uint64_t now = blx__group_now_ns(io->group);
	uint64_t until = blx__notices_due(&io->notices, now);

	return until != 0 && env->ops->timer_start(env, &io->notice_timer, until - now) == 0;
}

static void notice_all(struct blx__io *io)
{
	const struct blx__members *members = blx__group_members(io->group);

	for (unsigned i = 0; i < members->count; i++) {
		notice_one(io, &members->list[i]);
	}
}

static bool has_followers(const struct blx__io *io)
{
	return !io->closed && blx__group_is_leader(io->group) &&
	       blx__group_members(io->group)->count > 1;
}

void blx__io_notices_run(struct blx__post *post)
{
	struct blx__io *io = post->data;

	if (has_followers(io) && !defer_notices(io)) {
		notice_all(io);
	}
}

void blx__io_notices_overdue(struct blx__timer *timer)
{
	if (has_followers(timer->data)) {
		notice_all(timer->data);
	}
}

void blx__io_hurry_notices(struct blx__io *io)
{
	if (blx__notices_hurry(&io->notices)) {
		blx__io_commit_notice(io);
	}
}

void blx__io_commit_notice(struct blx__io *io)
{
	if (blx__group_is_leader(io->group)) {
		blx__env_post(io->group->info.env, &io->notice_post);
	}
}
