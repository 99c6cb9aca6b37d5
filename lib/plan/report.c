/* SPDX-License-Identifier: Apache-2.0 */
#include "plan/report.h"

enum { ASLEEP = 1, SETTLED = 2, PURGING = 4 };

void blx__group_report_put(struct blx__buf *buf, const struct blx__group_report *report)
{
	blx__put_u8(buf, (report->is_asleep ? ASLEEP : 0) | (report->is_settled ? SETTLED : 0) |
				 (report->is_purging ? PURGING : 0));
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
	return report;
}
