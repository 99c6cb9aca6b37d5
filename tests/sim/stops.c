/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A graceful stop must be invisible to the clients of other members. Under any faults, no client
 * gets a code that tells of the life of another member. If members are only restarted one after the
 * other, no call at another member fails at all.
 */
#include "upkeep.h"

#include "cluster/member/impl.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "groups.h"
#include "store/machine/command.h"
#include "store/request/list.h"
#include "store/request/query.h"

#include <string.h>

/* ---- the judge ---- */

/* Without a session, a write whose answer is lost cannot be sent again. */
static bool is_idempotent(const struct blx__request *request)
{
	struct blx__command command;

	return !blx__op_is_write(request->op) ||
	       (request->op == BLX__OP_WRITE &&
		       blx__command_decode(request->body, request->body_len, &command) == 0 &&
		       command.session != 0);
}

void sim_stops_check(const struct sim_member *member, const struct blx__request *request,
	const struct blx__response *response)
{
	const struct sim_plan *plan = member->cluster->plan;
	bool is_judged = plan->upkeep || (plan->near > 0 && plan->services);
	int code = response->code;

	if (!is_judged || member->state != SIM_MEMBER_UP ||
		blx__group_info(member->node->group)->failed) {
		return;
	}
	if (code == BLX_ECANCELED || code == BLX_EUNAVAILABLE ||
		(code == BLX_ECONNECT && is_idempotent(request))) {
		sim_fail(member->env.world, "another's stop: %s runs, and fails a %s with %s: %.*s",
			member->name, blx__op_row(request->op)->name, blx_err_name(code),
			(int)response->message_len, response->message);
	}
}

void sim_caller_ask(
	struct sim_caller *caller, struct sim_member *member, uint8_t op, struct blx__buf *body)
{
	caller->member = member;
	caller->incarnation = member->incarnation;
	caller->op = op;
	caller->was_ready = blx__group_info(member->node->group)->caught_up;
	sim_guest_ask(&caller->guest, member, op, body, BLX__REQUEST_TIMEOUT_MS);
	sim_event_cancel(member->env.world, &caller->guest.patience);
}

bool sim_caller_has_member(const struct sim_caller *caller)
{
	return sim_member_is_up(caller->member) &&
	       caller->member->incarnation == caller->incarnation;
}

void sim_caller_note_failure(struct sim_caller *caller, const struct blx__response *response)
{
	const struct sim_cluster *cluster = caller->guest.cluster;

	/* The first election may take long, and so may the start of the member that is asked. */
	if (caller->was_ready && caller->upkeep->counters[SIM_UPKEEP_RESTARTS] > 0 &&
		cluster->plan->faults == 0 && response != NULL && sim_caller_has_member(caller)) {
		sim_fail(cluster->world, "rolling restart: %s runs, and fails a %s with %s: %.*s",
			caller->member->name, blx__op_row(caller->op)->name,
			blx_err_name(response->code), (int)response->message_len,
			response->message);
	}
}

/* ---- a client that makes every kind of call ---- */

/* With shards, these keys are often in two groups. */
static const uint8_t keys[][8] = {"acct\0p1", "acct\0p2"};

static void write_encode(struct sim_guest *guest, struct sim_member *member, struct blx__buf *body)
{
	struct blx__command command = {.kind = BLX__COMMAND_TXN,
		.session = blx__rng_u64(&guest->rng) | 1,
		.session_born_ms = (uint64_t)blx__node_time_ms(member->node),
		.seq = 1,
		.acked = 1};
	struct blx__txn txn;
	unsigned i;

	blx__txn_init(&txn);
	for (i = 0; i < 2; i++) {
		struct blx__txn_line line = {.kind = BLX__TXN_PUT,
			.key = keys[i],
			.key_len = sizeof keys[i] - 1,
			.value = keys[i]};

		INVARIANT(blx__txn_add(&txn, &line) == 0);
	}
	blx__command_encode(&command, body);
	blx__txn_encode(&txn, body);
	blx__txn_finish(&txn);
}

