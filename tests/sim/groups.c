/* SPDX-License-Identifier: Apache-2.0 */
/* What must hold in the groups at all times, and where faults are aimed. */
#include "groups.h"

#include "core/base/assert.h"
#include "store/machine/machine_impl.h"
#include "sim/world/memory.h"
#include "cluster/member/impl.h"
#include "origin.h"
#include "cluster/shard/replica.h"

#include <stdlib.h>
#include <string.h>

typedef unsigned long long ull;

#define LOOK_NS (100 * SIM_MS)

/* A part lives for its deadline, in election timeouts, and for one resolution. That may have to
 * wait for a connection and for a snapshot. */
#define PART_TIMEOUTS 3
#define RESOLUTION_NS (3 * SIM_S)

const char *sim_group_counter_name(unsigned i)
{
	static const char *const names[SIM_GROUP_COUNTERS] = {"deals", "audits", "lists", "cuts",
		"watches", "events", "compacted watches", "unknown", "commits over groups",
		"batched commits", "aborts", "questions to homes", "moves", "accounts moved",
		"changes of replicas", "aimed faults", "sleeps", "outages", "fences",
		"owners in other groups", "lags"};

	return names[i];
}

struct blx__replica *sim_groups_replica(const struct sim_member *member, unsigned group)
{
	return sim_member_is_up(member) && !member->ghost
		       ? blx__shards_replica(&member->node->shards, group)
		       : NULL;
}

struct sim_member *sim_groups_leader(struct sim_groups *groups, unsigned group)
{
	struct sim_member *leader = NULL;
	uint64_t term = 0;
	unsigned i;

	for (i = 0; i < groups->cluster->count; i++) {
		struct blx__replica *replica =
			sim_groups_replica(&groups->cluster->members[i], group);

		if (replica != NULL && blx__group_is_leader(replica->group) &&
			blx__group_term(replica->group) > term) {
			leader = &groups->cluster->members[i];
			term = blx__group_term(replica->group);
		}
	}
	return leader;
}

static unsigned voters_of(struct blx__replica *replica)
{
	const struct blx__members *members = blx__group_committed(replica->group);
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		count += members->list[i].role == BLX__VOTER;
	}
	return count;
}

/* A group that is founded later may begin with two replicas, so all must exist by now. */
bool sim_groups_bear_loss(struct sim_groups *groups, unsigned lost)
{
	unsigned i;

	for (i = 1; i <= groups->cluster->plan->groups; i++) {
		struct sim_member *leader = sim_groups_leader(groups, i);

		if (leader == NULL || voters_of(sim_groups_replica(leader, i)) <= 2 * lost) {
			return false;
		}
	}
	return groups->cluster->plan->replicas > 2 * lost;
}

/* ---- accounts ---- */

static void see_ballast(struct sim_groups *groups, const struct blx__machine *machine)
{
	static const char dir[] = "acct\0001\0pad";
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, machine->tree, (const uint8_t *)dir, sizeof dir);
	unsigned count = 0;

	for (; blx__item_begins(item, dir, sizeof dir); item = blx__cursor_next(&cursor)) {
		count++;
	}
	if (count != groups->cluster->plan->ballast) {
		sim_fail(groups->cluster->world, "moved: %u keys of the ballast arrive in group %u",
			count, machine->group);
	}
}

static void see_value(struct sim_groups *groups, struct blx__machine *machine, unsigned account)
{
	const struct blx__key *key = &groups->keys[account];
	const struct blx__key *mark = &groups->marks[account];
	const struct blx__item *item = blx__tree_get(machine->tree, key->bytes, key->len);
	const struct sim_books *books = &groups->books;
	struct sim_world *world = groups->cluster->world;
	uint64_t revision = item != NULL ? item->mod_revision : 0;
	uint32_t id = item != NULL ? sim_tellers_deal_of(groups, account, blx__item_value(item),
					     item->value_len)
				   : 0;
	bool is_same =
		id == books->latest[account] && revision == books->deals[id].revision[account];

	if (groups->holder[account] != machine->group) {
		sim_tell(world, NULL, "account %u is in group %u", account, machine->group);
		groups->holder[account] = machine->group;
		groups->counters[SIM_COUNT_CARRIED]++;
		if (account == 1) {
			see_ballast(groups, machine);
		}
		if (!is_same) {
			sim_fail(world,
				"moved: account %u arrives in group %u from deal %u, and was last "
				"written by deal %u",
				account, machine->group, id, books->latest[account]);
		}
	} else if (!is_same) {
		sim_tell(world, NULL, "group %u applies deal %u to account %u", machine->group, id,
			account);
		sim_books_apply(&groups->books, id, account, revision);
	}
	if ((blx__tree_get(machine->tree, mark->bytes, mark->len) != NULL) != (id % 2 != 0)) {
		sim_fail(world, "moved: the mark of account %u in group %u does not fit deal %u",
			account, machine->group, id);
	}
}

