/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/groups.h"

#include "core/base/assert.h"

#include <string.h>

/* Groups that may move a replica only for balance, at the same time. Each is a copy of its data. */
#define BALANCING_MAX 2

/* The weight of an idle group, and the mean of what their load adds to that of all groups. */
#define WEIGHT 1000

/* Below this number of commands a second in all, load does not count. */
#define LOAD_MIN 100

/* What a replica costs beside the load of its member, which is below BLX__GROUPS_MAX: for each
 * other replica in its region or its zone, and if none is in the zone that is to lead. */
#define COST_SHARED       (2 * BLX__GROUPS_MAX)
#define COST_NO_PREFERRED BLX__GROUPS_MAX

struct look {
	const struct blx__groups_facts *facts;
	struct blx__shard_map *map;
	unsigned group;    /* whose replicas are being chosen */
	bool is_balancing; /* a new holder must be reliable */
	/* How many replicas the map wants on each member, in the order of the facts. */
	uint8_t replicas[BLX__PREFER_MEMBERS_MAX];
};

static const struct blx__holder_facts *member_of(const struct look *look, uint64_t id)
{
	unsigned i;

	for (i = 0; i < look->facts->members_count; i++) {
		if (look->facts->members[i].id == id) {
			return &look->facts->members[i];
		}
	}
	return NULL;
}

static bool is_ready(const struct blx__holder_facts *member)
{
	return member != NULL && member->may_hold && member->is_up;
}

/* False: it lags, or has come and gone. */
static bool has_good_standing(const struct blx__holder_facts *member)
{
	return member->standing == BLX__STANDING_SETTLING ||
	       member->standing == BLX__STANDING_STEADY;
}

/* ---- replicas ------------------------------------------------------------------- */

/* The members of a set that the cluster has. */
struct holders {
	const struct blx__holder_facts *list[BLX__REPLICAS_MAX + 1];
	unsigned count;
};

static struct holders holders_of(const struct look *look, const struct blx__replicas *set)
{
	struct holders holders = {.count = 0};

	for (unsigned i = 0; i < set->count; i++) {
		const struct blx__holder_facts *member = member_of(look, set->ids[i]);

		if (member != NULL) {
			holders.list[holders.count++] = member;
		}
	}
	return holders;
}

/* Call before costs are asked for, and after each change of the wanted members. */
static void count_replicas(struct look *look)
{
	PRE(look->facts->members_count <= BLX__PREFER_MEMBERS_MAX);

	memset(look->replicas, 0, sizeof look->replicas);
	for (unsigned i = 1; i < BLX__GROUPS_MAX; i++) {
		struct holders holders = holders_of(look, &look->map->groups[i].wanted);

		for (unsigned k = 0; k < holders.count; k++) {
			look->replicas[holders.list[k] - look->facts->members]++;
		}
	}
}

static bool has_preferred(const struct look *look, const struct holders *holders)
{
	for (unsigned i = 0; i < holders->count; i++) {
		if (holders->list[i]->ranks[look->group] == 0) {
			return true;
		}
	}
	return false;
}

/* Returns the cost of a replica on the member, beside those of the holders. */
static unsigned cost_of(const struct look *look, const struct holders *holders,
	const struct blx__holder_facts *member)
{
	unsigned cost = look->replicas[member - look->facts->members];

	for (unsigned i = 0; i < holders->count; i++) {
		const struct blx__holder_facts *other = holders->list[i];

		if (other == member) {
			cost--;
		} else {
			cost += other->region == member->region ? COST_SHARED : 0;
			cost += other->zone == member->zone ? COST_SHARED : 0;
		}
	}
	if (member->ranks[look->group] != 0 && !has_preferred(look, holders)) {
		cost += COST_NO_PREFERRED;
	}
	return cost;
}

