/* SPDX-License-Identifier: Apache-2.0 */
#include "forger.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/member/impl.h"
#include "cluster/raft/wire.h"
#include "mutate.h"

#include <string.h>

bool __real_blx__io_believes(struct blx__io *io, const struct raft_message *message, raft_id from);
bool __wrap_blx__io_believes(struct blx__io *io, const struct raft_message *message, raft_id from);

bool __wrap_blx__io_believes(struct blx__io *io, const struct raft_message *message, raft_id from)
{
	return sim_mutations.which == SIM_MUTATE_ANY_LEADER ||
	       __real_blx__io_believes(io, message, from);
}

bool sim_forge(
	struct sim_member *from, const struct sim_member *to, const char *kind, uint64_t term)
{
	struct raft_message message;
	struct blx__buf buf = {0};

	if (strcmp(kind, "entries") == 0) {
		message = (struct raft_message){
			.type = RAFT_IO_APPEND_ENTRIES, .append_entries = {.term = term}};
	} else if (strcmp(kind, "vote") == 0) {
		message = (struct raft_message){.type = RAFT_IO_REQUEST_VOTE,
			.request_vote = {.term = term,
				.candidate_id = from->node->identity.id,
				.disrupt_leader = true}};
	} else if (strcmp(kind, "answer") == 0) {
		message = (struct raft_message){.type = RAFT_IO_APPEND_ENTRIES_RESULT,
			.append_entries_result = {.term = term}};
	} else {
		return false;
	}
	sim_env_enter(&from->env, false);
	if (blx__wire_put(&buf, &message, 0, 0) == 0) {
		(void)blx__group_send(from->node->group, to->node->identity.id, BLX__KIND_RAFT,
			buf.data, buf.len);
	}
	sim_env_leave(&from->env);
	blx__buf_finish(&buf);
	return true;
}
