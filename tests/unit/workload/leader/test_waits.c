/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/waits.h"

#include "support/test.h"
#include "workload/leader/decide/scene/scene.h"

#include <stdio.h>

static struct blx__waits waits;

static void end(void)
{
	blx__waits_finish(&waits);
	waits.now_ns = 0;
}

Test(waits, a_wait_begins_when_it_is_first_asked_for, .fini = end)
{
	waits.now_ns = 100;
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_GATES, "a", 1), 0);
	waits.now_ns = 130;
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_GATES, "a", 1), 30);
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_GATES, "b", 1), 0);
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_COPY, "a", 1), 0);
}

Test(waits, another_cause_or_an_end_begins_it_again, .fini = end)
{
	cr_assert_not_null(blx__waits_begin(&waits, BLX__WAIT_COPY, "a", 1, 50));
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_COPY, "a", 1), 50);
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_COPY, "a", 2), 0);
	waits.now_ns = 10;
	blx__waits_end(&waits, BLX__WAIT_COPY, "a");
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_COPY, "a", 2), 0);
}

Test(waits, a_replica_that_lags_neither_ends_nor_restarts_the_wait_of_a_later_revision, .fini = end)
{
	cr_assert_not_null(blx__waits_begin(&waits, BLX__WAIT_COPY, "a", 9, 50));
	cr_assert_not(blx__waits_is_over(&waits, BLX__WAIT_COPY, "a", 8, 1));
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_COPY, "a", 9), 50);
}

Test(waits, only_progress_beyond_the_best_so_far_begins_it_again, .fini = end)
{
	blx__waits_note_progress(&waits, BLX__WAIT_ROLLOUT, "a", 1, 2);
	waits.now_ns = 10;
	blx__waits_note_progress(&waits, BLX__WAIT_ROLLOUT, "a", 1, 1);
	blx__waits_note_progress(&waits, BLX__WAIT_ROLLOUT, "a", 1, 2);
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_ROLLOUT, "a", 1), 10);
	blx__waits_note_progress(&waits, BLX__WAIT_ROLLOUT, "a", 1, 3);
	cr_assert_eq(blx__waits_elapsed(&waits, BLX__WAIT_ROLLOUT, "a", 1), 0);
}

Test(waits, the_waits_of_removed_records_do_not_pile_up, .fini = end)
{
	struct blx__scene scene;
	char name[BLX_NAME_SIZE];

	blx__scene_init(&scene, &waits);
	for (int i = 0; i < 1000; i++) {
		(void)snprintf(name, sizeof name, "s%d", i);
		(void)blx__waits_elapsed(&waits, BLX__WAIT_GATES, name, 1);
		blx__waits_prune(&waits, &scene);
		cr_assert_lt(waits.table.count, 100);
	}
	blx__scene_finish(&scene);
}