/* Returns the best member for one more replica, except for member but. NULL: there is none. */
static const struct blx__holder_facts *best_for(
	const struct look *look, const struct blx__replicas *set, uint64_t but, unsigned *ret_cost)
{
	struct holders holders = holders_of(look, set);
	const struct blx__holder_facts *best = NULL;
	unsigned i;

	for (i = 0; i < look->facts->members_count; i++) {
		const struct blx__holder_facts *member = &look->facts->members[i];
		unsigned cost;

		if (!is_ready(member) || member->id == but || blx__replicas_have(set, member->id) ||
			(look->is_balancing && (member->is_full || !has_good_standing(member)))) {
			continue;
		}
		cost = cost_of(look, &holders, member);
		if (best == NULL || cost < *ret_cost) {
			best = member;
			*ret_cost = cost;
		}
	}
	return best;
}

/* Returns the member whose replica costs most. One that is down costs more than all others. */
static uint64_t worst_of(
	const struct look *look, const struct blx__replicas *set, unsigned *ret_cost)
{
	struct holders holders = holders_of(look, set);
	uint64_t worst = 0;
	unsigned i;

	for (i = 0; i < set->count; i++) {
		const struct blx__holder_facts *member = member_of(look, set->ids[i]);
		unsigned cost = is_ready(member) ? cost_of(look, &holders, member) : UINT32_MAX;

		if (worst == 0 || cost > *ret_cost) {
			worst = set->ids[i];
			*ret_cost = cost;
		}
	}
	return worst;
}

/* Gives the replica of a member to the best other one, if that costs less than cost_max. */
static bool replace(
	const struct look *look, struct blx__replicas *set, uint64_t id, unsigned cost_max)
{
	struct blx__replicas rest = *set;
	const struct blx__holder_facts *best;
	unsigned cost = 0;

	blx__replicas_remove(&rest, id);
	best = best_for(look, &rest, id, &cost);
	if (best == NULL || cost >= cost_max) {
		return false;
	}
	blx__replicas_add(&rest, best->id);
	*set = rest;
	return true;
}

static bool are_voters(const struct blx__replicas *set, const struct blx__group_report *report)
{
	unsigned i = 0;

	while (i < set->count && blx__replicas_have(&report->voters, set->ids[i])) {
		i++;
	}
	return i == set->count;
}

static bool has_majority_up(const struct look *look, const struct blx__replicas *voters)
{
	unsigned up = 0;
	unsigned i;

	for (i = 0; i < voters->count; i++) {
		const struct blx__holder_facts *member = member_of(look, voters->ids[i]);

		up += member != NULL && member->is_up;
	}
	return 2 * up > voters->count;
}

/* Such a member may lead the group, and others believe it only while the map or a report gives it a
 * replica (shard/beat.c, group/io/io_trust.c). A restart forgets the reports. So it stays in the
 * map until its successor votes. */
static bool is_demoted_voter(
	const struct blx__holder_facts *member, const struct blx__group_report *report)
{
	return member != NULL && member->is_demoted && member->is_up &&
	       blx__replicas_have(&report->voters, member->id);
}

/* Adds the successor of a demoted voter, or else removes that voter. Each step waits until the
 * group has followed the last one. */
static bool phase_out(const struct look *look, struct blx__replicas *set, uint64_t id,
	const struct blx__group_report *report)
{
	unsigned cost = 0;
	struct blx__replicas rest = *set;
	const struct blx__holder_facts *best;

	if (!blx__replicas_equal(&report->voters, set)) {
		return false;
	}
	blx__replicas_remove(&rest, id);
	best = best_for(look, &rest, id, &cost);
	if (best != NULL && rest.count < look->facts->replicas) {
		blx__replicas_add(set, best->id);
		return true;
	}
	if (rest.count > 0) {
		*set = rest;
	}
	return rest.count > 0;
}

/* A leader may be demoted when its replica is moving already, or return after it was replaced. */
static bool recall_demoted_leader(
	const struct look *look, struct blx__replicas *set, const struct blx__group_report *report)
{
	if (!is_demoted_voter(member_of(look, report->leader), report) ||
		blx__replicas_have(set, report->leader) || are_voters(set, report)) {
		return false;
	}
	blx__replicas_add(set, report->leader);
	return blx__replicas_have(set, report->leader);
}

