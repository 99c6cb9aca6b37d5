/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/notices.h"

#include "core/base/time.h"

#define WAIT_NS ((uint64_t)BLX__NOTICE_WAIT_MS * BLX__NS_PER_MS)

static bool is_overdue(const struct blx__notices *notices, uint64_t now_ns)
{
	return now_ns - notices->opened_ns >= WAIT_NS;
}

uint64_t blx__notices_due(struct blx__notices *notices, uint64_t now_ns)
{
	if (!notices->is_open) {
		notices->is_open = true;
		notices->opened_ns = now_ns;
	}
	if (notices->streak < BLX__NOTICE_STREAK || is_overdue(notices, now_ns)) {
		return 0;
	}
	return notices->opened_ns + WAIT_NS;
}

void blx__notices_on_entries(struct blx__notices *notices, uint64_t now_ns)
{
	if (!notices->is_open) {
		return;
	}
	notices->is_open = false;
	if (is_overdue(notices, now_ns)) {
		notices->streak = 0;
	} else if (notices->streak < BLX__NOTICE_STREAK) {
		notices->streak++;
	}
}

bool blx__notices_hurry(struct blx__notices *notices)
{
	bool may_wait = notices->streak == BLX__NOTICE_STREAK;

	notices->streak = 0;
	return may_wait;
}

bool blx__notices_ack(struct blx__notices *notices, uint64_t term, uint64_t index, uint64_t now_ns,
	uint64_t repeat_ns)
{
	if (term == notices->acked_term && index == notices->acked_index &&
		now_ns - notices->acked_ns < repeat_ns) {
		return false;
	}
	notices->acked_term = term;
	notices->acked_index = index;
	notices->acked_ns = now_ns;
	return true;
}
