/* SPDX-License-Identifier: Apache-2.0 */
#include "stage.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "forger.h"
#include "formats.h"
#include "sim/world/inode.h"
#include "sim/world/memory.h"
#include "mutate.h"
#include "cluster/raft/conf.h"
#include "cluster/raft/shed.h"
#include "cluster/member/impl.h"
#include "cluster/shard/route.h"
#include "cluster/group/io/io_impl.h"
#include "../support/script.h"
#include "stage_disk.h"
#include "stage_groups.h"
#include "stage_impl.h"
#include "stage_watch.h"
#include "tenants.h"
#include "wish.h"

#include <inttypes.h>
#include <jansson.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What is waited for comes within this. */
#define WAIT_NS  (20 * SIM_S)

#define ASK_MS   1500
#define ASYNC_MS 10000

struct sim_stage_call {
	struct blx__request request;
	struct blx__buf body;
	struct sim_stage *stage;
	struct sim_member *member;
	bool done;
	int code;
	int outcome;
	uint32_t value;
	int margin;
	char leaving[400]; /* from a status of the shards */
};

/* Until it is so, or for too long. */
static bool wait_for(struct sim_stage *stage,
	bool (*is_so)(struct sim_stage *stage, struct sim_member *member),
	struct sim_member *member)
{
	uint64_t until = stage->world.now_ns + WAIT_NS;

	while (!is_so(stage, member)) {
		if (stage->world.failed || stage->world.now_ns >= until) {
			return false;
		}
		run(stage, SIM_MS);
	}
	return true;
}

/* ---- questions ---- */

static bool names_leader(struct sim_stage *stage, const struct blx__response *health)
{
	const struct sim_member *leader = sim_cluster_leader(&stage->cluster);
	char text[32];

	(void)snprintf(
		text, sizeof text, "\"leader\":\"%c\"", leader != NULL ? leader->name[0] : '?');
	return memmem(health->body, health->body_len, text, strlen(text)) != NULL;
}

static int margin_of(const struct blx__response *health)
{
	json_t *root = json_loadb((const char *)health->body, health->body_len, 0, NULL);
	int margin = (int)json_integer_value(json_object_get(root, "quorum_margin"));

	json_decref(root);
	return margin;
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct sim_stage_call *call = request->data;
	struct blx__got got;

	call->done = true;
	call->code = response->code;
	call->outcome = response->outcome;
	if (response->code == 0 && request->op == BLX__OP_GET &&
		blx__got_get(response->body, response->body_len, &got) == 0) {
		call->value = got.value_len == 1 ? (uint32_t)(got.value[0] - '0') /* from "set" */
						 : sim_value_parse(got.value, got.value_len);
	}
	if (response->code == 0 && request->op == BLX__OP_HEALTH) {
		call->value = names_leader(call->stage, response);
		call->margin = margin_of(response);
	}
	if (response->code == 0 && request->op == BLX__OP_SHARDS) {
		sim_stage_describe_leaving(response, call->leaving, sizeof call->leaving);
	}
}

static bool is_answered(struct sim_stage *stage, struct sim_member *member)
{
	return stage->call->done;
}

/* member NULL: of any member. */
static void call_end(struct sim_stage_call **call, const struct sim_member *member)
{
	if (*call != NULL && (member == NULL || (*call)->member == member)) {
		blx__buf_finish(&(*call)->body);
		free(*call);
		*call = NULL;
	}
}

/* body is taken. */
static void ask(
	struct sim_stage *stage, struct sim_member *member, uint8_t op, const struct blx__buf *body)
{
	struct sim_stage_call *call = sim_alloc(sizeof *call);

	call->stage = stage;
	call->member = member;
	call->body = *body;
	call->request.op = op;
	call->request.timeout_ms = stage->is_async ? ASYNC_MS : ASK_MS;
	/* The writes of others wait in a shard until the system group has caught up. */
	call->request.subject = (struct blx__subject){.kind = BLX__SUBJECT_USER, .is_admin = true};
	if (op == BLX__OP_WRITE && blx__command_is_own(body->data, body->len)) {
		call->request.subject = (struct blx__subject){.kind = BLX__SUBJECT_SYSTEM};
	}
	call->request.body = call->body.data;
	call->request.body_len = call->body.len;
	call->request.done = on_done;
	call->request.data = call;
	blx__list_init(&call->request.link);
	stage->call = call;
	sim_env_enter(&member->env, false);
	blx__request_submit(blx__node_desk(member->node), &call->request);
	sim_env_leave(&member->env);
}