static void read_encode(uint8_t op, struct blx__buf *body)
{
	static const char sql[] = "SELECT count(*) FROM kv";
	struct blx__fresh fresh = {.mode = BLX__FRESH_CONFIRMED};

	if (op == BLX__OP_GET || op == BLX__OP_LOCATE) {
		blx__get_put(body,
			&(struct blx__get){
				.fresh = fresh, .key = keys[0], .key_len = sizeof keys[0] - 1});
	} else if (op == BLX__OP_LIST) {
		blx__list_spec_put(body, &(struct blx__list_spec){.fresh = fresh,
						 .key = keys[0],
						 .key_len = strlen((const char *)keys[0])});
	} else if (op == BLX__OP_SQL) {
		blx__query_put(body,
			&(struct blx__query){.fresh = fresh, .sql = sql, .sql_len = strlen(sql)});
	} else if (op == BLX__OP_BARRIER || op == BLX__OP_SHARDS) {
		blx__fresh_put(body, &fresh);
	} else if (op == BLX__OP_LEASE_KEEP) {
		blx__put_u64(body, 2); /* there is no such lease, but only the leader knows */
	}
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	static const uint8_t ops[] = {BLX__OP_WRITE, BLX__OP_WRITE, BLX__OP_GET, BLX__OP_LIST,
		BLX__OP_BARRIER, BLX__OP_STATUS, BLX__OP_SQL, BLX__OP_LEASE_KEEP, BLX__OP_HEALTH,
		BLX__OP_SHARDS, BLX__OP_LOCATE, BLX__OP_REGION};
	struct sim_upkeep *upkeep = blx__container_of(guest, struct sim_upkeep, prober.guest);
	uint8_t op = ops[blx__rng_below(&guest->rng, sizeof ops)];
	struct blx__buf body = {0};

	if (upkeep->is_calm) {
		return;
	}
	if (op == BLX__OP_WRITE) {
		write_encode(guest, member, &body);
	} else {
		read_encode(op, &body);
	}
	sim_caller_ask(&upkeep->prober, member, op, &body);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_upkeep *upkeep = blx__container_of(guest, struct sim_upkeep, prober.guest);
	bool is_rolling = guest->cluster->plan->is_rolling;

	if (response != NULL && (response->code == 0 || response->code == BLX_ENOENT)) {
		upkeep->counters[SIM_UPKEEP_CALLS] += is_rolling;
	} else {
		sim_caller_note_failure(&upkeep->prober, response);
	}
	sim_guest_turn_after(guest, sim_between(&guest->rng, 1, is_rolling ? 30 : 150) * SIM_MS);
}

/* ---- a rolling restart ---- */

/* Returns whether each group of the member runs with three voters or more. */
static bool is_ready(const struct sim_member *member)
{
	unsigned i;

	for (i = 0; sim_member_is_up(member) && i <= SIM_GROUPS_MAX; i++) {
		struct blx__replica *replica = sim_groups_replica(member, i);

		if (replica != NULL &&
			(!blx__group_info(replica->group)->caught_up ||
				!blx__group_has_leader(replica->group) ||
				blx__members_voters(blx__group_committed(replica->group)) < 3)) {
			return false;
		}
	}
	return sim_member_is_up(member);
}

/* Two members that only reach the one that stops are no majority. */
static bool reaches_all(const struct sim_member *member)
{
	const struct blx__group *group = member->node->group;
	const struct blx__members *members = blx__group_members(member->node->group);
	unsigned i;

	for (i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (id != blx__group_own_id(group) &&
			!blx__peers_connected(blx__group_info(group)->peers, id)) {
			return false;
		}
	}
	return true;
}

/* Returns mostly the leader of some group. NULL: the last restart is not over. */
static struct sim_member *victim_pick(struct sim_upkeep *upkeep)
{
	struct sim_cluster *cluster = upkeep->cluster;
	unsigned group = (unsigned)blx__rng_below(&upkeep->rng, cluster->plan->groups + 1);
	struct sim_member *leader = cluster->groups != NULL
					    ? sim_groups_leader(cluster->groups, group)
					    : sim_cluster_leader(cluster);
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		if (!is_ready(&cluster->members[i]) || !reaches_all(&cluster->members[i])) {
			return NULL;
		}
	}
	return leader != NULL && sim_chance(&upkeep->rng, 700)
		       ? leader
		       : sim_cluster_any(cluster, &upkeep->rng);
}

static void on_restart(struct sim_event *event)
{
	struct sim_upkeep *upkeep = event->data;
	struct sim_member *victim;

	if (upkeep->is_calm) {
		return;
	}
	victim = victim_pick(upkeep);
	if (victim != NULL) {
		sim_member_stop(victim);
		upkeep->counters[SIM_UPKEEP_RESTARTS]++;
	}
	sim_event_after(upkeep->cluster->world, event,
		sim_between(
			&upkeep->rng, 50 * SIM_MS, victim != NULL ? 1500 * SIM_MS : 200 * SIM_MS));
}

void sim_stops_init(struct sim_upkeep *upkeep, struct sim_guests *guests)
{
	upkeep->prober.guest = (struct sim_guest){.turn = on_turn, .answer = on_answer};
	sim_guest_init(&upkeep->prober.guest, guests, "prober", 0);
	sim_event_init(&upkeep->restart, on_restart, upkeep);
	if (upkeep->cluster->plan->is_rolling) {
		sim_event_after(upkeep->cluster->world, &upkeep->restart, SIM_S);
	}
}
