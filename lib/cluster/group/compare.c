/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes of BLX__KIND_DIGEST: u8 step, and as u64 the sender's term, the index of its last
 * entry, the term and the index of its last durable committed entry, and the digest's index,
 * revision and hash. A later version may append more.
 */
#include "cluster/group/compare.h"

#include "cluster/group/impl.h"
#include "cluster/group/version.h"
#include "cluster/net/echoes.h"
#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/log_event.h"

#include <inttypes.h>

#define FRAME_LEN (1 + 7 * 8)

/* Ticks for which a round waits for a majority. */
#define ROUND_TICKS 3

enum step { ASK = 1, ANSWER = 2, VERDICT = 3 };

struct message {
	uint8_t step;
	uint64_t term;
	uint64_t last;
	struct blx__io_floor durable;
	struct blx__digest digest;
};

static struct blx__digest digest_of(struct blx__group *group)
{
	struct blx__machine_stats stats;

	blx__machine_stats_get(group->info.machine, &stats);
	return (struct blx__digest){
		.index = stats.index, .revision = stats.revision, .hash = stats.hash};
}

static bool digest_equal(const struct blx__digest *a, const struct blx__digest *b)
{
	PRE(a->index == b->index); /* other states differ without any fault */

	return a->revision == b->revision && a->hash == b->hash;
}

static void send_digest(
	struct blx__group *group, uint64_t id, enum step step, const struct blx__digest *digest)
{
	struct blx__io_floor durable = blx__rollback_durable(group);
	const uint64_t numbers[] = {blx__group_term(group), blx__raft_last(group->info.raft),
		durable.term, durable.index, digest->index, digest->revision, digest->hash};
	uint8_t bytes[FRAME_LEN] = {(uint8_t)step};
	size_t i;

	for (i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
		blx__store_u64(bytes + 1 + 8 * i, numbers[i]);
	}
	(void)blx__group_send(group, id, BLX__KIND_DIGEST, bytes, sizeof bytes);
}

static bool message_decode(struct blx__reader *reader, struct message *ret_message)
{
	*ret_message = (struct message){.step = blx__get_u8(reader)};
	ret_message->term = blx__get_u64(reader);
	ret_message->last = blx__get_u64(reader);
	ret_message->durable.term = blx__get_u64(reader);
	ret_message->durable.index = blx__get_u64(reader);
	ret_message->digest.index = blx__get_u64(reader);
	ret_message->digest.revision = blx__get_u64(reader);
	ret_message->digest.hash = blx__get_u64(reader);
	return blx__reader_ok(reader) && ret_message->digest.index != 0;
}

static void judge(
	struct blx__group *group, const struct blx__digest *own, const struct blx__digest *agreed)
{
	blx_error why = BLX_ERROR_INIT;

	if (digest_equal(own, agreed)) {
		blx__group_system(group)->counters.matches++;
		return;
	}
	(void)blx__error_set(&why, BLX_ECORRUPT,
		"at index %" PRIu64 " it has revision %" PRIu64 ", hash %016" PRIx64
		", and most voters %" PRIu64 ", %016" PRIx64,
		own->index, own->revision, own->hash, agreed->revision, agreed->hash);
	blx__divergence_stop(group, BLX__DIVERGED_STATE, why.message);
}

/* ---- a replica that is asked ------------------------------------------------------- */

void blx__compare_applied(struct blx__group *group)
{
	struct blx__compare *compare = &group->compare;

	if (compare->wanted != 0 && blx__group_inside(group).meta->index == compare->wanted) {
		compare->own = digest_of(group);
	}
}

static void judge_own(struct blx__group *group)
{
	struct blx__compare *compare = &group->compare;

	if (compare->verdict.index != 0 && compare->verdict.index == compare->own.index) {
		judge(group, &compare->own, &compare->verdict);
		compare->verdict.index = 0;
	}
}

/* A leader has all committed entries. So one whose log ends below the commit index here has lost
 * entries, unless its frame is older than that index. Terms do not show the loss if a sole voter
 * uses one again. */