static bool tell_result(struct sim_stage *stage)
{
	const struct sim_stage_call *call = stage->call;

	if (call->code == 0 && call->request.op == BLX__OP_GET) {
		return answer(stage, "%u", call->value);
	}
	if (call->code == 0 && call->request.op == BLX__OP_HEALTH) {
		return answer(stage, "as %s sees it", call->value != 0 ? "the leader" : "another");
	}
	if (call->code == 0 && call->request.op == BLX__OP_SHARDS) {
		return answer(stage, "%s", call->leaving[0] != '\0' ? call->leaving : "nobody");
	}
	return answer(stage, "%s%s", call->code == 0 ? "ok" : blx_strerror(call->code),
		call->outcome == BLX_OUTCOME_UNKNOWN       ? ", may have been done"
		: call->outcome == BLX_OUTCOME_NOT_APPLIED ? ", not done"
							   : "");
}

static bool is_there(struct sim_stage *stage, const struct sim_member *member)
{
	return (member != NULL && member->node != NULL) || !answer(stage, "nobody is there");
}

static bool wait_and_tell(struct sim_stage *stage)
{
	bool answered =
		stage->call != NULL && wait_for(stage, is_answered, NULL) && tell_result(stage);

	if (answered) {
		call_end(&stage->call, NULL);
	}
	return answered || !answer(stage, "no answer");
}

static bool ask_and_wait(
	struct sim_stage *stage, struct sim_member *member, uint8_t op, const struct blx__buf *body)
{
	ask(stage, member, op, body);
	if (!stage->is_async) {
		return wait_and_tell(stage);
	}
	PRE(stage->pending == NULL);
	stage->pending = stage->call;
	stage->call = NULL;
	return true;
}

/* result: of the last async request */
static bool do_result(struct sim_stage *stage, char **words)
{
	stage->call = stage->pending;
	stage->pending = NULL;
	return wait_and_tell(stage);
}

static bool ask_and_tell(
	struct sim_stage *stage, struct sim_member *member, const struct sim_wish *wish)
{
	struct sim_session session = {
		.id = stage->session, .seq = ++stage->seq, .acked = stage->seq};
	struct blx__buf body;
	uint8_t op;

	if (!is_there(stage, member)) {
		return false;
	}
	session.born_ms = sim_member_time_ms(member);
	blx__buf_init(&body);
	op = sim_wish_encode(wish, &session, &body);
	return ask_and_wait(stage, member, op, &body);
}

/* grant MEMBER LEASE TTL-MS */
static bool do_grant(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	struct blx__buf body;

	if (!is_there(stage, member)) {
		return false;
	}
	blx__buf_init(&body);
	sim_lease_encode(strtoull(words[2], NULL, 10), strtoull(words[3], NULL, 10), NULL, &body);
	return ask_and_wait(stage, member, BLX__OP_WRITE, &body);
}

/* keep MEMBER LEASE */
static bool do_keep(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	struct blx__buf body;

	if (!is_there(stage, member)) {
		return false;
	}
	blx__buf_init(&body);
	blx__put_u64(&body, strtoull(words[2], NULL, 10));
	return ask_and_wait(stage, member, BLX__OP_LEASE_KEEP, &body);
}

/* health MEMBER: whose view does it tell? */
static bool do_health(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	return is_there(stage, member) &&
	       ask_and_wait(stage, member, BLX__OP_HEALTH, &(struct blx__buf){0});
}

/* margin MEMBER: the quorum margin of its health */
static bool do_margin(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	if (!is_there(stage, member)) {
		return false;
	}
	ask(stage, member, BLX__OP_HEALTH, &(struct blx__buf){0});
	if (!wait_for(stage, is_answered, NULL) || stage->call->code != 0) {
		return wait_and_tell(stage);
	}
	(void)answer(stage, "%d", stage->call->margin);
	call_end(&stage->call, NULL);
	return true;
}

/* put MEMBER KEY VALUE */
static bool do_put(struct sim_stage *stage, char **words)
{
	struct sim_wish wish = {.kind = SIM_WISH_PUT, .size_max = 16};

	wish.key = (unsigned)atoi(words[2]);
	wish.value = (uint32_t)atoi(words[3]);
	return ask_and_tell(stage, member_of(stage, words[1]), &wish);
}

