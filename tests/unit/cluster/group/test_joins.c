/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Joiners at a leader. The store is real; the test plays raft, so changes of the membership are
 * there at once, and writes of the leader are applied when the test says so.
 */
#include "support/desk.h"
#include "support/manual_loop.h"
#include "support/test.h"

#include "unit/store/machine/entries.h"
#include "cluster/group/impl.h"
#include "cluster/group/membership/tokens.h"
#include "cluster/group/own_write.h"
#include "store/record/table/fields.h"
#include "store/request/join.h"

#include <stdio.h>
#include <string.h>

#define MINUTE_NS (INT64_C(60) * 1000000000)

static const uint8_t cluster_id[] = "cluster of joins";

static struct {
	struct blx__group group;
	struct blx__identity identity;
	struct blx__desk desk;
	struct blx__env env;
	struct blx__net net;
	struct entries entries;
	struct manual_loop loop;
	bool has_run;    /* the new member has */
	bool is_elected; /* just now: no entry of the leader's term is committed */
	struct {
		struct blx__buf body; /* of a command */
		struct blx__own_write_opts opts;
		bool pending;
	} write;
} world;

static struct {
	struct blx__request request;
	struct blx__buf body;
	struct blx__joined joined; /* its rest is gone */
	unsigned done;
	int code;
} joiner;

/* ---- what joins ask of the rest ---------------------------------------------------- */

int blx__own_write(struct blx__group *group, const struct blx__txn *txn,
	const struct blx__own_write_opts *opts)
{
	(void)group;
	cr_assert_not(world.write.pending, "one at a time");
	blx__buf_reset(&world.write.body);
	blx__command_of_own(txn, &world.write.body);
	world.write.opts = *opts;
	world.write.pending = true;
	return 0;
}

static void apply_write(void)
{
	struct blx__command command;

	if (!world.write.pending) {
		return;
	}
	cr_assert_eq(blx__command_decode(world.write.body.data, world.write.body.len, &command), 0);
	entries_begin(&world.entries);
	entries_add(&world.entries, &command);
	cr_assert_eq(entries_end(&world.entries), 0);
	world.write.pending = false;
	world.write.opts.cb(world.entries.replies[0].code, world.write.opts.data, 0);
}

static struct blx__member *find(const char *name)
{
	return (struct blx__member *)(uintptr_t)blx__members_find_name(&world.group.members, name);
}

void blx__changes_make(
	struct blx__group *group, enum blx__own_change change, const struct blx__member *member)
{
	struct blx__member *there = find(member->name);

	(void)group;
	switch (change) {
	case BLX__CHANGE_ADD:
		cr_assert_null(there);
		blx__members_add(
			&world.group.members, 300, BLX__SPARE, member->name, member->address)
			->pins = member->pins;
		break;
	case BLX__CHANGE_ADD_KNOWN:
		cr_assert_fail("a join makes a new id");
		break;
	case BLX__CHANGE_LEARN:
		there->role = BLX__LEARNER;
		break;
	case BLX__CHANGE_PROMOTE:
		there->role = BLX__VOTER;
		break;
	case BLX__CHANGE_UPDATE:
		cr_assert_fail("a join changes no address");
		break;
	case BLX__CHANGE_DEMOTE:
		cr_assert_fail("a join demotes nobody");
		break;
	case BLX__CHANGE_REMOVE:
		cr_assert_eq(there, &world.group.members.list[world.group.members.count - 1]);
		world.group.members.count--;
		break;
	}
}

int blx__changes_address_check(
	const struct blx__group *group, const char *address, blx_error *error)
{
	(void)group;
	(void)address;
	(void)error;
	return 0;
}

const struct blx__members *blx__group_members(struct blx__group *group)
{
	return &group->members;
}

struct blx__pins blx__group_pins(const struct blx__group *group, const struct blx__member *member)
{
	return member->pins;
}

const struct blx__members *blx__group_committed(struct blx__group *group)
{
	return &group->members;
}

bool blx__group_is_leader(const struct blx__group *group)
{
	(void)group;
	return true;
}