void sim_groups_see_accounts(struct sim_groups *groups, struct blx__machine *machine)
{
	unsigned writable = 0;
	unsigned i;

	for (i = 0; i < groups->books.accounts; i++) {
		enum blx__custody custody = blx__holdings_custody(&machine->holdings,
			machine->group, groups->keys[i].bytes, groups->keys[i].len);

		writable |= (unsigned)(custody == BLX__CUSTODY_HELD) << i;
		/* The source of a move keeps the old value until the release. */
		if (custody == BLX__CUSTODY_HELD ||
			(custody == BLX__CUSTODY_FROZEN && groups->holder[i] == machine->group)) {
			see_value(groups, machine, i);
		}
	}
	groups->writable[machine->group] = writable;
	for (i = 0; i <= SIM_GROUPS_MAX; i++) {
		if (i != machine->group && (groups->writable[i] & writable) != 0) {
			sim_fail(groups->cluster->world,
				"two groups: the accounts %#x are writable in groups %u and %u",
				groups->writable[i] & writable, i, machine->group);
		}
	}
}

/* ---- parts ---- */

static struct sim_coordinator coordinator_of(const struct sim_groups *groups, uint64_t attempt)
{
	for (unsigned i = 0; i < SIM_PARTS_MAX; i++) {
		if (groups->coordinators[i].attempt == attempt) {
			return groups->coordinators[i];
		}
	}
	return (struct sim_coordinator){0};
}

static void part_add(
	struct sim_groups *groups, unsigned group, const struct blx__prepared *prepared)
{
	unsigned i = 0;

	while (i < groups->parts_count &&
		(groups->parts[i].group != group || groups->parts[i].ticket != prepared->ticket)) {
		i++;
	}
	if (i == groups->parts_count && i < SIM_PARTS_MAX) {
		groups->parts[groups->parts_count++] = (struct sim_part){.id = prepared->attempt.id,
			.coordinator = coordinator_of(groups, prepared->attempt.id),
			.ticket = prepared->ticket,
			.group = group,
			.home = prepared->attempt.home,
			.since_ns = groups->cluster->world->now_ns};
	}
}

static void see_parts(struct sim_groups *groups, struct blx__machine *machine)
{
	struct blx__ledger_key all = blx__ledger_key(BLX__LEDGER_PREPARED);
	struct blx__cursor cursor;
	const struct blx__item *item;
	unsigned i;

	for (i = groups->parts_count; i-- > 0;) {
		struct sim_part *part = &groups->parts[i];

		item = blx__ledger_get(
			machine->ledger, blx__ledger_key1(BLX__LEDGER_PREPARED, part->id));
		if (part->group == machine->group &&
			(item == NULL || blx__prepared_of(item).ticket != part->ticket)) {
			*part = groups->parts[--groups->parts_count];
		}
	}
	for (item = blx__ledger_first(&cursor, machine->ledger, all); item != NULL;
		item = blx__ledger_next(&cursor, all)) {
		struct blx__prepared prepared = blx__prepared_of(item);

		part_add(groups, machine->group, &prepared);
	}
}

/* Members may be down, but nothing else hinders those that run. */
static bool is_clear(struct sim_cluster *cluster)
{
	uint64_t now_ns = cluster->world->now_ns;
	unsigned i;
	unsigned k;

	for (i = 0; i < cluster->count; i++) {
		const struct sim_env *env = &cluster->members[i].env;

		if (sim_env_paused(env) || sim_member_has_slow_disk(&cluster->members[i], now_ns) ||
			env->disk.faults != 0 || env->disk.capacity != cluster->plan->disk_bytes) {
			return false;
		}
		for (k = 0; k < cluster->count; k++) {
			if (cluster->net.links[i][k].cut || cluster->net.links[i][k].loss != 0 ||
				cluster->net.links[i][k].latency_ns !=
					sim_plan_latency_ns(cluster->plan, i, k)) {
				return false;
			}
		}
	}
	return true;
}