/* both MEMBER KEY KEY: one transaction that puts both, if the first is absent */
static bool do_both(struct sim_stage *stage, char **words)
{
	struct sim_wish wish = {.kind = SIM_WISH_TXN, .value = 1, .other_value = 1, .size_max = 16};

	wish.key = (unsigned)atoi(words[2]);
	wish.other = (unsigned)atoi(words[3]);
	return ask_and_tell(stage, member_of(stage, words[1]), &wish);
}

/* get MEMBER KEY: consistent */
static bool do_get(struct sim_stage *stage, char **words)
{
	struct sim_wish wish = {.kind = SIM_WISH_GET, .key = (unsigned)atoi(words[2])};

	return ask_and_tell(stage, member_of(stage, words[1]), &wish);
}

/* local MEMBER KEY: what its replica has */
static bool do_local(struct sim_stage *stage, char **words)
{
	struct sim_wish wish = {.kind = SIM_WISH_GET_LOCAL, .key = (unsigned)atoi(words[2])};

	return ask_and_tell(stage, member_of(stage, words[1]), &wish);
}

/* fill MEMBER KEYS TIMES: large values, until one is not written; write: small ones */
static bool do_fill(struct sim_stage *stage, char **words)
{
	struct sim_wish wish = {
		.kind = SIM_WISH_PUT, .size_max = words[0][0] == 'f' ? 256 * 1024 : 32 * 1024};
	unsigned keys = (unsigned)atoi(words[2]);
	unsigned times = (unsigned)atoi(words[3]);
	unsigned i;

	for (i = 0; i < keys * times; i++) {
		wish.key = 10 + i % keys;
		wish.value = 1000 + i;
		if (!ask_and_tell(stage, member_of(stage, words[1]), &wish)) {
			return false;
		}
		if (strcmp(stage->answer, "ok") != 0) {
			return true;
		}
	}
	return true;
}

/* ---- the operator ---- */

static bool is_idle(struct sim_stage *stage, struct sim_member *member)
{
	return !sim_admin_busy(&stage->admin);
}

static bool admin(struct sim_stage *stage, uint8_t op, char **words)
{
	struct sim_member *target = member_of(stage, words[1]);
	struct sim_member *via = member_of(stage, words[2]);

	if (target == NULL || via == NULL || via->node == NULL) {
		(void)answer(stage, "nobody is there");
		return false;
	}
	if (op == BLX__OP_JOIN) {
		stage->cluster.count = target->number + 1;
	}
	(void)sim_admin_ask(&stage->admin, via, op, target);
	if (!wait_for(stage, is_idle, NULL)) {
		return !answer(stage, "no answer");
	}
	return answer(stage, "%s", stage->admin.code == 0 ? "ok" : blx_strerror(stage->admin.code));
}

static const struct {
	const char *verb;
	uint8_t op;
} ops[] = {{"promote", BLX__OP_PROMOTE}, {"demote", BLX__OP_DEMOTE}, {"remove", BLX__OP_REMOVE}};

/* later VERB TARGET VIA: asks, and does not wait for an answer */
static bool do_later(struct sim_stage *stage, char **words)
{
	struct sim_member *target = member_of(stage, words[2]);
	struct sim_member *via = member_of(stage, words[3]);
	size_t i;

	for (i = 0; i < sizeof ops / sizeof ops[0]; i++) {
		if (strcmp(words[1], ops[i].verb) == 0 && target != NULL && is_there(stage, via)) {
			return sim_admin_ask(&stage->admin, via, ops[i].op, target);
		}
	}
	return false;
}

/* transfer TO VIA */
static bool do_transfer(struct sim_stage *stage, char **words)
{
	return admin(stage, BLX__OP_TRANSFER, words);
}

static bool do_join(struct sim_stage *stage, char **words)
{
	return admin(stage, BLX__OP_JOIN, words);
}

static bool do_promote(struct sim_stage *stage, char **words)
{
	return admin(stage, BLX__OP_PROMOTE, words);
}

static bool do_demote(struct sim_stage *stage, char **words)
{
	return admin(stage, BLX__OP_DEMOTE, words);
}

static bool do_remove(struct sim_stage *stage, char **words)
{
	return admin(stage, BLX__OP_REMOVE, words);
}

/* force TARGET VIA: removes the member, even if that gives up a group */
static bool do_force(struct sim_stage *stage, char **words)
{
	bool ok;

	stage->admin.gives_up_groups = true;
	ok = admin(stage, BLX__OP_REMOVE, words);
	stage->admin.gives_up_groups = false;
	return ok;
}

