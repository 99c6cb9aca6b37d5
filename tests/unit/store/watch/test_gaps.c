/* SPDX-License-Identifier: Apache-2.0 */
/* Moves of slots use revisions that are no transactions. All readers of a history must pass them.
 */
#include "store/watch/leases.h"
#include "store/watch/stream.h"
#include "support/test.h"
#include "unit/store/machine/groups.h"

#include <string.h>

static struct blx__history *history; /* of the system group */

static void begin_with(size_t bytes_max)
{
	struct blx__machine_observer observer;

	groups_init_sharded();
	cr_assert_eq(blx__history_create(bytes_max, &history), 0);
	observer = blx__history_observer(history);
	blx__machine_observe(groups[0].steady.machine, &observer);
}

static void begin(void)
{
	begin_with(BLX__HISTORY_BYTES);
}

static void end(void)
{
	groups_finish();
	blx__history_destroy(history);
}

/* Returns its revision. */
static uint64_t write_here(const char *txn)
{
	cr_assert_eq(group_write(0, 0, txn), 0);
	return groups[0].revision;
}

/* A slot leaves and comes back, with a revision that is far ahead. */
static void make_gap(void)
{
	unsigned i;

	move_all(0, 1, SLOT_A);
	for (i = 0; i < 10; i++) {
		cr_assert_eq(group_write(1, 0, "a=away"), 0);
	}
	move_all(1, 0, SLOT_A);
}

Test(gaps, each_revision_leads_to_the_next_transaction, .init = begin, .fini = end)
{
	uint64_t revision = blx__history_floor(history) + 1;
	unsigned i;

	for (i = 0; i < 9; i++) {
		uint64_t floor = blx__history_floor(history);
		uint64_t written;
		size_t count;

		if (i % 3 != 2) {
			make_gap();
			cr_assert_eq(blx__history_next(history, revision),
				blx__history_last(history) + 1);
		}
		written = write_here("a=1 /x=1");

		for (; revision <= written; revision++) {
			cr_assert_eq(blx__history_next(history, revision), written);
		}
		cr_assert_not_null(blx__history_at(history, written, &count));
		cr_assert_eq(count, 2, "copies and purges are no changes");
		cr_assert_eq(blx__history_floor(history), floor);
	}
}

Test(gaps, the_floor_is_the_last_transaction_that_is_forgotten, .fini = end)
{
	uint64_t written[20];
	unsigned i;

	begin_with(2000);
	for (i = 0; i < 20; i++) {
		make_gap();
		written[i] = write_here("/x=1");
	}

	for (i = 0; written[i] != blx__history_floor(history); i++) {
		cr_assert_lt(i, 18);
	}
	for (; i < 19; i++) {
		cr_assert_eq(blx__history_next(history, written[i] + 1), written[i + 1]);
	}
}

Test(gaps, a_watch_has_the_writes_around_them_and_ends_after_the_last, .init = begin, .fini = end)
{
	struct blx__denials denials = {0};
	struct blx__pattern pattern;
	struct blx__watch_look look = {.pattern = &pattern, .denials = &denials};
	struct blx__watch_at at = {.revision = write_here("a=1")};
	struct blx__buf events = {0};
	uint64_t work = 0;
	uint32_t count;

	cr_assert_eq(blx__pattern_parse("/**", 3, &pattern, NULL), 0);
	make_gap();
	(void)write_here("a=2");
	make_gap();

	cr_assert_eq(blx__watch_fill(history, &look, &at, &events, &count, &work), 0);

	cr_assert_eq(count, 2);
	cr_assert_eq(at.revision, blx__history_last(history) + 1);
	blx__buf_finish(&events);
}

Test(gaps, leases_are_followed_before_between_and_after_them, .init = begin, .fini = end)
{
	struct blx__leases leases = {.clock_ns = 0};

	cr_assert_eq(
		blx__leases_begin(&leases, group_inside(0).tree, blx__history_last(history)), 0);
	make_gap();
	cr_assert_eq(blx__leases_follow(&leases, history), 0);
	(void)write_here("/:leases/0000000000000007={\"ttl_ms\":800}");
	make_gap();
	(void)write_here("/:leases/0000000000000008={\"ttl_ms\":800}");
	make_gap();

	cr_assert_eq(blx__leases_follow(&leases, history), 0);

	cr_assert(blx__leases_has(&leases, 7) && blx__leases_has(&leases, 8));
	(void)write_here("-/:leases/0000000000000007");
	cr_assert_eq(blx__leases_follow(&leases, history), 0);
	cr_assert_not(blx__leases_has(&leases, 7));
	blx__leases_finish(&leases);
}
