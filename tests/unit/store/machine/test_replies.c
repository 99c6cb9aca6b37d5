/* SPDX-License-Identifier: Apache-2.0 */
/* What is kept of replies has a bound, and is given to who sent the command only. */
#include "entries.h"
#include "store/machine/session/caller.h"
#include "store/machine/session/callers.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

#define TIME INT64_C(1000000)

static struct blx__callers callers;

static void begin(void)
{
	blx__callers_init(&callers);
}

static void end(void)
{
	blx__callers_finish(&callers);
}

/* One write as the machine does it. */
struct write {
	uint64_t session;
	uint64_t seq;
	int64_t born_ms;
	const char *body;
	size_t reply_len;
};

static enum blx__callers_verdict commit(const struct write *write, int *ret_code)
{
	static uint8_t bytes[BLX__REPLY_KEPT_MAX];
	static uint64_t index;
	struct blx__command command = {.kind = BLX__COMMAND_TXN,
		.session = write->session,
		.session_born_ms = (uint64_t)write->born_ms,
		.seq = write->seq,
		.acked = 1,
		.body = (const uint8_t *)write->body,
		.body_len = strlen(write->body)};
	struct blx__callers_now now = {.time_ms = TIME, .index = ++index};
	enum blx__callers_verdict verdict;
	struct blx__reply reply = {.code = 0};
	uint32_t slot;

	cr_assert_eq(blx__callers_begin(&callers, &command, &now, &verdict, &reply, &slot), 0);
	if (verdict == BLX__CALLERS_APPLY) {
		reply.body = bytes;
		reply.body_len = write->reply_len;
		cr_assert_eq(blx__callers_record(&callers, slot, &command, &reply), 0);
	} else if (verdict == BLX__CALLERS_REFUSED) {
		cr_assert_eq(reply.body_len, 0);
	}
	*ret_code = reply.code;
	return verdict;
}

static enum blx__callers_verdict send(uint64_t session, uint64_t seq, size_t reply_len)
{
	struct write write = {.session = session,
		.seq = seq,
		.born_ms = TIME,
		.body = "txn",
		.reply_len = reply_len};
	int code;

	return commit(&write, &code);
}

static int add(uint64_t id, const void *state, size_t len, void *data)
{
	return blx__callers_set_add(data, id, state, len);
}

/* As a member that reads a snapshot. */
static void copy_over_a_file(void)
{
	struct blx__callers_set copy = {.pages = NULL};

	cr_assert_eq(blx__callers_set_each(&callers.set, add, &copy), 0);
	cr_assert_eq(copy.hash, blx__callers_flush(&callers)->hash);
	cr_assert_eq(blx__callers_restore(&callers, &copy), 0);
	blx__callers_set_finish(&copy);
}

Test(replies, another_transaction_under_the_number_of_one_that_was_applied_is_refused,
	.init = begin, .fini = end)
{
	struct write mine = {
		.session = 5, .seq = 1, .born_ms = TIME, .body = "get", .reply_len = 100};
	struct write other = mine;
	int code;

	other.body = "???";
	cr_assert_eq(commit(&mine, &code), BLX__CALLERS_APPLY);
	cr_assert_eq(commit(&other, &code), BLX__CALLERS_REFUSED);
	cr_assert_eq(code, BLX_ESESSION);
	copy_over_a_file();
	cr_assert_eq(commit(&other, &code), BLX__CALLERS_REFUSED);
	cr_assert_eq(commit(&mine, &code), BLX__CALLERS_KNOWN);
}

Test(replies, sessions_born_ahead_of_the_cluster_stop_nobody_when_they_are_forgotten, .init = begin,
	.fini = end)
{
	struct write ahead = {.seq = 1, .born_ms = TIME + BLX__SESSION_TTL_MS, .body = "txn"};
	struct write usual = {.session = 9, .seq = 1, .born_ms = TIME + 1, .body = "txn"};
	int code;

	callers.max = 10;
	for (ahead.session = 100; ahead.session < 150; ahead.session++) {
		cr_assert_eq(commit(&ahead, &code), BLX__CALLERS_APPLY);
	}
	cr_assert_eq(callers.set.floor_ms, TIME);
	cr_assert_eq(commit(&usual, &code), BLX__CALLERS_APPLY);
}

Test(replies, a_session_loses_its_oldest_replies_beyond_its_bytes, .init = begin, .fini = end)
{
	enum { LEN = BLX__REPLY_KEPT_MAX, FIT = BLX__SESSION_REPLIES_BYTES / LEN };
	uint64_t seq;

	for (seq = 1; seq <= BLX__SESSION_REPLIES_MAX; seq++) {
		cr_assert_eq(send(5, seq, LEN), BLX__CALLERS_APPLY);
		cr_assert_leq(
			callers.bytes, BLX__SESSION_REPLIES_BYTES + FIT * BLX__REPLY_OVERHEAD);
	}
	copy_over_a_file();
	cr_assert_eq(send(5, seq - 1, LEN), BLX__CALLERS_KNOWN);
	cr_assert_eq(send(5, seq - FIT, LEN), BLX__CALLERS_KNOWN);
	cr_assert_eq(send(5, seq - FIT - 1, LEN), BLX__CALLERS_REFUSED);
	cr_assert_eq(send(5, 1, LEN), BLX__CALLERS_REFUSED);
}