static void judge_short_log(struct blx__group *group)
{
	struct blx__short_log *log = &group->compare.short_log;
	blx_error why = BLX_ERROR_INIT;

	if (log->leader == 0 || !blx__echoes_confirm_link(group->info.peers, log->leader)) {
		return;
	}
	log->leader = 0;
	(void)blx__error_set(&why, BLX_ECORRUPT,
		"entry %" PRIu64 " is committed here, but the leader's log ends at %" PRIu64,
		log->commit, log->last);
	blx__divergence_stop(group, BLX__DIVERGED_LOG, why.message);
}

void blx__compare_poll(struct blx__group *group)
{
	struct blx__compare *compare = &group->compare;

	judge_short_log(group);
	if (compare->wanted == 0 || blx__group_inside(group).meta->index < compare->wanted) {
		return;
	}
	/* A snapshot may have taken the machine past the index. */
	if (compare->own.index == compare->wanted) {
		send_digest(group, compare->asker, ANSWER, &compare->own);
		judge_own(group);
	}
	compare->wanted = 0;
}

static void hear_ask(struct blx__group *group, uint64_t from, const struct message *message)
{
	struct blx__compare *compare = &group->compare;
	uint64_t commit = blx__raft_committed(group->info.raft);

	commit = commit > group->replayed ? commit : group->replayed;
	if (message->last < commit) {
		compare->short_log = (struct blx__short_log){
			.leader = from, .last = message->last, .commit = commit};
	} else if (compare->wanted == 0 || compare->asker != from) {
		compare->wanted = message->digest.index;
		compare->asker = from;
		blx__compare_applied(group);
	}
	blx__compare_poll(group);
}

static void hear_verdict(struct blx__group *group, const struct blx__digest *agreed)
{
	struct blx__compare *compare = &group->compare;

	if (agreed->index == compare->wanted || agreed->index == compare->own.index) {
		compare->verdict = *agreed;
		judge_own(group);
	}
}

/* ---- the leader -------------------------------------------------------------------- */

static struct blx__compare_answer *answer_of(struct blx__compare_round *round, uint64_t id)
{
	unsigned i;

	for (i = 0; i < round->count; i++) {
		if (round->answers[i].id == id) {
			return &round->answers[i];
		}
	}
	return NULL;
}

struct tally {
	struct blx__compare_round *round;
	const struct blx__digest *digest;
};

static bool has_digest(const struct blx__member *member, void *data)
{
	const struct tally *tally = data;
	const struct blx__compare_answer *answer = answer_of(tally->round, member->id);

	return answer != NULL && digest_equal(&answer->digest, tally->digest);
}

static bool has_replica(const struct blx__group *group, const struct blx__member *member)
{
	return member->id != group->info.identity->id && member->role != BLX__SPARE;
}

static void decide(struct blx__group *group, const struct blx__digest *agreed)
{
	const struct blx__members *members = blx__group_members(group);
	struct blx__compare_round *round = &group->compare.round;
	unsigned i;

	PRE(round->agreed.index == 0);

	round->agreed = *agreed;
	group->compare.disputed_term = 0;
	for (i = 0; i < members->count; i++) {
		if (has_replica(group, &members->list[i])) {
			send_digest(group, members->list[i].id, VERDICT, agreed);
		}
	}
	judge(group, &round->own, agreed);
}

static void count_answer(struct blx__group *group, uint64_t id, const struct blx__digest *digest)
{
	struct blx__compare_round *round = &group->compare.round;
	struct tally tally = {.round = round, .digest = digest};

	if (digest->index != round->own.index || round->count == BLX__MEMBERS_MAX ||
		answer_of(round, id) != NULL) {
		return;
	}
	round->answers[round->count++] = (struct blx__compare_answer){.id = id, .digest = *digest};
	if (round->agreed.index == 0 &&
		blx__members_majority(blx__group_members(group), has_digest, &tally)) {
		decide(group, digest);
	}
}

static void ask_the_rest(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	struct blx__compare_round *round = &group->compare.round;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (!has_replica(group, &members->list[i]) || answer_of(round, id) != NULL) {
			continue;
		}
		send_digest(group, id, ASK, &round->own);
		if (round->agreed.index != 0) {
			send_digest(group, id, VERDICT, &round->agreed);
		}
	}
}