/* Takes a replica from a member that cannot have it, or that has never got it and is down. A lost
 * member keeps it if nobody else can take it.
 *
 * Lost voters are replaced one after the other, and a dead one that is being removed only while a
 * majority is up. A report outlasts its group's majority for a moment, and the recovery of that
 * group needs a lost voter in the map (offline/group_recovery.c).
 */
static bool repair(
	const struct look *look, struct blx__replicas *set, const struct blx__group_report *report)
{
	unsigned i;

	for (i = 0; i < set->count; i++) {
		const struct blx__holder_facts *member = member_of(look, set->ids[i]);
		bool is_out = member == NULL || !member->may_hold;
		bool has_successor =
			member != NULL && member->is_demoted && set->count > look->facts->replicas;

		if (is_demoted_voter(member, report)) {
			if (phase_out(look, set, member->id, report)) {
				return true;
			}
			continue;
		}
		if (is_out && (member == NULL || !member->is_up) &&
			blx__replicas_have(&report->voters, set->ids[i]) &&
			!has_majority_up(look, &report->voters)) {
			continue;
		}
		if (!is_out && !(member->is_lost && are_voters(set, report)) &&
			(member->is_up || blx__replicas_have(&report->voters, member->id))) {
			continue;
		}
		if (!has_successor && replace(look, set, set->ids[i], UINT32_MAX)) {
			return true;
		}
		if (is_out && set->count > 1) {
			blx__replicas_remove(set, set->ids[i]);
			return true;
		}
	}
	return false;
}

/* Takes back the replacement of a voter if the group has lost its majority before it could follow
 * the map. Its recovery needs a lost voter there. A frozen voter, for example, seems to be up for
 * an election timeout, and a removal within that time replaces it. */
static bool recall_lost_voter(
	const struct look *look, struct blx__replicas *set, const struct blx__replicas *voters)
{
	uint64_t lost = 0;
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < voters->count; i++) {
		const struct blx__holder_facts *member = member_of(look, voters->ids[i]);

		if (member != NULL && (member->may_hold || member->is_up)) {
			continue;
		}
		if (blx__replicas_have(set, voters->ids[i])) {
			return false;
		}
		lost = voters->ids[i];
		count++;
	}
	if (lost == 0 || 2 * count < voters->count) {
		return false;
	}
	for (i = 0; i < set->count; i++) {
		if (!blx__replicas_have(voters, set->ids[i])) {
			blx__replicas_remove(set, set->ids[i]);
			break;
		}
	}
	blx__replicas_add(set, lost);
	return true;
}

static bool is_steady(const struct look *look, unsigned number)
{
	const struct blx__group_report *report = &look->facts->reports[number];

	return report->is_settled && report->others.count == 0 &&
	       blx__replicas_equal(&report->voters, &look->map->groups[number].wanted);
}

/* If the preferred zone has no replica, finds one that can move there without harm to the spread.
 */
static bool replace_any(const struct look *look, struct blx__replicas *set)
{
	struct holders holders = holders_of(look, set);

	if (has_preferred(look, &holders)) {
		return false;
	}
	for (unsigned i = 0; i < holders.count; i++) {
		const struct blx__holder_facts *member = holders.list[i];

		if (replace(look, set, member->id, cost_of(look, &holders, member))) {
			return true;
		}
	}
	return false;
}

/* Balance is not worth a weaker majority. So the new holder must be reliable, and a group with a
 * full or slow disk keeps its sound replicas. */
static bool balance(
	const struct look *look, struct blx__replicas *set, uint64_t worst, unsigned cost)
{
	struct blx__replicas moved = *set;
	struct look balancing = *look;
	struct holders holders;

	balancing.is_balancing = true;
	if (!replace(&balancing, &moved, worst, cost) && !replace_any(&balancing, &moved)) {
		return false;
	}
	holders = holders_of(look, &moved);
	for (unsigned i = 0; i < holders.count; i++) {
		if (holders.list[i]->is_full) {
			return false;
		}
	}
	*set = moved;
	return true;
}

