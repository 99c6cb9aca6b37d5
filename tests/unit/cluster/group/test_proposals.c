/* SPDX-License-Identifier: Apache-2.0 */
/* The group commit with a raft that is played by the test: it keeps what it is given. */
#include "support/desk.h"
#include "support/test.h"
#include "support/txns.h"

#include "store/machine/command.h"
#include "cluster/group/impl.h"
#include "cluster/group/version.h"
#include "cluster/group/voter_clocks.h"
#include "cluster/raft/libraft.h"
#include "store/kv/txn.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRITES_MAX 2048

struct given {
	struct raft_apply *req;
	struct raft_buffer buf;
};

static struct {
	struct blx__group group;
	struct blx__identity identity;
	struct blx__desk desk;
	struct blx__env env;
	bool leader;
	bool transferring;
	int apply_fails;
	struct given given[BLX__FAR_BATCHES_MAX]; /* entries that raft has, oldest first */
	unsigned given_count;
	unsigned polls;
	bool full;   /* the log has no place but for what frees space */
	int refusal; /* and of what is not that it is said */
	uint32_t version;
	bool is_version_due;
	uint64_t term;
	uint64_t next_term; /* of the first entry that is not applied; 0: all are */
} world;

struct write {
	struct blx__request request;
	unsigned done;
	int code;
	int outcome;
	bool for_all_copies;
	uint64_t revision;
};
static struct write writes[WRITES_MAX];

/* ---- what proposals.c asks of the rest ----------------------------------------- */

int blx__raft_propose(struct blx__raft *raft, struct raft_apply *req, const struct raft_buffer *buf,
	void (*cb)(struct raft_apply *req, int status, void *result))
{
	(void)raft;
	cr_assert_eq(buf->len % 8, 0);
	if (world.apply_fails != 0) {
		return world.apply_fails;
	}
	req->cb = cb;
	world.given[world.given_count++] = (struct given){.req = req, .buf = *buf};
	return 0;
}

bool blx__raft_transferring(const struct blx__raft *raft)
{
	(void)raft;
	return world.transferring;
}

/* Only a traced write asks for this. */
uint64_t blx__raft_last(struct blx__raft *raft)
{
	(void)raft;
	return world.given_count;
}

uint64_t blx__raft_term(const struct blx__raft *raft)
{
	(void)raft;
	return world.term;
}

uint64_t blx__raft_applied(const struct blx__raft *raft)
{
	(void)raft;
	return 1;
}

uint64_t blx__guard_term_of(const struct blx__guard *guard, uint64_t index)
{
	(void)guard;
	cr_assert_eq(index, 2);
	return world.next_term;
}

void *raft_malloc(size_t n)
{
	return malloc(n);
}

void raft_free(void *ptr)
{
	free(ptr);
}

void blx__guard_poll(struct blx__guard *guard)
{
	(void)guard;
	world.polls++;
}

void blx__io_hurry_notices(struct blx__io *io)
{
}

void blx__io_wake(struct blx__io *io)
{
	(void)io;
	cr_assert_fail("the system group does not hibernate");
}

bool blx__group_is_leader(const struct blx__group *group)
{
	(void)group;
	return world.leader;
}

uint32_t blx__group_version(struct blx__group *group)
{
	(void)group;
	return world.version;
}

bool blx__group_version_is_due(struct blx__group *group, uint64_t since_ns)
{
	(void)group;
	(void)since_ns;
	return world.is_version_due;
}

const char *blx__group_version_blocker(struct blx__group *group)
{
	(void)group;
	return NULL;
}

int64_t blx__voter_clocks_time_ms(struct blx__group *group)
{
	return blx__wall_ms(group->info.env);
}

int blx__disk_admit(struct blx__disk *disk, size_t n, size_t bytes, enum blx__wal_tier tier)
{
	(void)disk;
	cr_assert_eq(n, 1);
	cr_assert_gt(bytes, 0);
	return world.full && tier == BLX__WAL_TIER_ALL ? BLX_ENOSPC : 0;
}

