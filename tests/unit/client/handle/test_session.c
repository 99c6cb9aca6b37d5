/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "client/handle/session.h"

static struct blx__session session;

static void begin(void)
{
	blx__session_init(&session, 7);
}

Test(session, numbers_grow_and_acked_is_all_that_ended_in_a_row, .init = begin)
{
	struct blx__session_slot slots[4];
	struct blx__session_slot last;
	unsigned i;

	for (i = 0; i < 4; i++) {
		cr_assert(blx__session_begin(&session, 1, 1000, &slots[i]));
		cr_assert_eq(slots[i].seq, i + 1);
		cr_assert_eq(slots[i].acked, 1);
	}
	blx__session_end(&session, &slots[1]);
	blx__session_end(&session, &slots[0]);
	blx__session_end(&session, &slots[3]);

	cr_assert(blx__session_begin(&session, 1, 1000, &last));
	cr_assert_eq(last.seq, 5);
	cr_assert_eq(last.acked, 3, "the third is not answered");
	cr_assert_eq(last.id, slots[0].id);
}

Test(session, too_many_at_once_are_refused_until_one_ends, .init = begin)
{
	struct blx__session_slot first;
	struct blx__session_slot slot;
	unsigned i;

	cr_assert(blx__session_begin(&session, 1, 0, &first));
	for (i = 1; i < BLX__SESSION_CALLS_MAX; i++) {
		cr_assert(blx__session_begin(&session, 1, 0, &slot));
	}
	cr_assert_not(blx__session_begin(&session, 1, 0, &slot));

	blx__session_end(&session, &first);
	cr_assert(blx__session_begin(&session, 1, 0, &slot));
}

Test(session, an_idle_one_is_left_before_the_machine_forgets_it, .init = begin)
{
	uint64_t later = BLX__SESSION_IDLE_MS * UINT64_C(1000000) + 2;
	struct blx__session_slot old;
	struct blx__session_slot new;

	cr_assert(blx__session_begin(&session, 1, 5, &old));
	blx__session_end(&session, &old);
	cr_assert(blx__session_begin(&session, 1 + later, 99, &new));
	cr_assert_neq(new.id, old.id);
	cr_assert_eq(new.seq, 1);
	cr_assert_eq(new.born_ms, 99);
}

Test(session, one_in_use_is_not_left_however_long_a_write_takes, .init = begin)
{
	uint64_t later = BLX__SESSION_IDLE_MS * UINT64_C(2000000);
	struct blx__session_slot old;
	struct blx__session_slot next;

	cr_assert(blx__session_begin(&session, 1, 5, &old));
	cr_assert(blx__session_begin(&session, later, 99, &next));
	cr_assert_eq(next.id, old.id);
}

Test(session, a_renewed_one_is_another_and_late_ends_of_the_old_do_nothing, .init = begin)
{
	struct blx__session_slot old;
	struct blx__session_slot new;

	cr_assert(blx__session_begin(&session, 1, 5, &old));
	blx__session_renew(&session, old.id);
	cr_assert(blx__session_begin(&session, 1, 5, &new));
	cr_assert_neq(new.id, old.id);
	blx__session_end(&session, &old);
	blx__session_renew(&session, old.id);
	cr_assert(blx__session_begin(&session, 1, 5, &new));
	cr_assert_eq(new.seq, 2);
}

Test(sessions, more_writes_than_one_session_takes_get_another)
{
	static struct blx__session_slot slots[BLX__SESSION_CALLS_MAX + 2];
	struct blx__session_slot last;
	struct blx__sessions sessions;
	unsigned i;

	cr_assert_eq(blx__sessions_init(&sessions, BLX__SESSION_CALLS_MAX + 2, 7), 0);
	for (i = 0; i < BLX__SESSION_CALLS_MAX + 2; i++) {
		cr_assert(blx__sessions_begin(&sessions, 1, 1000, &slots[i]));
	}
	cr_assert_not(blx__sessions_begin(&sessions, 1, 1000, &last), "the limit, not the room");
	cr_assert_eq(slots[BLX__SESSION_CALLS_MAX - 1].id, slots[0].id);
	cr_assert_neq(slots[BLX__SESSION_CALLS_MAX].id, slots[0].id);
	cr_assert_eq(slots[BLX__SESSION_CALLS_MAX + 1].seq, 2);

	blx__sessions_end(&sessions, &slots[0]);
	cr_assert(blx__sessions_begin(&sessions, 1, 1000, &last));
	cr_assert_eq(last.id, slots[0].id, "the first with room takes it");
	cr_assert_eq(last.acked, 2);
	blx__sessions_finish(&sessions);
}
