/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends messages.
 *
 * A send that fails (libraft 0.15.0 recv_append_entries.c, recv.c). If io->send() returns an
 * error for the answer to an AppendEntries, libraft frees the entries a second time. Invariant:
 * send() returns 0 and reports failures by callback, after raft has returned.
 *
 * The life of a transfer (c6cfe58). struct raft_transfer contains the send request of its
 * TimeoutNow. Its callback may run, and its memory be freed, before the message has left.
 * Invariant: the inner raft_io never sees that request. The request also has no callback, and
 * not every raft_io checks for that.
 *
 * A member that is away (in every version; found by simulation). A new leader probes followers
 * from the end of its log. If it cannot send a probe, it starts again from the first entry. If
 * that entry was compacted, it sends its snapshot to a member that lacks only a few entries.
 * This happens to every crashed leader that comes back. Invariant: a probe that could not be
 * sent counts as lost on the way, and is sent again at the next heartbeat.
 *
 * Entries that were not sent (libraft 0.22; found by measurement). The leader ignores the result of
 * a send, and continues behind entries that were held back (group/flow.h). The follower refuses the
 * next message, and all that it has not acknowledged crosses the link again. Invariant: after a
 * failed send of entries, the leader continues at the first entry that is not acknowledged.
 *
 * An offer again and again (libraft 0.22; found by simulation). While a member fetches a snapshot,
 * the leader's heartbeats begin at the end of that snapshot. The member does not have it yet and
 * refuses, which libraft takes for a refusal of the snapshot. Invariant: only a member that gives
 * a snapshot up refuses it.
 *
 * A snapshot of another term (libraft 0.22; found by simulation). If the leader takes a new
 * snapshot while it reads the one to send, libraft sends the new one with its own index and the
 * term of the old one. Invariant: the index and the term are those of the snapshot.
 *
 * An answer without a leader (05746af). If a write or an install completes when no leader is
 * known, libraft sends the answer to member 0. Invariant: no message is sent to member 0.
 */
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stddef.h>

struct send {
	struct raft_io_send req;
	struct blx__list link;      /* in guard->sends or guard->unsent */
	struct blx__guard *guard;   /* borrowed; NULL: the guard was closed meanwhile */
	struct raft_io_send *outer; /* borrowed from raft; NULL: raft wants no callback */
	bool entries;
	raft_id probed; /* the receiver of an AppendEntries; 0: another message */
};

/* Returns whether this member leads and id is a server, and the server's place. */
static bool place_of(const struct blx__guard *guard, raft_id id, unsigned *ret_i)
{
	const struct raft *raft = guard->raft;
	unsigned i;

	for (i = 0; raft->state == RAFT_LEADER && i < raft->configuration.n; i++) {
		if (raft->configuration.servers[i].id == id) {
			*ret_i = i;
			return true;
		}
	}
	return false;
}

/* True if the leader is only probing the receiver. It must then not learn of a failed send. */
static bool is_probe(const struct send *send)
{
	unsigned i;

	return send->probed != 0 && place_of(send->guard, send->probed, &i) &&
	       blx__inner_probes(send->guard->raft, i) &&
	       blx__guard_cures(send->guard, BLX__CURE_AWAY);
}

/* Lets the leader probe the receiver of entries that were not sent, as libraft 0.15 does. */
static void take_back(const struct send *send)
{
	struct raft *raft = send->guard->raft;
	unsigned i;

	if (blx__guard_cures(send->guard, BLX__CURE_UNSENT) &&
		place_of(send->guard, send->probed, &i) && !blx__inner_probes(raft, i) &&
		blx__inner_offered(raft, i) == 0) {
		blx__inner_offer_set(raft, i, 0);
	}
}

/* Completes the send. raft frees the outer request in its callback, so this happens exactly
 * once. */
static void send_complete(struct send *send, int status)
{
	struct raft_io_send *outer = send->outer;

	if (status != 0 && is_probe(send)) {
		status = 0;
	}
	if (status != 0 && send->entries) {
		take_back(send);
	}

	if (send->entries) {
		INVARIANT(send->guard->entry_sends > 0);
		send->guard->entry_sends--;
	}
	blx__free(send);
	if (outer != NULL) {
		outer->cb(outer, status);
	}
}

static void on_sent(struct raft_io_send *req, int status)
{
	struct send *send = blx__container_of(req, struct send, req);
	struct blx__guard *guard = send->guard;

	if (guard == NULL) {
		blx__free(send);
		return;
	}
	blx__list_remove(&send->link);
	send_complete(send, status);
}