void blx__disk_poll(struct blx__disk *disk)
{
	disk->full = world.full;
}

int blx__disk_lost(const struct blx__disk *disk, blx_error *why)
{
	(void)disk;
	(void)why;
	return 0;
}

int blx__disk_refusal(struct blx__group *group, const struct blx__request *request, blx_error *why)
{
	(void)why;
	return group->disk.full && !blx__command_frees(request->body, request->body_len)
		       ? world.refusal
		       : 0;
}

static int64_t env_wall_ms(struct blx__env *env)
{
	(void)env;
	return 1000;
}

static uint64_t env_mono_ns(struct blx__env *env)
{
	(void)env;
	return 0;
}

static void env_timer_stop(struct blx__env *env, struct blx__timer *timer)
{
	(void)env;
	(void)timer;
}

static const struct blx__env_ops env_ops = {
	.mono_ns = env_mono_ns, .wall_ms = env_wall_ms, .timer_stop = env_timer_stop};

/* ---- the askers ----------------------------------------------------------------- */

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct write *write = request->data;

	write->done++;
	write->code = response->code;
	write->outcome = response->outcome;
	write->for_all_copies = response->for_all_copies;
	write->revision = response->revision;
}

/* ---- steps ---------------------------------------------------------------------- */

static uint8_t body[BLX__BATCH_BYTES_MAX + 4096];
static struct blx__buf command;
static bool deletes;             /* the command is a delete, not a put */
static struct blx__subject asks; /* who asks for the writes */

static void begin(void)
{
	memset(&world, 0, sizeof world);
	memset(writes, 0, sizeof writes);
	deletes = false;
	asks = (struct blx__subject){.kind = BLX__SUBJECT_UNKNOWN};
	world.leader = true;
	world.version = 1;
	world.term = 1;
	world.env.ops = &env_ops;
	world.group.info.env = &world.env;
	world.identity.id = 3;
	strcpy(world.identity.name, "n3");
	world.group.info.identity = &world.identity;
	world.group.info.desk = &world.desk;
	world.group.info.incarnation = 77;
	blx__desk_init(&world.desk, &idle_desk_ops, &world.env, "n3");
	cr_assert_eq(blx__machine_create(body, &world.group.info.machine), 0);
	blx__proposals_init(&world.group.proposals, &world.group);
	blx__buf_init(&command);
}

static void lose_all(int status)
{
	unsigned i;

	for (i = 0; i < world.given_count; i++) {
		world.given[i].req->cb(world.given[i].req, status, NULL);
		raft_free(world.given[i].buf.base);
	}
	world.given_count = 0;
}

static void end(void)
{
	blx__proposals_fail(&world.group.proposals, BLX_ECANCELED, "the member is stopping");
	lose_all(RAFT_LEADERSHIPLOST);
	blx__proposals_finish(&world.group.proposals);
	blx__machine_destroy(world.group.info.machine);
	blx__buf_finish(&command);
}

static void command_of(const struct blx__txn_line *line)
{
	struct blx__command made = {.kind = BLX__COMMAND_TXN};
	struct blx__buf bytes = {0};

	line_encode(line, &bytes);
	made.body = bytes.data;
	made.body_len = bytes.len;
	blx__buf_reset(&command);
	blx__command_encode(&made, &command);
	cr_assert(blx__buf_ok(&command));
	blx__buf_finish(&bytes);
}

/* A put of a value of that length, as a command of a session of its own. */
static void command_make(size_t value_len)
{
	struct blx__txn_line line = {.kind = deletes ? BLX__TXN_DELETE : BLX__TXN_PUT,
		.key = (const uint8_t *)"k",
		.key_len = 1,
		.value = deletes ? NULL : body,
		.value_len = deletes ? 0 : value_len};

	command_of(&line);
}