/* Returns whether a change begins that the group could do without. */
static bool improve(const struct look *look, struct blx__replicas *set, bool may_balance)
{
	unsigned cost = 0;
	const struct blx__holder_facts *best = best_for(look, set, 0, &cost);
	uint64_t worst = worst_of(look, set, &cost);

	if (set->count < look->facts->replicas && best != NULL) {
		blx__replicas_add(set, best->id);
		return true;
	}
	if (set->count > look->facts->replicas) {
		blx__replicas_remove(set, worst);
		return true;
	}
	return may_balance && cost != UINT32_MAX && balance(look, set, worst, cost);
}

static void plan_replicas(struct look *look)
{
	unsigned changing = 0;
	unsigned i;

	count_replicas(look);
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		changing += look->facts->reports[i].leader != 0 && !is_steady(look, i);
	}
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		const struct blx__group_report *report = &look->facts->reports[i];
		struct blx__map_group *group = &look->map->groups[i];

		if (!blx__shard_map_has(look->map, i)) {
			continue;
		}
		if (recall_lost_voter(look, &group->wanted, &report->voters)) {
			count_replicas(look);
			continue;
		}
		if (report->leader == 0) {
			continue;
		}
		group->is_founded = true;
		look->group = i;
		if (recall_demoted_leader(look, &group->wanted, report) ||
			repair(look, &group->wanted, report) ||
			(is_steady(look, i) &&
				improve(look, &group->wanted, changing < BALANCING_MAX))) {
			changing++;
			count_replicas(look);
		}
	}
}

bool blx__plan_may_found(const struct blx__groups_facts *facts)
{
	unsigned possible = 0;
	unsigned ready = 0;
	unsigned i;

	for (i = 0; i < facts->members_count; i++) {
		possible += facts->members[i].may_hold;
		ready += is_ready(&facts->members[i]);
	}
	return 2 * ready > (possible < facts->replicas ? possible : facts->replicas);
}

void blx__plan_group_found(
	const struct blx__groups_facts *facts, struct blx__shard_map *map, unsigned number)
{
	struct look look = {.facts = facts, .map = map, .group = number};
	struct blx__replicas set = {0};
	const struct blx__holder_facts *best;
	unsigned cost = 0;

	PRE(!blx__shard_map_has(map, number));

	if (!blx__plan_may_found(facts)) {
		return;
	}
	count_replicas(&look);
	while (set.count < facts->replicas && (best = best_for(&look, &set, 0, &cost)) != NULL) {
		blx__replicas_add(&set, best->id);
	}
	map->groups[number] = (struct blx__map_group){.wanted = set};
}

/* ---- leaders -------------------------------------------------------------------- */

struct weights {
	uint64_t of[BLX__GROUPS_MAX];
};

static struct weights weights_of(const struct look *look)
{
	struct weights weights = {{0}};
	uint64_t groups = 0;
	uint64_t load = 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		groups += blx__shard_map_has(look->map, i);
		load += look->facts->reports[i].load;
	}
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		weights.of[i] = WEIGHT;
		if (load >= LOAD_MIN) {
			weights.of[i] += WEIGHT * groups * look->facts->reports[i].load / load;
		}
	}
	return weights;
}

static uint64_t led_by(const struct look *look, const struct weights *weights, uint64_t id)
{
	uint64_t sum = 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		sum += look->map->groups[i].leader == id ? weights->of[i] : 0;
	}
	return sum;
}

/* The leader of a group follows the map, and schedules the group's services, by its own replica of
 * group 0. A full member stores no entries. */
static bool may_lead(const struct look *look, unsigned number, uint64_t id)
{
	const struct blx__holder_facts *member = member_of(look, id);

	return is_ready(member) && !member->is_full && !member->is_behind &&
	       !(member->lacks_scheduler && blx__shard_map_has_services(look->map, number));
}

