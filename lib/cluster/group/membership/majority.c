/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/majority.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/request/target.h"

#include <stdio.h>
#include <string.h>

/* The voters get this many election timeouts to answer, or half of the request's timeout. A
 * connected voter gets at least one, even if the request then times out. */
#define PATIENCE_TIMEOUTS 3

struct remaining {
	unsigned voters;
	unsigned available;
	char missing[200]; /* the others, each with its cause */
	bool is_early;     /* one of the others has not had the time to answer */
};

static uint64_t timeout_ns(const struct blx__group *group)
{
	return blx__group_timeout_ns(group);
}

/* Returns why the voter could not help to commit the change. NULL: it could. Only an answer after
 * the request's arrival counts, because the voter may have died a moment before. */
static const char *why_missing(
	struct blx__group *group, const struct blx__request *request, uint64_t id)
{
	uint64_t heard_ns = blx__peers_heard_ns(group->info.peers, id);

	if (id == group->info.identity->id) {
		return NULL;
	}
	if (!blx__peers_connected(group->info.peers, id) || heard_ns <= request->since_ns ||
		heard_ns + timeout_ns(group) < blx__group_now_ns(group)) {
		return "does not answer";
	}
	if (blx__disk_is_full(group, id)) {
		return "has a full disk";
	}
	return blx__raft_match(group->info.raft, id) < group->changes.asked_index ? "lags behind"
										  : NULL;
}

static bool may_still_answer(struct blx__group *group, uint64_t id)
{
	return blx__peers_connected(group->info.peers, id) && !blx__disk_is_full(group, id) &&
	       blx__group_now_ns(group) - group->changes.asked_ns < timeout_ns(group);
}

static struct remaining remaining_without(
	struct blx__group *group, const struct blx__request *request, uint64_t id)
{
	const struct blx__members *members = blx__group_members(group);
	struct remaining remaining = {0};
	unsigned i;

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		size_t len = strlen(remaining.missing);
		const char *why;

		if (member->role != BLX__VOTER || member->id == id) {
			continue;
		}
		why = why_missing(group, request, member->id);
		remaining.voters++;
		if (why == NULL) {
			remaining.available++;
		} else {
			remaining.is_early |= may_still_answer(group, member->id);
			(void)snprintf(remaining.missing + len, sizeof remaining.missing - len,
				"%s%s %s", len > 0 ? ", " : "", member->name, why);
		}
	}
	return remaining;
}

static bool may_wait(const struct blx__group *group, const struct blx__request *request)
{
	uint64_t waited_ns = blx__group_now_ns(group) - request->since_ns;

	return waited_ns < PATIENCE_TIMEOUTS * timeout_ns(group) &&
	       blx__request_left_ms(request) > request->timeout_ms / 2;
}

enum blx__majority_verdict blx__majority_check(
	struct blx__group *group, struct blx__request *request)
{
	const struct blx__member *member;
	struct remaining remaining;
	struct blx__target target;

	PRE(blx__group_is_leader(group));

	if ((request->op != BLX__OP_DEMOTE && request->op != BLX__OP_REMOVE) ||
		blx__target_decode(request->body, request->body_len, &target) != 0 ||
		target.is_forced) {
		return BLX__MAJORITY_ADMITS;
	}
	member = blx__members_find_name(blx__group_members(group), target.name);
	if (member == NULL || member->role != BLX__VOTER) {
		return BLX__MAJORITY_ADMITS;
	}
	if (request->since_ns > group->changes.asked_ns) {
		/* The request may be older than this member's leadership. */
		group->changes.asked_ns = blx__group_now_ns(group);
		group->changes.asked_index = blx__raft_committed(group->info.raft);
	}
	remaining = remaining_without(group, request, member->id);
	/* The last voter gets its own refusal in changes.c. */
	if (remaining.voters == 0 || 2 * remaining.available > remaining.voters) {
		return BLX__MAJORITY_ADMITS;
	}
	if (remaining.is_early || may_wait(group, request)) {
		blx__group_defer(group, request);
		return BLX__MAJORITY_WAITS;
	}
	blx__request_fail(request, BLX_ENOQUORUM,
		"%s %s: the cluster would lose its majority, with %u of the %u remaining voters "
		"available: %s; bring the missing voters back or remove them first, or use the "
		"option force",
		blx__op_row(request->op)->name, target.name, remaining.available, remaining.voters,
		remaining.missing);
	return BLX__MAJORITY_REFUSES;
}