int64_t blx__group_time_ms(struct blx__group *group)
{
	(void)group;
	return world.entries.time_ms;
}

uint64_t blx__raft_conf_index(const struct blx__raft *raft)
{
	(void)raft;
	return 1;
}

uint64_t blx__raft_committed(const struct blx__raft *raft)
{
	(void)raft;
	return 1;
}

uint64_t blx__guard_read_index(const struct blx__guard *guard, bool *ret_ok)
{
	(void)guard;
	*ret_ok = !world.is_elected;
	return *ret_ok ? 1 : 0;
}

uint64_t blx__known_instance(const struct blx__known *known, uint64_t id)
{
	(void)known;
	return id < 300 || world.has_run;
}

bool blx__peers_connected(const struct blx__peers *peers, uint64_t id)
{
	return blx__known_instance((const struct blx__known *)(const void *)peers, id) != 0;
}

void blx__peers_put_keys(const struct blx__peers *peers, struct blx__buf *buf)
{
	(void)peers;
	blx__buf_append(buf, "keys", 4);
}

/* ---- steps -------------------------------------------------------------------------- */

static void begin(void)
{
	memset(&world, 0, sizeof world);
	memset(&joiner, 0, sizeof joiner);
	manual_loop_init(&world.loop, 1, &world.env);
	world.env.net = &world.net;
	world.identity.id = 1;
	memcpy(world.identity.cluster_id, cluster_id, BLX__CLUSTER_ID_LEN);
	(void)strcpy(world.identity.name, "n1");
	(void)strcpy(world.identity.cluster, "c");
	entries_init(&world.entries);
	blx__buf_init(&world.write.body);
	blx__buf_init(&joiner.body);
	world.group.info.env = &world.env;
	world.group.info.desk = &world.desk;
	world.group.info.identity = &world.identity;
	world.group.info.machine = world.entries.machine;
	world.group.info.caught_up = true;
	world.group.info.opts.join_ms = 600000;
	world.group.info.secret = (const uint8_t *)"0123456789abcdef0123456789abcdef";
	blx__desk_init(&world.desk, &idle_desk_ops, &world.env, "n1");
	blx__members_add(&world.group.members, 1, BLX__VOTER, "n1", "h:1");
	blx__joins_init(&world.group.joins, &world.group);
}

static void end(void)
{
	blx__buf_finish(&joiner.body);
	blx__buf_finish(&world.write.body);
	blx__desk_finish(&world.desk);
	entries_finish(&world.entries);
	manual_loop_finish(&world.loop);
}

static void seed_of(const char *name, uint8_t ret_seed[BLX__SEED_LEN])
{
	memset(ret_seed, 0, BLX__SEED_LEN);
	(void)snprintf((char *)ret_seed, BLX__SEED_LEN, "%s", name);
}

static void put(const char *dir, const char *name, const char *value)
{
	char path[80];

	(void)snprintf(path, sizeof path, "/%s/%s", dir, name);
	cr_assert_eq(entries_put_own(&world.entries, path, value), 0);
}

static void put_token(const char *name, const struct blx__token *token)
{
	char *json = blx__record_encode(blx__record_of(BLX_RECORD_TOKEN), token, NULL);

	cr_assert_not_null(json);
	put(":tokens", name, json);
	blx__free(json);
}

/* An operator makes a token that is valid for a minute. trusted: while no rules are enabled. */
static void invite_as(const char *name, int role, bool trusted)
{
	struct blx__token token = {.role = role,
		.expires_at = world.entries.time_ms * 1000000 + MINUTE_NS,
		.trusted = trusted};
	uint8_t seed[BLX__SEED_LEN];
	struct blx__pin public;

	seed_of(name, seed);
	cr_assert_eq(blx__sign_public(seed, public.bytes), 0);
	(void)blx__pin_text(&public, token.key);
	put_token(name, &token);
}

static void invite(const char *name, int role)
{
	invite_as(name, role, false);
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	(void)request;
	joiner.done++;
	joiner.code = response->code;
	if (response->code == 0) {
		cr_assert_eq(
			blx__joined_get(response->body, response->body_len, &joiner.joined), 0);
	}
}