static void add(unsigned first, unsigned count)
{
	unsigned i;

	for (i = first; i < first + count; i++) {
		struct blx__request *request = &writes[i].request;

		*request = (struct blx__request){.op = BLX__OP_WRITE,
			.body = command.data,
			.body_len = command.len,
			.done = on_done,
			.data = &writes[i],
			.desk = &world.desk,
			.subject = asks};
		blx__list_init(&request->link);
		blx__group_propose(&world.group, request);
	}
	blx__proposals_pump(&world.group.proposals);
}

static unsigned given_commands(unsigned i)
{
	struct blx__entry entry;

	cr_assert_eq(blx__entry_read(world.given[i].buf.base, world.given[i].buf.len, &entry), 0);
	cr_assert_eq(entry.header.origin, 3);
	cr_assert_eq(entry.header.incarnation, 77);
	cr_assert_eq(entry.header.time_ms, 1000);
	return entry.header.count;
}

/* The oldest entry is applied, each command with that code; then raft calls back. */
static void apply_first(int code)
{
	struct given first = world.given[0];
	struct blx__entry entry;
	unsigned i;

	cr_assert_gt(world.given_count, 0);
	cr_assert_eq(blx__entry_read(first.buf.base, first.buf.len, &entry), 0);
	for (i = 0; i < entry.header.count; i++) {
		struct blx__reply reply = {.code = code, .revision = 100 + i};

		blx__proposals_on_reply(&world.group.proposals, entry.header.token, i, &reply);
	}
	world.given_count--;
	memmove(world.given, world.given + 1, world.given_count * sizeof world.given[0]);
	first.req->cb(first.req, 0, NULL);
	raft_free(first.buf.base);
	blx__proposals_pump(&world.group.proposals);
}

/* ---- tests ------------------------------------------------------------------------ */

Test(proposals, what_comes_together_leaves_in_one_entry_and_is_answered_by_position, .init = begin,
	.fini = end)
{
	unsigned i;

	command_make(10);
	add(0, 5);
	cr_assert_eq(world.given_count, 1);
	cr_assert_eq(given_commands(0), 5);
	cr_assert_eq(world.polls, 1);
	apply_first(0);
	for (i = 0; i < 5; i++) {
		cr_assert_eq(writes[i].done, 1);
		cr_assert_eq(writes[i].code, 0);
		cr_assert_eq(writes[i].revision, 100 + i);
	}
}

/* The text of the subject of the i-th command in the newest entry, as "client:alice@n7". */
static const char *subject_in_entry(unsigned i)
{
	const struct raft_buffer *buf = &world.given[world.given_count - 1].buf;
	static char text[BLX__SUBJECT_TEXT_SIZE + 24];
	const uint8_t *bytes;
	struct blx__entry entry;
	size_t len;

	cr_assert_eq(blx__entry_read(buf->base, buf->len, &entry), 0);
	do {
		cr_assert(blx__entry_next(&entry, &bytes, &len));
	} while (i-- > 0);
	(void)blx__subject_text(&entry.subjects.now, text);
	(void)snprintf(text + strlen(text), 24, "@%.20s", entry.subjects.now.member);
	return text;
}

Test(proposals, entry_says_who_asked_for_each_write_if_all_members_can_read_it, .init = begin,
	.fini = end)
{
	command_make(10);
	asks = (struct blx__subject){.kind = BLX__SUBJECT_USER, .uid = 1000};
	add(0, 1);
	cr_assert_str_eq(subject_in_entry(0), "unknown@");

	world.version = 2;
	add(1, 1); /* the next ones wait for an entry */
	add(2, 1);
	asks = (struct blx__subject){.kind = BLX__SUBJECT_CLIENT, .name = "alice", .member = "n7"};
	add(3, 1);
	cr_assert_str_eq(subject_in_entry(0), "uid:1000@n3");
	apply_first(0);
	cr_assert_str_eq(subject_in_entry(0), "uid:1000@n3");
	cr_assert_str_eq(subject_in_entry(1), "client:alice@n7");
}

