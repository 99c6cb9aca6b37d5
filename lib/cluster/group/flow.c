/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/flow.h"

#include "cluster/raft/shed.h"
#include "core/base/assert.h"

unsigned blx__flow_begin(struct blx__flow *flow, const struct raft_append_entries *args)
{
	if (flow->term != args->term) {
		*flow = (struct blx__flow){.term = args->term};
	}
	if (flow->sent == 0) {
		flow->began = args->prev_log_index;
	}
	flow->is_held = false;
	if (flow->sent <= args->prev_log_index) {
		return 0;
	}
	return flow->sent - args->prev_log_index < args->n_entries
		       ? (unsigned)(flow->sent - args->prev_log_index)
		       : args->n_entries;
}

bool blx__flow_admits(struct blx__flow *flow, size_t queued, raft_index match)
{
	flow->is_held = queued >= BLX__FLOW_QUEUE_MAX && flow->sent > match;
	return !flow->is_held;
}

bool blx__flow_has_shed(const struct raft_append_entries *args)
{
	unsigned i;

	for (i = 0; i < args->n_entries; i++) {
		if (blx__entry_is_shed(&args->entries[i])) {
			return true;
		}
	}
	return false;
}

void blx__flow_want(struct blx__flow *flow, const struct raft_append_entries *args, unsigned first)
{
	unsigned end = first;

	while (end < args->n_entries && blx__entry_is_shed(&args->entries[end])) {
		end++;
	}
	PRE(end > first);

	flow->is_held = true;
	flow->wanted = args->prev_log_index + first + 1;
	flow->wanted_last = args->prev_log_index + end;
	flow->wanted_commit = args->leader_commit;
}

unsigned blx__flow_fit(const struct raft_append_entries *args, unsigned first)
{
	size_t bytes = 0;
	unsigned i;

	PRE(first < args->n_entries);

	for (i = first; i < args->n_entries; i++) {
		bytes += args->entries[i].buf.len + sizeof args->entries[i];
		if ((bytes > BLX__FLOW_PIECE_BYTES || blx__entry_is_shed(&args->entries[i])) &&
			i > first) {
			break;
		}
	}
	return i - first;
}

void blx__flow_answer(struct blx__flow *flow, const struct raft_append_entries_result *result,
	uint64_t now_ns, uint64_t patience_ns)
{
	if (result->rejected == 0) {
		if (flow->sent != 0 && result->last_log_index > flow->began) {
			flow->refused_ns = 0;
		}
	} else if (flow->refused_ns == 0 || result->rejected <= flow->began ||
		   now_ns - flow->refused_ns >= patience_ns) {
		*flow = (struct blx__flow){.term = flow->term, .refused_ns = now_ns};
	}
}

void blx__flow_reset(struct blx__flow *flow)
{
	*flow = (struct blx__flow){0};
}
