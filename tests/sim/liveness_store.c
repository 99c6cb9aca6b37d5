/* SPDX-License-Identifier: Apache-2.0 */
/* Each group commits, under a leader that stays and has a sound disk. See liveness.h. */
#include "liveness.h"

#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "groups.h"
#include "meddler.h"
#include "store/machine/command.h"

#include <stdio.h>

#define PREFIX "/writers"
#define SLOTS  8

/* The sum of what the writes of a group may take beyond useful_ns(). */
#define LATENESS_NS (10 * SIM_S)

/* For how long a member with a slow disk may lead a group, in all. */
#define SLOW_LEADER_NS (15 * SIM_S)

/* One election for each victim that leads, and the moves that spread the leaders again. */
#define ELECTIONS 6

typedef unsigned long long ull;

/* A write may meet an election, and then waits for the entry before its own. Each of the two may
 * queue behind other work of a disk, at the leader and at a follower. */
static uint64_t useful_ns(const struct sim_liveness *liveness)
{
	return SIM_S + 2 * sim_liveness_election_ns(liveness) + 8 * liveness->gray.core_sync_ns;
}

/* ---- the writes ----------------------------------------------------------------- */

static void on_turn(struct sim_guest *guest, struct sim_member *any)
{
	struct sim_writer *writer = (struct sim_writer *)guest;
	struct sim_liveness *liveness = writer->liveness;
	struct blx__txn_line line = {
		.kind = BLX__TXN_PUT, .key = writer->key.bytes, .key_len = writer->key.len};
	struct blx__buf body = {0};
	struct sim_member *member;
	struct blx__txn txn;

	if (liveness->stage != SIM_LIVENESS_ON) {
		return;
	}
	member = sim_gray_any_of_core(&liveness->gray, &guest->rng);
	writer->is_waiting = true;
	blx__txn_init(&txn);
	INVARIANT(blx__txn_add(&txn, &line) == 0);
	blx__command_of_txn(&txn, &body);
	blx__txn_finish(&txn);
	sim_guest_ask(guest, member != NULL ? member : any, BLX__OP_WRITE, &body,
		(uint32_t)(useful_ns(liveness) / SIM_MS));
	sim_event_cancel(guest->cluster->world, &guest->patience);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_writer *writer = (struct sim_writer *)guest;

	if (response == NULL || response->code != 0) {
		sim_tell(guest->cluster->world, NULL, "the write to group %u fails: %.*s",
			guest->number, response != NULL ? (int)response->message_len : 0,
			response != NULL ? response->message : "");
		sim_guest_turn_after(guest, 50 * SIM_MS);
		return;
	}
	writer->is_waiting = false;
	writer->waiting_ns = 0;
	writer->liveness->counts.writes++;
	sim_guest_turn_after(guest, sim_between(&guest->rng, 50, 500) * SIM_MS);
}

void sim_writers_init(struct sim_liveness *liveness, struct sim_guests *guests)
{
	for (unsigned i = 0; i <= guests->cluster->plan->groups; i++) {
		struct sim_writer *writer = &liveness->writers[i];

		*writer = (struct sim_writer){
			.guest = {.turn = on_turn, .answer = on_answer}, .liveness = liveness};
		sim_guest_init(&writer->guest, guests, "writer", i);
	}
}

void sim_writers_add_rule(const struct sim_plan *plan, struct blx__txn *txn)
{
	char text[128];
	int len = snprintf(
		text, sizeof text, "{\"prefix\":\"" PREFIX "\",\"slots\":%u,\"groups\":[", SLOTS);

	PRE(plan->groups <= SLOTS);

	for (unsigned i = 1; i <= plan->groups; i++) {
		len += snprintf(text + len, sizeof text - (size_t)len, "%u%s", i,
			i < plan->groups ? "," : "]}");
	}
	if (plan->groups > 0) {
		sim_txn_set(txn, "/:shards/writers", text);
	}
}

