/* SPDX-License-Identifier: Apache-2.0 */
/* What must come true in the groups when the faults have ended. */
#include "cluster/group/impl.h"
#include "cluster/group/sleep.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "cluster/shard/planner.h"
#include "cluster/shard/replica.h"
#include "core/base/mem.h"
#include "groups.h"
#include "store/machine/machine_impl.h"

#include <stdarg.h>
#include <string.h>

typedef unsigned long long ull;

#define STEP_NS (100 * SIM_MS)

/* Idle groups are asleep within this time, and a write is done. */
#define PATIENCE_NS (30 * SIM_S)

/* For this many election timeouts they must stay asleep. */
#define SLEEP_TIMEOUTS 3

struct look {
	struct sim_groups *groups;
	struct blx__shards *shards; /* of the leader of the system group */
	char *why;
	size_t size;
};

__attribute__((format(printf, 2, 3))) static bool not_yet(
	const struct look *look, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(look->why, look->size, format, args);
	va_end(args);
	return false;
}

void sim_groups_calm(struct sim_groups *groups)
{
	groups->calm_ns = groups->cluster->world->now_ns;
}

/* Returns the member with this id if it runs, and is in the cluster. NULL: it does not. */
static struct sim_member *member_of(struct sim_cluster *cluster, uint64_t id)
{
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[i];

		if (sim_member_is_up(member) && !member->ghost && member->node->identity.id == id &&
			sim_cluster_has(cluster, member)) {
			return member;
		}
	}
	return NULL;
}

/* ---- nothing is left to do ---- */

static bool is_map_done(const struct look *look)
{
	BLX__CLEANUP_FREE struct blx__planner_facts *all = blx__planner_facts(look->shards);
	const struct blx__shard_map *map = look->shards->map;
	uint8_t goal[BLX__SLOTS_MAX];
	unsigned i;

	if (map == NULL) {
		/* Shards need a version that only a cluster with all its members can reach. */
		return all->facts.rules_count == 0 ||
		       blx__group_version(look->shards->system) < BLX__FORMAT_GROUPS ||
		       not_yet(look, "there is no map");
	}
	if (map->move.id != 0) {
		return not_yet(
			look, "slots move from group %u to %u", map->move.from, map->move.to);
	}
	for (i = 0; i < map->count; i++) {
		blx__shards_goal(&all->facts, &map->shards[i], goal);
		if (blx__shards_rule_of(&all->facts, &map->shards[i].prefix) == NULL ||
			memcmp(goal, map->shards[i].owners, map->shards[i].prefix.slots) != 0) {
			return not_yet(look, "prefix %u of the map is not as its rule wishes", i);
		}
	}
	for (i = 0; i < look->groups->books.accounts; i++) {
		const struct blx__key *key = &look->groups->keys[i];

		if ((look->groups->writable[blx__shard_map_group(
			     map, key->bytes, key->len, false)] >>
				    i &
			    1) == 0) {
			return not_yet(look, "account %u is not where the map says", i);
		}
	}
	return map->count == all->facts.rules_count || not_yet(look, "a rule is not in the map");
}

static bool is_state_done(const struct look *look, const struct blx__group *group)
{
	static const enum blx__ledger_kind kinds[] = {
		BLX__LEDGER_PREPARED, BLX__LEDGER_LOCK, BLX__LEDGER_GATE, BLX__LEDGER_DECISION};
	struct blx__machine_inside inside = blx__group_inside(group);
	bool is_time_right =
		(look->groups->cluster->plan->faults & (SIM_FAULT_CLOCK | SIM_FAULT_SUSPEND)) == 0;
	struct blx__cursor cursor;
	unsigned i;

	/* After a clock was hours ahead, a deadline may be as far away. */
	for (i = 0; i < sizeof kinds / sizeof kinds[0] - !is_time_right; i++) {
		if (blx__ledger_first(&cursor, inside.ledger, blx__ledger_key(kinds[i])) != NULL) {
			return not_yet(look, "group %u has '%c' in its ledger",
				blx__group_number(group), kinds[i]);
		}
	}
	for (i = 0; i < look->groups->books.accounts; i++) {
		const struct blx__key *key = &look->groups->keys[i];

		if (look->groups->holder[i] != blx__group_number(group) &&
			blx__tree_get(inside.tree, key->bytes, key->len) != NULL) {
			return not_yet(look, "group %u has not purged account %u",
				blx__group_number(group), i);
		}
	}
	return (inside.holdings->move.id == 0 && !inside.holdings->is_dirty) ||
	       not_yet(look, "group %u is in a move", blx__group_number(group));
}