/* Asks with the token of one name, and the key of that number. */
static void ask(const char *name, const char *token, uint8_t key, bool is_made)
{
	struct blx__join join = {.is_made = is_made};
	uint8_t seed[BLX__SEED_LEN];

	(void)strcpy(join.name, name);
	(void)strcpy(join.address, name[0] == 'n' ? "h:9" : "");
	memset(join.pin.bytes, key, BLX__PIN_LEN);
	seed_of(token, seed);
	cr_assert_eq(blx__join_sign(&join, cluster_id, seed), 0);
	blx__buf_reset(&joiner.body);
	blx__join_put(&joiner.body, &join);
	joiner.done = 0;
	joiner.request = (struct blx__request){.op = BLX__OP_JOIN,
		.timeout_ms = 1000,
		.body = joiner.body.data,
		.body_len = joiner.body.len,
		.done = on_done,
		.desk = &world.desk};
	blx__list_init(&joiner.request.link);
	blx__joins_add(&world.group.joins, &joiner.request);
}

/* Ticks of the leader, and what it writes. */
static void ticks(unsigned count)
{
	for (; count > 0; count--) {
		apply_write();
		world.loop.now_ns += 2000000000;
		blx__joins_tick(&world.group.joins);
	}
	apply_write();
}

static int join_as(const char *name, const char *token, uint8_t key, bool is_made)
{
	ask(name, token, key, is_made);
	ticks(5);
	cr_assert_eq(joiner.done, 1, "it has an answer");
	return joiner.code;
}

static bool has_token(const char *name)
{
	struct blx__token token;
	uint64_t revision = blx__joins_find(&world.group.joins, BLX_RECORD_TOKEN, name, &token);

	blx__free(token.extra);
	return revision != 0;
}

static bool is_trusted(const char *name)
{
	struct blx__client_record client;
	uint64_t revision = blx__joins_find(&world.group.joins, BLX_RECORD_CLIENT, name, &client);

	cr_assert_neq(revision, 0);
	blx__free(client.extra);
	return client.trusted != 0;
}

/* ---- tests -------------------------------------------------------------------------- */

Test(joins, a_token_makes_a_learner, .init = begin, .fini = end)
{
	const struct blx__member *member;

	invite("n4", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("n4", "n4", 4, false), 0);
	cr_assert_eq(joiner.joined.id, 300);
	cr_assert_arr_eq(joiner.joined.cluster_id, cluster_id, BLX__CLUSTER_ID_LEN);
	cr_assert(joiner.joined.has_secret);
	member = find("n4");
	cr_assert_eq(member->role, BLX__LEARNER);
	cr_assert_str_eq(member->address, "h:9");
	cr_assert_eq(member->pins.list[0].bytes[0], 4);

	cr_assert_eq(join_as("n4", "n4", 4, true), 0);
	ticks(3);
	cr_assert_not(has_token("n4"));
	cr_assert_not_null(find("n4"));
}

Test(joins, a_voter_is_promoted_once_it_runs, .init = begin, .fini = end)
{
	invite("n4", BLX_TOKEN_VOTER);
	cr_assert_eq(join_as("n4", "n4", 4, false), 0);
	cr_assert_eq(join_as("n4", "n4", 4, true), 0);
	ticks(3);
	cr_assert_eq(find("n4")->role, BLX__LEARNER);
	world.has_run = true;
	ticks(3);
	cr_assert_eq(find("n4")->role, BLX__VOTER);
	cr_assert_not(has_token("n4"));
}

Test(joins, a_token_is_used_once_but_its_user_may_ask_again, .init = begin, .fini = end)
{
	invite("n4", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("n4", "n4", 4, false), 0);
	cr_assert_eq(join_as("n4", "n4", 5, false), BLX_EPERM, "another key");
	cr_assert_eq(join_as("n4", "n4", 4, false), 0, "the answer was lost");
	cr_assert_eq(joiner.joined.id, 300);
	cr_assert_eq(join_as("n4", "n4", 4, true), 0);
	ticks(3);
	cr_assert_eq(join_as("n4", "n4", 5, false), BLX_EPERM, "the token is gone");
	cr_assert_eq(join_as("n4", "n4", 4, true), 0, "also this answer was lost");
	world.has_run = true;
	cr_assert_eq(join_as("n4", "n4", 4, false), BLX_EPERM, "it has its directory");
}

