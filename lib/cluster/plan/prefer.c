/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/prefer.h"

#include "core/base/assert.h"
#include "core/base/time.h"

#include <stddef.h>

/* Members that start together are all seen within this time, so leadership moves only once. */
#define SETTLE_NS (2 * BLX__NS_PER_S)

/* In units of leader.stable_after: a shorter time of health or of leadership is a flap. A member
 * must be without one for as long before it is trusted again. */
#define FLAP_TIMES 10

static uint64_t settle_ns(const struct blx__prefer_facts *facts)
{
	return facts->stable_ns < SETTLE_NS ? facts->stable_ns : SETTLE_NS;
}

/* Returns the count if the member is unknown. */
static unsigned index_of(const struct blx__prefer *prefer, uint64_t id)
{
	unsigned i = 0;

	while (i < prefer->count && prefer->members[i].id != id) {
		i++;
	}
	return i;
}

/* ---- observing ------------------------------------------------------------------ */

static bool is_listed(const struct blx__prefer_facts *facts, uint64_t id)
{
	unsigned i;

	for (i = 0; i < facts->count; i++) {
		if (facts->members[i].id == id) {
			return true;
		}
	}
	return false;
}

static void follow_members(struct blx__prefer *prefer, const struct blx__prefer_facts *facts)
{
	unsigned left = 0;
	unsigned i;

	for (i = 0; i < prefer->count; i++) {
		if (is_listed(facts, prefer->members[i].id)) {
			prefer->members[left++] = prefer->members[i];
		}
	}
	prefer->count = left;
	for (i = 0; i < facts->count; i++) {
		if (index_of(prefer, facts->members[i].id) == prefer->count) {
			prefer->members[prefer->count++] =
				(struct blx__prefer_member){.id = facts->members[i].id};
		}
	}
}

static void distrust(struct blx__prefer_member *member, const struct blx__prefer_facts *facts)
{
	member->shaky_until_ns = facts->now_ns + FLAP_TIMES * facts->stable_ns;
}

static void follow_leader(struct blx__prefer *prefer, const struct blx__prefer_facts *facts)
{
	unsigned at = index_of(prefer, prefer->leader);

	if (facts->leader == 0 || facts->leader == prefer->leader) {
		return;
	}
	if (at < prefer->count &&
		facts->now_ns - prefer->leader_ns < FLAP_TIMES * facts->stable_ns) {
		distrust(&prefer->members[at], facts);
	}
	prefer->previous = prefer->leader;
	prefer->leader = facts->leader;
	prefer->leader_ns = facts->now_ns;
}

static void follow_health(struct blx__prefer *prefer, const struct blx__prefer_facts *facts,
	const struct blx__prefer_seen *seen)
{
	struct blx__prefer_member *member = &prefer->members[index_of(prefer, seen->id)];
	bool is_healthy = facts->is_leader && seen->is_up && seen->is_fit;
	uint64_t span_ns = member->is_healthy ? facts->now_ns - member->healthy_ns : 0;
	bool has_flapped = span_ns >= settle_ns(facts) && span_ns < FLAP_TIMES * facts->stable_ns;

	/* A probation does not run out while the member is away. */
	if (facts->is_leader && !is_healthy &&
		(has_flapped || facts->now_ns < member->shaky_until_ns)) {
		distrust(member, facts);
	}
	if (facts->is_leader && !seen->is_up && prefer->previous == seen->id) {
		prefer->previous = 0;
	}
	if (!member->is_healthy) {
		member->healthy_ns = facts->now_ns;
	}
	member->is_healthy = is_healthy;
	member->zone = seen->zone;
}

static bool is_on_probation(const struct blx__prefer *prefer, uint64_t zone, uint64_t now_ns)
{
	unsigned i;

	for (i = 0; i < prefer->count; i++) {
		const struct blx__prefer_member *member = &prefer->members[i];

		if (member->zone == zone &&
			(now_ns < member->shaky_until_ns || member->id == prefer->previous)) {
			return true;
		}
	}
	return false;
}

