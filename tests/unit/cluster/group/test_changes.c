/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of the membership with a raft that is played by the test: it takes them and does nothing
 * until the test says so. */
#include "support/desk.h"
#include "support/manual_loop.h"
#include "support/test.h"

#include "cluster/group/distance.h"
#include "cluster/group/impl.h"
#include "cluster/group/membership/tokens.h"
#include "cluster/raft/libraft.h"
#include "store/request/update.h"
#include "cluster/raft/guard_member.h"

#include <stdio.h>
#include <string.h>

#define TIMEOUT_MS 1000

static struct {
	struct blx__group group;
	struct blx__identity identity;
	struct blx__desk desk;
	struct blx__env env;
	struct blx__net net; /* without a key */
	struct manual_loop loop;
	bool connected;                /* the learner is */
	blx__raft_change_cb change_cb; /* of the change that raft has */
	void *change_data;
	char server[BLX__SERVER_TEXT_SIZE]; /* the text that raft is to have */
	uint64_t leader;
	uint64_t down;       /* a member that is not connected */
	uint64_t matches[6]; /* by id */
	uint64_t transferee;
	uint64_t slow; /* a member with a slow disk */
} world;

static struct blx__request request;
static unsigned done;
static int code;
static int outcome;
static char message[BLX_ERROR_MESSAGE_SIZE];

/* ---- what changes.c asks of the rest -------------------------------------------- */

bool blx__disk_is_impaired(const struct blx__group *group, uint64_t id)
{
	return id == world.slow;
}

bool blx__disk_is_unfit(struct blx__group *group, uint64_t id)
{
	return id == world.slow;
}

struct blx__speed_report blx__disk_speed_of(const struct blx__group *group, uint64_t id)
{
	return (struct blx__speed_report){.is_slow = id == world.slow};
}

uint32_t blx__disk_election_sync_ms(struct blx__group *group)
{
	return 0;
}

const char *blx__disk_speed_name(const struct blx__group *group, uint64_t id)
{
	return id == world.slow ? "slow" : "ok";
}

static int take(blx__raft_change_cb cb, void *data)
{
	world.change_cb = cb;
	world.change_data = data;
	return 0;
}

static void change_end(int status)
{
	world.change_cb(status, world.change_data);
}

int blx__raft_add(
	struct blx__raft *raft, uint64_t id, const char *server, blx__raft_change_cb cb, void *data)
{
	(void)raft;
	(void)id;
	(void)server;
	return take(cb, data);
}

int blx__raft_assign(struct blx__raft *raft, uint64_t id, enum blx__member_role role,
	blx__raft_change_cb cb, void *data)
{
	(void)raft;
	(void)id;
	(void)role;
	return take(cb, data);
}

int blx__raft_remove(struct blx__raft *raft, uint64_t id, blx__raft_change_cb cb, void *data)
{
	(void)raft;
	(void)id;
	return take(cb, data);
}

int blx__raft_update(
	struct blx__raft *raft, uint64_t id, const char *server, blx__raft_change_cb cb, void *data)
{
	(void)raft;
	(void)id;
	(void)snprintf(world.server, sizeof world.server, "%s", server);
	return take(cb, data);
}

int blx__raft_transfer(struct blx__raft *raft, uint64_t id)
{
	(void)raft;
	world.transferee = id;
	return 0;
}

uint64_t blx__raft_match(const struct blx__raft *raft, uint64_t id)
{
	(void)raft;
	return world.matches[id];
}

bool blx__raft_transferring(const struct blx__raft *raft)
{
	(void)raft;
	return false;
}

const struct blx__members *blx__group_members(struct blx__group *group)
{
	return &group->members;
}

void blx__guard_poll(struct blx__guard *guard)
{
	(void)guard;
}

int blx__member_may_add(const struct blx__guard *guard, const char *address, blx_error *error)
{
	(void)guard;
	(void)address;
	(void)error;
	return 0;
}

int blx__member_may_promote(const struct blx__guard *guard, uint64_t id, blx_error *error)
{
	(void)guard;
	(void)id;
	(void)error;
	return 0;
}

int blx__member_may_demote(const struct blx__guard *guard, uint64_t id, blx_error *error)
{
	return blx__member_may_promote(guard, id, error);
}

int blx__distance_check_voter(struct blx__group *group, uint64_t id, blx_error *error)
{
	return 0;
}

int blx__member_may_remove(const struct blx__guard *guard, uint64_t id, blx_error *error)
{
	return blx__member_may_promote(guard, id, error);
}

int blx__member_may_update(
	const struct blx__guard *guard, uint64_t id, const char *text, blx_error *error)
{
	(void)text;
	return blx__member_may_promote(guard, id, error);
}