static void writer_choose_key(struct sim_writer *writer, const struct blx__shard_map *map)
{
	unsigned group = writer->guest.number;
	struct blx__key *key = &writer->key;
	unsigned tries = 0;
	char path[32];

	do {
		int len = snprintf(path, sizeof path, "%s/%u",
			group == BLX__SYSTEM_GROUP ? "/writer" : PREFIX, tries++);

		INVARIANT(tries < 1000); /* the rule gives each group a slot */
		INVARIANT(
			blx__path_parse(path, (size_t)len, key->bytes, &key->len, NULL, NULL) == 0);
	} while (group != BLX__SYSTEM_GROUP &&
		 blx__shard_map_group(map, key->bytes, key->len, false) != group);
}

/* ---- the judge ------------------------------------------------------------------ */

static uint64_t term_of(const struct sim_member *leader, unsigned group)
{
	return blx__group_term(sim_groups_replica(leader, group)->group);
}

void sim_writers_begin(struct sim_liveness *liveness)
{
	struct sim_cluster *cluster = liveness->cluster;

	for (unsigned i = 0; i <= cluster->plan->groups; i++) {
		struct sim_writer *writer = &liveness->writers[i];
		const struct sim_member *leader = sim_gray_leader(cluster, i);

		writer_choose_key(writer, sim_cluster_leader(cluster)->node->shards.map);
		writer->term = leader != NULL ? term_of(leader, i) : 0;
		sim_guest_turn_after(&writer->guest, 0);
	}
}

static void judge_commits(struct sim_writer *writer, uint64_t step_ns)
{
	struct sim_liveness *liveness = writer->liveness;

	writer->waiting_ns += writer->is_waiting ? step_ns : 0;
	if (writer->waiting_ns > useful_ns(liveness) &&
		liveness->gray.kinds != SIM_GRAY_ALL_DISKS_HUNG) {
		sim_liveness_spend(liveness, SIM_NO_COMMIT, &writer->lateness, step_ns, LATENESS_NS,
			"the writes to group %u have waited for %llu s beyond %llu ms each",
			writer->guest.number, (ull)(LATENESS_NS / SIM_S),
			(ull)(useful_ns(liveness) / SIM_MS));
	}
}

/* Where all disks are alike, no member is a better leader. A link that loses packets falls silent
 * at random, so it has no number of periods. Only the lateness of the writes bounds its elections.
 */
static uint64_t elections_max(const struct sim_gray *gray)
{
	if ((gray->kinds & SIM_GRAY_LOSSY_LINKS) != 0) {
		return UINT64_MAX;
	}
	return (gray->kinds & ~SIM_GRAY_OF_ALL) == 0 ? 0 : ELECTIONS + 2 * gray->periods;
}

static void judge_leader(
	struct sim_writer *writer, const struct sim_member *leader, uint64_t step_ns)
{
	struct sim_liveness *liveness = writer->liveness;
	unsigned group = writer->guest.number;
	unsigned kinds = liveness->gray.kinds_of[leader->number];

	if ((kinds & (SIM_GRAY_SLOW_DISK | SIM_GRAY_HUNG_DISK)) != 0 &&
		!sim_env_paused(&leader->env)) {
		sim_liveness_spend(liveness, SIM_SLOW_LEADER, &writer->slow_leader, step_ns,
			SLOW_LEADER_NS, "%s has led group %u for %llu s with a bad disk",
			leader->name, group, (ull)(SLOW_LEADER_NS / SIM_S));
	}
	if (term_of(leader, group) > writer->term) {
		writer->term = term_of(leader, group);
		sim_liveness_spend(liveness, SIM_ELECTIONS, &writer->elections, 1,
			elections_max(&liveness->gray), "%s is new leader number %llu of group %u",
			leader->name, (ull)writer->elections.used + 1, group);
	}
}

void sim_writers_poll(struct sim_liveness *liveness, uint64_t step_ns)
{
	for (unsigned i = 0; i <= liveness->cluster->plan->groups; i++) {
		const struct sim_member *leader = sim_gray_leader(liveness->cluster, i);

		judge_commits(&liveness->writers[i], step_ns);
		if (leader != NULL) {
			judge_leader(&liveness->writers[i], leader, step_ns);
		}
	}
}