/* A member that is gone for good keeps its replicas unless they are repaired. */
static bool are_voters_done(const struct look *look, struct blx__group *group)
{
	const struct blx__replicas *wanted =
		&look->shards->map->groups[blx__group_number(group)].wanted;
	const struct blx__members *members = blx__group_committed(group);
	unsigned there = 0;
	unsigned i;

	for (i = 0; i < wanted->count; i++) {
		const struct blx__member *member = blx__members_find(members, wanted->ids[i]);
		struct sim_member *host = member_of(look->groups->cluster, wanted->ids[i]);

		if (host != NULL && (member == NULL || member->role != BLX__VOTER)) {
			return not_yet(look, "%s does not vote in group %u", host->name,
				blx__group_number(group));
		}
		there += host != NULL;
	}
	/* Each member has a replica of a group with services. */
	return there < wanted->count || members->count == wanted->count ||
	       (blx__holdings_services(blx__group_inside(group).holdings) != NULL &&
		       blx__members_voters(members) == wanted->count) ||
	       not_yet(look, "group %u has %u replicas, and is to have %u",
		       blx__group_number(group), members->count, wanted->count);
}

static bool are_replicas_done(const struct look *look, struct blx__group *group)
{
	struct sim_cluster *cluster = look->groups->cluster;
	uint64_t last = blx__raft_last(blx__group_raft(group));
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[i];
		struct blx__replica *replica = sim_groups_replica(member, blx__group_number(group));

		if (!sim_member_is_up(member) ||
			member_of(cluster, member->node->identity.id) != member) {
			continue;
		}
		if (blx__members_find(blx__group_members(group), member->node->identity.id) ==
			NULL) {
			if (replica != NULL) {
				return not_yet(look, "%s keeps a replica of group %u", member->name,
					blx__group_number(group));
			}
		} else if (replica == NULL ||
			   blx__raft_applied(blx__group_raft(replica->group)) != last) {
			return not_yet(look, "%s has not applied all of group %u", member->name,
				blx__group_number(group));
		}
	}
	return last >= cluster->checks.logs[blx__group_number(group)].last_index ||
	       not_yet(look, "the leader of group %u is deposed", blx__group_number(group));
}

static bool is_group_done(const struct look *look, unsigned number)
{
	struct sim_member *leader = sim_groups_leader(look->groups, number);
	struct blx__group *group;

	if (leader == NULL) {
		return not_yet(look, "nobody leads group %u", number);
	}
	group = sim_groups_replica(leader, number)->group;
	return is_state_done(look, group) &&
	       (number == BLX__SYSTEM_GROUP ||
		       (are_voters_done(look, group) && are_replicas_done(look, group)));
}

bool sim_groups_done(struct sim_groups *groups, char *ret_why, size_t size)
{
	struct sim_member *leader = sim_cluster_leader(groups->cluster);
	struct look look = {.groups = groups, .why = ret_why, .size = size};
	unsigned i;

	if (leader == NULL) {
		sim_cluster_tell_leaderless(groups->cluster, ret_why, size);
		return false;
	}
	look.shards = &leader->node->shards;
	for (i = 0; look.shards->map != NULL && i <= SIM_GROUPS_MAX; i++) {
		if (blx__shard_map_has(look.shards->map, i) && !is_group_done(&look, i)) {
			return false;
		}
	}
	if (!sim_tellers_done(groups)) {
		return not_yet(&look, "a teller is not served");
	}
	return is_map_done(&look) && sim_truth_done(groups, ret_why, size) &&
	       (groups->consumers == NULL ||
		       sim_consumers_done(groups->consumers, ret_why, size)) &&
	       (blx__list_empty(&groups->sharder.guest.calls) ||
		       not_yet(&look, "a rule is being written"));
}

/* ---- for the reader of a failed run ---- */

static void tell_replica(struct sim_member *member, struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	const struct blx__shard_map *map = member->node->shards.map;
	char text[256] = "";
	int len = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		len += sprintf(text + len, " %u%s", (unsigned)members->list[i].id,
			members->list[i].role == BLX__VOTER ? "" : "?");
	}
	for (i = 0; map != NULL && i < map->groups[blx__group_number(group)].wanted.count; i++) {
		len += sprintf(text + len, "%s %u", i == 0 ? ", wanted" : "",
			(unsigned)map->groups[blx__group_number(group)].wanted.ids[i]);
	}
	sim_tell(member->env.world, member->name,
		"(%llu) in group %u: state %d%s, term %llu, leader %llu, applied %llu of %llu, "
		"floor %llu, time %lld s, map %llu, members%s",
		(ull)blx__group_own_id(group), blx__group_number(group),
		(int)blx__raft_state(blx__group_raft(group)),
		blx__group_is_asleep(group) ? " asleep" : "", (ull)blx__group_term(group),
		(ull)blx__group_info(group)->leader, (ull)blx__raft_applied(blx__group_raft(group)),
		(ull)blx__raft_last(blx__group_raft(group)), (ull)group->floor.index,
		(long long)blx__machine_time_ms(blx__group_machine(group)) / 1000,
		(ull)(map != NULL ? map->version : 0), text);
}