/* Returns a voter whose answer differs from the leader's digest. NULL: none. */
static const struct blx__member *find_dissenter(struct blx__group *group)
{
	const struct blx__compare_round *round = &group->compare.round;
	unsigned i;

	for (i = 0; i < round->count; i++) {
		const struct blx__member *member = blx__group_member(group, round->answers[i].id);

		if (member != NULL && member->role == BLX__VOTER &&
			!digest_equal(&round->answers[i].digest, &round->own)) {
			return member;
		}
	}
	return NULL;
}

static void report_dispute(struct blx__group *group)
{
	struct blx__compare *compare = &group->compare;
	const struct blx__member *other = find_dissenter(group);
	const char *own = group->info.identity->name;
	char buf[BLX__NAME_LEN_MAX + 32];
	const char *name;

	if (other == NULL || compare->disputed_term == compare->round.term) {
		return;
	}
	compare->disputed_term = compare->round.term;
	name = blx__group_member_name(group, other->id, buf, sizeof buf);
	blx__log_event(BLX__LOGGED(DIVERGED, own, .peer = name, .group = group->info.number,
			       .term = compare->round.term),
		"%s: its replica of group %u differs from that of %s at index %" PRIu64
		", and no majority of the voters agrees with either: start the other voters, or "
		"stop the wrong one and run \"blixard node rebuild --force\" there",
		own, group->info.number, name, compare->round.own.index);
}

/* Returns whether the round has ended, with a verdict or for lack of one. */
static bool round_tick(struct blx__group *group)
{
	struct blx__compare_round *round = &group->compare.round;

	if (round->agreed.index != 0) {
		return true;
	}
	if (round->ticks < ROUND_TICKS) {
		round->ticks++;
		return false;
	}
	report_dispute(group);
	return true;
}

static void round_begin(struct blx__group *group)
{
	struct blx__compare_round *round = &group->compare.round;

	round->term = blx__group_term(group);
	round->own = digest_of(group);
	round->agreed.index = 0;
	round->ticks = 0;
	round->count = 0;
}

void blx__compare_tick(struct blx__group *group)
{
	struct blx__compare_round *round = &group->compare.round;
	uint64_t index = blx__group_inside(group).meta->index;
	bool is_current;

	(void)blx__guard_read_index(group->guard, &is_current);
	if (!is_current || index == 0 || blx__group_version(group) < BLX__FORMAT_DIGESTS) {
		return;
	}
	if (round->term != blx__group_term(group) ||
		(round_tick(group) && (round->own.index != index || round->agreed.index == 0))) {
		round_begin(group);
	}
	ask_the_rest(group); /* first, because a sole voter's answer is the verdict */
	count_answer(group, group->info.identity->id, &round->own);
}

void blx__compare_on_link(struct blx__group *group, uint64_t id)
{
	struct blx__compare_round *round = &group->compare.round;
	struct blx__compare_answer *answer = answer_of(round, id);

	if (answer != NULL) {
		*answer = round->answers[--round->count];
	}
	if (group->compare.short_log.leader == id) {
		group->compare.short_log.leader = 0;
	}
}

bool blx__compare_is_disputed(const struct blx__group *group)
{
	return blx__group_is_leader(group) &&
	       group->compare.disputed_term == blx__group_term(group);
}

/* ---- frames ------------------------------------------------------------------------ */

void blx__compare_on_frame(struct blx__group *group, uint64_t from, struct blx__reader *reader)
{
	struct message message;
	bool is_of_leader;

	if (!message_decode(reader, &message) || message.term != blx__group_term(group)) {
		return;
	}
	blx__rollback_note(group, from, message.durable);
	is_of_leader = from == blx__raft_leader(group->info.raft);
	if (message.step == ASK && is_of_leader) {
		hear_ask(group, from, &message);
	} else if (message.step == VERDICT && is_of_leader) {
		hear_verdict(group, &message.digest);
	} else if (message.step == ANSWER && blx__group_is_leader(group) &&
		   message.term == group->compare.round.term) {
		count_answer(group, from, &message.digest);
	}
}
