/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/reads.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/preload.h"

#include <stddef.h>

/* Time after which an unanswered question is repeated. */
#define RETRY_MS 200

void blx__reads_init(struct blx__reads *reads, struct blx__group *group)
{
	*reads = (struct blx__reads){.group = group};
	blx__list_init(&reads->wanted);
	blx__list_init(&reads->round);
}

static struct blx__request *request_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__request, link);
}

/* Under the leader's lease, all acknowledged writes are committed here. */
static bool answered_by_lease(struct blx__reads *reads, struct blx__request *request)
{
	struct blx__group *group = reads->group;
	bool ok;
	uint64_t index;

	if (!blx__read_lease_holds(&group->read_lease)) {
		return false;
	}
	index = blx__guard_read_index(group->guard, &ok);
	if (!ok || index > blx__raft_applied(group->info.raft)) {
		return false;
	}
	request->index = index;
	group->counters.read_lease_reads++;
	blx__group_answer(group, request);
	return true;
}

void blx__reads_add(struct blx__reads *reads, struct blx__request *request)
{
	if ((request->flags & BLX__CALL_FORWARDED) != 0) {
		blx__io_hurry_notices(reads->group->io);
	}
	if (answered_by_lease(reads, request)) {
		return;
	}
	/* The poll begins the round, so that it serves all reads that came in this turn. */
	blx__request_move(request, BLX__REQUEST_READING, &reads->wanted);
}

/* Loads the items that the gets of the round will read, several at once. */
static void round_preload(const struct blx__reads *reads)
{
	struct blx__preload preload;
	struct blx__list *link;

	blx__preload_init(&preload, blx__group_inside(reads->group).tree);
	blx__list_foreach (link, &reads->round) {
		const struct blx__request *request = request_of(link);
		struct blx__get get;

		if (request->op == BLX__OP_GET &&
			blx__get_get(request->body, request->body_len, &get) == 0) {
			blx__preload_add(&preload, get.key, get.key_len);
		}
	}
	blx__preload_finish(&preload);
}

/* The round's index is confirmed. Its reads wait until the index is applied here. */
static void round_end(struct blx__reads *reads, uint64_t index)
{
	struct blx__group *group = reads->group;
	struct blx__list *link;

	PRE(reads->probing != reads->asking); /* one round at a time */

	reads->probing = false;
	reads->asking = false;
	if (reads->ended_noted_ns == 0) {
		reads->ended_index = index;
		reads->ended_noted_ns = reads->noted_ns;
	}
	blx__reads_applied(reads, blx__raft_applied(group->info.raft));
	round_preload(reads);
	while ((link = blx__list_pop_front(&reads->round)) != NULL) {
		struct blx__request *request = request_of(link);

		INVARIANT(request->state == BLX__REQUEST_READING);
		request->index = index;
		blx__request_move(request, BLX__REQUEST_APPLYING, &group->info.desk->applying);
	}
	blx__group_wake_applying(group);
	blx__reads_pump(reads);
}

/* The round failed. Its reads go to the front of the queue. */
static void round_void(struct blx__reads *reads)
{
	struct blx__list again;

	PRE(reads->probing != reads->asking);

	blx__list_init(&again);
	blx__list_splice(&again, &reads->round);
	blx__list_splice(&again, &reads->wanted);
	blx__list_splice(&reads->wanted, &again);
	reads->probing = false;
	reads->asking = false;
}

static bool is_among(const struct blx__reads *reads, uint64_t id, bool promised)
{
	unsigned k;

	for (k = 0; k < reads->answered_count; k++) {
		if (reads->answered[k] == id) {
			return reads->promised[k] || !promised;
		}
	}
	return false;
}

struct question {
	const struct blx__reads *reads; /* borrowed */
	bool promised;
};

static bool has_answered(const struct blx__member *member, void *data)
{
	const struct question *question = data;

	return member->id == question->reads->group->info.identity->id ||
	       is_among(question->reads, member->id, question->promised);
}

/* Returns whether a majority of the voters has confirmed the round, or has also promised.
 * Counts by the current configuration. */
static bool majority_answered(const struct blx__reads *reads, bool promised)
{
	struct question question = {.reads = reads, .promised = promised};

	return blx__members_majority(blx__group_members(reads->group), has_answered, &question);
}

