/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Receives the leader's snapshot.
 *
 * Other disk work in progress (50d72f2, 2a38d3d). When raft accepts a snapshot, it empties its
 * log in memory and resets last_stored at once, although writes of older entries are still in
 * flight. It ignores the snapshot while it takes one of its own; the leader then retries after
 * install_snapshot_timeout. Invariant: the disk is idle when raft sees the message. The guard
 * holds the message until then; a newer one replaces it.
 *
 * Ignored because of a conflict (cowsql af243f81). libraft answers that it has the whole
 * snapshot if its entry at the snapshot's last index has the same term or a higher one. An
 * entry of a higher term is a different entry, of a leader that never committed it, yet the
 * leader counts the answer as a copy. Invariant (log matching): only an entry of the same term
 * is the same entry. libraft compares with >=, so the guard shows it a term higher than the
 * local one, and restores the true term before anything else reads it.
 */
#include "cluster/raft/guard_impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stddef.h>

static bool disk_busy(const struct blx__guard *guard)
{
	return guard->appends > 0 || guard->entry_sends > 0 || !blx__guard_disk_idle(guard);
}

static bool covers(const struct blx__guard *guard, const struct raft_install_snapshot *args)
{
	return args->last_index <= blx__inner_snapshot_index(guard->raft) ||
	       blx__guard_term_of(guard, args->last_index) == args->last_term;
}

/* Passes the message to raft. A snapshot is a committed prefix, so a log that covers it matches
 * it. */
static void deliver(struct blx__guard *guard, struct raft_message *message)
{
	struct raft_install_snapshot *args = &message->install_snapshot;
	raft_term local = blx__guard_term_of(guard, args->last_index);

	INVARIANT(guard->true_term == 0); /* raft is not in the middle of another snapshot */

	if (args->term < guard->raft->current_term) {
		blx__guard_refuse(guard, message);
		return;
	}
	if (covers(guard, args)) {
		blx__guard_ack_note(guard, args->term, args->last_index);
	} else if (local != 0 && blx__guard_is_committed(guard, args->last_index)) {
		blx__guard_diverge(
			guard, "the leader's snapshot differs from what is committed here");
		blx__guard_drop(guard, message);
		return;
	} else if (local > args->last_term && blx__guard_cures(guard, BLX__CURE_INSTALL)) {
		guard->true_term = args->last_term;
		args->last_term = local + 1;
	}
	blx__guard_deliver(guard, message);
	guard->true_term = 0;
}

static void hold(struct blx__guard *guard, struct raft_message *message)
{
	char *address = blx__strdup(message->server_address);

	if (address == NULL) {
		blx__guard_drop(guard, message);
		return;
	}
	blx__guard_install_forget(guard);
	guard->held = *message;
	guard->held_address = address;
}

void blx__guard_install_recv(struct blx__guard *guard, struct raft_message *message)
{
	PRE(message->type == RAFT_IO_INSTALL_SNAPSHOT);

	if (disk_busy(guard) && blx__guard_cures(guard, BLX__CURE_ORDER)) {
		hold(guard, message);
		return;
	}
	deliver(guard, message);
}

void blx__guard_install_pump(struct blx__guard *guard)
{
	struct raft_message message = guard->held;
	char *address = guard->held_address;

	if (address == NULL || guard->failed || disk_busy(guard)) {
		return;
	}
	guard->held_address = NULL;
	message.server_address = address;
	deliver(guard, &message);
	blx__free(address);
}

void blx__guard_install_forget(struct blx__guard *guard)
{
	if (guard->held_address == NULL) {
		return;
	}
	blx__guard_drop(guard, &guard->held);
	blx__free(guard->held_address);
	guard->held_address = NULL;
}