void sim_groups_tell(struct sim_groups *groups)
{
	struct sim_cluster *cluster = groups->cluster;
	unsigned group;
	unsigned i;

	for (group = 0; group <= cluster->plan->groups; group++) {
		for (i = 0; i < cluster->count; i++) {
			struct blx__replica *replica =
				sim_groups_replica(&cluster->members[i], group);

			if (replica != NULL) {
				tell_replica(&cluster->members[i], replica->group);
			}
		}
	}
}

/* ---- sleep ---- */

static void pass(struct sim_world *world, uint64_t ns)
{
	uint64_t until_ns = world->now_ns + ns;

	while (sim_world_step(world, until_ns)) {
	}
}

/* Returns a group that is awake on some member. 0: none. */
static unsigned find_awake(struct sim_cluster *cluster)
{
	unsigned group;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		for (group = 1; group <= cluster->plan->groups; group++) {
			struct blx__replica *replica =
				sim_groups_replica(&cluster->members[i], group);

			if (replica != NULL && !blx__group_is_asleep(replica->group) &&
				sim_cluster_has(cluster, &cluster->members[i])) {
				return group;
			}
		}
	}
	return 0;
}

/* Members that never saw its first disk let a ghost in, and go on trying to bring it up to date. */
static bool has_ghost(const struct sim_cluster *cluster)
{
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		if (cluster->members[i].ghost && sim_member_is_up(&cluster->members[i])) {
			return true;
		}
	}
	return false;
}

/* A leader may still be moved for balance. That needs one term for each group. */
void sim_groups_check_sleep(struct sim_groups *groups)
{
	struct sim_cluster *cluster = groups->cluster;
	struct sim_world *world = cluster->world;
	uint64_t began_ns = world->now_ns;
	uint64_t awake_ns = began_ns;
	uint64_t terms = cluster->checks.terms;

	if (has_ghost(cluster)) {
		return;
	}
	while (!world->failed &&
		world->now_ns - awake_ns < SLEEP_TIMEOUTS * SIM_MS * cluster->plan->election_ms) {
		unsigned group = find_awake(cluster);

		awake_ns = group != 0 ? world->now_ns : awake_ns;
		if (awake_ns - began_ns > PATIENCE_NS) {
			sim_fail(world, "sleep: group %u is awake after %llu s without load", group,
				(ull)(PATIENCE_NS / SIM_S));
		}
		pass(world, STEP_NS);
	}
	if (cluster->checks.terms - terms > 2 * cluster->plan->groups + 2) {
		sim_fail(world, "sleep: %llu elections without load",
			(ull)(cluster->checks.terms - terms));
	}
	groups->counters[SIM_COUNT_SLEEPS]++;
}

/* ---- an outage of one group ---- */

/* Returns whether the group has a majority without these members. */
static bool works_without(struct sim_groups *groups, unsigned group, unsigned killed)
{
	struct sim_member *leader = sim_groups_leader(groups, group);
	const struct blx__members *members;
	unsigned voters = 0;
	unsigned left = 0;
	unsigned i;

	if (leader == NULL) {
		return false;
	}
	members = blx__group_members(sim_groups_replica(leader, group)->group);
	for (i = 0; i < members->count; i++) {
		struct sim_member *member = member_of(groups->cluster, members->list[i].id);

		voters += members->list[i].role == BLX__VOTER;
		left += members->list[i].role == BLX__VOTER && member != NULL &&
			(killed >> member->number & 1) == 0;
	}
	return 2 * left > voters;
}

/* Returns a bit for one account whose group has no majority without these members. 0: none. */
static unsigned find_stranded(struct sim_groups *groups, unsigned killed)
{
	unsigned i;

	for (i = 0; i < groups->books.accounts; i++) {
		if (!works_without(groups, groups->holder[i], killed)) {
			return 1u << i;
		}
	}
	return 0;
}

/* The deal fails, and must leave no lock in a group that works. */
static void deal_in_vain(struct sim_groups *groups, unsigned accounts)
{
	struct sim_teller *teller = &groups->tellers[0];

	sim_teller_touch(teller, accounts);
	while (!groups->cluster->world->failed && teller->deal != 0) {
		pass(groups->cluster->world, SIM_MS);
	}
}

