/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/report.h"

#include <string.h>

enum { ASLEEP = 1, SETTLED = 2, PURGING = 4, HAS_FLOOR = 8 };

void blx__group_report_put(struct blx__buf *buf, const struct blx__group_report *report)
{
	blx__put_u8(buf, (report->is_asleep ? ASLEEP : 0) | (report->is_settled ? SETTLED : 0) |
				 (report->is_purging ? PURGING : 0) |
				 (report->map_floor != 0 ? HAS_FLOOR : 0));
	blx__put_varint(buf, report->term);
	blx__put_varint(buf, report->commit);
	blx__put_varint(buf, report->revision);
	blx__put_varint(buf, report->keys);
	blx__put_varint(buf, report->bytes);
	blx__put_varint(buf, report->load);
	blx__put_varint(buf, report->done);
	blx__put_varint(buf, report->prepared);
	blx__put_varint(buf, report->locks);
	blx__replicas_put(buf, &report->voters);
	blx__replicas_put(buf, &report->others);
	if (report->map_floor != 0) {
		blx__put_varint(buf, report->map_floor);
	}
}

/* Sums of these over all groups must not overflow. */
static uint64_t amount_get(struct blx__reader *reader)
{
	uint64_t amount = blx__get_varint(reader);

	reader->failed = reader->failed || amount >> 44 != 0;
	return amount;
}

struct blx__group_report blx__group_report_get(struct blx__reader *reader)
{
	uint8_t flags = blx__get_u8(reader);
	struct blx__group_report report = {.is_asleep = (flags & ASLEEP) != 0,
		.is_settled = (flags & SETTLED) != 0,
		.is_purging = (flags & PURGING) != 0};

	report.term = blx__get_varint(reader);
	report.commit = blx__get_varint(reader);
	report.revision = blx__get_varint(reader);
	report.keys = amount_get(reader);
	report.bytes = amount_get(reader);
	report.load = amount_get(reader);
	report.done = blx__get_varint(reader);
	report.prepared = amount_get(reader);
	report.locks = amount_get(reader);
	report.voters = blx__replicas_get(reader);
	report.others = blx__replicas_get(reader);
	report.map_floor = (flags & HAS_FLOOR) != 0 ? blx__get_varint(reader) : 0;
	return report;
}

bool blx__group_report_equal(const struct blx__group_report *a, const struct blx__group_report *b)
{
	return a->leader == b->leader && a->term == b->term && a->commit == b->commit &&
	       a->revision == b->revision && a->keys == b->keys && a->bytes == b->bytes &&
	       a->load == b->load && a->done == b->done && a->prepared == b->prepared &&
	       a->locks == b->locks && a->map_floor == b->map_floor &&
	       a->is_asleep == b->is_asleep && a->is_settled == b->is_settled &&
	       a->is_purging == b->is_purging && blx__replicas_equal(&a->voters, &b->voters) &&
	       blx__replicas_equal(&a->others, &b->others);
}

void blx__beat_head_put(struct blx__buf *buf, const struct blx__beat_head *head)
{
	blx__put_varint(buf, head->version);
	blx__put_varint(buf, head->time_ms);
	blx__buf_append(buf, head->open, sizeof head->open);
}

bool blx__beat_head_get(struct blx__reader *reader, struct blx__beat_head *ret_head)
{
	const uint8_t *open;

	ret_head->version = blx__get_varint(reader);
	ret_head->time_ms = blx__get_varint(reader);
	open = blx__get_raw(reader, sizeof ret_head->open);
	if (open != NULL) {
		memcpy(ret_head->open, open, sizeof ret_head->open);
	}
	return open != NULL;
}

void blx__beat_report_put(
	struct blx__buf *buf, unsigned group, const struct blx__group_report *report)
{
	blx__put_u8(buf, (uint8_t)group);
	blx__group_report_put(buf, report);
}

bool blx__beat_report_get(
	struct blx__reader *reader, unsigned *ret_group, struct blx__group_report *ret_report)
{
	if (blx__reader_left(reader) == 0) {
		return false;
	}
	*ret_group = blx__get_u8(reader);
	*ret_report = blx__group_report_get(reader);
	return blx__reader_ok(reader) && *ret_group < BLX__GROUPS_MAX;
}
