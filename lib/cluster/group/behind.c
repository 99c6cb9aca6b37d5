/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/behind.h"

#define NEVER   UINT64_MAX
#define UNKNOWN UINT64_MAX /* as a commit, which nothing reaches */

void blx__behind_hear(
	struct blx__behind *behind, const struct blx__behind_mark *mark, uint64_t heard_ns)
{
	if (atomic_load_explicit(&behind->since_ns, memory_order_relaxed) == 0) {
		behind->next = *mark;
		behind->latest = *mark;
		atomic_store(&behind->since_ns, heard_ns != 0 ? heard_ns : NEVER);
	} else if (blx__behind_awaits_mark(behind)) {
		behind->next = behind->next.commit == UNKNOWN ? *mark : behind->next;
		behind->latest = *mark;
	} else if (mark->commit >= behind->latest.commit) { /* a new leader may know less */
		behind->latest = *mark;
	}
}

void blx__behind_offer(struct blx__behind *behind, uint64_t heard_ns)
{
	blx__behind_hear(behind, &(struct blx__behind_mark){.commit = UNKNOWN}, heard_ns);
}

bool blx__behind_awaits_mark(const struct blx__behind *behind)
{
	return behind->latest.commit == UNKNOWN;
}

void blx__behind_apply(struct blx__behind *behind, uint64_t applied)
{
	if (atomic_load_explicit(&behind->since_ns, memory_order_relaxed) == 0 ||
		applied < behind->next.commit) {
		return;
	}
	atomic_store(&behind->since_ns, applied >= behind->latest.commit ? 0 : behind->next.at_ns);
	behind->next = behind->latest;
}

uint64_t blx__behind_current_ns(struct blx__behind *behind, uint64_t heard_ns)
{
	uint64_t since_ns = atomic_load(&behind->since_ns);

	if (since_ns == 0) {
		return heard_ns;
	}
	return since_ns == NEVER ? 0 : since_ns;
}
