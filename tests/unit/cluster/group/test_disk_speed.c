/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/group/io/disk_speed.h"
#include "core/base/time.h"

#define TICK_NS (100 * BLX__NS_PER_MS)

/* Samples a disk whose syncs take sync_ms, for that many ticks. */
static void syncs_take(
	struct blx__speed *speed, uint64_t sync_ms, uint32_t majority_ms, unsigned ticks)
{
	struct blx__speed_sample sample = {.elapsed_ns = TICK_NS,
		.last_sync_ns = sync_ms * BLX__NS_PER_MS,
		.majority_ms = majority_ms};

	for (unsigned i = 0; i < ticks; i++) {
		blx__speed_assess(speed, &sample);
	}
}

/* Returns after how many ticks a sync that does not end counts as hung. */
static unsigned ticks_until_hung(struct blx__speed *speed, uint64_t patience_ns)
{
	struct blx__speed_sample sample = {.elapsed_ns = TICK_NS, .patience_ns = patience_ns};
	unsigned ticks = 0;

	while (!speed->report.is_hung && ticks < 1000) {
		sample.waiting_ns = ++ticks * TICK_NS;
		blx__speed_assess(speed, &sample);
	}
	return ticks;
}

Test(disk_speed, a_disk_is_slow_after_three_seconds_behind_a_majority)
{
	struct blx__speed speed = {0};

	syncs_take(&speed, 200, 0, 29);
	cr_assert_not(speed.report.is_slow);
	syncs_take(&speed, 200, 0, 1);
	cr_assert(speed.report.is_slow);
	cr_assert_eq(speed.report.sync_ms, 200);
}

Test(disk_speed, a_disk_is_not_slow_unless_it_is_much_slower_than_a_majority)
{
	struct blx__speed speed = {0};

	syncs_take(&speed, 2000, 600, 1000);
	cr_assert_not(speed.report.is_slow);
	syncs_take(&speed, 99, 0, 1000);
	cr_assert_not(speed.report.is_slow);
}

Test(disk_speed, occasional_slow_syncs_do_not_add_up)
{
	struct blx__speed speed = {0};

	for (unsigned i = 0; i < 100; i++) {
		syncs_take(&speed, 500, 0, 20);
		cr_assert_not(speed.report.is_slow);
		syncs_take(&speed, 1, 0, 20);
	}
}

Test(disk_speed, a_slow_disk_stays_so_through_short_recoveries)
{
	struct blx__speed speed = {0};

	syncs_take(&speed, 200, 0, 10000);
	syncs_take(&speed, 1, 0, 99);
	cr_assert(speed.report.is_slow);
	syncs_take(&speed, 1, 0, 1);
	cr_assert_not(speed.report.is_slow);
	cr_assert_eq(speed.report.sync_ms, 0);
}

Test(disk_speed, a_sync_hangs_after_two_seconds_or_sooner_if_entries_are_refused)
{
	struct blx__speed speed = {0};

	cr_assert_eq(ticks_until_hung(&speed, 0), 20);
	syncs_take(&speed, 1, 0, 1);
	cr_assert_not(speed.report.is_hung);
	cr_assert_eq(ticks_until_hung(&speed, 750 * BLX__NS_PER_MS), 8);
}

Test(disk_speed, a_disk_that_hangs_is_slow_at_once_unless_a_majority_is_as_slow)
{
	struct blx__speed alone = {0};
	struct blx__speed together = {.waiting_ns = 2 * BLX__NS_PER_S};

	(void)ticks_until_hung(&alone, 0);
	cr_assert(alone.report.is_slow);

	blx__speed_assess(&together,
		&(struct blx__speed_sample){.waiting_ns = 2 * BLX__NS_PER_S, .majority_ms = 800});
	cr_assert(together.report.is_hung);
	cr_assert_not(together.report.is_slow);
}

Test(disk_speed, a_pause_of_the_process_is_no_hang_of_its_disk)
{
	struct blx__speed speed = {0};

	blx__speed_assess(&speed, &(struct blx__speed_sample){
					  .elapsed_ns = TICK_NS, .waiting_ns = 60 * BLX__NS_PER_S});
	cr_assert_not(speed.report.is_hung);
	cr_assert_not(speed.report.is_slow);
}

Test(disk_speed, a_report_survives_its_encoding_and_later_additions)
{
	struct blx__speed_report sent = {.sync_ms = 1234, .is_slow = true, .is_backlogged = true};
	struct blx__speed_report got;
	uint8_t bytes[BLX__SPEED_REPORT_SIZE + 1] = {0};
	struct blx__reader reader = blx__reader_of(bytes, sizeof bytes);

	blx__speed_report_encode(&sent, bytes);
	bytes[4] |= 0x80;
	cr_assert(blx__speed_report_decode(&reader, &got));
	cr_assert(got.sync_ms == 1234 && got.is_slow && !got.is_hung && got.is_backlogged);

	reader = blx__reader_of(bytes, BLX__SPEED_REPORT_SIZE - 1);
	cr_assert_not(blx__speed_report_decode(&reader, &got));
}

Test(disk_speed, small_changes_of_the_time_need_no_report)
{
	struct blx__speed_report known = {.sync_ms = 200};

	cr_assert_not(
		blx__speed_report_differs(&known, &(struct blx__speed_report){.sync_ms = 290}));
	cr_assert(blx__speed_report_differs(&known, &(struct blx__speed_report){.sync_ms = 310}));
	cr_assert(blx__speed_report_differs(&known, &(struct blx__speed_report){0}));
	cr_assert(blx__speed_report_differs(
		&known, &(struct blx__speed_report){.sync_ms = 200, .is_hung = true}));
}

Test(disk_speed, only_the_report_of_a_shorter_sync_waits)
{
	const struct blx__speed_report known = {.sync_ms = 200};
	const struct blx__speed_report shorter = {.sync_ms = 50};
	const struct blx__speed_report longer = {.sync_ms = 400};
	const struct blx__speed_report backlogged = {.sync_ms = 50, .is_backlogged = true};

	cr_assert(blx__speed_report_is_due(&known, &longer, 0, 50));
	cr_assert(blx__speed_report_is_due(&known, &backlogged, 0, 50));
	cr_assert_not(blx__speed_report_is_due(&known, &shorter, 4 * BLX__NS_PER_S, 50));
	cr_assert(blx__speed_report_is_due(&known, &shorter, 5 * BLX__NS_PER_S, 50));
	cr_assert(blx__speed_report_is_due(&known, &shorter, BLX__NS_PER_S / 2, 3));
	cr_assert_not(blx__speed_report_is_due(&known, &known, 9 * BLX__NS_PER_S, 3));
}

Test(disk_speed, the_table_keeps_only_disks_that_are_not_fast)
{
	static struct blx__speed_table table;

	blx__speed_table_set(&table, 7, &(struct blx__speed_report){.sync_ms = 30});
	blx__speed_table_set(&table, 8, &(struct blx__speed_report){.is_hung = true});
	blx__speed_table_set(&table, 7, &(struct blx__speed_report){.sync_ms = 60});
	cr_assert_eq(table.count, 2);
	cr_assert_eq(blx__speed_table_get(&table, 7).sync_ms, 60);

	blx__speed_table_set(&table, 7, &(struct blx__speed_report){0});
	cr_assert_eq(table.count, 1);
	cr_assert_eq(blx__speed_table_get(&table, 7).sync_ms, 0);
	cr_assert(blx__speed_table_get(&table, 8).is_hung);
}