uint64_t blx__member_new_id(const struct blx__guard *guard)
{
	(void)guard;
	return 100;
}

uint64_t blx__known_instance(const struct blx__known *known, uint64_t id)
{
	(void)known;
	return id;
}

bool blx__peers_connected(const struct blx__peers *peers, uint64_t id)
{
	(void)peers;
	return world.connected && id != world.down;
}

bool blx__joins_end(struct blx__joins *joins, const char *name)
{
	(void)joins;
	(void)name;
	return false;
}

bool blx__token_end_line(struct blx__joins *joins, const char *member)
{
	(void)joins;
	(void)member;
	return false;
}

void blx__read_lease_bar(struct blx__read_lease *lease)
{
	(void)lease;
}

uint64_t blx__group_leader(struct blx__group *group)
{
	(void)group;
	return world.leader;
}

/* ---- steps ---------------------------------------------------------------------- */

static void on_done(struct blx__request *asked, const struct blx__response *response)
{
	(void)asked;
	done++;
	code = response->code;
	outcome = response->outcome;
	(void)snprintf(
		message, sizeof message, "%.*s", (int)response->message_len, response->message);
}

/* n1 leads, n2 votes, n3 is a learner. */
static void begin(void)
{
	memset(&world, 0, sizeof world);
	manual_loop_init(&world.loop, 1, &world.env);
	world.env.net = &world.net;
	world.loop.now_ns = 1;
	world.connected = true;
	world.leader = 1;
	world.identity.id = 1;
	(void)strcpy(world.identity.name, "n1");
	world.group.info.env = &world.env;
	world.group.info.desk = &world.desk;
	world.group.info.identity = &world.identity;
	blx__desk_init(&world.desk, &idle_desk_ops, &world.env, "n1");
	blx__members_add(&world.group.members, 1, BLX__VOTER, "n1", "127.0.0.1:1");
	blx__members_add(&world.group.members, 2, BLX__VOTER, "n2", "127.0.0.1:2");
	blx__members_add(&world.group.members, 3, BLX__LEARNER, "n3", "127.0.0.1:3");
	blx__changes_init(&world.group.changes, &world.group);
	done = 0;
}

static void end(void)
{
	blx__desk_finish(&world.desk);
	manual_loop_finish(&world.loop);
}

static void ask_by(struct blx__request *asked, uint8_t op, const char *body, size_t len)
{
	*asked = (struct blx__request){.op = op,
		.timeout_ms = TIMEOUT_MS,
		.since_ns = world.loop.now_ns,
		.body = (const uint8_t *)body,
		.body_len = len,
		.done = on_done,
		.desk = &world.desk};
	blx__list_init(&asked->link);
	blx__changes_add(&world.group.changes, asked);
}

static void ask(uint8_t op, const char *body, size_t len)
{
	ask_by(&request, op, body, len);
}

static void ask_about(uint8_t op, const char *name)
{
	ask(op, name, strlen(name));
}

static void time_out(void)
{
	cr_assert_eq(done, 0);
	blx__request_fail(&request, BLX_ETIMEOUT, "timed out");
	cr_assert_eq(done, 1);
}

/* ---- tests ---------------------------------------------------------------------- */

Test(changes, a_change_that_times_out_in_raft_may_be_applied, .init = begin, .fini = end)
{
	static const struct {
		uint8_t op;
		const char *name;
	} asked[] = {{BLX__OP_PROMOTE, "n3"}, {BLX__OP_DEMOTE, "n2"}, {BLX__OP_REMOVE, "n2"}};
	size_t i;

	for (i = 0; i < sizeof asked / sizeof asked[0]; i++) {
		done = 0;
		ask_about(asked[i].op, asked[i].name);
		time_out();
		cr_assert_eq(outcome, BLX_OUTCOME_UNKNOWN, "operation %u", (unsigned)asked[i].op);
		change_end(0);
	}
}

Test(changes, a_transfer_to_anyone_chooses_the_connected_voter_with_the_longest_log, .init = begin,
	.fini = end)
{
	blx__members_add(&world.group.members, 4, BLX__VOTER, "n4", "127.0.0.1:4");
	blx__members_add(&world.group.members, 5, BLX__VOTER, "n5", "127.0.0.1:5");
	memcpy(world.matches, (uint64_t[]){0, 9, 9, 9, 7, 8}, sizeof world.matches);
	world.down = 2;
	cr_assert_eq(blx__changes_transfer_begin(&world.group, 0), 0);
	cr_assert_eq(world.transferee, 5);
}