Test(joins, without_a_valid_token_nobody_joins, .init = begin, .fini = end)
{
	cr_assert_eq(join_as("n4", "n4", 4, false), BLX_EPERM, "none was made");
	invite("n4", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("n5", "n4", 5, false), BLX_EPERM, "for another name");
	cr_assert_eq(join_as("n4", "n5", 4, false), BLX_EPERM, "signed with another token");
	world.entries.time_ms += 61000;
	cr_assert_eq(join_as("n4", "n4", 4, false), BLX_EPERM, "expired");
	ticks(3);
	cr_assert_not(has_token("n4"));
	cr_assert_eq(world.group.members.count, 1);
}

Test(joins, a_name_that_is_taken_is_told, .init = begin, .fini = end)
{
	invite("n1", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("n1", "n1", 4, false), BLX_EEXIST);
}

/* A new leader knows only what is in the store and in the configuration. */
Test(joins, whichever_leader_looks_the_join_ends, .init = begin, .fini = end)
{
	unsigned step;

	for (step = 0; step < 6; step++) {
		world.group.members.count = 1;
		invite("n4", BLX_TOKEN_LEARNER);
		ask("n4", "n4", 4, false);
		ticks(step);
		if (joiner.done == 0) {
			blx__request_fail(&joiner.request, BLX_ECONNECT, "the leader is gone");
		}
		world.write.pending = false; /* and what it was about to write */
		blx__joins_init(&world.group.joins, &world.group);
		cr_assert_eq(join_as("n4", "n4", 4, false), 0, "step %u", step);
		cr_assert_eq(join_as("n4", "n4", 4, true), 0, "step %u", step);
		ticks(3);
		cr_assert_eq(world.group.members.count, 2);
		cr_assert_not(has_token("n4"), "step %u", step);
	}
}

/* The leader before has acknowledged the token. This one has it in its log, but not applied. */
Test(joins, a_new_leader_judges_a_token_when_it_has_applied_its_log, .init = begin, .fini = end)
{
	world.is_elected = true;
	ask("n4", "n4", 4, false);
	ticks(3);
	cr_assert_eq(joiner.done, 0, "answered with %d", joiner.code);

	invite("n4", BLX_TOKEN_LEARNER);
	world.is_elected = false;
	ticks(5);
	cr_assert_eq(joiner.done, 1);
	cr_assert_eq(joiner.code, 0);
}

Test(joins, a_joiner_that_disappears_leaves_nothing, .init = begin, .fini = end)
{
	invite("n4", BLX_TOKEN_VOTER);
	cr_assert_eq(join_as("n4", "n4", 4, false), 0);
	world.entries.time_ms += 599000;
	ticks(3);
	cr_assert_eq(world.group.members.count, 2);
	world.entries.time_ms += 2000;
	ticks(3);
	cr_assert_eq(world.group.members.count, 1);
	cr_assert_not(has_token("n4"));
}

Test(joins, an_interrupted_join_goes_on_with_a_new_token, .init = begin, .fini = end)
{
	const char *tokens[] = {"n4", "@lan"};

	for (unsigned i = 0; i < 2; i++) {
		world.group.members.count = 1;
		invite(tokens[i], BLX_TOKEN_LEARNER);
		cr_assert_eq(join_as("n4", tokens[i], 4, false), 0);
		world.entries.time_ms += 601000;
		ticks(5);
		cr_assert_null(find("n4"));

		invite(tokens[i], BLX_TOKEN_LEARNER);
		cr_assert_eq(join_as("n4", tokens[i], 4, false), 0);
		cr_assert_eq(join_as("n4", tokens[i], 4, false), 0, "the answer was lost");
		cr_assert_eq(join_as("n4", tokens[i], 4, true), 0);
		cr_assert_eq(join_as("n4", tokens[i], 4, true), 0, "it is finished");
		cr_assert_not_null(find("n4"));
	}
}