/* Returns the rank of the zone that is to lead the group. While no member there is steady, the
 * elected leader stays, so that one failure causes only one move. */
static unsigned plan_rank(const struct look *look, unsigned number)
{
	struct blx__map_group *group = &look->map->groups[number];
	const struct blx__holder_facts *leader = member_of(look, group->leader);
	uint64_t elected = look->facts->reports[number].leader;
	struct blx__candidate candidates[sizeof group->wanted.ids / sizeof group->wanted.ids[0]];
	unsigned count = 0;
	unsigned i;

	if (leader == NULL || leader->standing == BLX__STANDING_UNFIT) {
		leader = member_of(look, elected);
		group->leader = may_lead(look, number, elected) &&
						blx__replicas_have(&group->wanted, elected)
					? elected
					: 0;
	}
	for (i = 0; i < group->wanted.count; i++) {
		const struct blx__holder_facts *member = member_of(look, group->wanted.ids[i]);

		if (is_ready(member) && !member->is_full) {
			candidates[count++] = (struct blx__candidate){.id = member->id,
				.rank = member->ranks[number],
				.standing = member->standing};
		}
	}
	if (group->leader == 0) {
		return blx__prefer_judge(candidates, count, UINT8_MAX).rank;
	}
	return blx__prefer_judge(candidates, count, leader->ranks[number]).rank;
}

/* Balance is not worth an election that has to be undone. So it moves no leadership to a member
 * that lags, or that has come and gone. */
static bool is_reliable(const struct look *look, unsigned number, uint64_t id)
{
	return id == look->facts->reports[number].leader || has_good_standing(member_of(look, id));
}

static bool may_take_over(const struct look *look, unsigned number, uint64_t id, unsigned rank)
{
	const struct blx__holder_facts *member = member_of(look, id);

	return may_lead(look, number, id) &&
	       (look->facts->prefers[number] ? member->ranks[number] == rank &&
						       member->standing == BLX__STANDING_STEADY
					     : is_reliable(look, number, id));
}

/* A group changes its leader only if that narrows the gap between both members by a margin. So two
 * members never pass a group back and forth. */
static void plan_leader(const struct look *look, const struct weights *weights, unsigned number)
{
	struct blx__map_group *group = &look->map->groups[number];
	uint64_t least = UINT64_MAX;
	uint64_t best = 0;
	unsigned rank = 0;
	unsigned i;

	if (!blx__replicas_have(&group->wanted, group->leader) ||
		!may_lead(look, number, group->leader)) {
		group->leader = 0;
	}
	if (look->facts->prefers[number]) {
		rank = plan_rank(look, number);
	} else if (group->leader != 0 && !is_reliable(look, number, group->leader)) {
		group->leader = 0;
	}
	if (group->leader != 0 && member_of(look, group->leader)->ranks[number] > rank) {
		group->leader = 0;
	}
	if (group->leader != 0 && !look->facts->may_weigh) {
		return;
	}
	for (i = 0; i < group->wanted.count; i++) {
		uint64_t id = group->wanted.ids[i];
		uint64_t led = may_take_over(look, number, id, rank) ? led_by(look, weights, id)
								     : UINT64_MAX;

		if (led < least ||
			(led == least && best != 0 && id == look->facts->reports[number].leader)) {
			least = led;
			best = id;
		}
	}
	if (best != 0 && (group->leader == 0 || led_by(look, weights, group->leader) >
							least + weights->of[number] * 3 / 2)) {
		group->leader = best;
	}
}

void blx__plan_groups(const struct blx__groups_facts *facts, struct blx__shard_map *map)
{
	struct look look = {.facts = facts, .map = map};
	struct weights weights = weights_of(&look);
	unsigned i;

	plan_replicas(&look);
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(map, i)) {
			plan_leader(&look, &weights, i);
		}
	}
}