static bool is_leader(struct sim_stage *stage, struct sim_member *member)
{
	struct sim_member *leader = sim_cluster_leader(&stage->cluster);

	return member == NULL ? leader != NULL : leader == member;
}

/* lead MEMBER: by whatever it takes */
static bool do_lead(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	unsigned i;

	for (i = 0; i < 20 && !is_leader(stage, member); i++) {
		(void)wait_for(stage, is_leader, NULL);
		if (!is_leader(stage, member)) {
			(void)sim_admin_ask(&stage->admin, member, BLX__OP_TRANSFER, member);
			(void)wait_for(stage, is_idle, NULL);
		}
		run(stage, 100 * SIM_MS);
	}
	return answer(stage, is_leader(stage, member) ? "ok" : "it does not");
}

/* ---- what happens ---- */

/* run MS */
static bool do_run(struct sim_stage *stage, char **words)
{
	run(stage, (uint64_t)atoi(words[1]) * SIM_MS);
	return true;
}

/* version MEMBER: the cluster version, by its replica */
static bool do_version(struct sim_stage *stage, char **words)
{
	return answer(stage,
		sim_formats_raised(member_of(stage, words[1])) ? "the next one" : "the old one");
}

static void look_at(const char *name, void *data)
{
	if (strncmp(name, "incoming-", 9) == 0) {
		(void)snprintf(data, 256, "%s", name);
	}
}

/* Some of the snapshot is there, and not all of it. */
static bool is_half_way(struct sim_stage *stage, struct sim_member *member)
{
	struct sim_inode *dir = sim_inode_find(member->env.disk.root, "/blixard/snapshots");
	char name[256] = "";

	if (dir == NULL || member->node->group->io->install == NULL) {
		return false;
	}
	sim_inode_each_name(dir, look_at, name);
	return name[0] != '\0' && sim_inode_child(dir, name)->size > 0;
}

/* fetching MEMBER: waits until it is in the middle of fetching a snapshot */
static bool do_fetching(struct sim_stage *stage, char **words)
{
	return answer(stage, wait_for(stage, is_half_way, member_of(stage, words[1]))
				     ? "it is half way"
				     : "it fetches nothing");
}

/* ---- what is so ---- */

static bool is_settled(struct sim_stage *stage, struct sim_member *member)
{
	char why[256];

	return sim_cluster_settled(&stage->cluster, why, sizeof why);
}

/* settle: waits until all have the same */
static bool do_settle(struct sim_stage *stage, char **words)
{
	return answer(
		stage, wait_for(stage, is_settled, NULL) ? "all have the same" : "they do not");
}

/* who SIDE: does one of them lead, and how many of them know a leader? */
static bool do_who(struct sim_stage *stage, char **words)
{
	unsigned leading = 0;
	unsigned knowing = 0;
	const char *name;

	for (name = words[1]; *name != '\0'; name++) {
		const struct sim_member *member = &stage->cluster.members[*name - 'A'];

		if (member->node != NULL) {
			leading += blx__group_is_leader(member->node->group);
			knowing += blx__group_leader(member->node->group) != 0;
		}
	}
	return answer(stage, "%s, %u of %zu know a leader",
		leading == 1   ? "one of them leads"
		: leading == 0 ? "none of them leads"
			       : "several of them lead",
		knowing, strlen(words[1]));
}

/* voters MEMBER: by its own log */
static bool do_voters(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	return is_there(stage, member) &&
	       answer(stage, "%u", blx__members_voters(blx__group_members(member->node->group)));
}

/* snapshots MEMBER: how many has it taken? */
static bool do_snapshots(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	return is_there(stage, member) &&
	       answer(stage, "%" PRIu64, blx__group_counters(member->node->group)->snapshots_taken);
}

/* log MEMBER: how many times does its log have its limit? segments MEMBER: with unused ones */
static bool do_log(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	struct blx__wal_stats stats;
	uint64_t bytes;

	if (!is_there(stage, member)) {
		return false;
	}
	blx__wal_stats_get(blx__group_info(member->node->group)->wal, &stats);
	/* A member stops when its log reaches a bound, whereas segments may fill a bound exactly.
	 */
	bytes = words[0][0] == 'l' ? stats.live_bytes : stats.disk_bytes - (stats.disk_bytes > 0);
	return answer(stage, "%" PRIu64 " times its limit", bytes / stats.limit);
}