/* Returns whether the part, or an earlier one, locks the account in the group's leader. */
static bool is_locked_by(struct sim_groups *groups, unsigned account, const struct sim_part *part)
{
	const struct blx__key *key = &groups->keys[account];
	struct sim_member *leader = sim_groups_leader(groups, part->group);
	struct blx__lock_question question = {.is_writer = true, .ticket_max = part->ticket};
	struct blx__machine *machine;

	if (leader == NULL) {
		return false;
	}
	machine = blx__group_machine(sim_groups_replica(leader, part->group)->group);
	question.hash = blx__holdings_lock(&machine->holdings, key->bytes, key->len);
	return blx__ledger_is_locked(machine->ledger, &question);
}

/* Returns whether the account is locked by a part that nobody can end: its home has no majority,
 * and its coordinator has restarted. A host resets itself in an outage if a unit does not stop. */
static bool has_orphaned_lock(struct sim_groups *groups, unsigned account, unsigned killed)
{
	for (unsigned i = 0; i < groups->parts_count; i++) {
		const struct sim_part *part = &groups->parts[i];
		const struct sim_member *member = part->coordinator.member;

		if (part->group == groups->holder[account] &&
			!works_without(groups, part->home, killed) && member != NULL &&
			member->incarnation != part->coordinator.incarnation &&
			is_locked_by(groups, account, part)) {
			return true;
		}
	}
	return false;
}

/* Returns whether the group's leader has restarted, and cannot learn the access rules because the
 * system group has no majority. That leader takes only the writes of administrators. */
static bool awaits_access_rules(struct sim_groups *groups, unsigned group, unsigned killed)
{
	struct sim_member *leader = sim_groups_leader(groups, group);
	struct blx__replica *system =
		leader != NULL ? sim_groups_replica(leader, BLX__SYSTEM_GROUP) : NULL;

	return system != NULL && !groups->tellers[0].guest.subject.is_admin &&
	       !blx__group_info(system->group)->caught_up &&
	       !works_without(groups, BLX__SYSTEM_GROUP, killed);
}

static void write_without(struct sim_groups *groups, unsigned account, unsigned killed)
{
	struct sim_cluster *cluster = groups->cluster;
	struct sim_teller *teller = &groups->tellers[0];
	unsigned stranded = find_stranded(groups, killed);
	uint64_t until_ns;
	uint32_t ended;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		if ((killed >> i & 1) != 0) {
			sim_member_end(&cluster->members[i], SIM_END_KILL);
		}
	}
	pass(cluster->world, sim_spread(&groups->rng, SIM_MS, 2 * SIM_S));
	/* Under a read lease, a leader counts as confirmed for a while after the loss. */
	if (stranded != 0 && teller->deal == 0 && !cluster->plan->leases) {
		deal_in_vain(groups, stranded | 1u << account);
	}
	until_ns = cluster->world->now_ns + PATIENCE_NS;
	ended = groups->books.ended;
	while (!cluster->world->failed && groups->books.ended == ended) {
		if (teller->deal == 0) {
			sim_teller_touch(teller, 1u << account);
		}
		if (cluster->world->now_ns > until_ns) {
			if (has_orphaned_lock(groups, account, killed) ||
				awaits_access_rules(groups, groups->holder[account], killed)) {
				break;
			}
			sim_fail(cluster->world,
				"outage: group %u has a majority, and takes no write",
				groups->holder[account]);
		}
		pass(cluster->world, STEP_NS);
	}
	for (i = 0; i < cluster->count; i++) {
		if ((killed >> i & 1) != 0) {
			sim_member_start_after(&cluster->members[i], 0);
		}
	}
}

bool sim_groups_check_outage(struct sim_groups *groups)
{
	struct sim_cluster *cluster = groups->cluster;
	unsigned tries;

	for (tries = 0; tries < 4 && !cluster->world->failed; tries++) {
		unsigned killed = (unsigned)blx__rng_below(&groups->rng, 1u << cluster->count);
		unsigned account = (unsigned)blx__rng_below(&groups->rng, groups->books.accounts);
		unsigned other = (unsigned)blx__rng_below(&groups->rng, cluster->plan->groups + 1);

		if (sim_groups_leader(groups, other) != NULL &&
			!works_without(groups, other, killed) &&
			works_without(groups, groups->holder[account], killed)) {
			sim_tell(cluster->world, NULL, "group %u loses its majority", other);
			groups->counters[SIM_COUNT_OUTAGES]++;
			write_without(groups, account, killed);
			return true;
		}
	}
	return false;
}
