/* SPDX-License-Identifier: Apache-2.0 */
/* Hands the frames of other members, and the events of their connections, to the parts. */
#include "cluster/group/impl.h"

/* Promise before reading the term. The member then stays in the reported term for the time of
 * the promise. A learner gets none, or it could prevent all elections. */
static void on_probe(struct blx__group *group, uint64_t id, struct blx__reader *reader)
{
	uint64_t nonce = blx__get_u64(reader);
	uint32_t promise_ms = blx__get_u32(reader);
	uint8_t reply[17];

	if (!blx__reader_done(reader)) {
		return;
	}
	reply[16] = blx__io_knows_voter(group->io, id) &&
		    blx__read_lease_promise(&group->read_lease, promise_ms);
	blx__store_u64(reply, nonce);
	blx__store_u64(reply + 8, blx__group_term(group));
	(void)blx__group_send(group, id, BLX__KIND_PROBE_REPLY, reply, sizeof reply);
}

static void on_probe_reply(struct blx__group *group, uint64_t id, struct blx__reader *reader)
{
	struct blx__probe_reply reply = {.nonce = blx__get_u64(reader)};

	reply.term = blx__get_u64(reader);
	reply.promised = blx__get_bool(reader);
	if (blx__reader_done(reader)) {
		blx__reads_on_probe_reply(&group->reads, id, &reply);
	}
}

bool blx__group_frame_names_group(const struct blx__frame *frame)
{
	return frame->kind == BLX__KIND_RAFT || frame->kind == BLX__KIND_PROBE ||
	       frame->kind == BLX__KIND_PROBE_REPLY || frame->kind == BLX__KIND_WHO_VOTES ||
	       frame->kind == BLX__KIND_VOTERS || frame->kind == BLX__KIND_DIGEST ||
	       frame->kind == BLX__KIND_RECEIPT;
}

bool blx__group_frame_asks_vote(const struct blx__frame *frame)
{
	return frame->kind == BLX__KIND_RAFT && blx__io_asks_vote(frame);
}

void blx__group_on_frame(struct blx__group *group, uint64_t from, const struct blx__frame *frame)
{
	struct blx__reader reader = blx__reader_of(frame->payload, frame->len);

	if (frame->kind == BLX__KIND_RAFT) {
		blx__io_on_frame(group->io, from, frame);
	} else if (frame->kind == BLX__KIND_PROBE) {
		on_probe(group, from, &reader);
	} else if (frame->kind == BLX__KIND_PROBE_REPLY) {
		on_probe_reply(group, from, &reader);
	} else if (frame->kind == BLX__KIND_WHO_VOTES) {
		blx__io_on_who_votes(group->io, from);
	} else if (frame->kind == BLX__KIND_VOTERS) {
		blx__io_on_voters(group->io, from, &reader);
	} else if (frame->kind == BLX__KIND_DIGEST) {
		blx__compare_on_frame(group, from, &reader);
	} else if (frame->kind == BLX__KIND_RECEIPT) {
		blx__rollback_on_frame(group, from, &reader);
	} else if (frame->kind == BLX__KIND_DISK) {
		blx__disk_on_frame(&group->disk, from, &reader);
	} else if (frame->kind == BLX__KIND_DISK_SPEED) {
		blx__disk_monitor_on_frame(group, from, &reader);
	} else if (frame->kind == BLX__KIND_DIVERGED) {
		blx__divergence_on_frame(group, from);
	}
}

bool blx__group_is_starting(const struct blx__group *group)
{
	return group->counters.leaders_seen == 0;
}

static bool are_all_voters_starting(struct blx__group *system)
{
	const struct blx__members *members = blx__group_members(system);
	unsigned i;

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->role == BLX__VOTER && member->id != system->info.identity->id &&
			!blx__peers_is_starting(system->info.peers, member->id)) {
			return false;
		}
	}
	return true;
}

void blx__group_on_link(struct blx__group *system, uint64_t id, bool connected)
{
	blx__disk_on_link(&system->disk, id, connected);
	blx__disk_monitor_on_link(system, id, connected);
	if (connected && blx__group_is_running(system) && blx__group_is_starting(system) &&
		are_all_voters_starting(system)) {
		blx__io_all_restarted(system->io);
	}
}

void blx__group_on_gone(struct blx__group *group, uint64_t id)
{
	blx__io_leader_gone(group->io, id);
}
