/* SPDX-License-Identifier: Apache-2.0 */
#include "admin.h"

#include "cluster/group/version.h"
#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "store/machine/command.h"
#include "sim/world/memory.h"
#include "meddler.h"
#include "cluster/member/impl.h"
#include "store/request/join.h"
#include "store/request/target.h"
#include "store/request/update.h"
#include "strangers.h"
#include "upkeep.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 4000
#define JOIN_TRIES 4

struct sim_admin_call {
	bool was_written_off; /* the target, by an earlier removal that may have been applied */
	uint64_t released_id; /* as in struct sim_member, if the removal succeeds */
	struct blx__request request;
	struct blx__buf body;
	struct sim_admin *admin;
	struct sim_member *via;
	struct sim_member *target;
	uint8_t op; /* what was asked for */
	uint8_t cluster_id[BLX__CLUSTER_ID_LEN];
	struct sim_event after; /* what is to be done about the answer */
	int code;
	/* JOIN: first a token is made, then it is used, then the directory is complete. */
	enum { TOKEN, USE, MADE } step;
	unsigned tries;
	struct blx__identity identity; /* of who joins */
	struct blx__buf keys;          /* of the members, for who joins */
};

static const char *what_done(const struct sim_admin_call *call)
{
	switch (call->op) {
	case BLX__OP_JOIN:
		return call->step == TOKEN ? "invited" : call->step == USE ? "joined" : "complete";
	case BLX__OP_PROMOTE:
		return "promoted";
	case BLX__OP_DEMOTE:
		return "demoted";
	case BLX__OP_REMOVE:
		return "removed";
	case BLX__OP_UPDATE:
		return "at another address, with another key";
	default:
		return "made the leader";
	}
}

static void on_done(struct blx__request *request, const struct blx__response *response);

void sim_admin_init(struct sim_admin *admin, struct sim_cluster *cluster)
{
	*admin = (struct sim_admin){.cluster = cluster};
	sim_world_rng(cluster->world, "admin", 0, &admin->rng);
}

static void call_end(struct sim_admin *admin)
{
	sim_event_cancel(admin->cluster->world, &admin->call->after);
	blx__buf_finish(&admin->call->body);
	blx__buf_finish(&admin->call->keys);
	free(admin->call);
	admin->call = NULL;
}

void sim_admin_finish(struct sim_admin *admin)
{
	if (admin->call != NULL) {
		call_end(admin);
	}
}

bool sim_admin_busy(const struct sim_admin *admin)
{
	return admin->call != NULL;
}

void sim_admin_on_end(struct sim_admin *admin, const struct sim_member *member)
{
	struct sim_admin_call *call = admin->call;

	if (call == NULL || call->via != member || sim_event_pending(&call->after)) {
		return;
	}
	admin->code = BLX_ECONNECT;
	if (call->op == BLX__OP_JOIN) {
		call->code = BLX_ECONNECT; /* another member may answer */
		sim_event_after(admin->cluster->world, &call->after, SIM_MS);
	} else {
		call_end(admin);
	}
}

static void submit(struct sim_admin_call *call, struct sim_member *via)
{
	call->via = via;
	call->request = (struct blx__request){.op = call->op,
		.timeout_ms = TIMEOUT_MS,
		.body = call->body.data,
		.body_len = call->body.len,
		.subject = sim_subject(via->cluster->plan),
		.done = on_done,
		.data = call};
	if (call->op == BLX__OP_JOIN && call->step == TOKEN) {
		call->request.op = BLX__OP_WRITE;
	}
	blx__list_init(&call->request.link);
	sim_env_enter(&via->env, false);
	blx__request_submit(blx__node_desk(via->node), &call->request);
	sim_env_leave(&via->env);
}

/* ---- joining ---- */

/* The secret of the token for a member. */
static void seed_of(const struct sim_member *target, uint8_t ret_seed[BLX__SEED_LEN])
{
	memset(ret_seed, 0, BLX__SEED_LEN);
	(void)snprintf((char *)ret_seed, BLX__SEED_LEN, "token for %s", target->name);
}

/* A join that is repeated may find its earlier token. */
static uint64_t token_revision(const struct sim_admin_call *call)
{
	int scenario = call->via->cluster->plan->scenario;
	struct blx__token token;

	return scenario == SIM_SCENARIO_REUSE || scenario == SIM_SCENARIO_RESTORE
		       ? sim_record_read(call->via, BLX_RECORD_TOKEN, call->target->name, &token)
		       : 0;
}