static void rate(const struct blx__prefer *prefer, const struct blx__prefer_facts *facts,
	struct blx__prefer_member *member)
{
	bool is_wary = is_on_probation(prefer, member->zone, facts->now_ns);
	uint64_t due_ns = member->healthy_ns + (is_wary ? facts->stable_ns : settle_ns(facts));

	member->wait_ns = due_ns > facts->now_ns ? due_ns - facts->now_ns : 0;
	if (!member->is_healthy) {
		member->standing = BLX__STANDING_UNFIT;
	} else if (member->wait_ns == 0) {
		member->standing = BLX__STANDING_STEADY;
	} else {
		member->standing = is_wary ? BLX__STANDING_PROBATION : BLX__STANDING_SETTLING;
	}
}

void blx__prefer_observe(struct blx__prefer *prefer, const struct blx__prefer_facts *facts)
{
	unsigned i;

	PRE(facts->count <= BLX__PREFER_MEMBERS_MAX);

	follow_members(prefer, facts);
	follow_leader(prefer, facts);
	for (i = 0; i < facts->count; i++) {
		follow_health(prefer, facts, &facts->members[i]);
	}
	for (i = 0; i < prefer->count; i++) {
		rate(prefer, facts, &prefer->members[i]);
	}
}

void blx__prefer_tried(
	struct blx__prefer *prefer, const struct blx__prefer_facts *facts, uint64_t id)
{
	unsigned at = index_of(prefer, id);

	PRE(at < prefer->count);

	prefer->members[at].healthy_ns = facts->now_ns;
	distrust(&prefer->members[at], facts);
}

/* ---- judging -------------------------------------------------------------------- */

struct blx__candidate blx__prefer_candidate(
	const struct blx__prefer *prefer, uint64_t id, unsigned rank)
{
	struct blx__candidate candidate = {.id = id, .rank = rank};
	unsigned at = index_of(prefer, id);

	if (at < prefer->count) {
		candidate.standing = prefer->members[at].standing;
		candidate.wait_ns = prefer->members[at].wait_ns;
	}
	return candidate;
}

enum blx__standing blx__prefer_standing(const struct blx__prefer *prefer, uint64_t id)
{
	return blx__prefer_candidate(prefer, id, 0).standing;
}

/* Returns the voter of that standing with the best rank below the limit. NULL: none. */
static const struct blx__candidate *best_of(const struct blx__candidate *voters, unsigned count,
	enum blx__standing standing, unsigned limit)
{
	const struct blx__candidate *best = NULL;
	unsigned i;

	for (i = 0; i < count; i++) {
		if (voters[i].standing == standing && voters[i].rank < limit) {
			best = &voters[i];
			limit = best->rank;
		}
	}
	return best;
}

/* A settling voter is worth the wait, which saves a second move. One on probation is not. */
struct blx__prefer_verdict blx__prefer_judge(
	const struct blx__candidate *voters, unsigned count, unsigned leader_rank)
{
	const struct blx__candidate *steady =
		best_of(voters, count, BLX__STANDING_STEADY, leader_rank);
	const struct blx__candidate *by = best_of(
		voters, count, BLX__STANDING_SETTLING, steady != NULL ? steady->rank : leader_rank);

	if (by == NULL && steady != NULL) {
		return (struct blx__prefer_verdict){BLX__PREFER_MOVE, steady->rank, *steady};
	}
	by = by != NULL ? by : best_of(voters, count, BLX__STANDING_PROBATION, leader_rank);
	if (by != NULL) {
		return (struct blx__prefer_verdict){BLX__PREFER_WAITING, leader_rank, *by};
	}
	by = best_of(voters, count, BLX__STANDING_UNFIT, leader_rank);
	if (by != NULL) {
		return (struct blx__prefer_verdict){BLX__PREFER_UNFIT, leader_rank, *by};
	}
	return (struct blx__prefer_verdict){
		.reason = leader_rank == 0 ? BLX__PREFER_FIRST : BLX__PREFER_BEST,
		.rank = leader_rank};
}
