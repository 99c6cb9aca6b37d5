/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/loop/handover.h"

#include "cluster/raft/members.h"
#include "core/base/mem.h"

#include <string.h>

/* More than any wait, and far from an overflow when a successor adds to it. */
#define SILENCE_MAX_NS (UINT64_C(1) << 60)

void blx__handover_encode_head(struct blx__buf *buf, struct blx__leadership ended)
{
	blx__put_u64(buf, ended.term);
	blx__put_u64(buf, ended.epoch);
}

void blx__handover_encode_silence(struct blx__buf *buf, const struct blx__handover_silence *silence)
{
	blx__put_text(buf, silence->name);
	blx__put_u64(buf, silence->unrenewed_ns);
	blx__put_u64(buf, silence->unheard_ns);
}

static bool silence_decode(struct blx__reader *reader, struct blx__handover_silence *silence)
{
	BLX__CLEANUP_FREE char *name = blx__get_text(reader, sizeof silence->name - 1);

	silence->unrenewed_ns = blx__get_u64(reader);
	silence->unheard_ns = blx__get_u64(reader);
	if (name == NULL || !blx__reader_ok(reader)) {
		return false;
	}
	memcpy(silence->name, name, strlen(name) + 1);
	return silence->unrenewed_ns < SILENCE_MAX_NS && silence->unheard_ns < SILENCE_MAX_NS;
}

struct blx__handover *blx__handover_decode(struct blx__reader *reader, uint64_t now_ns)
{
	size_t most = blx__reader_left(reader) / (2 * sizeof(uint64_t));
	struct blx__handover *handover;
	bool is_valid;

	most = most < BLX__MEMBERS_MAX ? most : BLX__MEMBERS_MAX;
	handover = blx__calloc(1, sizeof *handover + most * sizeof handover->list[0]);
	if (handover == NULL) {
		return NULL;
	}
	handover->ended.term = blx__get_u64(reader);
	handover->ended.epoch = blx__get_u64(reader);
	handover->received_ns = now_ns;
	is_valid = handover->ended.term != 0;
	while (is_valid && handover->count < most && blx__reader_left(reader) > 0) {
		is_valid = silence_decode(reader, &handover->list[handover->count++]);
	}
	if (!is_valid || !blx__reader_done(reader)) {
		blx__free(handover);
		return NULL;
	}
	return handover;
}

const struct blx__handover_silence *blx__handover_find(
	const struct blx__handover *handover, struct blx__leadership leadership, const char *name)
{
	if (handover == NULL || leadership.term == 0 ||
		handover->ended.term != leadership.term - 1 ||
		handover->ended.epoch != leadership.epoch) {
		return NULL;
	}
	for (unsigned i = 0; i < handover->count; i++) {
		if (strcmp(handover->list[i].name, name) == 0) {
			return &handover->list[i];
		}
	}
	return NULL;
}