Test(replies, beyond_all_bytes_only_the_sessions_used_longest_ago_lose_theirs, .init = begin,
	.fini = end)
{
	enum { LEN = 1000 };
	uint64_t session;

	cr_assert_eq(blx__callers_limit(&callers, 10 * (LEN + BLX__REPLY_OVERHEAD)), 0);
	for (session = 1; session <= 10; session++) {
		cr_assert_eq(send(session, 1, LEN), BLX__CALLERS_APPLY);
	}
	cr_assert_eq(send(1, 1, LEN), BLX__CALLERS_KNOWN);
	cr_assert_eq(send(11, 1, LEN), BLX__CALLERS_APPLY);
	copy_over_a_file();
	cr_assert_leq(callers.bytes, 10 * (LEN + BLX__REPLY_OVERHEAD));
	cr_assert_eq(send(2, 1, LEN), BLX__CALLERS_REFUSED);
	cr_assert_eq(send(2, 2, 0), BLX__CALLERS_APPLY, "the session itself goes on");
	cr_assert_eq(send(1, 1, LEN), BLX__CALLERS_KNOWN);
	cr_assert_eq(send(11, 1, LEN), BLX__CALLERS_KNOWN);
	cr_assert_eq(callers.set.floor_ms, 0);
}

Test(replies, many_small_ones_count_as_well, .init = begin, .fini = end)
{
	uint64_t session;
	uint64_t seq;

	cr_assert_eq(blx__callers_limit(&callers, 100 * 100 * BLX__REPLY_OVERHEAD), 0);
	for (session = 1; session <= 300; session++) {
		for (seq = 1; seq <= 100; seq++) {
			cr_assert_eq(send(session, seq, 4), BLX__CALLERS_APPLY);
		}
	}
	cr_assert_eq(callers.bytes, 100 * 100 * BLX__REPLY_OVERHEAD);
	cr_assert_eq(send(200, 100, 4), BLX__CALLERS_REFUSED);
	cr_assert_eq(send(201, 1, 4), BLX__CALLERS_KNOWN);
}

/* Numbers mostly ascend. Each tenth overtakes the two before it. */
static uint64_t shuffled(uint64_t i)
{
	return i % 10 == 1 ? i + 2 : i % 10 == 2 || i % 10 == 3 ? i - 1 : i;
}

Test(replies, have_the_same_hash_whenever_it_is_computed)
{
	struct blx__caller *eager = blx__caller_create(9, TIME);
	struct blx__caller *lazy = blx__caller_create(9, TIME);
	uint64_t i;

	for (i = 1; i <= 2000; i++) {
		struct blx__reply reply = {.revision = i,
			.body = (const uint8_t *)"0123456789012345678901234",
			.body_len = i % 26};

		cr_assert_eq(blx__caller_keep(eager, shuffled(i), 7 * i, &reply), 0);
		cr_assert_eq(blx__caller_keep_unhashed(lazy, shuffled(i), 7 * i, &reply), 0);
		if (i % 10 > 3 && i % 7 == 0) { /* of hashed replies, of unhashed ones, or of all */
			blx__caller_ack(eager, i + 1 - i % 6);
			blx__caller_ack(lazy, i + 1 - i % 6);
		}
		if (i % 13 == 0) {
			blx__caller_hash_replies(lazy);
			cr_assert_eq(
				blx__caller_hash(lazy), blx__caller_hash(eager), "at %d", (int)i);
		}
	}
	blx__caller_unref(eager);
	blx__caller_unref(lazy);
}

Test(replies, come_and_go_in_any_order, .init = begin, .fini = end)
{
	struct blx__caller *caller = blx__caller_create(9, TIME);
	struct blx__reply reply = {
		.body = (const uint8_t *)"0123456789012345678901234", .body_len = 25};
	uint64_t seq;

	for (seq = 100; seq > 0; seq--) {
		cr_assert_eq(blx__caller_keep(caller, seq, 7 * seq, &reply), 0);
	}
	cr_assert_eq(blx__caller_bytes(caller), 100 * (25 + BLX__REPLY_OVERHEAD));
	blx__caller_ack(caller, 60);
	cr_assert_null(blx__caller_find(caller, 59));
	for (seq = 60; seq <= 100; seq++) {
		cr_assert_eq(blx__caller_find(caller, seq)->command, 7 * seq);
	}
	for (; seq < 1000; seq++) {
		cr_assert_eq(blx__caller_keep(caller, seq, 7 * seq, &reply), 0);
		blx__caller_ack(caller, seq - 30);
	}
	cr_assert_eq(blx__caller_bytes(caller), 31 * (25 + BLX__REPLY_OVERHEAD));
	blx__caller_forget(caller);
	cr_assert_eq(blx__caller_bytes(caller), 0);
	cr_assert_eq(caller->replies_hash, 0);
	cr_assert_eq(caller->acked, 1000);
	blx__caller_unref(caller);
}
