/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/vouch.h"

#include "core/base/assert.h"

static bool has(const struct blx__voters *voters, uint64_t id)
{
	unsigned i;

	for (i = 0; i < voters->count; i++) {
		if (voters->ids[i] == id) {
			return true;
		}
	}
	return false;
}

static bool has_majority(const struct blx__vouch *vouch)
{
	const struct blx__voters *voters = &vouch->newest.voters;
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < voters->count; i++) {
		count += has(&vouch->answered, voters->ids[i]);
	}
	return 2 * count > voters->count;
}

static bool is_newer(const struct blx__testimony *a, const struct blx__testimony *b)
{
	return a->term != b->term ? a->term > b->term : a->index > b->index;
}

bool blx__vouch_is_due(const struct blx__vouch *vouch, uint64_t now, uint64_t round)
{
	return vouch->began == 0 || now - vouch->began >= round;
}

void blx__vouch_begin(
	struct blx__vouch *vouch, const struct blx__testimony *own, uint64_t now, uint64_t round)
{
	bool follows = vouch->began != 0 && now - vouch->began < BLX__VOUCH_MEMORY * round;

	PRE(now != 0);

	if (!follows || vouch->is_led || has_majority(vouch)) {
		vouch->unconfirmed = 0;
	} else if (vouch->unconfirmed < BLX__VOUCH_ROUNDS) {
		vouch->unconfirmed++;
	}
	vouch->began = now;
	vouch->newest = *own;
	vouch->answered.count = 0;
	vouch->is_led = false;
}

bool blx__vouch_hear(struct blx__vouch *vouch, uint64_t from,
	const struct blx__testimony *testimony, uint64_t now)
{
	if (!has(&vouch->newest.voters, from)) {
		return false;
	}
	if (!has(&vouch->answered, from) && vouch->answered.count < BLX__MEMBERS_MAX) {
		vouch->answered.ids[vouch->answered.count++] = from;
	}
	if (!is_newer(testimony, &vouch->newest)) {
		return false;
	}
	vouch->newest = *testimony;
	vouch->vouched = testimony->voters;
	vouch->vouched_at = now;
	return true;
}

void blx__vouch_confirm(struct blx__vouch *vouch)
{
	vouch->is_led = true;
}

bool blx__vouch_has(const struct blx__vouch *vouch, uint64_t id, uint64_t now, uint64_t round)
{
	return has(&vouch->vouched, id) && now - vouch->vouched_at < BLX__VOUCH_MEMORY * round;
}

bool blx__vouch_is_helpless(const struct blx__vouch *vouch)
{
	return vouch->unconfirmed == BLX__VOUCH_ROUNDS && !vouch->is_led && !has_majority(vouch);
}