static void put_token(struct sim_admin_call *call)
{
	struct sim_admin *admin = call->admin;
	struct blx__token token = {.role = BLX_TOKEN_LEARNER};
	uint8_t seed[BLX__SEED_LEN];
	struct blx__pin public;
	struct blx__txn txn;

	if (!admin->cluster->plan->grow && sim_chance(&admin->rng, 500)) {
		token.role = BLX_TOKEN_VOTER;
	}
	seed_of(call->target, seed);
	INVARIANT(blx__sign_public(seed, public.bytes) == 0);
	(void)blx__pin_text(&public, token.key);
	token.expires_at = (sim_member_time_ms(call->via) + TIMEOUT_MS) * 1000000;
	blx__txn_init(&txn);
	sim_record_put(&txn, BLX_RECORD_TOKEN, call->target->name, &token, token_revision(call));
	blx__command_of_txn(&txn, &call->body);
	blx__txn_finish(&txn);
}

static void put_join(struct sim_admin_call *call)
{
	const struct sim_member *target = call->target;
	struct blx__join join = {.is_made = call->step == MADE};
	uint8_t seed[BLX__SEED_LEN];

	(void)strcpy(join.name, target->name);
	(void)strcpy(join.address, target->address);
	if (target->cluster->plan->keys_shown) {
		join.pin = sim_host_pin(target->number);
	}
	seed_of(target, seed);
	INVARIANT(blx__join_sign(&join, call->cluster_id, seed) == 0);
	blx__join_put(&call->body, &join);
}

static bool parse_join(struct sim_admin_call *call, const struct blx__response *response)
{
	struct blx__joined joined;

	if (blx__joined_get(response->body, response->body_len, &joined) != 0) {
		return false;
	}
	call->identity = (struct blx__identity){.id = joined.id};
	memcpy(call->identity.cluster_id, joined.cluster_id, BLX__CLUSTER_ID_LEN);
	(void)strcpy(call->identity.cluster, joined.cluster);
	(void)strcpy(call->identity.name, call->target->name);
	(void)strcpy(call->identity.address, call->target->address);
	blx__buf_reset(&call->keys);
	blx__buf_append(&call->keys, joined.rest, joined.rest_len);
	return true;
}

/* Any member may be asked for the next step. False: none is there. */
static bool join_ask(struct sim_admin_call *call)
{
	struct sim_member *via = sim_cluster_any(call->admin->cluster, &call->admin->rng);

	if (via == NULL || via->ghost || ++call->tries > JOIN_TRIES) {
		return false;
	}
	blx__buf_reset(&call->body);
	put_join(call);
	submit(call, via);
	return true;
}

/* False: the join is over, in one way or the other. */
static bool join_next(struct sim_admin_call *call)
{
	struct sim_member *target = call->target;

	if (call->step == TOKEN && call->code == 0) {
		call->step = USE;
		return join_ask(call);
	}
	if (call->step == USE && call->code == 0) {
		bool is_there = sim_member_join(target, &call->identity, &call->keys);

		blx__buf_finish(&call->keys); /* its memory is that of the member that answered */
		if (!is_there) {
			return false;
		}
		sim_member_start_after(target, 10 * SIM_MS);
		call->step = MADE;
		return sim_chance(&call->admin->rng, 700) && join_ask(call);
	}
	return call->step == USE && call->code != BLX_EPERM && call->code != BLX_EEXIST &&
	       join_ask(call);
}

/* ---- answers ---- */

/* The answer came, and the member that gave it is done with it. */
static void on_after(struct sim_event *event)
{
	struct sim_admin_call *call = event->data;
	struct sim_admin *admin = call->admin;
	struct sim_member *target = call->target;

	admin->code = call->code;
	call->via = NULL; /* it may be the one that goes now */
	if (call->op == BLX__OP_JOIN && join_next(call)) {
		return;
	}
	if (call->code == 0 && call->op == BLX__OP_REMOVE) {
		sim_member_end(target, SIM_END_KILL);
		target->state = SIM_MEMBER_GONE;
		target->removed = true;
		target->released_id = call->released_id;
		sim_manager_end_shared(&target->manager);
	}
	call_end(admin);
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct sim_admin_call *call = request->data;
	struct sim_world *world = call->admin->cluster->world;

	sim_stops_check(call->via, request, response);
	call->code = response->code;
	if (response->code == 0) {
		call->admin->done++;
		sim_tell(world, call->target->name, "is %s", what_done(call));
	} else {
		call->admin->refused++;
		call->target->manager.written_off &=
			call->was_written_off || response->outcome == BLX_OUTCOME_UNKNOWN;
		sim_tell(world, call->target->name, "is not %s: %.*s%s", what_done(call),
			(int)response->message_len, response->message,
			response->outcome == BLX_OUTCOME_UNKNOWN ? " (or may be yet)" : "");
	}
	if (response->code == 0 && request->op == BLX__OP_JOIN && call->step == USE &&
		!parse_join(call, response)) {
		sim_fail(world, "the answer to a join is malformed");
	}
	sim_event_after(world, &call->after, SIM_US);
}