/* memory MEMBER: are commands of its log only on disk, and are the others few? */
static bool do_memory(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	const struct raft_entry *entry;
	struct blx__group *group;
	uint64_t index;
	uint64_t bytes = 0;
	bool has_shed = false;

	if (!is_there(stage, member)) {
		return false;
	}
	group = member->node->group;
	index = blx__raft_last(blx__group_raft(group));
	while ((entry = blx__shed_entry(blx__raft_inner(blx__group_raft(group)), index--)) !=
		NULL) {
		has_shed |= blx__entry_is_shed(entry);
		bytes += entry->type == RAFT_COMMAND && !blx__entry_is_shed(entry) ? entry->buf.len
										   : 0;
	}
	return answer(stage, "%s only on disk, %s in memory", has_shed ? "some" : "none",
		bytes <= blx__disk_memory(&group->disk) ? "little" : "much");
}

/* fetched MEMBER: has it installed a snapshot in this run? */
static bool do_fetched(struct sim_stage *stage, char **words)
{
	const struct sim_member *member = member_of(stage, words[1]);

	return answer(stage,
		blx__group_counters(member->node->group)->snapshots_installed > 0 ? "yes" : "no");
}

void __real_blx__peers_note_no_group(struct blx__peers *peers, uint64_t id, uint64_t group);
void __wrap_blx__peers_note_no_group(struct blx__peers *peers, uint64_t id, uint64_t group);

static uint64_t group_refused; /* the last one; 0: none */

void __wrap_blx__peers_note_no_group(struct blx__peers *peers, uint64_t id, uint64_t group)
{
	group_refused = group;
	__real_blx__peers_note_no_group(peers, id, group);
}

static bool is_refused(struct sim_stage *stage, struct sim_member *member)
{
	return group_refused == BLX__GROUPS_MAX;
}

/* foreign FROM TO: sends a message of another group */
static bool do_foreign(struct sim_stage *stage, char **words)
{
	struct blx__frame frame = {.kind = BLX__KIND_RAFT, .id = BLX__GROUPS_MAX};
	struct sim_member *from = member_of(stage, words[1]);
	struct sim_member *to = member_of(stage, words[2]);

	if (!is_there(stage, from) || !is_there(stage, to)) {
		return false;
	}
	group_refused = 0;
	sim_env_enter(&from->env, false);
	(void)blx__peers_send_frame(
		blx__group_info(from->node->group)->peers, to->node->identity.id, &frame);
	sim_env_leave(&from->env);
	return answer(stage,
		wait_for(stage, is_refused, from) ? "it does not have that group" : "no answer");
}

/* forge KIND FROM TO TIMEOUTS: forges a greater term, for that many election timeouts */
static bool do_forge(struct sim_stage *stage, char **words)
{
	struct sim_member *from = member_of(stage, words[2]);
	struct sim_member *to = member_of(stage, words[3]);
	uint64_t term;
	int i;

	if (!is_there(stage, from) || !is_there(stage, to)) {
		return false;
	}
	term = blx__group_term(to->node->group) + 1000;
	for (i = 0; i < 4 * atoi(words[4]); i++) {
		if (!sim_forge(from, to, words[1], term)) {
			return false;
		}
		run(stage, blx__group_info(to->node->group)->opts.election_timeout_ms * SIM_MS / 4);
		if (blx__group_term(to->node->group) >= term) {
			return answer(stage, "believed");
		}
	}
	return answer(stage, "ignored");
}

/* disk VERB MEMBER: stage_disk.c */
static bool do_disk(struct sim_stage *stage, char **words)
{
	const char *text = sim_stage_disk(stage, words[1], member_of(stage, words[2]));

	return answer(stage, "%s", text != NULL ? text : "not understood") && text != NULL;
}

/* set MEMBER PATH VALUE: any key, also a shard rule; unset MEMBER PATH */
static bool do_set(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	struct blx__buf body;

	stage->plan.groups = 1; /* revisions may have gaps from here on */
	blx__buf_init(&body);
	return is_there(stage, member) && sim_stage_encode_put(words[2], words[3], NULL, &body) &&
	       ask_and_wait(stage, member, BLX__OP_WRITE, &body);
}

/* read MEMBER PATH: a linearizable read of a digit from "set" */
static bool do_read(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	struct blx__buf body;

	blx__buf_init(&body);
	return is_there(stage, member) && sim_stage_encode_get(words[2], &body) &&
	       ask_and_wait(stage, member, BLX__OP_GET, &body);
}