Test(joins, a_complete_directory_does_not_use_a_token, .init = begin, .fini = end)
{
	invite("n4", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("n4", "n4", 5, true), BLX_ENOTMEMBER);
	cr_assert_null(find("n4"));
	cr_assert_eq(join_as("n4", "n4", 4, false), 0, "the token is unused");
	cr_assert_eq(join_as("n4", "n4", 4, true), 0);
}

Test(joins, a_member_is_confirmed_although_its_name_has_a_new_token, .init = begin, .fini = end)
{
	invite("n4", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("n4", "n4", 4, false), 0);
	invite("n4", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("n4", "n4", 4, true), 0);
	cr_assert_eq(join_as("n4", "n4", 5, true), BLX_EEXIST, "another key");
}

/* Written by an operator, with a name or an address that no member can have. */
Test(joins, a_record_that_names_no_member_adds_none, .init = begin, .fini = end)
{
	struct blx__token token = {.role = BLX_TOKEN_VOTER,
		.state = BLX_TOKEN_JOINING,
		.expires_at = world.entries.time_ms * 1000000 + MINUTE_NS,
		.address = "h:9"};

	put_token("n@4", &token);
	(void)strcpy(token.address, "h:9@x");
	put_token("n4", &token);
	ticks(3);
	cr_assert_eq(world.group.members.count, 1);

	(void)strcpy(token.address, "h:9");
	put_token("n5", &token);
	ticks(3);
	cr_assert_not_null(find("n5"), "the others do not keep it back");

	world.entries.time_ms += 61000;
	ticks(5);
	cr_assert_not(has_token("n@4"), "they expire as others do");
	cr_assert_not(has_token("n4"));
}

Test(joins, an_operator_can_end_it, .init = begin, .fini = end)
{
	invite("n4", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("n4", "n4", 4, false), 0);
	cr_assert(blx__joins_end(&world.group.joins, "n4"));
	apply_write();
	cr_assert_not(blx__joins_end(&world.group.joins, "n4"));
	cr_assert_not(has_token("n4"));
}

Test(joins, a_client_is_registered_with_its_key, .init = begin, .fini = end)
{
	invite("alice", BLX_TOKEN_CLIENT);
	cr_assert_eq(join_as("alice", "alice", 7, false), 0);
	cr_assert_eq(joiner.joined.id, 0);
	cr_assert_not(joiner.joined.has_secret);
	cr_assert_not(has_token("alice"));
	cr_assert_eq(join_as("alice", "alice", 7, false), 0, "the answer was lost");
	cr_assert_eq(join_as("alice", "alice", 8, false), BLX_EPERM);
	cr_assert_eq(world.group.members.count, 1);
}

Test(joins, a_client_is_trusted_if_there_were_no_rules_at_any_time, .init = begin, .fini = end)
{
	invite_as("alice", BLX_TOKEN_CLIENT, true);
	cr_assert_eq(join_as("alice", "alice", 7, false), 0);
	cr_assert(is_trusted("alice"));

	invite_as("bob", BLX_TOKEN_CLIENT, false); /* made under rules, and used without them */
	cr_assert_eq(join_as("bob", "bob", 8, false), 0);
	cr_assert_not(is_trusted("bob"));

	invite_as("carol", BLX_TOKEN_CLIENT, true);
	put(":config", "version", "2");
	put(":config", "acl.enabled", "1");
	cr_assert_eq(join_as("carol", "carol", 9, false), 0);
	cr_assert_not(is_trusted("carol"));
}

Test(joins, a_token_for_a_member_makes_no_client, .init = begin, .fini = end)
{
	invite("alice", BLX_TOKEN_LEARNER);
	cr_assert_eq(join_as("alice", "alice", 7, false), BLX_EINVAL);
	invite("n4", BLX_TOKEN_CLIENT);
	cr_assert_eq(join_as("n4", "n4", 4, false), BLX_EINVAL);
}
