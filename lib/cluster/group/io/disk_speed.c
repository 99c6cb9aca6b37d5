/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/disk_speed.h"

#include "core/base/assert.h"
#include "core/base/time.h"

#define SLOW_TIMES 4

/* A disk becomes slow when it was outpaced for this much longer than it was not. It stays slow
 * until the balance, which has an upper limit, is zero again. */
#define SLOW_AFTER_NS (3 * BLX__NS_PER_S)
#define SLOW_MAX_NS   (10 * BLX__NS_PER_S)

#define HUNG_AFTER_NS (2 * BLX__NS_PER_S)

/* A majority with shorter syncs outpaces every disk that can be slow, so they count as zero. */
#define NOTABLE_MS (BLX__SLOW_SYNC_MS / SLOW_TIMES)

/* The syncs of a busy disk vary from tick to tick, and each report goes to every member. So the
 * report of a shorter sync waits this long for each member. Bad news never waits. */
#define FALL_PAUSE_NS (100 * BLX__NS_PER_MS)

enum { FLAG_SLOW = 1, FLAG_HUNG = 2, FLAG_BACKLOGGED = 4 };

static uint8_t flags_of(const struct blx__speed_report *report)
{
	return (uint8_t)((report->is_slow ? FLAG_SLOW : 0) | (report->is_hung ? FLAG_HUNG : 0) |
			 (report->is_backlogged ? FLAG_BACKLOGGED : 0));
}

void blx__speed_report_encode(
	const struct blx__speed_report *report, uint8_t ret_bytes[BLX__SPEED_REPORT_SIZE])
{
	blx__store_u32(ret_bytes, report->sync_ms);
	ret_bytes[4] = flags_of(report);
}

bool blx__speed_report_decode(struct blx__reader *reader, struct blx__speed_report *ret_report)
{
	uint32_t sync_ms = blx__get_u32(reader);
	uint8_t flags = blx__get_u8(reader);

	if (!blx__reader_ok(reader)) {
		return false;
	}
	*ret_report = (struct blx__speed_report){.sync_ms = sync_ms,
		.is_slow = (flags & FLAG_SLOW) != 0,
		.is_hung = (flags & FLAG_HUNG) != 0,
		.is_backlogged = (flags & FLAG_BACKLOGGED) != 0};
	return true;
}

/* An error of a half is small beside SLOW_TIMES, and saves most reports. */
bool blx__speed_report_differs(
	const struct blx__speed_report *known, const struct blx__speed_report *current)
{
	uint64_t a = known->sync_ms;
	uint64_t b = current->sync_ms;

	return flags_of(known) != flags_of(current) || 2 * a > 3 * b || 2 * b > 3 * a;
}

bool blx__speed_report_is_due(const struct blx__speed_report *known,
	const struct blx__speed_report *current, uint64_t age_ns, unsigned members)
{
	bool only_falls = flags_of(known) == flags_of(current) && current->sync_ms < known->sync_ms;

	return blx__speed_report_differs(known, current) &&
	       (!only_falls || age_ns >= members * FALL_PAUSE_NS);
}

/* ---- the reports of the other members ------------------------------------------------ */

static unsigned table_find(const struct blx__speed_table *table, uint64_t id)
{
	unsigned i = 0;

	while (i < table->count && table->list[i].id != id) {
		i++;
	}
	return i;
}

void blx__speed_table_set(
	struct blx__speed_table *table, uint64_t id, const struct blx__speed_report *report)
{
	unsigned i = table_find(table, id);

	if (i < table->count) {
		table->list[i] = table->list[--table->count];
	}
	if ((report->sync_ms != 0 || flags_of(report) != 0) && table->count < BLX__MEMBERS_MAX) {
		table->list[table->count].id = id;
		table->list[table->count++].report = *report;
	}
}

struct blx__speed_report blx__speed_table_get(const struct blx__speed_table *table, uint64_t id)
{
	unsigned i = table_find(table, id);

	return i < table->count ? table->list[i].report : (struct blx__speed_report){0};
}

/* ---- the member's own disk ----------------------------------------------------------- */

static uint64_t min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void assess_hang(struct blx__speed *speed, const struct blx__speed_sample *sample)
{
	bool is_same_sync = sample->waiting_ns > speed->waiting_ns;

	speed->waiting_ns = min(sample->waiting_ns, speed->waiting_ns + sample->elapsed_ns);
	speed->report.is_hung =
		(speed->report.is_hung && is_same_sync) || speed->waiting_ns >= HUNG_AFTER_NS ||
		(sample->patience_ns != 0 && speed->waiting_ns >= sample->patience_ns);
}

void blx__speed_assess(struct blx__speed *speed, const struct blx__speed_sample *sample)
{
	struct blx__speed_report *report = &speed->report;
	uint64_t sync_ms;

	assess_hang(speed, sample);
	sync_ms = (speed->waiting_ns > sample->last_sync_ns ? speed->waiting_ns
							    : sample->last_sync_ns) /
		  BLX__NS_PER_MS;
	report->sync_ms = sync_ms >= NOTABLE_MS ? (uint32_t)min(sync_ms, UINT32_MAX) : 0;
	speed->is_outpaced = sync_ms >= BLX__SLOW_SYNC_MS &&
			     sync_ms >= (uint64_t)SLOW_TIMES * sample->majority_ms;
	speed->slow_ns = speed->is_outpaced
				 ? min(speed->slow_ns + sample->elapsed_ns, SLOW_MAX_NS)
				 : speed->slow_ns - min(speed->slow_ns, sample->elapsed_ns);
	if (report->is_hung && speed->is_outpaced && speed->slow_ns < SLOW_AFTER_NS) {
		speed->slow_ns = SLOW_AFTER_NS;
	}
	report->is_slow = speed->slow_ns >= (report->is_slow ? 1 : SLOW_AFTER_NS);
	POST(!report->is_hung || sample->waiting_ns != 0);
}