/* age MEMBER PATH: of a local read in the member's process */
static bool do_age(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	struct blx__got_here got = {.item = NULL};
	struct blx__key key;

	if (!is_there(stage, member) ||
		blx__path_parse(words[2], strlen(words[2]), key.bytes, &key.len, NULL, NULL) != 0 ||
		blx__route_get(&member->node->shards, key.bytes, key.len, true, &got) ==
			BLX__EMOVED) {
		return false;
	}
	if (got.item != NULL) {
		blx__item_unref(got.item);
	}
	return answer(stage, got.age_ms > 1000 ? "outdated" : "current");
}

/* step MEMBER PATH PATH: its deciders put both in one transaction */
static bool do_step(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	struct blx__buf body;

	blx__buf_init(&body);
	return is_there(stage, member) && sim_stage_encode_put(words[2], "1", words[3], &body) &&
	       ask_and_wait(stage, member, BLX__OP_WRITE, &body);
}

/* replica MEMBER GROUP */
static bool do_replica(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	if (!is_there(stage, member)) {
		return false;
	}
	sim_stage_describe_replica(
		member, (unsigned)atoi(words[2]), stage->answer, stage->answer_size);
	return true;
}

/* group QUERY MEMBER GROUP: stage_groups.c */
static bool do_group(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[2]);

	return is_there(stage, member) &&
	       sim_stage_query_group(stage, words[1], member, (unsigned)atoi(words[3]));
}

/* leaving MEMBER: what its status of the shards says about members that leave */
static bool do_leaving(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	struct blx__buf body = {0};

	if (!is_there(stage, member)) {
		return false;
	}
	blx__fresh_put(&body, &(struct blx__fresh){0});
	return ask_and_wait(stage, member, BLX__OP_SHARDS, &body);
}

/* timeout MEMBER: its election timeout */
static bool do_timeout(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	return is_there(stage, member) &&
	       answer(stage, "%" PRIu64 " ms", blx__group_timeout_ns(member->node->group) / SIM_MS);
}

/* decisions MEMBER: how many its replicas keep */
static bool do_decisions(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	return is_there(stage, member) && answer(stage, "%u", sim_stage_count_decisions(member));
}

/* roomy: members that start from here on have logs that no story fills */
static bool do_roomy(struct sim_stage *stage, char **words)
{
	stage->plan.snapshot_entries = 100000;
	stage->plan.log_bytes = 256 * 1024 * 1024;
	return true;
}

/* watch MEMBER PATTERN [REVISION]: from that revision, or from now */
static bool do_watch(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);
	uint64_t revision = words[3] != NULL ? strtoull(words[3], NULL, 10) : 0;

	return is_there(stage, member) && sim_stage_watch_open(stage, member, words[2], revision);
}

/* seek MEMBER: resumes the watch there */
static bool do_seek(struct sim_stage *stage, char **words)
{
	struct sim_member *member = member_of(stage, words[1]);

	return is_there(stage, member) && sim_stage_watch_seek(stage, member);
}

/* events: of the watch, since the last time */
static bool do_events(struct sim_stage *stage, char **words)
{
	return sim_stage_watch_tell(stage);
}

static const struct sim_stage_verb verbs[] = {{"run", 2, do_run}, {"log", 2, do_log},
	{"segments", 2, do_log}, {"snapshots", 2, do_snapshots}, {"lead", 2, do_lead},
	{"put", 4, do_put}, {"get", 3, do_get}, {"local", 3, do_local}, {"fill", 4, do_fill},
	{"write", 4, do_fill}, {"transfer", 3, do_transfer}, {"join", 3, do_join},
	{"promote", 3, do_promote}, {"demote", 3, do_demote}, {"remove", 3, do_remove},
	{"later", 4, do_later}, {"fetching", 2, do_fetching}, {"fetched", 2, do_fetched},
	{"grant", 4, do_grant}, {"keep", 3, do_keep}, {"settle", 1, do_settle},
	{"voters", 2, do_voters}, {"who", 2, do_who}, {"version", 2, do_version},
	{"foreign", 3, do_foreign}, {"forge", 5, do_forge}, {"memory", 2, do_memory},
	{"disk", 3, do_disk}, {"set", 4, do_set}, {"unset", 3, do_set}, {"replica", 3, do_replica},
	{"watch", 3, do_watch}, {"seek", 2, do_seek}, {"events", 1, do_events},
	{"margin", 2, do_margin}, {"roomy", 1, do_roomy}, {"both", 4, do_both},
	{"decisions", 2, do_decisions}, {"health", 2, do_health}, {"step", 4, do_step},
	{"timeout", 2, do_timeout}, {"group", 4, do_group}, {"result", 1, do_result},
	{"watch", 4, do_watch}, {"force", 3, do_force}, {"leaving", 2, do_leaving},
	{"read", 3, do_read}, {"age", 3, do_age}, {0}};