static void on_applied(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)data;
	(void)header;
	(void)position;
	cr_assert_eq(reply->code, 0);
}

/* Enables the access rules in the machine. There are none, so nobody may do anything. */
static void enable_rules(void)
{
	struct blx__entry_header header = {.origin = 3};
	struct blx__txn_line version = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)":config\0version",
		.key_len = 15,
		.value = (const uint8_t *)"2",
		.value_len = 1};
	struct blx__txn_line enabled = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)":config\0acl.enabled",
		.key_len = 19,
		.value = (const uint8_t *)"1",
		.value_len = 1};
	struct blx__txn txn;
	struct blx__buf own;
	struct blx__buf entry;

	blx__txn_init(&txn);
	blx__buf_init(&own);
	blx__buf_init(&entry);
	cr_assert_eq(blx__txn_add(&txn, &version), 0);
	cr_assert_eq(blx__txn_add(&txn, &enabled), 0);
	blx__command_of_own(&txn, &own);
	blx__entry_begin(&entry, &header);
	blx__entry_add(&entry, own.data, own.len);
	blx__entry_end(&entry);
	cr_assert_eq(blx__machine_apply(world.group.info.machine, 1, 1, entry.data, entry.len,
			     on_applied, NULL),
		0);
	blx__buf_finish(&entry);
	blx__buf_finish(&own);
	blx__txn_finish(&txn);
}