/* Returns whether the group has kept its leader since the last look, and has committed what that
 * had. A majority may need a member that still fetches a snapshot. */
static bool look_at_group(struct sim_groups *groups, unsigned group)
{
	struct sim_member *leader = sim_groups_leader(groups, group);
	struct blx__raft *raft;
	bool is_steady;
	unsigned i;

	if (leader == NULL) {
		return false;
	}
	raft = blx__group_raft(sim_groups_replica(leader, group)->group);
	is_steady = blx__raft_term(raft) == groups->terms[group] &&
		    blx__raft_committed(raft) >= groups->lasts[group];
	for (i = 0; i < groups->cluster->count; i++) {
		is_steady = is_steady && !sim_lag_hides(groups, i, group);
	}
	groups->terms[group] = blx__raft_term(raft);
	groups->lasts[group] = blx__raft_last(raft);
	return is_steady;
}

static void on_look(struct sim_event *event)
{
	struct sim_groups *groups = event->data;
	struct sim_world *world = groups->cluster->world;
	uint64_t age_max_ns =
		PART_TIMEOUTS * SIM_MS * groups->cluster->plan->election_ms + RESOLUTION_NS;
	bool is_steady[SIM_GROUPS_MAX + 1];
	unsigned i;

	for (i = 0; i <= groups->cluster->plan->groups; i++) {
		is_steady[i] = look_at_group(groups, i);
	}
	for (i = 0; i < groups->parts_count; i++) {
		struct sim_part *part = &groups->parts[i];

		if (!is_steady[part->group] || !is_steady[part->home] ||
			!is_clear(groups->cluster)) {
			part->since_ns = world->now_ns;
		} else if (world->now_ns - part->since_ns > age_max_ns) {
			sim_fail(world,
				"old lock: group %u has had a part for %llu ms, while it and its "
				"home %u worked",
				part->group, (ull)(age_max_ns / SIM_MS), part->home);
		}
	}
	sim_lag_look(groups);
	sim_event_after(world, event, LOOK_NS);
}

/* ---- what members do ---- */

static void see_verb(
	struct sim_groups *groups, struct blx__machine *machine, const struct blx__reply *reply)
{
	static const char *const names[BLX__VERBS] = {"NOTHING", "MAP", "LIMIT", "PREPARE",
		"DECIDE", "ASK", "FINISH", "FORGET", "CLOSE", "OPEN", "BEGIN", "IMPORT", "ARRIVE",
		"FREEZE", "RELEASE", "PURGE", "REGION", "FLOOR"};
	struct blx__ledger_command command;
	struct blx__ruling ruling = {.verdict = BLX__VERDICT_ABORT};

	if (blx__ledger_command_get(reply->command->body, reply->command->body_len, &command) !=
		0) {
		return;
	}
	if (command.verb == BLX__VERB_DECIDE &&
		blx__ruling_get(reply->body, reply->body_len, &ruling)) {
		groups->counters[ruling.verdict != BLX__VERDICT_ABORT ? SIM_COUNT_COMMITS
								      : SIM_COUNT_ABORTS]++;
		groups->counters[SIM_COUNT_BATCHED] +=
			ruling.verdict != BLX__VERDICT_ABORT && command.attempt.position > 0;
	}
	sim_tell(groups->cluster->world, sim_env_current()->host.name,
		"applies %s in group %u: code %d, attempt %04x, verdict %u (%d), move %llu",
		names[command.verb], machine->group, reply->code,
		(unsigned)(command.attempt.id & 0xffff), ruling.verdict, ruling.reply.code,
		(ull)command.move.id);
	groups->counters[SIM_COUNT_RESOLVED] += command.verb == BLX__VERB_ASK;
	groups->counters[SIM_COUNT_MOVES] +=
		machine->holdings.arrived != groups->moved[machine->group];
	groups->moved[machine->group] = machine->holdings.arrived;
	see_parts(groups, machine);
}

void sim_groups_see(
	struct sim_groups *groups, struct blx__machine *machine, const struct blx__reply *reply)
{
	if (reply->command != NULL && reply->command->kind == BLX__COMMAND_LEDGER) {
		see_verb(groups, machine, reply);
	}
	sim_groups_see_accounts(groups, machine);
	sim_truth_see(groups, machine);
	sim_trespassers_see(&groups->trespassers, machine);
	groups->revisions[machine->group] = machine->meta.revision;
}