static bool dispatch(struct sim_stage *stage, char **words, size_t count)
{
	const struct sim_stage_verb *const tables[] = {verbs, sim_stage_faults};

	for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
		for (const struct sim_stage_verb *row = tables[i]; row->verb != NULL; row++) {
			if (count == row->words && strcmp(words[0], row->verb) == 0) {
				return row->cb(stage, words) && !stage->world.failed;
			}
		}
	}
	(void)answer(stage, "not understood");
	return false;
}

/* until QUERY = ANSWER: runs up to the very event after which the query has that answer. So a story
 * reaches a short window by its state, and fails if that state no longer occurs. */
static bool run_until(struct sim_stage *stage, char **words, size_t count, const char *expected)
{
	uint64_t until = stage->world.now_ns + WAIT_NS;

	while (dispatch(stage, words, count)) {
		if (strcmp(stage->answer, expected) == 0) {
			stage->answer[0] = '\0';
			return true;
		}
		if (!sim_world_step(&stage->world, until)) {
			break;
		}
	}
	return false;
}

bool sim_stage_do(struct sim_stage *stage, char *line, char *ret_answer, size_t size)
{
	char *words[SCRIPT_WORDS_SIZE] = {NULL};
	char *equals = strncmp(line, "until ", 6) == 0 ? strstr(line, " = ") : NULL;
	size_t count;

	stage->answer = ret_answer;
	stage->answer_size = size;
	ret_answer[0] = '\0';
	if (equals != NULL) {
		*equals = '\0';
	}
	count = script_split(line, words);
	/* async REQUEST: does not wait for the answer, which "result" tells */
	stage->is_async = count > 0 && strcmp(words[0], "async") == 0;
	if (stage->is_async) {
		return dispatch(stage, words + 1, count - 1);
	}
	return equals != NULL ? run_until(stage, words + 1, count - 1, equals + 3)
			      : dispatch(stage, words, count);
}

/* ---- the whole ---- */

static void on_end(struct sim_member *member, void *data)
{
	struct sim_stage *stage = data;

	sim_admin_on_end(&stage->admin, member);
	call_end(&stage->call, member);
	call_end(&stage->pending, member);
}

bool sim_stage_create(struct sim_stage *stage, unsigned members, bool leases,
	bool has_failover_time, bool upgrade)
{
	*stage = (struct sim_stage){.session = 0x5e55,
		.plan = {.seed = 1,
			.members = members,
			.leases = leases,
			.upgrade = upgrade,
			.has_failover_time = has_failover_time,
			.election_ms = 300,
			.heartbeat_ms = 60,
			.log_bytes = 1024 * 1024,
			.snapshot_entries = 40,
			.trailing = 5,
			.segment_bytes = 65536,
			.latency_ns = SIM_MS,
			.jitter_ns = SIM_MS,
			.give_up_ns = SIM_S,
			.disk = {100 * SIM_US, SIM_MS},
			.work = {5 * SIM_MS, 20 * SIM_MS}}};
	sim_world_init(&stage->world, stage->plan.seed, NULL);
	sim_taps_set(&stage->cluster, stage->plan.trailing);
	stage->cluster.world = &stage->world;
	stage->cluster.plan = &stage->plan;
	stage->cluster.on_end = on_end;
	stage->cluster.data = stage;
	sim_admin_init(&stage->admin, &stage->cluster);
	return sim_cluster_create(&stage->cluster, &stage->world, &stage->plan);
}

void sim_stage_finish(struct sim_stage *stage)
{
	sim_admin_finish(&stage->admin);
	sim_stage_watch_close(stage);
	sim_cluster_finish(&stage->cluster);
	sim_stage_watch_finish(stage);
	call_end(&stage->call, NULL);
	call_end(&stage->pending, NULL);
	sim_world_finish(&stage->world);
}