/* This leader's round is confirmed. */
static void round_confirmed(struct blx__reads *reads)
{
	struct blx__read_round round = {.term = reads->term,
		.index = reads->index,
		.conf_index = reads->conf_index,
		.promise_ms = reads->promise_ms,
		.noted_ns = reads->noted_ns};

	PRE(reads->probing);

	if (reads->promise_ms != 0 && majority_answered(reads, true)) {
		blx__read_lease_take(&reads->group->read_lease, &round);
	}
	round_end(reads, reads->index);
}

static void probe_send(struct blx__reads *reads)
{
	struct blx__group *group = reads->group;
	const struct blx__members *members = blx__group_members(group);
	uint8_t payload[12];
	unsigned i;

	PRE(reads->probing);

	blx__store_u64(payload, reads->nonce);
	blx__store_u32(payload + 8, reads->promise_ms);
	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->role == BLX__VOTER && member->id != group->info.identity->id) {
			/* Ignore voters that are not connected; the others may be a majority. */
			(void)blx__group_send(
				group, member->id, BLX__KIND_PROBE, payload, sizeof payload);
		}
	}
}

static void round_begin_as_leader(struct blx__reads *reads)
{
	struct blx__group *group = reads->group;
	bool ok;
	uint64_t index = blx__guard_read_index(group->guard, &ok);

	PRE(!reads->probing && !reads->asking); /* one round at a time */

	if (!ok) {
		return; /* no entry of this term is committed yet; the next poll tries again */
	}
	INVARIANT(blx__list_empty(&reads->round)); /* a read never joins a round under way */
	blx__list_splice(&reads->round, &reads->wanted);
	reads->probing = true;
	reads->is_round_due = false;
	reads->is_round_requested = false;
	reads->nonce++;
	reads->group->counters.read_rounds++;
	reads->term = blx__group_term(group);
	reads->index = index;
	reads->conf_index = blx__raft_conf_index(group->info.raft);
	reads->answered_count = 0;
	reads->began_ns = blx__group_now_ns(group);
	reads->noted_ns = reads->began_ns;
	reads->promise_ms = blx__read_lease_promise_ms(&group->read_lease);
	(void)blx__read_lease_promise(&group->read_lease, reads->promise_ms);
	if (majority_answered(reads, false)) {
		round_confirmed(reads); /* this member is the only voter */
		return;
	}
	probe_send(reads);
}

/* A question to the leader. The nonce shows whether its round is still under way. */
struct ask {
	struct blx__reads *reads; /* borrowed */
	uint64_t nonce;
};

static void on_index(int code, const struct blx__response *response, void *data)
{
	struct ask *ask = data;
	struct blx__reads *reads = ask->reads;
	uint64_t nonce = ask->nonce;
	struct blx__reader reader;
	uint64_t index;

	blx__free(ask);
	reads->group->calls--;
	if (!reads->asking || nonce != reads->nonce) {
		return; /* the round was voided meanwhile; its index may be too old */
	}
	if (code != 0 || response->code != 0) {
		round_void(reads); /* the next tick or change begins another round */
		return;
	}
	reader = blx__reader_of(response->body, response->body_len);
	index = blx__get_u64(&reader);
	if (!blx__reader_done(&reader)) {
		round_void(reads);
		return;
	}
	round_end(reads, index);
}

static void round_begin_at_leader(struct blx__reads *reads, uint64_t leader)
{
	struct blx__group *group = reads->group;
	struct blx__call_head head = {
		.op = BLX__OP_READ_INDEX,
		.flags = BLX__CALL_FORWARDED,
		.timeout_ms = 2 * group->info.opts.election_timeout_ms,
		.group = group->info.number,
	};
	struct ask *ask = blx__malloc(sizeof *ask);
	uint64_t began_ns = blx__group_now_ns(group);

	PRE(leader != group->info.identity->id);
	PRE(!reads->probing && !reads->asking);
	INVARIANT(blx__list_empty(&reads->round));

	if (ask == NULL) {
		return;
	}
	*ask = (struct ask){.reads = reads, .nonce = reads->nonce + 1};
	if (blx__peers_call(group->info.peers, leader, &head, NULL, 0, on_index, ask) != 0) {
		blx__free(ask); /* not connected; the next tick tries again */
		return;
	}
	blx__list_splice(&reads->round, &reads->wanted);
	group->calls++;
	reads->asking = true;
	reads->is_round_due = false;
	reads->is_round_requested = false;
	reads->asked = leader;
	reads->nonce++;
	reads->group->counters.read_rounds++;
	reads->began_ns = began_ns;
	reads->noted_ns = began_ns;
}