Test(proposals, write_without_the_right_to_it_is_not_logged, .init = begin, .fini = end)
{
	enable_rules();
	command_make(10);
	asks = (struct blx__subject){.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
	add(0, 1);
	cr_assert_eq(writes[0].code, BLX_EPERM);
	cr_assert_eq(writes[0].outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert(!writes[0].for_all_copies, "the first copy may have taken the right away");
	cr_assert_eq(world.given_count, 0);

	asks = (struct blx__subject){.kind = BLX__SUBJECT_USER, .is_admin = true};
	add(1, 1);
	cr_assert_eq(world.given_count, 1);
}

Test(proposals, what_is_not_a_full_entry_waits_while_enough_are_under_way, .init = begin,
	.fini = end)
{
	unsigned i;

	command_make(10);
	for (i = 0; i < BLX__BATCHES_PART_MAX + 20; i++) {
		add(i, 1);
	}
	cr_assert_eq(world.given_count, BLX__BATCHES_PART_MAX);
	apply_first(0);
	cr_assert_eq(world.given_count, BLX__BATCHES_PART_MAX);
	cr_assert_eq(given_commands(BLX__BATCHES_PART_MAX - 1), 20, "all that waited");
}

/* Applies the oldest entry. Its writers write again, one after the other. */
static unsigned answer_and_write_again(unsigned first)
{
	unsigned count = given_commands(0);
	unsigned i;

	apply_first(0);
	for (i = 0; i < count; i++) {
		add(first + i, 1);
	}
	return count;
}

Test(proposals, writers_that_return_one_by_one_form_two_halves, .init = begin, .fini = end)
{
	unsigned next;
	unsigned i;

	command_make(10);
	for (next = 0; next < 20; next++) {
		add(next, 1);
	}
	for (i = 0; i < 20; i++) {
		unsigned count = answer_and_write_again(next);

		cr_assert(i < 5 || (count >= 8 && count <= 12), "entry %u has %u writes", i, count);
		next += count;
	}
	cr_assert_eq(world.given_count, 2);
}

Test(proposals, a_write_after_a_burst_waits_for_one_entry_at_most, .init = begin, .fini = end)
{
	unsigned next = 100;

	command_make(10);
	add(0, next);
	add(next++, 1);
	cr_assert_eq(world.given_count, 1);
	while (world.given_count == 1) {
		apply_first(0);
		cr_assert_eq(world.group.proposals.queued_count, 0);
		add(next++, 1);
		cr_assert_lt(next, 200, "the burst is forgotten");
	}
}

Test(proposals, full_entries_leave_up_to_the_limit, .init = begin, .fini = end)
{
	command_make(10);
	add(0, (BLX__BATCHES_MAX + 2) * BLX__BATCH_COMMANDS_MAX);

	cr_assert_eq(world.given_count, BLX__BATCHES_MAX);
	cr_assert_eq(given_commands(BLX__BATCHES_MAX - 1), BLX__BATCH_COMMANDS_MAX);
	cr_assert_eq(world.group.proposals.queued_count, 2 * BLX__BATCH_COMMANDS_MAX);
	apply_first(0);
	cr_assert_eq(world.given_count, BLX__BATCHES_MAX);
}

Test(proposals, an_entry_is_bounded_by_bytes_but_holds_one_command_of_any_size, .init = begin,
	.fini = end)
{
	command_make(BLX__BATCH_BYTES_MAX / 3);
	add(0, 4);
	cr_assert_eq(world.given_count, 2);
	cr_assert_eq(given_commands(0), 2);
	command_make(BLX__BATCH_BYTES_MAX + 10);
	add(10, 1);
	cr_assert_eq(world.given_count, 3, "full by its bytes");
	cr_assert_eq(given_commands(2), 1);
}

Test(proposals, a_command_that_cannot_be_applied_is_not_logged, .init = begin, .fini = end)
{
	command_make(10);
	command.data[0] = 99;
	add(0, 1);
	cr_assert_eq(writes[0].code, BLX_EVERSION);
	cr_assert_eq(writes[0].outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert(!writes[0].for_all_copies, "an upgraded member may have applied the first copy");

	command_make(10);
	command.len = 5;
	add(1, 1);
	cr_assert_eq(writes[1].code, BLX_EPROTO);
	cr_assert_eq(writes[1].outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert(writes[1].for_all_copies);
	cr_assert_eq(world.given_count, 0);
}

Test(proposals, a_verdict_says_that_it_was_not_applied, .init = begin, .fini = end)
{
	command_make(10);
	add(0, 1);
	apply_first(BLX_ECONFLICT);
	cr_assert_eq(writes[0].code, BLX_ECONFLICT);
	cr_assert_eq(writes[0].outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert(writes[0].for_all_copies);
	cr_assert_eq(writes[0].revision, 100);
}

/* The machine refuses a write with this code because of its session. */
static void refuse_session(int code)
{
	command_make(10);
	add(0, 1);
	apply_first(code);
	cr_assert_eq(writes[0].outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert(!writes[0].for_all_copies);

	add(1, 1);
	lose_all(RAFT_LEADERSHIPLOST);
	blx__list_remove(&writes[1].request.link);
	blx__group_propose(&world.group, &writes[1].request);
	blx__proposals_pump(&world.group.proposals);
	apply_first(code);
	cr_assert_eq(writes[1].outcome, BLX_OUTCOME_UNKNOWN);
}

Test(proposals, a_lost_session_is_unknown_to_who_was_sent_before, .init = begin, .fini = end)
{
	refuse_session(BLX_ESESSION);
}

Test(proposals, a_full_session_is_unknown_to_who_was_sent_before, .init = begin, .fini = end)
{
	refuse_session(BLX_EBUSY);
}

Test(proposals, lost_leadership_sends_all_on_in_order, .init = begin, .fini = end)
{
	struct blx__list *link;
	unsigned expected = 0;

	command_make(10);
	add(0, 1);
	add(1, 1);
	add(2, 3);
	world.leader = false;
	blx__proposals_on_lost(&world.group.proposals);

	blx__list_foreach (link, &world.desk.waiting) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);

		cr_assert_eq(request, &writes[expected].request);
		cr_assert_eq(request->state, BLX__REQUEST_WAITING);
		cr_assert_eq(request->maybe_applied, expected < 2, "what was queued never left");
		cr_assert_null(request->place);
		expected++;
	}
	cr_assert_eq(expected, 5);
	cr_assert_eq(world.group.proposals.queued_count, 0);
	cr_assert_eq(world.group.proposals.queued_bytes, 0);
	/* Committed by another leader after all: nobody of ours waits for it here. */
	apply_first(0);
	cr_assert_eq(writes[0].done, 0);
	lose_all(RAFT_LEADERSHIPLOST);
}

Test(proposals, what_ends_early_leaves_its_place, .init = begin, .fini = end)
{
	command_make(10);
	add(0, 2);
	add(2, 1);
	add(3, 2);
	blx__request_fail(&writes[0].request, BLX_ETIMEOUT, "late");
	blx__request_fail(&writes[3].request, BLX_ETIMEOUT, "late");
	cr_assert_eq(writes[0].outcome, BLX_OUTCOME_UNKNOWN);
	cr_assert_eq(writes[3].outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_eq(world.group.proposals.queued_count, 1);
	apply_first(0);
	apply_first(0);
	apply_first(0);
	cr_assert_eq(writes[0].done, 1);
	cr_assert_eq(writes[1].code, 0);
	cr_assert_eq(writes[3].done, 1);
	cr_assert_eq(writes[4].done, 1);
}

Test(proposals, nothing_is_proposed_while_leadership_is_handed_over, .init = begin, .fini = end)
{
	command_make(10);
	world.transferring = true;
	add(0, 1);
	cr_assert_eq(world.given_count, 0);
	world.transferring = false;
	blx__proposals_pump(&world.group.proposals);
	cr_assert_eq(world.given_count, 1);
}

Test(proposals, an_entry_that_raft_refuses_stays_queued, .init = begin, .fini = end)
{
	command_make(10);
	world.apply_fails = RAFT_NOMEM;
	add(0, 3);
	cr_assert_eq(world.group.proposals.queued_count, 3);
	cr_assert_not(writes[0].request.maybe_applied);
	world.apply_fails = 0;
	blx__proposals_pump(&world.group.proposals);
	cr_assert_eq(given_commands(0), 3);
	apply_first(0);
	cr_assert_eq(writes[2].code, 0);
}

Test(proposals, more_than_may_wait_are_refused, .init = begin, .fini = end)
{
	command_make(1);
	world.transferring = true; /* proposes nothing */
	world.group.proposals.queued_count = BLX__PROPOSALS_QUEUE_MAX;
	add(0, 1);
	cr_assert_eq(writes[0].code, BLX_EBUSY);
	cr_assert_eq(writes[0].outcome, BLX_OUTCOME_NOT_APPLIED);
	world.group.proposals.queued_count = 0;
}

Test(proposals, a_member_that_ends_ends_all_of_them, .init = begin, .fini = end)
{
	command_make(10);
	add(0, 1);
	add(1, 1);
	add(2, 1);
	blx__proposals_fail(&world.group.proposals, BLX_ECANCELED, "stopping");
	cr_assert_eq(writes[0].outcome, BLX_OUTCOME_UNKNOWN);
	cr_assert_eq(writes[1].code, BLX_ECANCELED);
	cr_assert_eq(writes[2].outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_eq(world.group.proposals.queued_count, 0);
}

/* ---- what it takes to apply them --------------------------------------------------- */

#define FIELDS_LEN 60000

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)data;
	(void)header;
	(void)position;
	cr_assert_eq(reply->code, 0);
}

/* The oldest entry, in the machine too. */
static void apply_first_there(void)
{
	static uint64_t index;

	cr_assert_eq(blx__machine_apply(world.group.info.machine, ++index, 1,
			     world.given[0].buf.base, world.given[0].buf.len, on_reply, NULL),
		0);
	apply_first(0);
}

/* A put of "r" that looks at the fields of "k" several times. */
static void guarded_make(unsigned guards)
{
	struct blx__txn_line guard = {.kind = BLX__TXN_IF_FIELDS,
		.key = (const uint8_t *)"k",
		.key_len = 1,
		.value = (const uint8_t *)"{}",
		.value_len = 2};
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)"r",
		.key_len = 1,
		.value = (const uint8_t *)"1",
		.value_len = 1};
	struct blx__txn txn;

	blx__txn_init(&txn);
	while (guards-- > 0) {
		cr_assert_eq(blx__txn_add(&txn, &guard), 0);
	}
	cr_assert_eq(blx__txn_add(&txn, &put), 0);
	blx__buf_finish(&command);
	blx__buf_init(&command);
	blx__command_of_txn(&txn, &command);
	cr_assert(blx__buf_ok(&command));
	blx__txn_finish(&txn);
}

/* An object of FIELDS_LEN bytes at "k". */
static void fields_put(void)
{
	memset(body, ' ', FIELDS_LEN);
	body[0] = '{';
	body[FIELDS_LEN - 1] = '}';
	command_make(FIELDS_LEN);
	add(0, 1);
}

Test(proposals, commands_that_read_much_leave_few_at_a_time, .init = begin, .fini = end)
{
	fields_put();
	apply_first_there();
	guarded_make(4);
	add(1, 1000);
	cr_assert_eq(world.given_count, 1, "one entry under way");
	cr_assert_leq(given_commands(0), 4);
	apply_first_there();
	cr_assert_eq(world.given_count, 1);
	cr_assert_leq(given_commands(0), 4);
}

Test(proposals, costly_commands_under_way_take_less_than_a_millisecond, .init = begin, .fini = end)
{
	fields_put();
	apply_first_there();
	guarded_make(1); /* a quarter of a millisecond */
	add(1, 1000);
	cr_assert_eq(world.given_count, 3);
	cr_assert_eq(given_commands(0) + given_commands(1) + given_commands(2), 3);
	apply_first_there();
	cr_assert_eq(world.given_count, 3);
}

Test(proposals, a_value_that_is_not_applied_yet_counts_for_those_that_read_it, .init = begin,
	.fini = end)
{
	struct blx__buf first;
	unsigned i;

	world.transferring = true;
	fields_put();
	first = command;
	blx__buf_init(&command);
	guarded_make(4);
	add(1, 20);
	world.transferring = false;
	blx__proposals_pump(&world.group.proposals);
	cr_assert_eq(world.given_count, 1);
	for (i = 0; i < 3; i++) {
		cr_assert_leq(given_commands(0), 5);
		apply_first_there();
	}
	blx__buf_finish(&first);
}

Test(proposals, commands_that_read_little_leave_together, .init = begin, .fini = end)
{
	command_make(10);
	add(0, 1);
	apply_first_there();
	guarded_make(4);
	add(1, 2 * BLX__BATCH_COMMANDS_MAX);
	cr_assert_eq(world.given_count, 2);
	cr_assert_eq(given_commands(1), BLX__BATCH_COMMANDS_MAX);
}

/* ---- a disk that is full ----------------------------------------------------------- */

Test(proposals, on_a_full_disk_puts_are_refused_and_deletes_are_not, .init = begin, .fini = end)
{
	world.full = true;
	world.refusal = BLX_ENOSPC;
	command_make(10);
	add(0, 3);
	cr_assert_eq(world.given_count, 0);
	cr_assert_eq(writes[0].code, BLX_ENOSPC);
	cr_assert_eq(writes[2].code, BLX_ENOSPC);
	cr_assert_eq(writes[0].outcome, BLX_OUTCOME_NOT_APPLIED);

	deletes = true;
	command_make(0);
	add(3, 2);
	cr_assert_eq(world.given_count, 1);
	apply_first(0);
	cr_assert_eq(writes[3].done, 1);
	cr_assert_eq(writes[3].code, 0);
}

Test(proposals, a_full_disk_that_another_will_take_over_for_keeps_them_waiting, .init = begin,
	.fini = end)
{
	world.full = true;
	world.refusal = BLX_EBUSY;
	command_make(10);
	add(0, 3);
	cr_assert_eq(world.given_count, 0);
	cr_assert_eq(writes[0].done, 0);

	world.full = false;
	blx__proposals_pump(&world.group.proposals);
	cr_assert_eq(world.given_count, 1);
	apply_first(0);
	cr_assert_eq(writes[2].code, 0);
}

Test(proposals, write_that_needs_the_next_version_waits_only_if_that_is_due, .init = begin,
	.fini = end)
{
	static const char path[] = "/:config/acl.enabled";
	struct blx__key key;

	cr_assert_eq(blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, NULL), 0);
	command_of(&(struct blx__txn_line){.kind = BLX__TXN_PUT,
		.key = key.bytes,
		.key_len = key.len,
		.value = (const uint8_t *)"1",
		.value_len = 1});

	add(0, 1);
	world.is_version_due = true;
	add(1, 1);

	cr_assert_eq(writes[0].code, BLX_EVERSION);
	cr_assert_eq(writes[1].done, 0);
	cr_assert_eq(world.desk.waiting.next, &writes[1].request.link);
	cr_assert_eq(world.given_count, 0);
}

/* The entries of earlier leaders may raise the version and enable access rules. */
Test(proposals, a_new_leader_logs_no_write_without_its_subject_before_it_knows_the_version,
	.init = begin, .fini = end)
{
	command_make(10);
	asks = (struct blx__subject){.kind = BLX__SUBJECT_USER, .uid = 1000};
	world.term = 5;
	world.next_term = 4;

	add(0, 1);

	cr_assert_eq(world.given_count, 0);
	cr_assert_eq(writes[0].done, 0);
	cr_assert_eq(world.desk.waiting.next, &writes[0].request.link);

	world.version = 2; /* it need not apply the others first */
	add(1, 1);

	cr_assert_str_eq(subject_in_entry(0), "uid:1000@n3");
}

Test(proposals, a_leader_at_version_1_does_not_wait_for_its_own_entries, .init = begin, .fini = end)
{
	command_make(10);
	world.term = 5;
	world.next_term = 5;

	add(0, 1);

	cr_assert_eq(world.given_count, 1);
}

Test(proposals, a_write_to_a_shard_waits_until_the_access_rules_have_caught_up, .init = begin,
	.fini = end)
{
	static struct blx__group system;

	world.group.info.system = &system;

	add(0, 1);

	cr_assert_eq(writes[0].done, 0);
	cr_assert_eq(world.desk.waiting.next, &writes[0].request.link);
	cr_assert_eq(world.given_count, 0);
	world.group.info.system = NULL;
}

/* ---- a far majority ------------------------------------------------------------- */

static void begin_far(void)
{
	begin();
	world.group.info.opts.election_timeout_ms = 1000;
	world.group.proposals.trip_ns = 80000000;
}

Test(proposals, entries_for_a_far_majority_leave_at_once_and_then_grow, .init = begin_far,
	.fini = end)
{
	unsigned i;

	command_make(8);
	for (i = 0; i < WRITES_MAX; i++) {
		add(i, 1);
	}

	cr_assert_eq(given_commands(BLX__FAR_BATCHES_FREE - 1), 1);
	cr_assert_eq(given_commands(BLX__FAR_BATCHES_FREE), 2);
	cr_assert_lt(world.given_count, 200);
	cr_assert_lt(world.group.proposals.queued_count, 40, "more than 3 ms are under way");
}

Test(proposals, bytes_for_a_far_majority_are_bounded, .init = begin_far, .fini = end)
{
	command_make(BLX__BATCH_BYTES_MAX);
	add(0, 100);

	cr_assert_eq(world.given_count, BLX__FAR_BYTES_MAX / BLX__BATCH_BYTES_MAX);
}
