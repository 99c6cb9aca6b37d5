/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which members may lead, stand for election and raise the term. libraft believes all of them.
 * Messages are only dropped here, which a network may do as well, so the safety of raft does not
 * depend on this file. raft/vouch.h explains why raft stays live.
 *
 * The bytes of BLX__KIND_VOTERS: u64 term and u64 index of the last entry, u8 n, n times u64 id.
 */
#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "core/base/log.h"
#include "core/base/time.h"

/* For how many election timeouts a leader ignores the greater term of a member without a vote. */
#define HOLD_TIMEOUTS 10

#define WARN_NS       (60 * BLX__NS_PER_S)

static uint64_t round_ns(const struct blx__io *io)
{
	return io->group->info.opts.election_timeout_ms * BLX__NS_PER_MS;
}

static bool is_voter(const struct blx__members *members, uint64_t id)
{
	const struct blx__member *member = blx__members_find(members, id);

	return member != NULL && member->role == BLX__VOTER;
}

bool blx__io_knows_voter(struct blx__io *io, uint64_t id)
{
	struct blx__group *group = io->group;
	struct blx__group *system = group->info.system;
	const struct blx__member *member;

	if (is_voter(blx__group_members(group), id) || is_voter(blx__group_committed(group), id)) {
		return true;
	}
	if (system == NULL) {
		return blx__group_members(group)->count == 0; /* it has just joined */
	}
	member = blx__group_member(system, id);
	return member != NULL &&
	       (member->role == BLX__VOTER || system->info.ops->may_hold(system, member->name));
}

/* ---- questions and answers ---- */

static void testify(struct blx__group *group, struct blx__testimony *ret_testimony)
{
	const struct blx__members *members = blx__group_members(group);
	struct blx__voters *voters = &ret_testimony->voters;
	uint64_t last = blx__raft_last(group->info.raft);
	unsigned i;

	ret_testimony->index = last;
	ret_testimony->term = last != 0 ? blx__guard_term_of(group->guard, last) : 0;
	voters->count = 0;
	for (i = 0; i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER) {
			voters->ids[voters->count++] = members->list[i].id;
		}
	}
}

/* A replica below its floor does not vote, so it must not count for a majority. */
static bool may_testify(const struct blx__io *io)
{
	return io->started && !io->closed && !blx__io_is_below_floor(io);
}

static void ask(struct blx__io *io)
{
	struct blx__group *group = io->group;
	const struct blx__testimony *newest = &io->vouch.newest;
	unsigned i;

	for (i = 0; i < newest->voters.count; i++) {
		uint64_t id = newest->voters.ids[i];

		if (id != group->info.identity->id) {
			(void)blx__group_send(group, id, BLX__KIND_WHO_VOTES, "", 0);
		} else if (may_testify(io)) {
			(void)blx__vouch_hear(&io->vouch, id, newest, blx__group_now_ns(group));
		}
	}
}

void blx__io_on_who_votes(struct blx__io *io, uint64_t from)
{
	struct blx__testimony own;
	struct blx__buf buf;
	unsigned i;

	if (!may_testify(io)) {
		return;
	}
	testify(io->group, &own);
	blx__buf_init(&buf);
	blx__put_u64(&buf, own.term);
	blx__put_u64(&buf, own.index);
	blx__put_u8(&buf, (uint8_t)own.voters.count);
	for (i = 0; i < own.voters.count; i++) {
		blx__put_u64(&buf, own.voters.ids[i]);
	}
	if (blx__buf_ok(&buf)) {
		(void)blx__group_send(io->group, from, BLX__KIND_VOTERS, buf.data, buf.len);
	}
	blx__buf_finish(&buf);
}

_Static_assert(BLX__MEMBERS_MAX == UINT8_MAX, "any count in a frame fits, and any count here");

void blx__io_on_voters(struct blx__io *io, uint64_t from, struct blx__reader *reader)
{
	struct blx__testimony told = {.term = blx__get_u64(reader)};
	unsigned i;

	told.index = blx__get_u64(reader);
	told.voters.count = blx__get_u8(reader);
	for (i = 0; i < told.voters.count; i++) {
		told.voters.ids[i] = blx__get_u64(reader);
	}
	if (blx__reader_ok(reader) && !io->closed &&
		blx__vouch_hear(&io->vouch, from, &told, blx__group_now_ns(io->group))) {
		ask(io);
	}
}

/* ---- verdicts ---- */

static void warn_helpless(struct blx__io *io, uint64_t from, uint64_t now)
{
	char name[BLX__NAME_LEN_MAX + 32];

	if (io->warned_ns != 0 && now - io->warned_ns < WARN_NS) {
		return;
	}
	io->warned_ns = now;
	blx__log(BLX__LOG_WARN, "group",
		"%s: believes that %s votes in group %u, because too few voters answer to check it",
		io->group->info.identity->name,
		blx__group_member_name(io->group, from, name, sizeof name), io->group->info.number);
}

static bool may_lead(struct blx__io *io, uint64_t from)
{
	uint64_t now = blx__group_now_ns(io->group);
	uint64_t leader = blx__group_leader(io->group);

	if (blx__vouch_is_due(&io->vouch, now, round_ns(io))) {
		struct blx__testimony own;

		testify(io->group, &own);
		blx__vouch_begin(&io->vouch, &own, now, round_ns(io));
		ask(io);
	}
	if (leader != 0 && blx__io_knows_voter(io, leader)) {
		blx__vouch_confirm(&io->vouch);
	}
	if (blx__vouch_has(&io->vouch, from, now, round_ns(io))) {
		return true;
	}
	if (!blx__vouch_is_helpless(&io->vouch)) {
		return false;
	}
	warn_helpless(io, from, now);
	return true;
}

/* A correct learner can be ahead: it has voted for a candidate that is gone, or has stood itself
 * before it was demoted. It refuses all entries until the leader's term is as great. So the leader
 * gives way, but late, which limits how often a forger can cause an election. */
static bool may_depose(struct blx__io *io)
{
	uint64_t term = blx__group_term(io->group);
	uint64_t now = blx__group_now_ns(io->group);

	if (!blx__group_is_leader(io->group)) {
		return false;
	}
	if (io->held_term != term) {
		io->held_term = term;
		io->held_ns = now;
	}
	return now - io->held_ns >= HOLD_TIMEOUTS * round_ns(io);
}

/* A leader that was believed stays so for its term. A new member reads old configurations from it,
 * whose voters may all be gone. */
static bool is_of_own_leader(struct blx__io *io, const struct raft_message *message, raft_id from)
{
	raft_term term = blx__group_term(io->group);

	return from == blx__raft_leader(io->group->info.raft) &&
	       ((message->type == RAFT_IO_APPEND_ENTRIES && message->append_entries.term == term) ||
		       (message->type == RAFT_IO_INSTALL_SNAPSHOT &&
			       message->install_snapshot.term == term));
}

bool blx__io_believes(struct blx__io *io, const struct raft_message *message, raft_id from)
{
	if (message->type == RAFT_IO_APPEND_ENTRIES_RESULT) {
		return message->append_entries_result.term <= blx__group_term(io->group) ||
		       blx__io_knows_voter(io, from) || may_depose(io);
	}
	if (is_of_own_leader(io, message, from) || blx__io_knows_voter(io, from)) {
		return true;
	}
	/* A candidate asks only its own voters. */
	return message->type != RAFT_IO_REQUEST_VOTE_RESULT && may_lead(io, from);
}