void sim_groups_see_leader(struct sim_groups *groups, struct blx__replica *replica)
{
	const struct sim_host *host = &sim_env_current()->host;
	const struct blx__group *group = replica->group;
	uint64_t conf = blx__raft_conf_index(blx__group_raft(group));

	sim_checks_leads(&groups->cluster->checks, blx__group_number(group), host->number,
		host->name, blx__group_term(group));
	if (conf > groups->conf[blx__group_number(group)]) {
		groups->counters[SIM_COUNT_CHANGES] += conf > 1;
		groups->conf[blx__group_number(group)] = conf;
	}
}

/* Hits the sender or the receiver, at any moment from now until the answer is back. */
static void aim_at_errand(struct sim_groups *groups, unsigned group, uint8_t verb)
{
	struct sim_cluster *cluster = groups->cluster;
	const struct sim_plan *plan = cluster->plan;
	uint64_t trip_ns =
		4 * (plan->latency_ns + plan->apart_ns + plan->jitter_ns / 2) + plan->disk.high_ns;
	struct sim_member *victim;

	if ((plan->aims >> verb & 1) == 0 || cluster->world->now_ns < groups->aim_ns ||
		!sim_chance(&groups->rng, 300)) {
		return;
	}
	victim = sim_chance(&groups->rng, 500) ? sim_groups_leader(groups, group)
					       : &cluster->members[sim_env_current()->host.number];
	if (victim != NULL) {
		sim_nemesis_aim_after(
			groups->nemesis, victim, blx__rng_below(&groups->rng, trip_ns));
		groups->counters[SIM_COUNT_AIMED] += groups->nemesis->aim == victim;
		groups->aim_ns = cluster->world->now_ns + 2 * plan->fault_ns;
	}
}

void sim_groups_see_errand(
	struct sim_groups *groups, unsigned group, const struct blx__ledger_command *command)
{
	if (command->verb == BLX__VERB_PREPARE) {
		const struct sim_member *sender =
			&groups->cluster->members[sim_env_current()->host.number];

		groups->coordinators[groups->prepares++ % SIM_PARTS_MAX] =
			(struct sim_coordinator){.attempt = command->attempt.id,
				.member = sender,
				.incarnation = sender->incarnation};
	}
	sim_lag_move(groups, command->verb);
	aim_at_errand(groups, group, command->verb);
}

/* ---- the whole ---- */

struct sim_groups *sim_groups_create(struct sim_guests *guests, struct sim_nemesis *nemesis)
{
	struct sim_groups *groups = sim_alloc(sizeof *groups);
	struct sim_cluster *cluster = guests->cluster;

	groups->cluster = cluster;
	groups->nemesis = nemesis;
	sim_world_rng(cluster->world, "groups", 0, &groups->rng);
	sim_books_init(&groups->books, cluster->world, cluster->plan->accounts);
	INVARIANT(blx__tree_create(&groups->records) == 0);
	sim_tellers_init(groups, guests);
	sim_sharder_init(groups, guests);
	sim_trespassers_init(&groups->trespassers, guests);
	if (cluster->plan->origin != NULL) {
		sim_origin_open_books(cluster->plan->origin, groups);
	}
	if (cluster->plan->tellers > 0) {
		groups->consumers = sim_consumers_create(groups, guests);
	}
	sim_event_init(&groups->look, on_look, groups);
	sim_event_after(cluster->world, &groups->look, LOOK_NS);
	return groups;
}

void sim_groups_forget(struct sim_groups *groups)
{
	PRE(groups->cluster->plan->tellers == 0);

	memset(groups->writable, 0, sizeof groups->writable);
	memset(groups->moved, 0, sizeof groups->moved);
	memset(groups->conf, 0, sizeof groups->conf);
	groups->parts_count = 0;
	blx__tree_unref(groups->records);
	INVARIANT(blx__tree_create(&groups->records) == 0);
}

void sim_groups_destroy(struct sim_groups *groups)
{
	if (groups != NULL) {
		sim_event_cancel(groups->cluster->world, &groups->look);
		if (groups->consumers != NULL) {
			sim_consumers_destroy(groups->consumers);
		}
		sim_trespassers_finish(&groups->trespassers);
		sim_books_finish(&groups->books);
		blx__tree_unref(groups->records);
		free(groups);
	}
}