void blx__reads_pump(struct blx__reads *reads)
{
	struct blx__group *group = reads->group;
	bool is_due = reads->is_round_due || reads->is_round_requested;
	uint64_t leader;

	if (reads->probing || reads->asking || group->info.failed ||
		(blx__list_empty(&reads->wanted) && (!is_due || group->info.stopping))) {
		return;
	}
	if (blx__group_is_leader(group)) {
		round_begin_as_leader(reads);
		return;
	}
	leader = blx__group_leader(group);
	if (leader != 0) {
		round_begin_at_leader(reads, leader);
	}
}

void blx__reads_on_probe_reply(
	struct blx__reads *reads, uint64_t from, const struct blx__probe_reply *reply)
{
	struct blx__group *group = reads->group;

	if (!reads->probing || reply->nonce != reads->nonce || reply->term > reads->term ||
		!blx__group_is_leader(group) || blx__group_term(group) != reads->term) {
		return; /* on a greater term, raft's own messages depose this leader */
	}
	if (is_among(reads, from, false) || reads->answered_count == BLX__READS_VOTERS_MAX) {
		return;
	}
	reads->promised[reads->answered_count] = reply->promised;
	reads->answered[reads->answered_count++] = from;
	if (blx__raft_conf_index(group->info.raft) != reads->conf_index) {
		blx__reads_on_change(reads);
		return;
	}
	if (majority_answered(reads, false)) {
		round_confirmed(reads);
	}
}

void blx__reads_applied(struct blx__reads *reads, uint64_t applied)
{
	if (reads->ended_noted_ns != 0 && reads->ended_index <= applied) {
		/* later rounds were noted later */
		INVARIANT(reads->ended_noted_ns >= atomic_load(&reads->current_ns));
		atomic_store(&reads->current_ns, reads->ended_noted_ns);
		blx__contact_confirm(reads->group, reads->ended_noted_ns);
		reads->ended_noted_ns = 0;
	}
	blx__read_lease_applied(&reads->group->read_lease, applied);
}

bool blx__reads_current_within(struct blx__reads *reads, uint64_t max_age_ms)
{
	uint64_t current_ns = atomic_load(&reads->current_ns);
	uint64_t age_ns = blx__group_now_ns(reads->group) - current_ns;

	return current_ns != 0 && age_ns / BLX__NS_PER_MS < max_age_ms;
}

bool blx__reads_confirm_since(struct blx__reads *reads, uint64_t since_ns)
{
	uint64_t current_ns = atomic_load(&reads->current_ns);

	if (current_ns != 0 && current_ns >= since_ns) {
		return true;
	}
	reads->is_round_requested = true;
	return false;
}

void blx__reads_on_change(struct blx__reads *reads)
{
	struct blx__group *group = reads->group;

	blx__read_lease_on_change(&group->read_lease);
	if (reads->probing &&
		(!blx__group_is_leader(group) || blx__group_term(group) != reads->term ||
			blx__raft_conf_index(group->info.raft) != reads->conf_index)) {
		round_void(reads);
	}
	if (reads->asking && group->info.leader != 0 && group->info.leader != reads->asked) {
		round_void(reads); /* the former leader may be paused, and never answer */
	}
	blx__reads_pump(reads);
}

void blx__reads_tick(struct blx__reads *reads)
{
	struct blx__group *group = reads->group;

	if (reads->probing &&
		blx__group_now_ns(group) - reads->began_ns > RETRY_MS * BLX__NS_PER_MS) {
		/* Repeat lost probes. The nonce stays the same, because both probes were sent
		 * after the round began. */
		reads->began_ns = blx__group_now_ns(group);
		probe_send(reads);
	}
	blx__reads_pump(reads);
}

void blx__group_wake_applying(struct blx__group *group)
{
	struct blx__list *link;
	struct blx__list *tmp;
	uint64_t applied = blx__raft_applied(group->info.raft);

	blx__reads_applied(&group->reads, applied);
	blx__list_foreach_safe (link, tmp, &group->info.desk->applying) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);

		INVARIANT(request->state == BLX__REQUEST_APPLYING);
		if (request->index <= applied) {
			blx__group_answer(group, request);
		}
	}
}
