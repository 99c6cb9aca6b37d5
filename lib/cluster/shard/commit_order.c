/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order in which an attempt gets its locks. docs/models/lock_order.pml has the argument.
 *
 * Invariant: an attempt waits only in a group above all other groups in which it has asked for a
 * lock. The home counts like any other group. The system group has no locks.
 *
 * An ordered attempt needs an intent (shard/intent.h) in each group below its highest part. It
 * waits for the lowest. The others are often free by then, so it tries them all at once, without a
 * wait. If one is refused, it gives up those above, and waits there. It then prepares all parts at
 * once, and only the highest may wait. DECIDE waits only in a home above all parts.
 *
 * Intents cost round trips. So an attempt that would need any is optimistic, unless its keys
 * are known to be contended: it prepares all parts at once, and none of them waits.
 */
#include "cluster/group/group.h"
#include "cluster/group/version.h"
#include "cluster/shard/commit_impl.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/intent.h"
#include "cluster/shard/route.h"
#include "core/base/assert.h"
#include "core/base/time.h"

static unsigned highest_part(const struct commit *commit)
{
	return commit->count > 0 ? commit->parts[commit->count - 1].group : BLX__SYSTEM_GROUP;
}

static uint8_t age_of(const struct commit *commit)
{
	uint64_t now = blx__group_now_ns(commit->shards->system);

	return blx__age_encode((now - commit->request->since_ns) / BLX__NS_PER_MS);
}

/* Call for each request that asks a group for locks. */
static void note_asked(struct commit *commit, unsigned group, bool may_wait)
{
	INVARIANT(!may_wait || group >= commit->highest_asked); /* the order of locks */

	commit->highest_asked = group > commit->highest_asked ? group : commit->highest_asked;
}

bool blx__commit_has_order(const struct blx__shards *shards)
{
	return blx__group_version(shards->system) >= BLX__FORMAT_INTENTS;
}

struct blx__attempt blx__commit_step(struct commit *commit, unsigned group)
{
	struct blx__attempt step = commit->attempt;

	if (commit->has_order) {
		step.is_ordered = group == step.home
					  ? group > highest_part(commit)
					  : step.is_ordered && group == highest_part(commit);
		step.retries = step.is_ordered ? age_of(commit) : 0;
		note_asked(commit, group, step.is_ordered);
	}
	return step;
}

/* A learner's retry would arrive as a new write, without its age. So the coordinator repeats a
 * delegated write itself, but only in the first half of its time: the learner is to know before
 * its deadline that the write was not applied. */
bool blx__commit_repeats_delegated(struct commit *commit, const struct blx__response *response)
{
	struct blx__request *request = commit->request;

	if ((request->flags & BLX__CALL_DELEGATED) == 0 || response->code != BLX__ELOCKED ||
		response->outcome != BLX_OUTCOME_NOT_APPLIED ||
		blx__request_left_ms(request) <= request->timeout_ms / 2) {
		return false;
	}
	INVARIANT(!request->maybe_applied);
	commit->request = NULL;
	blx__request_release(request);
	request->group = BLX__SYSTEM_GROUP; /* as it has arrived */
	blx__route_again(commit->shards, request, BLX__ELOCKED);
	return true;
}

/* ---- contended keys --------------------------------------------------------------- */

struct contention {
	struct blx__shards *shards;
	uint64_t now_ns;
	bool is_retry;
};

/* Notes the key of a retry. Otherwise returns whether a recent retry had the key. */
static int visit_key(void *data, const struct blx__txn_line *line)
{
	const struct contention *contention = data;
	struct blx__shards *shards = contention->shards;
	uint64_t *until_ns = &shards->contended_until_ns[blx__table_hash(line->key, line->key_len) %
							 BLX__CONTENDED_KEYS];

	if (contention->is_retry) {
		*until_ns = contention->now_ns + blx__shards_timeout_ns(shards);
		return 0;
	}
	return *until_ns > contention->now_ns;
}

/* A failed optimistic attempt holds its other locks for a round, which delays those who wait. */
static bool is_contended(const struct commit *commit)
{
	struct contention contention = {.shards = commit->shards,
		.now_ns = blx__group_now_ns(commit->shards->system),
		.is_retry = commit->request->tries > 0};

	return blx__txn_visit(&commit->txn, visit_key, &contention) != 0 || contention.is_retry ||
	       commit->has_waited;
}

/* ---- intents ---------------------------------------------------------------------- */

/* Returns the next group after this one that needs an intent, or the system group. */
static unsigned next_intent(const struct commit *commit, unsigned after)
{
	unsigned end = highest_part(commit);
	unsigned next = end;

	for (unsigned i = 0; i < commit->lines; i++) {
		if (commit->groups[i] > after && commit->groups[i] < next) {
			next = commit->groups[i];
		}
	}
	return next < end ? next : BLX__SYSTEM_GROUP;
}

struct selection {
	const uint8_t *groups; /* of this line and the following ones */
	unsigned group;
	struct blx__buf lines;
};