/* ---- asking ---- */

static void put_update(
	struct sim_admin *admin, const struct sim_member *target, struct blx__buf *body)
{
	struct blx__update update = {.pins = {.count = 2, .list = {sim_host_pin(target->number)}}};

	admin->updates++;
	(void)strcpy(update.name, target->name);
	(void)snprintf(update.address, sizeof update.address, "10.0.0.%u:%u", target->number + 1,
		7000 + (unsigned)(admin->updates % 10));
	blx__store_u64(update.pins.list[1].bytes, admin->updates);
	blx__update_put(body, &update);
}

/* Returns whether the member has learned of the target, and of no other that is present. */
static bool knows_only(
	const struct sim_member *member, struct blx__group *group, uint64_t target_id)
{
	const struct blx__members *present = blx__group_members(group);
	uint64_t own_id = blx__group_member_id(group, member->name);
	uint64_t newest_id = sim_member_newest_known(member);

	newest_id = own_id > newest_id ? own_id : newest_id; /* by the answer to its join */
	for (unsigned i = 0; i < present->count; i++) {
		uint64_t id = present->list[i].id;

		if (id != own_id && id != target_id && id <= newest_id) {
			return false;
		}
	}
	return own_id != 0 && own_id != target_id && target_id <= newest_id;
}

/* A member cannot return once all members that it knows are replaced (docs/design/membership.md).
 */
static bool would_strand(const struct sim_member *via, const struct sim_member *target)
{
	struct sim_cluster *cluster = via->cluster;
	const struct sim_member *leader = sim_cluster_leader(cluster);
	struct blx__group *group = (leader != NULL ? leader : via)->node->group;
	uint64_t target_id = blx__group_member_id(group, target->name);

	/* The last member needs to find no other. */
	if (target_id == 0 || blx__group_members(group)->count <= 2) {
		return false;
	}
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *other = &cluster->members[i];

		if (other->state != SIM_MEMBER_NONE && other->state != SIM_MEMBER_GONE &&
			!other->removed && !other->ghost && knows_only(other, group, target_id)) {
			return true;
		}
	}
	return false;
}

bool sim_admin_ask(
	struct sim_admin *admin, struct sim_member *via, uint8_t op, struct sim_member *target)
{
	struct sim_admin_call *call;
	unsigned i;

	/* blx_token_create() takes the time only from a member that has caught up. */
	if (admin->call != NULL || (op == BLX__OP_JOIN && admin->cluster->plan->has_wrong_clock &&
					   !blx__group_info(via->node->group)->caught_up)) {
		return false;
	}
	if (op == BLX__OP_REMOVE && would_strand(via, target)) {
		return false;
	}
	call = sim_alloc(sizeof *call);
	call->admin = admin;
	call->via = via;
	call->target = target;
	call->op = op;
	sim_event_init(&call->after, on_after, call);
	blx__buf_init(&call->body);
	blx__buf_init(&call->keys);
	call->was_written_off = target->manager.written_off;
	target->manager.written_off |= op == BLX__OP_REMOVE;
	for (i = 0; op == BLX__OP_REMOVE && i < target->manager.copies->count; i++) {
		sim_unit_disable(&target->manager.list[i]);
	}
	if (op == BLX__OP_JOIN) {
		memcpy(call->cluster_id, via->node->identity.cluster_id, BLX__CLUSTER_ID_LEN);
		put_token(call);
	} else if (op == BLX__OP_UPDATE) {
		put_update(admin, target, &call->body);
	} else {
		/* Forced, so that changes without a majority are tried, too. But with shards, force
		 * gives up a group that has no leader, which somebody must then recover. */
		bool is_forced = (op == BLX__OP_DEMOTE || op == BLX__OP_REMOVE) &&
				 (admin->cluster->plan->groups == 0 || admin->gives_up_groups);

		blx__buf_append(
			&call->body, target->name, blx__target_len(target->name, is_forced));
		if (!is_forced && blx__group_version(via->node->group) >= BLX__FORMAT_RETIRING) {
			call->released_id = blx__group_member_id(via->node->group, target->name);
		}
	}
	admin->call = call;
	submit(call, via);
	return true;
}

void sim_admin_remove_version_blocker(struct sim_admin *admin)
{
	struct sim_cluster *cluster = admin->cluster;
	struct sim_member *leader = sim_cluster_leader(cluster);
	const char *name = leader != NULL ? blx__group_version_blocker(leader->node->group) : NULL;

	for (unsigned i = 0; name != NULL && i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[i];

		if (strcmp(member->name, name) == 0 &&
			(member->state == SIM_MEMBER_GONE || member->state == SIM_MEMBER_NONE)) {
			(void)sim_admin_ask(admin, leader, BLX__OP_REMOVE, member);
			return;
		}
	}
}