void blx__guard_unsent_pump(struct blx__guard *guard)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(&guard->unsent)) != NULL) {
		send_complete(blx__container_of(link, struct send, link), RAFT_NOCONNECTION);
	}
}

void blx__guard_sends_orphan(struct blx__guard *guard)
{
	struct blx__list *link;

	blx__guard_unsent_pump(guard);
	while ((link = blx__list_pop_front(&guard->sends)) != NULL) {
		struct send *send = blx__container_of(link, struct send, link);
		struct raft_io_send *outer = send->outer;

		send->guard = NULL; /* a late callback frees the send */
		if (outer != NULL && guard->closed) {
			outer->cb(outer, RAFT_CANCELED);
		}
	}
}

/* True for messages that only leaders and candidates send. */
static bool leads(const struct raft_message *message)
{
	return message->type == RAFT_IO_APPEND_ENTRIES || message->type == RAFT_IO_REQUEST_VOTE ||
	       message->type == RAFT_IO_INSTALL_SNAPSHOT;
}

/* Lets a heartbeat to a server that is to install a snapshot begin at the start of the log, which
 * every server accepts. */
static void heartbeat_correct(const struct blx__guard *guard, struct raft_message *message)
{
	unsigned i;

	if (message->append_entries.n_entries == 0 && place_of(guard, message->server_id, &i) &&
		blx__inner_offered(guard->raft, i) != 0 &&
		blx__guard_cures(guard, BLX__CURE_OFFER)) {
		message->append_entries.prev_log_index = 0;
		message->append_entries.prev_log_term = 0;
	}
}

/* Corrects the message where libraft gets it wrong. False: the message must not be sent. */
static bool may_leave(struct blx__guard *guard, struct raft_message *message)
{
	if (guard->failed || guard->closed || message->server_id == 0) {
		return false;
	}
	if (leads(message) && blx__guard_is_muted(guard)) {
		return false;
	}
	if (message->type == RAFT_IO_APPEND_ENTRIES) {
		blx__guard_conf_withhold(guard, message);
		heartbeat_correct(guard, message);
	}
	if (message->type == RAFT_IO_INSTALL_SNAPSHOT &&
		message->install_snapshot.last_index == guard->got_index &&
		blx__guard_cures(guard, BLX__CURE_OFFER_TERM)) {
		message->install_snapshot.last_term = guard->got_term;
	}
	if (message->type == RAFT_IO_REQUEST_VOTE_RESULT) {
		blx__guard_vote_result_raise(guard, &message->request_vote_result);
	}
	if (message->type == RAFT_IO_REQUEST_VOTE) {
		return blx__guard_vote_ask(guard, &message->request_vote);
	}
	return message->type != RAFT_IO_APPEND_ENTRIES_RESULT ||
	       blx__guard_ack_lower(guard, &message->append_entries_result);
}

static int send_plain(struct blx__guard *guard, struct raft_io_send *req,
	const struct raft_message *message, raft_io_send_cb cb)
{
	return guard->inner->send(guard->inner, req, message, cb);
}

int blx__guard_send(struct raft_io *io, struct raft_io_send *req,
	const struct raft_message *message, raft_io_send_cb cb)
{
	struct blx__guard *guard = blx__guard_of(io);
	struct raft_message corrected = *message;
	bool leaves = may_leave(guard, &corrected);
	struct send *send;

	if (cb == NULL && !blx__guard_cures(guard, BLX__CURE_TRANSFER) && leaves) {
		return send_plain(guard, req, &corrected, cb);
	}
	send = blx__calloc(1, sizeof *send);
	req->cb = cb;
	if (send == NULL) {
		blx__guard_fail(guard, RAFT_NOMEM, "send a message");
		return 0; /* leaks libraft's request; the member ends */
	}
	send->guard = guard;
	send->outer = cb != NULL ? req : NULL;
	send->entries =
		message->type == RAFT_IO_APPEND_ENTRIES && message->append_entries.n_entries > 0;
	send->probed = message->type == RAFT_IO_APPEND_ENTRIES ? message->server_id : 0;
	guard->entry_sends += send->entries;
	if (leaves) {
		int rv;

		INVARIANT(!guard->failed); /* nobody may learn of what is not recorded */
		rv = guard->inner->send(guard->inner, &send->req, &corrected, on_sent);
		if (rv == 0) {
			blx__list_push_back(&guard->sends, &send->link);
			return 0;
		}
		if (!blx__guard_cures(guard, BLX__CURE_SEND)) {
			guard->entry_sends -= send->entries;
			blx__free(send);
			return rv;
		}
	}
	blx__list_push_back(&guard->unsent, &send->link);
	return 0;
}