static int select_line(void *data, const struct blx__txn_line *line)
{
	struct selection *selection = data;

	if (*selection->groups++ == selection->group) {
		blx__intent_add_line(&selection->lines, line);
	}
	return 0;
}

static bool send_intent(const struct blx__errand_opts *opts, const struct blx__intent *intent)
{
	struct blx__buf body = {0};

	blx__intent_encode(&body, intent);
	return blx__errand_start(opts, BLX__OP_INTENT, &body);
}

static void on_waited(const struct blx__response *response, void *data, uint64_t group);
static void on_tried(const struct blx__response *response, void *data, uint64_t group);

static void ask(struct commit *commit, unsigned group, bool may_wait)
{
	struct selection selection = {.groups = commit->groups, .group = group};
	struct blx__errand_opts opts = {.owner = commit->shards->system,
		.group = group,
		.timeout_ms = blx__request_left_ms(commit->request) + 1,
		.cb = may_wait ? on_waited : on_tried,
		.data = commit,
		.tag = group};
	struct blx__intent intent = {.id = commit->attempt.id,
		.age = age_of(commit),
		.may_wait = may_wait,
		.is_home = group == commit->attempt.home};

	note_asked(commit, group, may_wait);
	(void)blx__txn_visit(&commit->txn, select_line, &selection);
	intent.lines = (struct blx__span){selection.lines.data, selection.lines.len};
	commit->has_intent[group] = blx__buf_ok(&selection.lines) && send_intent(&opts, &intent);
	commit->waiting += commit->has_intent[group];
	commit->request->group = (uint8_t)group; /* for the message if it times out */
	blx__buf_finish(&selection.lines);
}

/* These two return whether they have sent an intent. */
static bool wait_for_next(struct commit *commit)
{
	unsigned group = next_intent(commit, commit->highest_asked);

	if (group != BLX__SYSTEM_GROUP) {
		ask(commit, group, true);
	}
	return commit->waiting > 0;
}

static bool ask_for_rest(struct commit *commit)
{
	unsigned group = next_intent(commit, commit->highest_asked);

	if (group == BLX__SYSTEM_GROUP || next_intent(commit, group) == BLX__SYSTEM_GROUP) {
		return wait_for_next(commit);
	}
	commit->lowest_refused = BLX__GROUPS_MAX;
	for (; group != BLX__SYSTEM_GROUP; group = next_intent(commit, group)) {
		ask(commit, group, false);
	}
	return commit->waiting > 0;
}

static void end_intents(struct commit *commit)
{
	PRE(commit->waiting == 0);

	if (commit->queue != NULL) {
		blx__commit_queue_start(commit->queue);
	} else {
		(void)blx__commit_prepare(commit, NULL);
	}
}

/* After another error than a lock, the attempt goes on without further intents. Its commands then
 * find the cause, or succeed: not every member of cluster version 5 knows intents. */
static void on_waited(const struct blx__response *response, void *data, uint64_t group)
{
	struct commit *commit = data;

	PRE(commit->waiting == 1 && commit->highest_asked == group);

	commit->waiting = 0;
	if (response->code == BLX__ELOCKED) {
		blx__commit_refuse(commit, response);
	}
	if (response->code != 0 || commit->request == NULL || !ask_for_rest(commit)) {
		end_intents(commit);
	}
}

static void on_tried(const struct blx__response *response, void *data, uint64_t group)
{
	struct commit *commit = data;

	PRE(commit->waiting > 0);

	if (response->code != 0 && group < commit->lowest_refused) {
		commit->lowest_refused = (unsigned)group;
	}
	if (--commit->waiting > 0) {
		return;
	}
	if (commit->lowest_refused != BLX__GROUPS_MAX && commit->request != NULL) {
		blx__commit_drop_intents(commit, commit->lowest_refused + 1);
		commit->highest_asked = commit->lowest_refused - 1;
		if (wait_for_next(commit)) {
			return;
		}
	}
	end_intents(commit);
}

bool blx__commit_send_intents(struct commit *commit)
{
	PRE(commit->highest_asked == BLX__SYSTEM_GROUP && commit->waiting == 0);

	if (!commit->has_order || commit->request == NULL ||
		blx__commit_ends_without_quorum(commit)) {
		return false;
	}
	commit->attempt.is_ordered =
		next_intent(commit, BLX__SYSTEM_GROUP) == BLX__SYSTEM_GROUP || is_contended(commit);
	return commit->attempt.is_ordered && wait_for_next(commit);
}

void blx__commit_drop_intents(struct commit *commit, unsigned from)
{
	for (unsigned group = from; group <= commit->highest_asked; group++) {
		struct blx__errand_opts opts = {.owner = commit->shards->system, .group = group};

		if (commit->has_intent[group]) {
			(void)send_intent(&opts, &(struct blx__intent){.id = commit->attempt.id});
			commit->has_intent[group] = false;
		}
	}
}