Test(changes, a_transfer_to_anyone_chooses_a_slow_disk_only_if_there_is_no_other, .init = begin,
	.fini = end)
{
	blx__members_add(&world.group.members, 4, BLX__VOTER, "n4", "127.0.0.1:4");
	memcpy(world.matches, (uint64_t[]){0, 9, 9, 9, 7, 0}, sizeof world.matches);
	world.slow = 2;
	cr_assert_eq(blx__changes_transfer_begin(&world.group, 0), 0);
	cr_assert_eq(world.transferee, 4);

	world.transferee = 0;
	world.down = 4;
	cr_assert_eq(blx__changes_transfer_begin(&world.group, 0), 0);
	cr_assert_eq(world.transferee, 2);
}

Test(changes, a_transfer_that_times_out_in_raft_may_be_applied, .init = begin, .fini = end)
{
	ask_about(BLX__OP_TRANSFER, "n2");
	time_out();
	cr_assert_eq(outcome, BLX_OUTCOME_UNKNOWN);
}

Test(changes, a_transfer_that_is_over_is_answered_before_the_next_begins, .init = begin,
	.fini = end)
{
	struct blx__request next;

	ask_about(BLX__OP_TRANSFER, "n2");
	cr_assert_eq(done, 0);

	ask_by(&next, BLX__OP_TRANSFER, "n2", 2);
	cr_assert_eq(done, 1);
	cr_assert_eq(code, BLX_EBUSY);
	cr_assert_eq(request.state, BLX__REQUEST_DONE);
	cr_assert_neq(next.state, BLX__REQUEST_DONE);
}

Test(changes, a_learner_that_never_caught_up_was_not_promoted, .init = begin, .fini = end)
{
	ask_about(BLX__OP_PROMOTE, "n3");
	change_end(RAFT_NOCONNECTION);
	cr_assert_eq(done, 1);
	cr_assert_eq(code, BLX_ECONNECT);
	cr_assert_eq(outcome, BLX_OUTCOME_NOT_APPLIED);
}

Test(changes, a_promotion_waits_for_its_learner_and_holds_up_no_other_change, .init = begin,
	.fini = end)
{
	struct blx__request *promote = &request;

	world.connected = false;
	ask_about(BLX__OP_PROMOTE, "n3");
	cr_assert_eq(done, 0);
	cr_assert_null(world.change_cb, "raft refuses all others while it has one");
	cr_assert_eq(promote->state, BLX__REQUEST_WAITING);

	world.connected = true;
	blx__changes_add(&world.group.changes, promote);
	cr_assert_not_null(world.change_cb);
	change_end(0);
	cr_assert_eq(done, 1);
	cr_assert_eq(code, 0);
}

Test(changes, a_promotion_names_the_learner_that_is_not_connected, .init = begin, .fini = end)
{
	world.connected = false;
	ask_about(BLX__OP_PROMOTE, "n3");
	world.loop.now_ns += (uint64_t)TIMEOUT_MS / 2 * 1000000;
	blx__changes_add(&world.group.changes, &request);
	cr_assert_eq(done, 1);
	cr_assert_eq(code, BLX_ECONNECT);
	cr_assert_eq(outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_str_eq(
		message, "n3 is not connected to the leader n1: start n3, then promote it");
}

static void ask_to_update(const struct blx__update *update)
{
	struct blx__buf body;

	blx__buf_init(&body);
	blx__update_put(&body, update);
	done = 0;
	ask(BLX__OP_UPDATE, (const char *)body.data, body.len);
	blx__buf_finish(&body);
}

Test(changes, the_leader_changes_an_address_also_its_own, .init = begin, .fini = end)
{
	struct blx__update update = {.name = "n1", .address = "127.0.0.1:9"};

	ask_to_update(&update);
	cr_assert_eq(done, 0);
	cr_assert_str_eq(world.server, "n1@127.0.0.1:9");
	change_end(0);
	cr_assert_eq(done, 1);
	cr_assert_eq(code, 0);
}

Test(changes, an_address_is_checked_before_raft_has_it, .init = begin, .fini = end)
{
	struct blx__update update = {.name = "n3", .address = "10.0.0.1:1"};

	ask_to_update(&update);
	cr_assert_eq(code, BLX_EPERM, "not a loopback address: %s", message);
	(void)strcpy(update.address, "127.0.0.1:2");
	ask_to_update(&update);
	cr_assert_eq(code, BLX_EEXIST);
	cr_assert_str_eq(message, "change a member: n3: n2 has the address 127.0.0.1:2");
	(void)strcpy(update.name, "n4");
	ask_to_update(&update);
	cr_assert_eq(code, BLX_ENOTMEMBER);
	cr_assert_null(world.change_cb);
}
