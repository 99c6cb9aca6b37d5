/* SPDX-License-Identifier: Apache-2.0 */
/* What a former leader tells the voters: the payload of the frame. What can be read must be the
 * same after it is written and read again, and counts only for the next term. */
#include "targets.h"

#include "core/base/mem.h"
#include "workload/leader/loop/handover.h"

#include <string.h>

static void check_silence(
	const struct blx__handover *handover, const struct blx__handover_silence *silence)
{
	struct blx__leadership next = {handover->ended.term + 1, handover->ended.epoch};

	/* A successor adds its own time to these. */
	FUZZ_ALWAYS(silence->unrenewed_ns < INT64_MAX / 2 && silence->unheard_ns < INT64_MAX / 2);
	FUZZ_ALWAYS(
		(blx__handover_find(handover, next, silence->name) != NULL) == (next.term != 0));
	FUZZ_ALWAYS(blx__handover_find(handover, handover->ended, silence->name) == NULL);
	next.epoch++;
	FUZZ_ALWAYS(blx__handover_find(handover, next, silence->name) == NULL);
}

static void check_read_again(const struct blx__handover *first, const struct blx__buf *bytes)
{
	struct blx__reader reader = blx__reader_of(bytes->data, bytes->len);
	BLX__CLEANUP_FREE struct blx__handover *second = blx__handover_decode(&reader, 1);

	/* The decoder zeroes the list, which has no padding. */
	FUZZ_HOLDS(second != NULL && second->ended.term == first->ended.term &&
		   second->ended.epoch == first->ended.epoch && second->count == first->count &&
		   memcmp(second->list, first->list, first->count * sizeof first->list[0]) == 0);
}

static void run(const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	BLX__CLEANUP_FREE struct blx__handover *handover = blx__handover_decode(&reader, 1);
	struct blx__buf again;

	if (handover == NULL) {
		return;
	}
	blx__buf_init(&again);
	blx__handover_encode_head(&again, handover->ended);
	for (unsigned i = 0; i < handover->count; i++) {
		check_silence(handover, &handover->list[i]);
		blx__handover_encode_silence(&again, &handover->list[i]);
	}
	if (blx__buf_ok(&again)) {
		check_read_again(handover, &again);
	}
	blx__buf_finish(&again);
}

static void seed_of(const char *name, uint64_t term, uint64_t silent_ns)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__handover_encode_head(&buf, (struct blx__leadership){.term = term, .epoch = 1});
	blx__handover_encode_silence(&buf, &(struct blx__handover_silence){"n1", 0, 0});
	blx__handover_encode_silence(&buf, &(struct blx__handover_silence){"n2", silent_ns, 7});
	fuzz_seed_buf(name, &buf);
}

static void seed(void)
{
	seed_of("two-hosts", 3, 2000000000);
	seed_of("last-term", UINT64_MAX, 1);
	seed_of("endless-silence", 3, UINT64_MAX);
}

const struct fuzz_target fuzz_handover = {
	.name = "handover", .run = run, .seed = seed, .len_max = 1024};
