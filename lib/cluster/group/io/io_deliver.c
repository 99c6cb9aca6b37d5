/* SPDX-License-Identifier: Apache-2.0 */
/* Passes a message that was admitted to raft. */
#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/raft/wire.h"
#include "core/base/assert.h"

static bool is_from_leader(const struct blx__io *io, const struct raft_message *message)
{
	raft_term term = blx__group_term(io->group);

	return (message->type == RAFT_IO_APPEND_ENTRIES && message->append_entries.term >= term) ||
	       (message->type == RAFT_IO_INSTALL_SNAPSHOT &&
		       message->install_snapshot.term >= term);
}

/* Call before raft sees the message: afterwards it is not known which entries are news. */
static void trace_answer(struct blx__group *group, const struct raft_message *message, raft_id from)
{
	const struct raft_append_entries_result *result = &message->append_entries_result;

	if (message->type == RAFT_IO_APPEND_ENTRIES_RESULT && result->rejected == 0 &&
		result->term == blx__group_term(group) && blx__group_is_leader(group)) {
		blx__trace_entries(group, BLX__TRACE_STORED, from,
			blx__raft_match(group->info.raft, from) + 1, result->last_log_index);
	}
}

void blx__io_deliver(struct blx__io *io, struct raft_message *message, raft_id from)
{
	PRE(from != io->group->info.identity->id);

	if (io->closed || !io->started || io->group->info.failed) {
		blx__wire_free(message);
		return;
	}
	if (is_from_leader(io, message) && message->type == RAFT_IO_APPEND_ENTRIES) {
		blx__group_hear_leader(io->group, message->append_entries.leader_commit);
		blx__group_hear_commit(io->group, message->append_entries.leader_commit);
	} else if (is_from_leader(io, message)) {
		blx__group_hear_offer(io->group);
	}
	if (io->group->traces.count > 0) {
		trace_answer(io->group, message, from);
	}
	io->group->measures.pre_votes_refused += blx__wire_refuses_pre_vote(message);
	message->server_id = from;
	message->server_address = "?"; /* libraft only hands it back; answers are sent by id */
	if (message->type == RAFT_IO_APPEND_ENTRIES) {
		blx__io_pace_deliver(io, message);
	} else {
		io->recv_cb(&io->io, message);
	}
	blx__group_changed(io->group);
}
